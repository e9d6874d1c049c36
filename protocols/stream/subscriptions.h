// Subscriptions: the subscriptions of one connection.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"

#include "broker/clients/queue_access.h"
#include "broker/ports/stream_handle.h"
#include "protocols/stream/connection.h"

namespace warren::broker::stream_protocol {

class StreamSession;

// Delivers chunks while a subscription has credit and the socket has room. Nothing is read for
// other subscriptions. A single active consumer reads only after its client has answered
// ConsumerUpdate.
//
// Thread safety: its shard only.
class Subscriptions {
 public:
  // Both pointers must outlive it.
  Subscriptions(Connection* connection, StreamSession* session);
  ~Subscriptions();

  // Answers when the stream has found the start, or has added the member to its group.
  void Add(const Subscribe& request, std::shared_ptr<QueueHandle> handle);
  void On(const Unsubscribe& request);
  void On(const Credit& request);
  void On(const ConsumerUpdateResponse& response);
  void OnTimer(base::MonotonicTime now);
  void Flush();  // Delivers chunks.

  bool empty() const { return subscriptions_.empty(); }
  void AddUsedStreams(std::vector<QueueUse>* uses) const;
  bool EndAllOf(std::string_view stream);  // Returns whether the client knows any of them.
  void AddTo(std::vector<StreamSubscriptionRow>* rows) const;

 private:
  class Subscription;
  using Map = absl::btree_map<SubscriptionId, std::unique_ptr<Subscription>>;

  Connection& connection_;
  StreamSession& session_;
  Map subscriptions_;
  // The subscriptions that may have credit and chunks, in the order of their turns.
  std::vector<Subscription*> ready_;
  uint32_t last_update_ = 0;  // The correlation id of the last ConsumerUpdate.
};

}  // namespace warren::broker::stream_protocol
