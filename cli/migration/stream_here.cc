// The StreamEnd in this cluster, and the functions for entries.
#include <utility>

#include "base/status_macros.h"
#include "cli/migration/stream_end.h"
#include "formats/stream/chunk.h"
#include "proto/admin.grpc.pb.h"
#include "proto/message_admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;

class StreamHere final : public StreamEnd {
 public:
  StreamHere(Node* node, const api::Queue& stream)
      : node_(*node), vhost_(stream.vhost()), name_(stream.name()) {}

  absl::StatusOr<StreamEntries> Read(uint64_t offset) override {
    auto request = NewRequest<api::ReadStreamRequest>();
    request.set_offset(offset);
    api::StreamChunks reply;
    WARREN_RETURN_IF_ERROR(node_.Ask(&api::MessageAdmin::Stub::ReadStream, request, &reply));
    deleted_end_ = reply.first_offset();
    StreamEntries entries;
    for (const api::StreamChunks::Chunk& each : reply.chunks()) {
      WARREN_RETURN_IF_ERROR(SplitChunk(
          {.offset = each.offset(), .time_ms = each.time_ms(), .encoded = each.entries()}, offset,
          &entries));
    }
    return entries;
  }

  uint64_t deleted_end() const override { return deleted_end_; }

  absl::Status Append(const std::string& publisher, const StreamEntries& entries) override {
    auto request = NewRequest<api::WriteStreamRequest>();
    for (const StreamEntry& each : entries) {
      api::WriteStreamRequest::Entry& added = *request.add_entries();
      added.set_publishing_id(each.end);
      added.set_time_ms(each.time_ms);
      added.set_encoded(each.encoded);
    }
    return Write(publisher, std::move(request));
  }

  absl::StatusOr<uint64_t> LastId(const std::string& publisher) override {
    WARREN_ASSIGN_OR_RETURN(StoredOffsets ids, ListTracked("writer"));
    return ids[publisher];
  }

  absl::StatusOr<StoredOffsets> ListOffsets() override { return ListTracked("offset"); }

  absl::StatusOr<std::optional<uint64_t>> FindOffset(const std::string& name) override {
    WARREN_ASSIGN_OR_RETURN(const StoredOffsets all, ListOffsets());
    return all.contains(name) ? std::optional(all.at(name)) : std::nullopt;
  }

  absl::Status StoreOffset(const std::string& name, uint64_t offset) override {
    auto request = NewRequest<api::WriteStreamRequest>();
    request.set_stored_offset(offset);
    return Write(name, std::move(request));
  }

  bool is_dense() const override { return true; }

 private:
  template <typename Request>
  Request NewRequest() const {
    Request request;
    request.set_vhost(vhost_);
    request.set_stream(name_);
    return request;
  }

  absl::Status Write(const std::string& reference, api::WriteStreamRequest request) {
    request.set_reference(reference);
    api::StreamWritten written;
    return node_.Ask(&api::MessageAdmin::Stub::WriteStream, request, &written);
  }

  absl::StatusOr<StoredOffsets> ListTracked(const std::string& type) {
    StoredOffsets values;
    const auto add = [&](const api::StreamTrackedValue& row) {
      if (row.type() == type) values[row.name()] = row.tracking_value();
    };
    WARREN_RETURN_IF_ERROR(node_.Read(&api::StreamAdmin::Stub::ListStreamTracking,
                                      NewRequest<api::StreamRequest>(), add));
    return values;
  }

  Node& node_;
  const std::string vhost_;
  const std::string name_;
  uint64_t deleted_end_ = 0;
};

std::string EncodeStreamEntry(const stream::Entry& entry) {
  std::string encoded(entry.EncodedSize(), '\0');
  stream::PutEntry(encoded.data(), entry);
  return encoded;
}

}  // namespace

std::unique_ptr<StreamEnd> OpenStreamHere(Node* node, const api::Queue& stream) {
  return std::make_unique<StreamHere>(node, stream);
}

absl::Status SplitChunk(const StreamEntry& chunk, uint64_t from, StreamEntries* entries) {
  stream::EntryReader reader(chunk.encoded);
  uint64_t next = chunk.offset;
  while (const std::optional<stream::Entry> entry = reader.Next()) {
    const uint64_t offset = std::exchange(next, next + entry->records());
    if (next > from) entries->push_back({offset, next, chunk.time_ms, EncodeStreamEntry(*entry)});
  }
  return reader.AtEnd() ? absl::OkStatus() : absl::DataLossError("a chunk is damaged");
}

std::string WithoutHeaderSection(std::string_view encoded) {
  constexpr std::string_view kDescriptor("\x00\x53\x70", 3);
  const std::optional<stream::Entry> entry = stream::EntryReader(encoded).Next();
  if (!entry || entry->sub_batch || !entry->data.starts_with(kDescriptor))
    return std::string(encoded);
  // A list follows: empty, or with a size of one or four bytes.
  const std::string_view list = entry->data.substr(kDescriptor.size());
  const size_t width = list.starts_with('\xc0') ? 1 : list.starts_with('\xd0') ? 4 : 0;
  if (list.size() <= width) return std::string(encoded);
  size_t size = 0;
  for (const char each : list.substr(1, width)) size = size << 8 | static_cast<uint8_t>(each);
  if (1 + width + size > list.size()) return std::string(encoded);
  return EncodeStreamEntry({.data = list.substr(1 + width + size)});
}

}  // namespace warren::cli
