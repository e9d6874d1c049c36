// ClientList: the clients of a shard.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "broker/accounting/loss_ledger.h"
#include "broker/events/connection_events.h"
#include "broker/limits/alarms.h"
#include "broker/limits/connection_counts.h"
#include "broker/limits/login_throttle.h"
#include "broker/ports/client.h"
#include "broker/ports/client_registry.h"
#include "broker/ports/rows.h"
#include "broker/ports/slice.h"
#include "cluster/catalog/records/change.h"

namespace warren::broker {

// Notifies clients of alarms, disconnects those of deleted users, and enforces limits on
// connections and channels. The limits apply to the node or the cluster, so all shards share one
// ConnectionCounts.
//
// Thread safety: its shard only. Must outlive its clients.
class ClientList final : public ClientRegistry {
 public:
  struct Platform {
    ConnectionCounts* counts = nullptr;
    std::function<void()> counts_changed = {};     // Called when a connection has opened or closed.
    std::optional<uint64_t> connections_max = {};  // Limits of the node.
    std::optional<uint64_t> channels_max = {};
    cluster::UserLimits external_users = {};  // For each one without limits of its own.
    const base::Clock* clock = nullptr;
    ConnectionEvents* events = nullptr;
    base::Logger logger;
    LoginThrottle* logins = nullptr;  // Null: logins are never delayed.
    LossLedger* ledger = nullptr;     // May be null.
  };
  explicit ClientList(Platform platform) : platform_(std::move(platform)) {}

  // Call after ConnectionCounts::AddSocket(). OnClosed() removes the client and its socket's count.
  void Add(Client* client);
  Client* Find(uint64_t id) const;
  size_t size() const { return clients_.size(); }

  void SetAlarms(const Alarms& alarms);
  const Alarms& alarms() const { return alarms_; }
  // Disconnects the clients of deleted users and vhosts; tells the others if permissions changed.
  void OnChanges(const std::vector<cluster::Change>& changes);
  // Disconnects the owner and the consumers of a queue that the cluster has deleted.
  void DisconnectClientsOf(const cluster::Queue& queue);
  // Disconnects the clients for which `which` returns true, and returns their number.
  uint64_t DisconnectIf(absl::FunctionRef<bool(const Client&)> which, std::string_view reason,
                        std::optional<Outage> outage = std::nullopt);
  void AddTo(ProtocolCounters* counters, Slice* slice) const;
  void AddTo(std::vector<ConnectionRow>* rows, Slice* slice) const;
  template <typename Row>  // ChannelRow, ConsumerRow, ChannelCountersRow
  void AddTo(std::vector<Row>* rows, Slice* slice) const {
    slice->Step(clients_, [rows](const Entry& entry) {
      const size_t before = rows->size();
      entry.client->AddTo(rows);
      return rows->size() - before;
    });
  }

  // ---- ClientRegistry

  Admission AdmitConnection(const Topology& topology, const Principal& user,
                            std::string_view vhost) override;
  Admission AdmitChannel(const Topology& topology, const Principal& user) override;
  void ChannelsGone(const UserIdentity& user, uint32_t count) override;
  void OnLogin(const Client& client, std::string_view mechanism) override {
    platform_.events->OnLogin(client, mechanism);
  }
  void OnLoginRefused(const Client& client, std::string_view user,
                      std::string_view reason) override;
  absl::Duration ThrottleLogin(const Client& client, std::string_view user,
                               bool is_refused) override;
  void OnOpened(const Client& client) override;
  void OnBlocked(const Client& client, std::string_view reason) override;
  void OnConnectionError(const Client& client, const amqp::ReplyError& error) override;
  void OnChannelError(const Client& client, uint16_t channel,
                      const amqp::ReplyError& error) override;
  void OnCutOff(const Client& client, std::string_view reason) override;
  void OnClosed(const Client& client, bool opened, std::string_view reason) override;
  void OnChannelOpened(const Client& client, uint16_t channel) override {
    platform_.events->OnChannelOpened(client, channel);
  }
  void OnChannelClosed(const Client& client, uint16_t channel) override {
    platform_.events->OnChannelClosed(client, channel);
  }
  void OnConsumerStarted(const Client& client, uint16_t channel,
                         const Consumer& consumer) override {
    platform_.events->OnConsumerStarted(client, channel, consumer);
  }
  void OnConsumerGone(const Client& client, uint16_t channel, const Consumer& consumer) override {
    platform_.events->OnConsumerGone(client, channel, consumer);
  }

 private:
  void NoteError(const Client& client, std::string_view user, std::string_view error);
  void NoteError(const Client& client, const amqp::ReplyError& error);
  struct Entry {
    Client* client = nullptr;
    absl::Time since;
  };
  template <typename Fn>  // fn(Client&)
  void ForEach(Fn fn);

  const Platform platform_;
  absl::btree_map<uint64_t, Entry> clients_;  // By client id.
  Alarms alarms_;
};

}  // namespace warren::broker
