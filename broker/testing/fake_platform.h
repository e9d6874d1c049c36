// Simple implementations of a connection's environment.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/access/authenticator.h"
#include "broker/ports/platform.h"
#include "broker/publishing/message_router.h"

namespace warren::broker::testing {

// Knows users by their passwords. Everything is permitted unless a test forbids it, but the catalog
// decides about vhosts and tags. Assigning to it also changes the rights of logged-in users.
class FakeBackend final : public AuthBackend {
 public:
  void AddUser(std::string name, std::string password) {
    passwords_[std::move(name)] = std::move(password);
  }
  void Forbid(Right right, std::string resource) { forbidden_.emplace(right, std::move(resource)); }
  void ForbidTopic(Right right, std::string exchange, std::string key) {
    forbidden_topics_.emplace(right, std::move(exchange), std::move(key));
  }
  void ForbidEverything() { forbids_all_ = true; }
  size_t asked() const { return asked_; }

  // The following settings apply to all principals.
  bool answers_late = false;  // Answers are appended to `late_answers`.
  std::deque<base::Callback<void()>> late_answers;
  uint64_t version = 0;
  std::optional<absl::Time> expiry;

  PrincipalPointer PrincipalOf(std::string user);
  void LogIn(const Credentials& credentials, const Peer& peer, LoginFn done) override;

 private:
  class User;
  bool Allows(const AccessRequest& request);

  std::map<std::string, std::string, std::less<>> passwords_;
  std::set<std::pair<Right, std::string>> forbidden_;
  std::set<std::tuple<Right, std::string, std::string>> forbidden_topics_;
  bool forbids_all_ = false;
  size_t asked_ = 0;
};

// Counts clients and records events: "opened", "closed: why", "login refused: user", "error: text",
// "error on channel 1: text".
class FakeRegistry final : public ClientRegistry {
 public:
  Admission connection;  // Returned to all connections.
  uint32_t channels_max = UINT32_MAX;
  uint32_t connections() const { return connections_; }
  uint32_t channels() const { return channels_; }
  const std::vector<std::string>& events() const { return events_; }

  Admission AdmitConnection(const Topology& topology, const Principal& user,
                            std::string_view vhost) override;
  Admission AdmitChannel(const Topology& topology, const Principal& user) override;
  void ChannelsGone(const UserIdentity& user, uint32_t count) override;
  void OnLogin(const Client&, std::string_view) override {}
  void OnLoginRefused(const Client& client, std::string_view user, std::string_view why) override;
  void OnOpened(const Client& client) override;
  void OnConnectionError(const Client& client, const amqp::ReplyError& error) override;
  void OnChannelError(const Client& client, uint16_t channel,
                      const amqp::ReplyError& error) override;
  void OnClosed(const Client& client, bool opened, std::string_view reason) override;
  void OnChannelOpened(const Client& client, uint16_t channel) override;
  void OnChannelClosed(const Client& client, uint16_t channel) override;
  void OnConsumerStarted(const Client& client, uint16_t channel, const Consumer& consumer) override;
  void OnConsumerGone(const Client& client, uint16_t channel, const Consumer& consumer) override;
  // "channel 1 opened", "consumer 1/tag started", "consumer 1/tag gone", "channel 1 closed".
  const std::vector<std::string>& parts() const { return parts_; }

 private:
  uint32_t connections_ = 0;
  uint32_t channels_ = 0;
  std::vector<std::string> events_;
  std::vector<std::string> parts_;
};

// Stores answers until Pump(). Accepts answers only for waiting clients.
class FakeReplies final : public ReplyRouter {
 public:
  std::map<uint64_t, Client*> connections;
  void Begin(const ReplyAddress& address) override { awaited_.insert(address); }
  void End(const ReplyAddress& address) override { awaited_.erase(address); }
  bool IsAwaited(const ReplyAddress& address) const override { return awaited_.contains(address); }
  bool SendReply(const ReplyAddress& address, base::Bytes content) override;
  bool Pump();  // Delivers one answer. Returns false if there is none.

 private:
  std::set<ReplyAddress> awaited_;
  std::deque<std::pair<ReplyAddress, base::Bytes>> replies_;
};

// Records the messages for x-recent-history exchanges.
class FakeHistory final : public HistoryRecorder {
 public:
  void Record(const std::shared_ptr<const cluster::Exchange>& exchange,
              const RecentMessage& message) override {
    recorded.emplace_back(exchange, message.content.Flatten());
  }
  std::vector<std::pair<std::shared_ptr<const cluster::Exchange>, base::Bytes>> recorded;
};

}  // namespace warren::broker::testing
