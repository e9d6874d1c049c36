#include "broker/clients/client_context.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "base/planted_bug.h"
#include "base/text/text.h"
#include "broker/access/claimed_name.h"
#include "broker/access/user_names.h"
#include "broker/clients/client_channel.h"
#include "broker/clients/room_for_lists.h"
#include "broker/events/audit.h"
#include "broker/limits/vhost_quotas.h"
#include "broker/publishing/message_router.h"

namespace warren::broker {
namespace {

// A credential expires by the wall clock, which may be set while the client is connected.
constexpr absl::Duration kCheckExpiryEvery = absl::Seconds(30);

constexpr uint64_t kChannelBytes = 2 << 10;  // For the vhost's quota.

amqp::ReplyError NotAllowed(const std::string& text) {
  return amqp::Refuse(amqp::ReplyCode::kNotAllowed, text);
}

std::string VhostRefused(const std::string& vhost, const std::string& user) {
  return absl::StrCat("access to vhost '", vhost, "' refused for user '", user, "'");
}

}  // namespace

struct ClientContext::PendingLogin {
  std::string claimed;  // The user name that the client has sent.
  bool may_be_guess = true;
  base::Callback<void(bool is_accepted)> done;
  Login result = {};
  std::optional<base::MonotonicTime> answer_at = {};
};

// Lets the channels of a client use its latest credentials. Only used on the client's shard.
class ClientContext::RenewablePrincipal final : public Principal {
 public:
  explicit RenewablePrincipal(PrincipalPointer first) : current_(std::move(first)) {}

  void Replace(PrincipalPointer next) {
    offset_ = version() + 1 - next->version();
    current_ = std::move(next);
  }

  const std::string& name() const override { return current_->name(); }
  const std::string& login_name() const override { return current_->login_name(); }
  std::string_view backend() const override { return current_->backend(); }
  UserIdentity identity() const override { return current_->identity(); }
  std::vector<std::string> Tags(const Topology& topology) const override {
    return current_->Tags(topology);
  }
  std::optional<absl::Time> expiry() const override { return current_->expiry(); }
  bool IsDeleted(const Topology& topology) const override { return current_->IsDeleted(topology); }
  uint64_t version() const override { return offset_ + current_->version(); }
  std::optional<absl::Duration> check_interval() const override {
    return current_->check_interval();
  }
  Decision Decide(const AccessRequest& request, const Topology& topology,
                  cluster::AccessRules* rules) const override {
    return current_->Decide(request, topology, rules);
  }
  void Ask(const AccessRequest& request, AnswerFn done) const override {
    current_->Ask(request, std::move(done));
  }

 private:
  PrincipalPointer current_;
  uint64_t offset_ = 0;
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
  identity_ = principal_->identity();
  if (principal_->expiry()) {
    const auto renewable = std::make_shared<RenewablePrincipal>(principal_);
    renewable_ = renewable.get();
    principal_ = renewable;
  }
  SetDeadlinesOfPrincipal();
}

void ClientContext::SetDeadlinesOfPrincipal() {
  checks_.expiry = checks_.access = std::nullopt;
  if (const auto expiry = principal_->expiry()) {
    checks_.expiry = platform_.now() + std::min(*expiry - platform_.wall_now(), kCheckExpiryEvery);
  }
  if (const auto every = principal_->check_interval()) {
    checks_.access = platform_.now() + *every;
  }
}

void ClientContext::UpdateSecret(base::Secret secret, base::Callback<void(Refusal)> done) {
  if (renewable_ == nullptr) return done(std::nullopt);
  LogInAgain(std::move(secret), [this, done = std::move(done)](Renewal result) mutable {
    if (result == Renewal::kAccepted) return done(std::nullopt);
    done(NotAllowed(result == Renewal::kVhostRefused
                        ? VhostRefused(vhost_, user_)
                        : "New secret was refused by one of the backends"));
  });
}

void ClientContext::LogInAgain(base::Secret secret, base::Callback<void(Renewal)> done) {
  is_logging_in_ = true;
  auto check = [this, done = std::move(done)](Login login) mutable {
    is_logging_in_ = false;
    Wake();
    const bool is_other = login.principal != nullptr && login.principal->identity() != identity_;
    if (is_other) login = {.why_not = "the new secret belongs to another user"};
    if (login.principal != nullptr) return Renew(std::move(login.principal), std::move(done));
    ReportRefusedLogin(user_, login.why_not);
    done(is_other ? Renewal::kOtherUser : Renewal::kRefused);
  };
  platform_.authenticator->LogIn({.user = principal_->login_name(),
                                  .secret = std::move(secret),
                                  .backend = std::string(principal_->backend())},
                                 peer_,
                                 OnShard<Login>(platform_, lifetime_.Guard(std::move(check))));
}

void ClientContext::Renew(PrincipalPointer principal, base::Callback<void(Renewal)> done) {
  const Principal& asked = *principal;
  AskForVhost(asked, vhost_,
              [this, principal = std::move(principal), done = std::move(done)](bool may) mutable {
                if (!may) return done(Renewal::kVhostRefused);
                if (renewable_ == nullptr) return done(Renewal::kAccepted);
                renewable_->Replace(principal);
                SetDeadlinesOfPrincipal();
                Wake();
                done(Renewal::kAccepted);
                OnPermissionsChanged();
              });
}

void ClientContext::ReportRefusedLogin(std::string_view user, std::string_view why) {
  ++counters_->logins_refused;
  platform_.registry->OnLoginRefused(*this, ShortClaimedName(user), why);
  AuditRefusedLogin(platform_.audit, ActorAs(user), why);
}

// Links within this process have no socket, and so no local port.
Actor ClientContext::ActorAs(std::string_view user) const {
  const bool is_link = peer_.local_port == 0;
  return {
      .user = std::string(user),
      .backend = principal_ == nullptr || user.empty() ? "" : std::string(principal_->backend()),
      .interface = is_link ? "link" : std::string(protocol_.name),
      .address = is_link ? "" : EndText(peer_.address, peer_.port)};
}

const std::shared_ptr<Auditor>& ClientContext::auditor() {
  if (auditor_ == nullptr) auditor_ = std::make_shared<Auditor>(platform_.audit, ActorAs(user_));
  return auditor_;
}

// With an auditor, the client is a part of a request that has its own login.
Refusal ClientContext::RefuseVhost(const std::string& vhost, const std::string& why) const {
  if (auditor_ == nullptr) AuditRefusedLogin(platform_.audit, ActorAs(user_), why, vhost);
  return NotAllowed(why);
}

Refusal ClientContext::RefuseForLimit(const std::string& vhost, const std::string& why) const {
  Refusal refusal = RefuseVhost(vhost, why);
  refusal->cause = amqp::ReplyError::Cause::kConnectionLimit;
  return refusal;
}

void ClientContext::AskForVhost(const Principal& principal, const std::string& vhost,
                                base::Callback<void(bool is_allowed)> done) {
  const AccessRequest request{.vhost = vhost, .client_id = client_id()};
  const Decision decision =
      principal.Decide(request, *platform_.topology(), &platform_.access->rules);
  if (decision != Decision::kPending) return done(decision == Decision::kAllowed);
  is_logging_in_ = true;
  auto go_on = [this, done = std::move(done)](const Answer& answer) mutable {
    is_logging_in_ = false;
    Wake();
    done(answer.is_allowed);
  };
  principal.Ask(request, OnShard<Answer>(platform_, lifetime_.Guard(std::move(go_on))));
}

void ClientContext::EnterVhost(const std::string& vhost, base::Callback<void(Refusal)> done) {
  AskForVhost(*principal_, vhost, [this, vhost, done = std::move(done)](bool is_allowed) mutable {
    if (!is_allowed) return done(Admit(*platform_.topology(), vhost, is_allowed));
    AwaitConnectionRate(vhost, [this, vhost, done = std::move(done)](Refusal refusal) mutable {
      const std::shared_ptr<const Topology> topology = platform_.topology();
      done(refusal ? std::move(refusal) : Admit(*topology, vhost, /*is_allowed=*/true));
    });
  });
}

Refusal ClientContext::Admit(const Topology& topology, const std::string& vhost, bool is_allowed) {
  if (topology.FindVhost(vhost) == nullptr) {
    return RefuseVhost(vhost, absl::StrCat("vhost ", vhost, " not found"));
  }
  const std::string refused = VhostRefused(vhost, user_);
  if (!is_allowed) return RefuseVhost(vhost, refused);
  if (platform_.quotas != nullptr) quota_ = platform_.quotas->Open(vhost);
  const uint64_t bytes = WithRoomForLists(*this, MemoryOfConnection());
  if (Refusal refusal = AdmitMemory(bytes, amqp::ReplyCode::kNotAllowed)) {
    refusal->cause = amqp::ReplyError::Cause::kConnectionLimit;
    return refusal;
  }
  const Admission admission = platform_.registry->AdmitConnection(topology, *principal_, vhost);
  const auto reached = [&](const std::string& what) {
    return RefuseForLimit(
        vhost, absl::StrCat(what, "connection limit (", admission.limit, ") is reached"));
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
  memory_ = ChargeMemory(quota_, bytes);
  ++counters_->connections_opened;
  platform_.registry->OnOpened(*this);
  return std::nullopt;
}

// ---- Channels -----------------------------------------------------------------------------------

Refusal ClientContext::AdmitChannel() {
  // A refusal closes the connection, and so would end its consumers.
  Refusal refusal =
      AdmitMemory(WithRoomForLists(*this, kChannelBytes), amqp::ReplyCode::kNotAllowed);
  if (refusal && (!Consumes() || memory_.IsFarBeyondMemory())) return refusal;
  const Admission admission = platform_.registry->AdmitChannel(*platform_.topology(), *principal_);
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
  memory_.Set(memory_.bytes() + WithRoomForLists(*this, kChannelBytes));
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
  // The quota may have been set after the channel was charged.
  memory_.Set(memory_.bytes() - std::min(memory_.bytes(), WithRoomForLists(*this, kChannelBytes)));
  ++counters_->channels_closed;
  platform_.registry->ChannelsGone(identity_, 1);
  platform_.registry->OnChannelClosed(*this, number);
}

void ClientContext::RemoveChannels() {
  while (!channels_.empty()) RemoveChannel(channels_.begin()->first);
}

void ClientContext::NoteAcknowledged(cluster::GroupId queue) {
  constexpr size_t kQueuesMax = 1024;  // For a client that never publishes.
  if (acknowledged_.size() >= kQueuesMax) SendAcknowledgements();
  const auto at = std::lower_bound(acknowledged_.begin(), acknowledged_.end(), queue);
  if (at == acknowledged_.end() || *at != queue) acknowledged_.insert(at, queue);
}

void ClientContext::SendAcknowledgements() {
  for (const cluster::GroupId queue : acknowledged_) platform_.handles->SendSettlements(queue);
  acknowledged_.clear();
}

std::string ClientContext::DistinctUser() const {
  return DistinctName(*principal_,
                      {*platform_.topology(), vhost_, config().backend_of_plain_names});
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

void ClientContext::OnPermissionsChanged() {
  if (!has_entered_ || is_leaving_) return;
  const Topology& topology = *platform_.topology();
  if (principal_->IsDeleted(topology)) {
    return Disconnect(absl::StrCat("user '", user_, "' is deleted"));
  }
  if (topology.FindVhost(vhost_) == nullptr) {
    return Disconnect(absl::StrCat("vhost '", vhost_, "' is deleted"));
  }
  for (const auto& [number, channel] : channels_) channel->CheckUses();
  CheckPermissions();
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
  checks_.channels = base::Earliest({checks_.channels, at});
}

std::optional<base::MonotonicTime> ClientContext::Deadline() const {
  if (login_ != nullptr) return login_->answer_at;
  return base::Earliest({checks_.expiry, checks_.access, checks_.channels, checks_.standby});
}

void ClientContext::OnTime(base::MonotonicTime now) {
  constexpr absl::Duration kCheckEvery = absl::Seconds(1);  // A channel may hold many messages.
  if (login_ != nullptr && login_->answer_at && now >= *login_->answer_at) AnswerLogin();
  if (checks_.expiry && now >= *checks_.expiry) {
    const absl::Duration left =
        principal_->expiry().value_or(absl::InfiniteFuture()) - platform_.wall_now();
    checks_.expiry = now + std::min(left, kCheckExpiryEvery);
    if (left <= absl::ZeroDuration()) {
      checks_.expiry.reset();
      Disconnect("credential expired");
    }
  }
  if (checks_.access && now >= *checks_.access) {
    checks_.access = now + principal_->check_interval().value_or(kCheckEvery);
    OnPermissionsChanged();
  }
  if (checks_.standby && now >= *checks_.standby) CheckStandby(now);
  if (!checks_.channels || now < *checks_.channels) return;
  checks_.channels.reset();
  for (const auto& [number, channel] : channels_) {
    const std::optional<base::MonotonicTime> next = channel->CheckDeadlines(now);
    if (next) CheckChannelsAt(std::max(*next, now + kCheckEvery));
  }
}

// ---- The end ------------------------------------------------------------------------------------

void ClientContext::BeginClosing() {
  is_leaving_ = true;
  is_logging_in_ = blocking_.is_active = blocking_.is_told = false;
  at_quota_.reset();
  quota_waits_ = 0;
  blocking_.alarm.clear();
  standby_waits_.clear();
  checks_.standby.reset();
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

ResultFn<QueueDeclared> ClientContext::ExpectOwnQueue(ResultFn<QueueDeclared> done) {
  OnExclusiveQueue();
  auto note = lifetime_.Guard([this](const cluster::Queue& queue) { NoteOwnQueue(queue); });
  return [note, done = std::move(done)](DirectoryResult<QueueDeclared> result) mutable {
    const auto* const declared = std::get_if<QueueDeclared>(&result);
    if (declared != nullptr && declared->is_new) note(*declared->queue);
    done(std::move(result));
  };
}

void ClientContext::NoteOwnQueue(const cluster::Queue& queue) {
  if (own_queues_.size() == own_queues_.capacity()) {
    std::erase_if(own_queues_, [this](const OwnQueue& own) { return !FindOwnQueue(own); });
    own_queues_.reserve(2 * own_queues_.size());  // Keeps the amortized cost constant.
  }
  own_queues_.push_back({.name = queue.name, .group = queue.group});
}

QueuePointer ClientContext::FindOwnQueue(const OwnQueue& own) const {
  const VhostView* const vhost = platform_.topology()->FindVhost(vhost_);
  const QueuePointer* const queue = vhost == nullptr ? nullptr : vhost->FindQueue(own.name);
  return queue != nullptr && (*queue)->group == own.group ? *queue : nullptr;
}

// The deletion must not overtake the client's last rejections, or their dead letters are lost. A
// count is answered after the earlier commands of this shard, or fails after a timeout. The client
// may have been destroyed by then.
void ClientContext::DropExclusiveQueues(ResultFn<Changed> done) {
  if (!std::exchange(has_exclusive_queues_, false)) return done(Changed());
  struct Pending {
    ResultFn<Changed> done;
    size_t steps = 1;
  };
  const auto pending = std::make_shared<Pending>(Pending{.done = std::move(done)});
  const cluster::DropOwner drop{
      .node = platform_.node, .incarnation = platform_.incarnation, .connection = id_};
  const auto finish_step = [directory = platform_.directory, drop, pending] {
    if (--pending->steps == 0) directory->Submit(drop, std::move(pending->done));
  };
  for (const OwnQueue& own : std::exchange(own_queues_, {})) {
    QueuePointer queue = FindOwnQueue(own);
    if (queue == nullptr || !queue->dead_letter.enabled) continue;
    ++pending->steps;
    platform_.directory->CountMessages(
        std::move(queue), [finish_step](const DirectoryResult<QueueDeclared>&) { finish_step(); });
  }
  finish_step();
}

void ClientContext::End(std::string_view reason) {
  if (!is_leaving_ && !reason.empty() && Consumes())
    platform_.registry->OnCutOff(*this, absl::StrCat("the connection ended: ", base::Text(reason)));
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
  const char* state = !blocking_.alarm.empty() ? "blocking" : awaits_quota() ? "flow" : "running";
  if (blocking_.is_told) state = "blocked";
  if (!has_entered_) state = "starting";
  if (is_leaving_) state = "closing";
  return {.id = id_,
          .protocol = absl::StrCat(base::Text(protocol_.name), " ", base::Text(protocol_.version)),
          .peer = peer_,
          .state = state,
          .user = user_,
          .identity = identity_.ToText(),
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

void ClientContext::CountParsing(size_t bytes) {
  constexpr size_t kFreeBytes = 4096;
  if (bytes <= kFreeBytes) return;
  route_steps_ += bytes;
  platform().router->turns().routing.Count(vhost(), std::min(bytes, kRouteStepsMax));
}

}  // namespace warren::broker
