// Publishers: the publishers of one connection.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"

#include "broker/clients/stream_writer.h"
#include "protocols/stream/connection.h"

namespace warren::broker::stream_protocol {

class StreamSession;

// Passes entries to their StreamWriters, and reports the outcomes. The publishing id of an entry is
// its ticket, so an unconfirmed entry needs no memory here.
//
// If a stream fails to store an entry, its publisher must end. Otherwise a later id could be
// stored, and the client's retry would be confirmed as a duplicate.
//
// Thread safety: its shard only.
class Publishers {
 public:
  // Both pointers must outlive it.
  Publishers(Connection* connection, StreamSession* session);
  ~Publishers();

  Code Declare(const DeclarePublisher& request, std::shared_ptr<QueueHandle> handle);
  // Answers when all entries of the publisher have their outcomes.
  void Delete(const DeletePublisher& request);
  Execution Publish(const Frame& frame);  // For both versions.
  void Flush();                           // Sends the collected outcomes.

  void AddUsedStreams(std::vector<QueueUse>* uses) const;
  bool EndAllOf(std::string_view stream);  // Returns whether there were any.
  void AddTo(std::vector<StreamPublisherRow>* rows) const;

 private:
  struct Run {  // Consecutive publishing ids with the same outcome.
    stream::PublishingId first;
    uint64_t count = 0;
    Code code = Code::kOk;
  };
  class Publisher;
  using Map = absl::btree_map<PublisherId, std::unique_ptr<Publisher>>;

  template <typename Visit>
  static bool ReadEntries(const Frame& frame, Visit visit);
  bool HasRoom(Publisher& publisher);
  Execution AppendWithinQuota(const Frame& frame, Publisher& publisher);
  Execution RefuseAll(const Frame& frame, Code code);
  Execution Append(const Frame& frame, Publisher& publisher);
  void Report(PublisherId id, const std::vector<Run>& runs);
  void OnOutcomes(uint64_t entries);
  Map::iterator Remove(Map::iterator at);

  Connection& connection_;
  StreamSession& session_;
  Map publishers_;
  uint64_t unconfirmed_ = 0;  // Entries of all publishers.
  bool is_throttled_ = false;
  bool is_flush_due_ = false;
};

}  // namespace warren::broker::stream_protocol
