#include "broker/catalog/catalog_host.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/ports/group_kinds.h"
#include "cluster/catalog/records/refusals.h"
#include "replication/protocol/versions.h"

namespace warren::broker {

using replication::GroupHandle;
using replication::GroupKind;
using replication::NodeId;
using replication::Reply;
using replication::Shard;
using replication::ShardNo;

namespace {

// The same timeout as in RabbitMQ.
constexpr absl::Duration kSubmitTimeout = absl::Seconds(30);
constexpr absl::Duration kHealingTimeout = absl::Seconds(1);

cluster::Outcome Failed(std::string_view why) {
  cluster::Outcome outcome;
  outcome.error = amqp::Refuse(amqp::ReplyCode::kInternalError, why);
  return outcome;
}

cluster::Outcome UnknownOutcome(std::string_view why) {
  cluster::Outcome outcome = Failed(why);
  outcome.error = amqp::WithUnknownOutcome(*std::move(outcome.error));
  return outcome;
}

bool IsOfClients(const cluster::Command& command) {
  return std::holds_alternative<cluster::DeclareExchange>(command) ||
         std::holds_alternative<cluster::DeleteExchange>(command) ||
         std::holds_alternative<cluster::AddBinding>(command) ||
         std::holds_alternative<cluster::RemoveBinding>(command);
}

}  // namespace

CatalogHost::CatalogHost(TopologyPublisher* publisher, std::vector<CatalogListener*> followers,
                         base::Logger logger)
    : publisher_(publisher),
      followers_(std::move(followers)),
      logger_(std::move(logger)),
      healing_(std::make_shared<const cluster::Healing>()) {}

std::unique_ptr<replication::StateMachine> CatalogHost::MakeMachine(GroupKind kind,
                                                                    GroupHandle* group) {
  if (kind != kCatalogKind) return nullptr;
  auto machine = std::make_unique<CatalogMachine>(group, this, logger_, planted_bug_);
  machine_ = machine.get();
  own_ = std::make_unique<OverlayHost>(disk_, group->self(), logger_);
  if (owner_ != nullptr) BeginOwn();  // The node has joined a cluster and received the group later.
  return machine;
}

void CatalogHost::Begin(replication::ShardedNode* node, CatalogBeginning beginning,
                        absl::Duration timeout, BegunFn begun) {
  node_ = node;
  shard_ = node->ShardOfGroup(kCatalogGroup);
  node->Post(shard_, [this, beginning = std::move(beginning), timeout,
                      begun = std::move(begun)](Shard& shard) mutable {
    owner_ = &shard;
    if (own_ != nullptr) BeginOwn();
    first_members_ = std::move(beginning.others);
    // The leader waits until this node reports what it has applied, including earlier entries.
    if (machine_ != nullptr && machine_->told() > raft::Index()) OnApplied(machine_->told());
    if (shard.Find(kCatalogGroup) != nullptr || !beginning.founds) return begun(absl::OkStatus());
    replication::GroupSpec spec;
    spec.group = kCatalogGroup;
    spec.kind = kCatalogKind;
    spec.voters.Insert(shard.self());
    spec.state = CatalogMachine::InitialState();
    shard.CreateOnAll(std::move(spec), timeout, std::move(begun));
  });
}

// ---- Asking -------------------------------------------------------------------------------------

void CatalogHost::Submit(ShardNo asker, cluster::Command command, DoneFn done,
                         std::string acting_user) {
  node_->Post(shard_, [this, asker, command = std::move(command), user = std::move(acting_user),
                       done = std::move(done)](Shard&) mutable {
    // Without tickets, a repeated command is executed again, and then has no effect. So the
    // leader's word is not enough to keep a client's command out of the audit log.
    const bool is_new =
        IsOfClients(command) && (machine_ == nullptr || !machine_->Confirm(command));
    SubmitHere(
        command,
        [this, asker, is_new, done = std::move(done)](cluster::Outcome outcome) mutable {
          if (is_new) outcome.is_redundant = false;
          node_->Post(asker, [done = std::move(done), outcome = std::move(outcome)](
                                 Shard&) mutable { done(std::move(outcome)); });
        },
        user);
  });
}

// The nodes may differ in their memory, but all replicas must use the same limit.
std::optional<uint64_t> CatalogHost::DefaultQuotaFor(const cluster::Command& command) const {
  const bool is_limited = default_quota_ != nullptr && cluster::ChargedVhost(command) != nullptr &&
                          publisher_->Get()->settings().protocol >= replication::kProtocolTenants;
  return is_limited ? std::optional(default_quota_()) : std::nullopt;
}

void CatalogHost::SubmitHere(const cluster::Command& command, DoneFn done,
                             std::string_view acting_user) {
  const bool drops = std::holds_alternative<cluster::DropOwner>(command);
  const bool can_wait = drops || std::holds_alternative<cluster::ForgetGroups>(command);
  if (machine_ != nullptr) {
    if (drops && !own_->own().empty()) own_->Define(command, nullptr);
    if (own_->own().Concerns(command)) return own_->Define(command, std::move(done));
    if (is_alone() && !can_wait) return AnswerAlone(command, std::move(done));
    const auto* const queue = std::get_if<cluster::DeclareQueue>(&command);
    const bool is_gated = queue != nullptr && why_no_queue_ &&
                          cluster::ChargedVhost(command) != nullptr &&
                          catalog()->state().FindQueue(queue->vhost, queue->name) == nullptr;
    if (const std::string why = is_gated ? why_no_queue_(queue->vhost) : ""; !why.empty()) {
      cluster::Outcome outcome;
      outcome.error = amqp::Refuse(amqp::ReplyCode::kPreconditionFailed, why);
      return done(std::move(outcome));
    }
  }
  replication::MachineCall call{EncodeProposal(command, acting_user, DefaultQuotaFor(command))};
  if (can_wait) {
    owner_->AskOnce(
        kCatalogGroup, Members(), std::move(call), absl::FromChrono(own_timeout_.limit()),
        [this, asked_at = owner_->Now(), done = std::move(done)](const Reply& reply) mutable {
          if (reply.code == absl::StatusCode::kDeadlineExceeded) {
            own_timeout_.OnTimeout();
          } else {
            own_timeout_.OnSuccess(absl::ToChronoNanoseconds(owner_->Now() - asked_at));
          }
          OnReply(reply, std::move(done));
        });
    return;
  }
  // The answer arrives in a later pass.
  const auto id = std::make_shared<replication::RequestId>();
  *id = owner_->AskOnce(kCatalogGroup, Members(), std::move(call), kSubmitTimeout,
                        [this, id](const Reply& reply) {
                          if (auto asked = asked_.extract(*id))
                            OnReply(reply, std::move(asked.mapped()));
                        });
  asked_.emplace(*id, std::move(done));
}

void CatalogHost::RenewLinkLease(absl::Duration timeout, RosterFn done) {
  node_->Post(shard_, [this, timeout, done = std::move(done)](Shard& shard) mutable {
    shard.Ask(kCatalogGroup, Members(), replication::MachineCall{EncodeRosterRequest()}, timeout,
              [this, done = std::move(done)](const Reply& reply) mutable {
                OnRoster(reply, std::move(done));
              });
  });
}

void CatalogHost::SetServiceState(cluster::ServiceState service_state) {
  service_state_ = service_state;
  const bool is_cut_off = is_alone() || service_state == cluster::ServiceState::kMinority ||
                          service_state == cluster::ServiceState::kNoListedNode;
  if (is_cut_off) node_->Post(shard_, [this](Shard&) { RefuseAsked(); });
}

void CatalogHost::RefuseAsked() {
  for (auto& [id, done] : std::exchange(asked_, {})) {
    owner_->GiveUp(id);
    cluster::Outcome outcome;
    outcome.error = amqp::WithUnknownOutcome(
        amqp::Refuse(amqp::ReplyCode::kResourceError,
                     "this node lost the connection to other nodes of the cluster during the "
                     "request, so the request may or may not have been executed"));
    done(std::move(outcome));
  }
}

void CatalogHost::AnswerAlone(const cluster::Command& command, DoneFn done) {
  std::optional<cluster::Outcome> outcome = machine_->Confirm(command);
  if (outcome) outcome->is_redundant = true;
  if (!outcome && service_state_ == cluster::ServiceState::kProvisional) {
    return own_->Define(command, std::move(done));
  }
  if (!outcome) {
    outcome.emplace();
    outcome->error = cluster::OverlayCatalog::NeedsMajority();
  }
  done(*std::move(outcome));
}

std::optional<amqp::ReplyError> CatalogHost::CannotDelete(const cluster::Queue& queue) const {
  const cluster::DeleteQueue command{
      .vhost = queue.vhost, .name = queue.name, .group = queue.group};
  const bool is_own = own_->own().Concerns(command);
  if (is_own && own_->own().seal()) return cluster::OverlayCatalog::IsSealed();
  if (!is_own && is_alone()) return cluster::OverlayCatalog::NeedsMajority();
  const cluster::Site& site = *catalog()->state().site();
  if (!site.ServesClients() && queue.is_on_disk()) return cluster::NotTheActiveSite(site);
  return std::nullopt;
}

// ---- Without a majority -----------------------------------------------------------------------

void CatalogHost::BeginOwn() {
  own_->Begin({.node = node_,
               .shard = owner_,
               .cluster = [this]() -> const cluster::Catalog& { return machine_->catalog(); },
               .notify = [this](std::span<const cluster::Change> changes) { Notify(changes); },
               .propose =
                   [this](const cluster::HealingEntry& entry) {
                     // It needs no ticket: the entry names its round, and is valid only once.
                     owner_->Ask(kCatalogGroup, Members(),
                                 replication::MachineCall{EncodeProposal(entry)}, kHealingTimeout,
                                 [](const Reply&) {});  // Lost entries are ordered again.
                   },
               .healing = [this]() -> const cluster::Healing& { return machine_->healing(); }});
}

std::shared_ptr<const cluster::Healing> CatalogHost::healing() const {
  const absl::MutexLock lock(&mutex_);
  return healing_;
}

void CatalogHost::PublishHealing() {
  if (machine_ == nullptr || machine_->healing_version() == healing_version_) return;
  healing_version_ = machine_->healing_version();
  auto healing = std::make_shared<const cluster::Healing>(machine_->healing());
  const absl::MutexLock lock(&mutex_);
  healing_ = std::move(healing);
}

void CatalogHost::PublishOutdated() {
  const replication::Group* const group = owner_ == nullptr ? nullptr : owner_->Find(kCatalogGroup);
  const bool has_failed = group != nullptr && !group->IsRunning() && !group->View().fault.empty();
  const bool is_outdated = has_failed || (group != nullptr && group->IsOutdated());
  if (is_outdated == is_outdated_) return;
  is_outdated_ = is_outdated;
  if (!is_outdated) return logger_.Info("catalog.current");
  if (!has_failed) logger_.Error("catalog.outdated");  // Otherwise the group has logged the cause.
  if (when_outdated_ != nullptr) when_outdated_();
}

OverlayHost::Status CatalogHost::own_definitions() const {
  return own_ == nullptr ? OverlayHost::Status() : own_->status();
}

void CatalogHost::Execute(cluster::Order order) {
  node_->Post(shard_, [this, order = std::move(order)](Shard&) {
    if (own_ != nullptr) own_->Execute(order);
  });
}

void CatalogHost::Stop() {
  if (own_ != nullptr) own_->Stop();
}

std::vector<NodeId> CatalogHost::Members() const {
  std::vector<NodeId> members = {owner_->self()};
  if (machine_ != nullptr) {
    for (const auto& [node, member] : machine_->catalog().state().members()) {
      if (node != owner_->self()) members.push_back(node);
    }
  }
  if (members.size() == 1) {
    members.insert(members.end(), first_members_.begin(), first_members_.end());
  }
  return members;
}

void CatalogHost::OnReply(const Reply& reply, DoneFn done) {
  if (reply.code == absl::StatusCode::kDeadlineExceeded) {
    return done(
        UnknownOutcome("the cluster did not confirm the change in time; it may have no majority"));
  }
  if (reply.code != absl::StatusCode::kOk) {
    return done(Failed(absl::StrCat("the catalog's leader does not answer: ", reply.text)));
  }
  const auto* const answer = std::get_if<replication::MachineAnswer>(&reply.answer);
  const auto decoded = answer == nullptr ? absl::InternalError("unexpected kind of answer")
                                         : DecodeCatalogReply(answer->bytes.view());
  if (!decoded.ok()) return done(UnknownOutcome("the catalog's leader sent an invalid answer"));
  WhenApplied(decoded->index, [this, reply = *decoded, done = std::move(done)]() mutable {
    Finish(reply, std::move(done));
  });
}

void CatalogHost::OnRoster(const Reply& reply, RosterFn done) {
  const auto* const answer = std::get_if<replication::MachineAnswer>(&reply.answer);
  if (reply.code != absl::StatusCode::kOk || answer == nullptr) return done(std::nullopt);
  absl::StatusOr<RosterReply> roster = DecodeRosterReply(answer->bytes.view());
  if (!roster.ok()) return done(std::nullopt);
  WhenApplied(roster->index, [nodes = std::move(roster->nodes), done = std::move(done)]() mutable {
    done(std::move(nodes));
  });
}

void CatalogHost::WhenApplied(raft::Index index, WaitingFn then) {
  if (machine_ != nullptr && machine_->told() >= index) return then();
  waiting_.emplace(index, std::move(then));
}

void CatalogHost::Finish(const CatalogReply& reply, DoneFn done) const {
  cluster::Outcome outcome;
  outcome.error = reply.error;
  outcome.step = reply.step;
  outcome.made = reply.made;
  outcome.is_redundant = reply.is_redundant;
  if (!reply.queue.IsNone()) {
    const auto* const queue = machine_->catalog().state().FindQueue(reply.queue);
    if (queue != nullptr) outcome.queue = *queue;  // Unless it was deleted in the meantime.
  }
  done(std::move(outcome));
}

// ---- CatalogListener --------------------------------------------------------------------------

void CatalogHost::OnRestored(std::span<const cluster::Change> changes) {
  std::vector<cluster::Change> with_own;
  if (!own_->own().empty()) {
    with_own = own_->ShowAll(machine_->catalog(), changes);
    changes = with_own;
  }
  publisher_->Publish(Topology::Empty()->With(changes));
  for (CatalogListener* const follower : followers_) follower->OnRestored(changes);
}

void CatalogHost::OnChanged(std::span<const cluster::Change> changes) {
  if (own_->own().empty()) return Notify(changes);
  Notify(own_->Show(changes));
}

void CatalogHost::Notify(std::span<const cluster::Change> changes) {
  publisher_->Publish(publisher_->Get()->With(changes));
  for (CatalogListener* const follower : followers_) follower->OnChanged(changes);
}

void CatalogHost::OnLeads(bool leads) {
  for (CatalogListener* const follower : followers_) follower->OnLeads(leads);
}

void CatalogHost::OnPass() {
  if (owner_ != nullptr && machine_ != nullptr)
    machine_->SetTimeoutFactor(owner_->timeout_factor());
  PublishHealing();
  PublishOutdated();
  for (CatalogListener* const follower : followers_) follower->OnPass();
}

void CatalogHost::OnApplied(raft::Index index) {
  if (owner_ != nullptr && !machine_->leads()) {
    const replication::Group* const group = owner_->Find(kCatalogGroup);
    const NodeId leader = group == nullptr ? NodeId() : group->leader();
    if (!leader.IsNone() && leader != owner_->self()) {
      owner_->Send(leader, kCatalogGroup,
                   replication::Request{.id = {},
                                        .shard = owner_->shard(),
                                        .what = replication::MachineCall{EncodeSeen(index)}});
    }
  }
  while (!waiting_.empty() && waiting_.begin()->first <= index) {
    WaitingFn finish = std::move(waiting_.begin()->second);
    waiting_.erase(waiting_.begin());
    finish();
  }
}

}  // namespace warren::broker
