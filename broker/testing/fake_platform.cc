#include "broker/testing/fake_platform.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"

#include "broker/consuming/consumer.h"

namespace warren::broker::testing {

class FakeBackend::User final : public Principal {
 public:
  User(FakeBackend* backend, std::string name)
      : backend_(*backend), name_(std::move(name)), expiry_(backend->expiry) {}

  const std::string& name() const override { return name_; }
  std::vector<std::string> Tags(const Topology& topology) const override {
    return IsDeleted(topology) ? std::vector<std::string>() : topology.FindUser(name_)->tags;
  }
  bool IsDeleted(const Topology& topology) const override {
    return topology.FindUser(name_) == nullptr;
  }
  std::optional<absl::Time> expiry() const override { return expiry_; }
  uint64_t version() const override { return backend_.version; }
  Decision Decide(const AccessRequest& request, const Topology& topology,
                  cluster::AccessRules*) const override {
    if (backend_.answers_late) return Decision::kPending;
    const bool is_allowed = request.kind == AccessRequest::Kind::kVhost
                                ? topology.FindPermission(name_, request.vhost) != nullptr
                                : backend_.Allows(request);
    return is_allowed ? Decision::kAllowed : Decision::kRefused;
  }
  void Ask(const AccessRequest& request, AnswerFn done) const override {
    backend_.late_answers.emplace_back(
        [done = std::move(done), is_allowed = backend_.Allows(request)]() mutable {
          done({.is_allowed = is_allowed});
        });
  }

 private:
  FakeBackend& backend_;
  const std::string name_;
  const std::optional<absl::Time> expiry_;
};

PrincipalPointer FakeBackend::PrincipalOf(std::string user) {
  return std::make_shared<User>(this, std::move(user));
}

void FakeBackend::LogIn(const Credentials& credentials, const Peer&, LoginFn done) {
  const auto found = passwords_.find(credentials.user);
  Login login{.why_not = "user or password"};
  if (found != passwords_.end() && (credentials.kind != Credentials::Kind::kPassword ||
                                    found->second == credentials.secret.Reveal())) {
    login = {.principal = PrincipalOf(found->first)};
  }
  if (!answers_late) return done(std::move(login));
  late_answers.emplace_back([done = std::move(done), login]() mutable { done(login); });
}

bool FakeBackend::Allows(const AccessRequest& request) {
  ++asked_;
  const std::string name(request.name);
  switch (request.kind) {
    case AccessRequest::Kind::kVhost:
      return true;
    case AccessRequest::Kind::kEveryKey:
      return std::ranges::none_of(forbidden_topics_, [&](const auto& each) {
        return std::get<0>(each) == request.right && std::get<1>(each) == name;
      });
    case AccessRequest::Kind::kKey:
      return !forbidden_topics_.contains({request.right, name, std::string(request.key)});
    default:
      return !forbids_all_ && !forbidden_.contains({request.right, name});
  }
}

Admission FakeRegistry::AdmitConnection(const Topology&, const Principal&, std::string_view) {
  if (connection.verdict == Admission::kYes) ++connections_;
  return connection;
}

Admission FakeRegistry::AdmitChannel(const Topology&, const Principal&) {
  if (channels_ >= channels_max) return {Admission::kUserFull, channels_max};
  ++channels_;
  return {};
}

void FakeRegistry::ChannelsGone(const UserIdentity&, uint32_t count) { channels_ -= count; }

void FakeRegistry::OnLoginRefused(const Client&, std::string_view user, std::string_view) {
  events_.push_back("login refused: " + std::string(user));
}

void FakeRegistry::OnOpened(const Client&) { events_.emplace_back("opened"); }

void FakeRegistry::OnConnectionError(const Client&, const amqp::ReplyError& error) {
  events_.push_back("error: " + error.text);
}

void FakeRegistry::OnChannelError(const Client&, uint16_t channel, const amqp::ReplyError& error) {
  events_.push_back(absl::StrCat("error on channel ", channel, ": ", error.text));
}

void FakeRegistry::OnClosed(const Client&, bool opened, std::string_view reason) {
  if (opened) --connections_;
  events_.push_back("closed: " + std::string(reason));
}

void FakeRegistry::OnChannelOpened(const Client&, uint16_t channel) {
  parts_.push_back(absl::StrCat("channel ", channel, " opened"));
}

void FakeRegistry::OnChannelClosed(const Client&, uint16_t channel) {
  parts_.push_back(absl::StrCat("channel ", channel, " closed"));
}

void FakeRegistry::OnConsumerStarted(const Client&, uint16_t channel, const Consumer& consumer) {
  parts_.push_back(absl::StrCat("consumer ", channel, "/", consumer.tag(), " started"));
}

void FakeRegistry::OnConsumerGone(const Client&, uint16_t channel, const Consumer& consumer) {
  parts_.push_back(absl::StrCat("consumer ", channel, "/", consumer.tag(), " gone"));
}

bool FakeReplies::SendReply(const ReplyAddress& address, base::Bytes content) {
  if (!IsAwaited(address)) return false;
  replies_.emplace_back(address, std::move(content));
  return true;
}

bool FakeReplies::Pump() {
  if (replies_.empty()) return false;
  const auto [address, content] = std::move(replies_.front());
  replies_.pop_front();
  const auto found = connections.find(address.connection);
  if (found != connections.end()) found->second->OnReply(address, content);
  return true;
}

}  // namespace warren::broker::testing
