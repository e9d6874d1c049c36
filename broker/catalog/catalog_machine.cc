#include "broker/catalog/catalog_machine.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/coding.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/partitions/healing_codec.h"
#include "replication/transport/hello.h"

namespace warren::broker {
namespace {

using replication::NodeId;
using replication::NodeNews;
using replication::Reply;
using replication::Request;

// Delay after the group was busy, in microseconds of the wall clock.
constexpr uint64_t kBusyRetry = 10'000;
// How long an answer waits for a reachable node that does not apply entries.
constexpr uint64_t kSpreadTimeout = 1'000'000;
constexpr uint64_t kHealingBytesMax = uint64_t{1} << 30;

queue::Time TimeOf(const raft::Entry& entry) { return queue::Time(entry.time.value()); }

}  // namespace

CatalogMachine::CatalogMachine(replication::GroupHandle* group, CatalogListener* listener,
                               base::Logger logger, PlantedBug planted_bug)
    : group_(group),
      listener_(listener),
      logger_(std::move(logger)),
      planted_bug_(planted_bug),
      catalog_(std::make_unique<cluster::Catalog>()) {}

CatalogMachine::~CatalogMachine() = default;

// The state starts with the applied index, so that callers that wait for an entry learn whether a
// snapshot has included it. If there is a merge state, index 0, which no entry has, precedes it.
std::string CatalogMachine::StateAt(raft::Index applied, const cluster::State& state,
                                    const cluster::Healing& healing) {
  std::string bytes;
  if (healing.round() != cluster::HealingRound() || !healing.history().empty()) {
    base::PutVarint64(&bytes, 0);
    base::PutLengthPrefixed(&bytes, cluster::EncodeHealing(healing));
  }
  base::PutVarint64(&bytes, applied.value());
  bytes += cluster::EncodeSnapshot(state);
  return bytes;
}

std::string CatalogMachine::InitialState() {
  return StateAt(raft::Index(1), cluster::Catalog().state(), cluster::Healing());
}

// ---- Asking -------------------------------------------------------------------------------------

void CatalogMachine::OnMessage(NodeId from, NodeId leader, replication::SessionMessage message) {
  const auto* const request = std::get_if<Request>(&message);
  if (request == nullptr) return;  // Session messages do not apply to the catalog.
  const Asker asker{.node = from, .shard = request->shard, .request = request->id};
  const auto* const call = std::get_if<replication::MachineCall>(&request->what);
  const auto decoded = call == nullptr ? absl::InvalidArgumentError("this is the catalog")
                                       : DecodeCatalogCall(call->bytes);
  if (!decoded.ok()) {
    const std::string text(decoded.status().message());
    return Answer(asker, decoded.status().code(), text);
  }
  if (const auto* const seen = std::get_if<CatalogSeen>(&*decoded)) {
    return spread_.OnApplied(from, seen->index);
  }
  if (!leads_) {
    group_->Send(from, asker.shard,
                 Reply{.id = asker.request,
                       .code = absl::StatusCode::kUnavailable,
                       .text = "this node is not the catalog's leader",
                       .leader = leader == group_->self() ? NodeId() : leader,
                       .answer = {}});
    return;
  }
  if (std::holds_alternative<RosterRequest>(*decoded)) return AnswerWithRoster(asker);
  const base::Bytes& command = std::get<CatalogProposal>(*decoded).command;
  const replication::SealedPayload payload{.bytes = command, .crc = base::Crc32c(command.view())};
  asked_.push_back({.payload = replication::WithTicket(request->ticket, payload), .asker = asker});
}

Reply CatalogMachine::LastResult() const {
  Reply reply;
  reply.answer = replication::MachineAnswer{EncodeCatalogReply(last_reply_)};
  return reply;
}

// A repeated answer also waits until the other nodes have applied the command.
bool CatalogMachine::DelaysResult(NodeId to, replication::ShardNo shard, const Reply& result) {
  const auto* const answer = std::get_if<replication::MachineAnswer>(&result.answer);
  if (answer == nullptr) return false;
  absl::StatusOr<CatalogReply> reply = DecodeCatalogReply(answer->bytes.view());
  if (!reply.ok()) return false;
  answers_.push_back({.asker = {.node = to, .shard = shard, .request = result.id},
                      .reply = *std::move(reply),
                      .until = group_->Clock() + kSpreadTimeout});
  return true;
}

void CatalogMachine::AnswerWithRoster(const Asker& asker) {
  roster_.Renew(asker.node, group_->Clock());
  RosterReply reply{.index = applied_, .nodes = roster_.Nodes(group_->Clock())};
  std::erase_if(reply.nodes, [&members = catalog_->state().members()](NodeId node) {
    const auto member = members.find(node);
    return member == members.end() || member->second->drained;
  });
  Answer(asker, absl::StatusCode::kOk, "", replication::MachineAnswer{EncodeRosterReply(reply)});
}

void CatalogMachine::Answer(const Asker& asker, absl::StatusCode code, std::string_view text,
                            replication::Answer answer) {
  group_->Send(asker.node, asker.shard,
               Reply{.id = asker.request,
                     .code = code,
                     .text = std::string(text),
                     .leader = {},
                     .answer = std::move(answer)});
}

void CatalogMachine::Propose() {
  size_t from = 0;
  size_t count = asked_.size();
  std::vector<replication::SealedPayload> payloads;
  while (from < asked_.size()) {
    count = std::min(count, asked_.size() - from);
    payloads.clear();
    for (size_t i = 0; i < count; ++i) payloads.push_back(asked_[from + i].payload);
    const raft::StepResult result = group_->Propose(payloads);
    const bool all_or_none =
        result.outcome == raft::Outcome::kBusy || result.outcome == raft::Outcome::kTooLarge;
    if (result.outcome == raft::Outcome::kDone) {
      for (size_t i = 0; i < count; ++i) {
        under_way_.PushBack({.id = {.index = result.first.index + i, .term = result.first.term},
                             .asker = asked_[from + i].asker});
        if (base::IsPlanted<PlantedBug::kBindingLostInFailover>(planted_bug_))
          AnswerTooEarly(asked_[from + i]);
      }
      from += count;
    } else if (count > 1 && all_or_none) {
      count = (count + 1) / 2;  // Fewer may fit.
    } else if (result.outcome == raft::Outcome::kBusy) {
      retry_at_ = group_->Clock() + kBusyRetry;
      break;
    } else {
      const bool too_large = result.outcome == raft::Outcome::kTooLarge;
      Answer(
          asked_[from].asker,
          too_large ? absl::StatusCode::kInvalidArgument : absl::StatusCode::kUnavailable,
          too_large ? "too large for the catalog's log" : "this node is not the catalog's leader");
      ++from;
    }
  }
  asked_.erase(asked_.begin(), asked_.begin() + static_cast<ptrdiff_t>(from));
}

// For the planted bug: answers a binding when it is proposed.
void CatalogMachine::AnswerTooEarly(const Asked& asked) {
  raft::Entry entry{.id = {}, .time = {}, .payload = asked.payload.bytes};
  if (!replication::TicketOf(entry.payload).IsNone()) {
    entry = replication::WithoutTicket(entry);
  }
  const auto command = cluster::DecodeCommand(entry.payload.view());
  if (!command.ok() || !std::holds_alternative<cluster::AddBinding>(*command)) return;
  Answer(asked.asker, absl::StatusCode::kOk, "",
         replication::MachineAnswer{EncodeCatalogReply({.index = applied_})});
}

void CatalogMachine::Flush() {
  if (!asked_.empty() && leads_ && !retry_at_) Propose();
  NotifyFollowers();
  SendAnswers();
  listener_->OnPass();
}

void CatalogMachine::NotifyFollowers() {
  if (std::exchange(restored_untold_, false)) {
    changes_.clear();
    catalog_->Describe(&changes_);
    listener_->OnRestored(changes_);
    changes_.clear();
  }
  if (!changes_.empty()) {
    const std::vector<cluster::Change> changes = std::exchange(changes_, {});
    listener_->OnChanged(changes);
  }
  if (leads_ != leads_told_) {
    leads_told_ = leads_;
    listener_->OnLeads(leads_);
  }
  if (std::exchange(told_, applied_) == applied_) return;
  spread_.OnApplied(group_->self(), applied_);
  listener_->OnApplied(applied_);
}

void CatalogMachine::SendAnswers() {
  if (answers_.empty()) return;
  const raft::NodeSet members = group_->Members();
  while (!answers_.empty()) {
    const Answered& answer = answers_.front();
    if (!spread_.Covers(answer.reply.index, members)) {
      if (group_->Clock() < answer.until) return;
      logger_.Info("catalog.apply_timeout", {{"index", answer.reply.index.value()}});
      // Such a node disconnects its clients, and must not delay each change until its disk returns.
      for (const NodeId member : members) {
        if (group_->IsStalled(member)) spread_.GiveUp(member);
      }
    }
    Answer(answer.asker, absl::StatusCode::kOk, "",
           replication::MachineAnswer{EncodeCatalogReply(answer.reply)});
    answers_.pop_front();
  }
}

std::optional<raft::LogTime> CatalogMachine::NextDeadline() const {
  if (answers_.empty()) return retry_at_;
  const raft::LogTime until = answers_.front().until;
  return retry_at_ ? std::min(*retry_at_, until) : until;
}

void CatalogMachine::OnNode(NodeId node, NodeNews news, replication::Incarnation) {
  if (news == NodeNews::kTrusted) spread_.OnNode(node, true);
  if (news != NodeNews::kSuspected) return;
  spread_.OnNode(node, false);
  roster_.OnSuspected(node);
}

// ---- Applying -----------------------------------------------------------------------------------

void CatalogMachine::Apply(const raft::Entry& entry) {
  applied_ = entry.id.index;
  const bool heals = cluster::IsHealingEntry(entry.payload.view());
  last_reply_ = ReplyOf(entry.id.index, heals ? ApplyHealing(entry) : ApplyCommand(entry));
  while (!under_way_.empty() && under_way_.front().id.index <= entry.id.index) {
    const UnderWay waits = under_way_.front();
    under_way_.PopFront();
    if (waits.id == entry.id) {
      answers_.push_back(
          {.asker = waits.asker, .reply = last_reply_, .until = group_->Clock() + kSpreadTimeout});
    } else {
      Answer(waits.asker, absl::StatusCode::kUnavailable,
             "another leader has replaced the command");
    }
  }
}

cluster::Outcome CatalogMachine::ApplyCommand(const raft::Entry& entry) {
  cluster::ActingUser user;
  std::optional<uint64_t> quota;
  const auto command = cluster::DecodeCommand(entry.payload.view(), &user.name, &quota);
  if (!command.ok()) return NotUnderstood(entry, command.status());
  const size_t earlier = changes_.size();
  cluster::Outcome outcome = quota ? catalog_->ApplyWithinQuota(*command, *quota, &changes_)
                                   : catalog_->Apply(*command, &changes_);
  outcome.is_redundant = outcome.ok() && changes_.size() == earlier;
  if (changes_.size() > earlier && !user.name.empty()) {
    changes_.emplace(changes_.begin() + static_cast<ptrdiff_t>(earlier), std::move(user));
    changes_.emplace_back(cluster::ActingUser());
  }
  if (catalog_->state().settings().protocol >= replication::kProtocolListingLostQueues &&
      healing_.RecordLostQueues(std::span(changes_).subspan(earlier), TimeOf(entry))) {
    ++healing_version_;
  }
  const auto* const removed = std::get_if<cluster::RemoveMember>(&*command);
  if (removed != nullptr && outcome.ok()) {  // The removed node takes no part in merges any more.
    TakeSteps(healing_.Forget(removed->node, TimeOf(entry), catalog_->state()));
  }
  return outcome;
}

cluster::Outcome CatalogMachine::ApplyHealing(const raft::Entry& entry) {
  const auto step = cluster::DecodeHealingEntry(entry.payload.view());
  if (!step.ok()) return NotUnderstood(entry, step.status());
  TakeSteps(healing_.Apply(*step, TimeOf(entry), catalog_->state()));
  return {};
}

// All members fail to decode the entry in the same way, so their states remain equal.
cluster::Outcome CatalogMachine::NotUnderstood(const raft::Entry& entry, const absl::Status& why) {
  logger_.Error("catalog.entry_invalid",
                {{"index", entry.id.index.value()}, {"why", why.ToString()}});
  cluster::Outcome outcome;
  outcome.error = amqp::Refuse(amqp::ReplyCode::kInternalError, "the command is invalid");
  return outcome;
}

// If one step is refused, the others are still executed.
void CatalogMachine::TakeSteps(std::vector<cluster::Step> steps) {
  ++healing_version_;
  for (cluster::Step& step : steps) {
    catalog_->Apply(cluster::ToCommand(std::move(step)), &changes_);
  }
}

replication::StateMachine::Image CatalogMachine::TakeImage() {
  return {.live = {}, .state = StateAt(applied_, catalog_->state(), healing_)};
}

absl::Status CatalogMachine::Restore(std::string_view state) {
  base::Reader reader(state);
  std::optional<uint64_t> applied = reader.Varint64();
  cluster::Healing healing;
  if (applied == uint64_t{0}) {
    const std::optional<std::string_view> bytes = reader.LengthPrefixed(kHealingBytesMax);
    if (!bytes) return absl::DataLossError("the catalog: the healing's state is truncated");
    WARREN_ASSIGN_OR_RETURN(healing, cluster::DecodeHealing(*bytes), "the catalog");
    applied = reader.Varint64();
  }
  if (!applied) return absl::DataLossError("the catalog: the state is truncated");
  WARREN_ASSIGN_OR_RETURN(std::unique_ptr<cluster::State> decoded,
                          cluster::DecodeSnapshot(state.substr(state.size() - reader.remaining())),
                          "the catalog");
  decoded->LearnAll();
  applied_ = raft::Index(*applied);
  catalog_ = std::make_unique<cluster::Catalog>(std::move(decoded));
  healing_ = std::move(healing);
  ++healing_version_;
  changes_.clear();
  restored_untold_ = true;
  return absl::OkStatus();
}

uint64_t CatalogMachine::Digest() const {
  return base::Crc32c(StateAt(raft::Index(), catalog_->state(), healing_));
}

void CatalogMachine::StartLeading(raft::Term) {
  leads_ = true;
  roster_.Begin(group_->Members(), group_->Clock());
  spread_.Clear();
  spread_.OnApplied(group_->self(), applied_);
}

// Senders repeat their commands to the next leader, which knows whether they were executed.
void CatalogMachine::StopLeading(NodeId) {
  leads_ = false;
  constexpr char kWhy[] = "the catalog's leader has changed";
  while (!under_way_.empty()) {
    Answer(under_way_.front().asker, absl::StatusCode::kUnavailable, kWhy);
    under_way_.PopFront();
  }
  for (const Asked& asked : std::exchange(asked_, {})) {
    Answer(asked.asker, absl::StatusCode::kUnavailable, kWhy);
  }
  for (const Answered& answer : std::exchange(answers_, {})) {
    Answer(answer.asker, absl::StatusCode::kOk, "",
           replication::MachineAnswer{EncodeCatalogReply(answer.reply)});
  }
}

}  // namespace warren::broker
