// The commands of publishers.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "formats/stream/entry.h"
#include "formats/stream/types.h"
#include "protocols/stream/types.h"

namespace warren::broker::stream_protocol {

struct DeclarePublisher {
  static constexpr CommandId kId = RequestId(Key::kDeclarePublisher);
  CorrelationId correlation_id = {};
  PublisherId publisher_id = {};
  std::string_view reference = {};  // Empty: no deduplication.
  std::string_view stream = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.publisher_id, self.reference, self.stream);
  }
};
using DeclarePublisherResponse = PlainResponse<Key::kDeclarePublisher>;

struct DeletePublisher {
  static constexpr CommandId kId = RequestId(Key::kDeletePublisher);
  CorrelationId correlation_id = {};
  PublisherId publisher_id = {};
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.publisher_id); }
};
using DeletePublisherResponse = PlainResponse<Key::kDeletePublisher>;

struct QueryPublisherSequence {
  static constexpr CommandId kId = RequestId(Key::kQueryPublisherSequence);
  CorrelationId correlation_id = {};
  std::string_view reference = {};
  std::string_view stream = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.reference, self.stream);
  }
};
struct QueryPublisherSequenceResponse {
  static constexpr CommandId kId = ResponseId(Key::kQueryPublisherSequence);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  stream::PublishingId sequence = {};  // 0 for an unknown reference.
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.sequence);
  }
};

struct PublishedEntry {
  stream::PublishingId publishing_id = {};
  stream::Entry entry = {};  // Decoding does not check stream::IsAcceptable().
  static void Fields(auto& self, auto& visit) { visit(self.publishing_id, self.entry); }
};
struct Publish {
  static constexpr CommandId kId = RequestId(Key::kPublish);
  PublisherId publisher_id = {};
  std::vector<PublishedEntry> entries = {};
  static void Fields(auto& self, auto& visit) { visit(self.publisher_id, self.entries); }
};

struct FilteredEntry {
  stream::PublishingId publishing_id = {};
  std::optional<std::string_view> filter_value = {};
  stream::Entry entry = {};  // Clients send no sub-batches in this version.
  static void Fields(auto& self, auto& visit) {
    visit(self.publishing_id, self.filter_value, self.entry);
  }
};
struct PublishV2 {
  static constexpr CommandId kId = RequestId(Key::kPublish, 2);
  PublisherId publisher_id = {};
  std::vector<FilteredEntry> entries = {};
  static void Fields(auto& self, auto& visit) { visit(self.publisher_id, self.entries); }
};

// The server answers Publish with PublishConfirm and PublishError.
struct PublishConfirm {
  static constexpr CommandId kId = RequestId(Key::kPublishConfirm);
  PublisherId publisher_id = {};
  std::vector<stream::PublishingId> publishing_ids = {};
  static void Fields(auto& self, auto& visit) { visit(self.publisher_id, self.publishing_ids); }
};

struct RefusedEntry {
  stream::PublishingId publishing_id = {};
  Code code = Code::kInternalError;
  static void Fields(auto& self, auto& visit) { visit(self.publishing_id, self.code); }
};
struct PublishError {
  static constexpr CommandId kId = RequestId(Key::kPublishError);
  PublisherId publisher_id = {};
  std::vector<RefusedEntry> entries = {};
  static void Fields(auto& self, auto& visit) { visit(self.publisher_id, self.entries); }
};

}  // namespace warren::broker::stream_protocol
