#include "broker/clients/client_context.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "base/planted_bug.h"
#include "base/text.h"
#include "broker/clients/client_channel.h"

namespace warren::broker {
namespace {

amqp::ReplyError NotAllowed(const std::string& text) {
  return amqp::Refuse(amqp::ReplyCode::kNotAllowed, text);
}

}  // namespace

struct ClientContext::PendingLogin {
  std::string claimed;  // The user name that the client has sent.
  bool may_be_guess = true;
  base::Callback<void(bool is_accepted)> done;
  Login result = {};
  std::optional<base::MonotonicTime> answer_at = {};
};

ClientContext::ClientContext(const ClientPlatform* platform, uint64_t id, Peer peer,
                             Protocol protocol)
    : platform_(*platform),
      id_(id),
      peer_(std::move(peer)),
      protocol_(protocol),
      counters_(platform->counters(protocol.label)) {}

ClientContext::~ClientContext() = default;

// ---- Login --------------------------------------------------------------------------------------

void ClientContext::LogIn(Credentials credentials, std::string mechanism,
                          base::Callback<void(bool is_accepted)> done) {
  mechanism_ = std::move(mechanism);
  is_logging_in_ = true;
  login_ = std::make_unique<PendingLogin>(
      PendingLogin{.claimed = credentials.user,
                   .may_be_guess = credentials.kind != Credentials::Kind::kStoredUser,
                   .done = std::move(done)});
  platform_.authenticator->LogIn(std::move(credentials), peer_,
                                 OnShard<Login>(platform_, lifetime_.Guard([this](Login login) {
                                   OnLogin(std::move(login));
                                 })));
}

void ClientContext::OnLogin(Login login) {
  const absl::Duration delay =
      login_->may_be_guess
          ? platform_.registry->ThrottleLogin(*this, login_->claimed, login.principal == nullptr)
          : absl::ZeroDuration();
  login_->result = std::move(login);
  if (delay == absl::ZeroDuration()) return AnswerLogin();
  login_->answer_at = platform_.now() + delay;
  Wake();
}

void ClientContext::AnswerLogin() {
  const std::unique_ptr<PendingLogin> login = std::move(login_);
  is_logging_in_ = false;
  Wake();
  if (login->result.principal == nullptr) {
    ReportRefusedLogin(login->claimed, login->result.why_not);
    return login->done(false);
  }
  LogInAs(std::move(login->result.principal));
  ++counters_->logins_accepted;
  platform_.registry->OnLogin(*this, mechanism_);
  login->done(true);
}

void ClientContext::LogInAs(PrincipalPointer principal) {
  principal_ = std::move(principal);
  user_ = principal_->name();
  const std::optional<absl::Time> expiry = principal_->expiry();
  if (expiry) expires_at_ = platform_.now() + (*expiry - platform_.wall_now());
}

void ClientContext::ReportRefusedLogin(std::string_view user, std::string_view why) {
  ++counters_->logins_refused;
  platform_.registry->OnLoginRefused(*this, user, why);
}

void ClientContext::EnterVhost(const std::string& vhost, base::Callback<void(Refusal)> done) {
  const AccessRequest request{.vhost = vhost};
  const std::shared_ptr<const Topology> topology = platform_.topology();
  const Decision decision = principal_->Decide(request, *topology, &platform_.access->rules);
  if (decision != Decision::kPending) {
    return done(Admit(*topology, vhost, decision == Decision::kAllowed));
  }
  is_logging_in_ = true;
  auto enter = [this, vhost, done = std::move(done)](bool is_allowed) mutable {
    is_logging_in_ = false;
    Wake();
    const std::shared_ptr<const Topology> now = platform_.topology();
    done(Admit(*now, vhost, is_allowed));
  };
  principal_->Ask(request, OnShard<bool>(platform_, lifetime_.Guard(std::move(enter))));
}

Refusal ClientContext::Admit(const Topology& topology, const std::string& vhost, bool is_allowed) {
  if (topology.FindVhost(vhost) == nullptr) {
    return NotAllowed(absl::StrCat("vhost ", vhost, " not found"));
  }
  const std::string refused =
      absl::StrCat("access to vhost '", vhost, "' refused for user '", user_, "'");
  if (!is_allowed) return NotAllowed(refused);
  const Admission admission = platform_.registry->AdmitConnection(topology, user_, vhost);
  const auto reached = [&admission](const std::string& what) {
    return NotAllowed(absl::StrCat(what, "connection limit (", admission.limit, ") is reached"));
  };
  switch (admission.verdict) {
    case Admission::kYes:
      break;
    case Admission::kNodeFull:
      return reached("connection refused: node ");
    case Admission::kVhostFull:
      return reached(refused + ": ");
    case Admission::kUserFull:
      return reached(absl::StrCat("connection refused for user '", user_, "': user "));
  }
  vhost_ = vhost;
  has_entered_ = true;
  ++counters_->connections_opened;
  platform_.registry->OnOpened(*this);
  return std::nullopt;
}

// ---- Channels -----------------------------------------------------------------------------------

Refusal ClientContext::AdmitChannel() {
  const Admission admission = platform_.registry->AdmitChannel(*platform_.topology(), user_);
  if (admission.verdict == Admission::kYes) return std::nullopt;
  return NotAllowed(absl::StrCat(
      "number of channels opened ",
      admission.verdict == Admission::kUserFull
          ? absl::StrCat("for user '", user_, "' has reached the maximum allowed user limit of ")
          : "on this node has reached the maximum allowed limit of ",
      admission.limit));
}

void ClientContext::AddChannel(std::unique_ptr<ClientChannel> channel) {
  const uint16_t number = channel->number();
  channels_.emplace(number, std::move(channel));
  ++counters_->channels_opened;
  platform_.registry->OnChannelOpened(*this, number);
}

void ClientContext::RemoveChannel(uint16_t number) {
  const auto found = channels_.find(number);
  if (found == channels_.end()) return;
  // Removed from the map first, so that callbacks cannot find it.
  const std::unique_ptr<ClientChannel> channel = std::move(found->second);
  channels_.erase(found);
  channel->Release();
  ++counters_->channels_closed;
  platform_.registry->ChannelsGone(user_, 1);
  platform_.registry->OnChannelClosed(*this, number);
}

void ClientContext::RemoveChannels() {
  while (!channels_.empty()) RemoveChannel(channels_.begin()->first);
}

cluster::ExclusiveOwner ClientContext::owner() const {
  return {.node = platform_.node, .incarnation = platform_.incarnation, .connection = id_};
}

std::string ClientContext::GenerateName(std::string_view prefix) const {
  std::string bytes;
  for (int i = 0; i < 3; ++i) {
    const uint64_t random = platform_.random();
    for (int shift = 0; shift < 64; shift += 8) bytes += static_cast<char>(random >> shift);
  }
  return absl::StrCat(base::Text(prefix), absl::WebSafeBase64Escape(bytes).substr(0, 22));
}

// ---- Events of the shard ------------------------------------------------------------------------

void ClientContext::SetBlocked(std::string_view reason) {
  if (is_leaving_) return;
  alarm_ = std::string(reason);
  if (!alarm_.empty()) return;  // Clients are blocked when they publish.
  if (std::exchange(is_blocked_, false)) OnBlocked("");
  Wake();
}

void ClientContext::Block() {
  if (std::exchange(is_blocked_, true)) return;
  platform_.registry->OnBlocked(*this, alarm_);
  OnBlocked(alarm_);
}

void ClientContext::OnPermissionsChanged() {
  if (!has_entered_ || is_leaving_) return;
  const Topology& topology = *platform_.topology();
  if (principal_->IsDeleted(topology)) {
    return Disconnect(absl::StrCat("user '", user_, "' is deleted"));
  }
  if (topology.FindVhost(vhost_) == nullptr) {
    return Disconnect(absl::StrCat("vhost '", vhost_, "' is deleted"));
  }
  for (const auto& [number, channel] : channels_) channel->CheckConsumers();
}

void ClientContext::OnReply(const ReplyAddress& address, const base::Bytes& content) {
  const auto found = channels_.find(address.channel);
  if (found == channels_.end() || is_leaving_ || !TakesReplies()) return;
  found->second->OnReply(address, content);
}

// ---- Time ---------------------------------------------------------------------------------------

void ClientContext::EndTurn() {
  if (std::exchange(route_steps_, 0) > kRouteStepsPerTurn) Wake();
}

void ClientContext::CheckChannelsAt(base::MonotonicTime at) {
  check_channels_at_ = Earlier(check_channels_at_, at);
}

std::optional<base::MonotonicTime> ClientContext::Deadline() const {
  return login_ != nullptr ? login_->answer_at : Earlier(expires_at_, check_channels_at_);
}

void ClientContext::OnTime(base::MonotonicTime now) {
  constexpr absl::Duration kCheckEvery = absl::Seconds(1);  // A channel may hold many messages.
  if (login_ != nullptr && login_->answer_at && now >= *login_->answer_at) AnswerLogin();
  if (expires_at_ && now >= *expires_at_) {
    expires_at_.reset();
    Disconnect("the credentials have expired");
  }
  if (!check_channels_at_ || now < *check_channels_at_) return;
  check_channels_at_.reset();
  for (const auto& [number, channel] : channels_) {
    const std::optional<base::MonotonicTime> next = channel->CheckDeadlines(now);
    if (next) CheckChannelsAt(std::max(*next, now + kCheckEvery));
  }
}

// ---- The end ------------------------------------------------------------------------------------

void ClientContext::BeginClosing() {
  is_leaving_ = true;
  is_logging_in_ = is_blocked_ = false;
  alarm_.clear();
  login_.reset();
  lifetime_.End();
}

void ClientContext::Leave(base::Callback<void()> done) {
  BeginClosing();
  for (const auto& [number, channel] : channels_) {
    channel->CancelTemporaryConsumers(ClientChannel::Queues::kSharedOnly);
  }
  left_ = std::move(done);
  ContinueLeaving();
}

void ClientContext::ContinueLeaving() {
  const auto is_busy = [](const auto& each) { return each.second->IsDeletingQueues(); };
  if (left_ == nullptr || std::ranges::any_of(channels_, is_busy)) return;
  for (const auto& [number, channel] : channels_) channel->Shut();
  DropExclusiveQueues(lifetime_.Guard(
      [done = std::exchange(left_, nullptr)](const DirectoryResult<Changed>&) mutable { done(); }));
}

void ClientContext::DropExclusiveQueues(ResultFn<Changed> done) {
  if (!std::exchange(has_exclusive_queues_, false)) return done(Changed());
  platform_.directory->Submit(
      cluster::DropOwner{
          .node = platform_.node, .incarnation = platform_.incarnation, .connection = id_},
      std::move(done));
}

void ClientContext::End(std::string_view reason) {
  BeginClosing();
  RemoveChannels();
  if (!base::IsPlanted<PlantedBug::kExclusiveQueueStays>(config().planted_bug)) {
    DropExclusiveQueues([](const DirectoryResult<Changed>&) {});
  }
  if (has_entered_) ++counters_->connections_closed;
  platform_.registry->OnClosed(*this, has_entered_, reason);
}

// ---- For operators ------------------------------------------------------------------------------

ConnectionRow ClientContext::Describe() const {
  const char* state = is_blocked_ ? "blocked" : alarm_.empty() ? "running" : "blocking";
  if (!has_entered_) state = "starting";
  if (is_leaving_) state = "closing";
  return {.id = id_,
          .protocol = absl::StrCat(base::Text(protocol_.name), " ", base::Text(protocol_.version)),
          .peer = peer_,
          .state = state,
          .user = user_,
          .vhost = vhost_,
          .mechanism = mechanism_,
          .channels = static_cast<uint32_t>(channels_.size())};
}

void ClientContext::AddTo(std::vector<ChannelRow>* rows) const {
  for (const auto& [number, channel] : channels_) rows->push_back(channel->Describe());
}

void ClientContext::AddTo(std::vector<ConsumerRow>* rows) const {
  for (const auto& [number, channel] : channels_) channel->AddTo(rows);
}

void ClientContext::AddTo(std::vector<ChannelCountersRow>* rows) const {
  for (const auto& [number, channel] : channels_) {
    rows->push_back({.connection = id_, .channel = number, .counters = channel->counters()});
  }
}

void ClientContext::AddTo(Counters* counters) const {
  for (const auto& [number, channel] : channels_) *counters += channel->counters();
}

}  // namespace warren::broker
