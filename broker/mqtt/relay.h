// Relay: one queue for all subscribers with QoS 0 of a shard and vhost whose sessions are not
// stored.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/callback.h"
#include "broker/mqtt/feed.h"
#include "broker/ports/lifetime.h"
#include "broker/ports/platform.h"

namespace warren::broker::mqtt {

// Has an exclusive queue, and a binding for each key that its readers want. So these keys count for
// all publishers, like any binding. It ends with its last reader. See decision 0072.
class Relay;

// The relays of a shard. Thread safety: its shard only, also for the readers.
class Relays {
 public:
  // `new_id` returns an id that no connection has. `platform` must outlive all readers.
  void Begin(const ClientPlatform* platform, std::function<uint64_t()> new_id);
  bool Has(uint64_t owner) const;  // See ExclusiveOwner::connection.

 private:
  friend class RelayReader;

  const ClientPlatform* platform_ = nullptr;
  std::function<uint64_t()> new_id_;
  std::map<std::string, std::weak_ptr<Relay>> by_vhost_;
};

// A subscriber. The caller checks its permissions.
class RelayReader final : private FeedReader {
 public:
  using Step = base::Callback<void(std::optional<amqp::ReplyError>)>;
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void OnRelayed() = 0;  // Read() has a message again. Must not call the reader.
    virtual void OnRelayEnded(const amqp::ReplyError& why) = 0;  // Destroy the reader.
  };
  struct Settings {  // Equal for all readers.
    std::string exchange;
    uint64_t backlog_bytes_max = 0;  // Of each reader. It loses older messages, which are counted.
  };

  // Both pointers must outlive it.
  RelayReader(Relays* relays, const Client* client, std::string_view client_id,
              const Settings& settings, Listener* listener);
  ~RelayReader() override;

  // Returns false for a key that would make messages expensive for all readers: one that overlaps
  // another key of this reader, or an unusual pattern. It needs a queue, which slows its
  // publishers.
  bool Admits(const std::string& key) const;
  // Unless it is refused, the reader gets the messages that are routed after `done`. Each success
  // needs an Unbind(). Callbacks are called later, and not after the destructor.
  void Bind(const std::string& key, Step done);
  void Unbind(const std::string& key, Step done);  // Drops the unread messages of the key.

  // Returns how many messages it may read in this turn. Many readers must leave time for the relay.
  size_t BeginTurn();
  std::optional<base::Bytes> Read();
  const QueuePointer& queue() const;  // Requires: a Bind() has succeeded.

 private:
  friend class Relay;
  void OnFed() override { listener_.OnRelayed(); }
  void RecordLoss(LossReason reason, std::string_view detail, uint64_t messages) const;
  Step Later(Step done);

  const Client& client_;
  const std::string_view client_id_;
  Listener& listener_;
  std::shared_ptr<Relay> relay_;
  size_t place_ = 0;  // Among the readers of the relay.
  Lifetime lifetime_;
};

}  // namespace warren::broker::mqtt
