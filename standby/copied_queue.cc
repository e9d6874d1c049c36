#include "standby/copied_queue.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "queue/command_codec.h"
#include "queue/salvage.h"
#include "replication/session/queue_entry.h"
#include "standby/formats.h"
#include "standby/take_over.h"

namespace warren::standby {
namespace {

// Saves the decoding of nearly all entries.
std::optional<queue::Command> FindShortCommand(const raft::Entry& entry) {
  constexpr size_t kBytesMax = 32;
  if (entry.payload.empty() || entry.payload.size() > kBytesMax) return std::nullopt;
  const auto head = replication::QueueEntry::OpenHead(entry.payload);
  queue::Command command;
  if (!head.ok() || !queue::DecodeCommandInto(head->command, command).ok()) return std::nullopt;
  return command;
}

}  // namespace

queue::NewMessage ToPublishAgain(queue::NewMessage published, KeptMessage kept, queue::Time now,
                                 queue::Span ttl_extension) {
  const auto until = [now](queue::Time time) { return std::max(time, now) - now; };
  if (kept.due && published.ttl) {
    const queue::Time own = queue::After(*kept.due, *published.ttl);
    kept.expires = std::min(own, kept.expires.value_or(own));
  }
  published.producer.reset();
  published.death.reset();  // The other queue may have no dead-letter exchange.
  published.delay = kept.due ? until(*kept.due) : 0;
  published.ttl.reset();
  // The TTL begins at the end of the delay.
  if (kept.expires)
    published.ttl = until(queue::After(*kept.expires, ttl_extension)) - published.delay;
  return published;
}

bool IsStandIn(const queue::Command& command) {
  const auto* const attach = std::get_if<queue::AttachSession>(&command);
  return attach != nullptr && attach->session == queue::kSalvageSession;
}

bool IsStandIn(const raft::Entry& entry) {
  const std::optional<queue::Command> command = FindShortCommand(entry);
  return command && IsStandIn(*command);
}

std::optional<raft::LogTime> FindDamage(const Piece& piece) {
  // In the flow of a standby, the state is that of a copy.
  const auto copy = Decode<CopyImage>(base::Bytes::Copy(piece.state));
  const std::string& state = copy.ok() ? copy->machine : piece.state;
  std::optional<raft::LogTime> at;
  if (CopiedQueue queue; !state.empty() &&
                         static_cast<uint8_t>(state.front()) >= queue::Machine::kDamageVersion &&
                         queue.Restore(state).ok()) {
    const queue::Balance* const balance = queue.machine().GetBalance();
    if (balance != nullptr && balance->HasDamage()) at = raft::LogTime(balance->damaged_at.value());
  }
  for (const raft::Entry& entry : piece.entries) {
    const std::optional<queue::Command> command = FindShortCommand(entry);
    if (command && std::holds_alternative<queue::CountLostEntries>(*command)) at = entry.time;
  }
  return at;
}

void CopiedQueue::ForEachMessage(absl::FunctionRef<void(const KeptMessage&)> visit) const {
  constexpr size_t kPageMessages = 65'536;
  queue::ListRequest request;
  request.messages_max = kPageMessages;
  for (std::vector<queue::MessageView> page; !(page = machine().ListMessages(request)).empty();) {
    for (const queue::MessageView& view : page)
      visit({view.position, view.expires, std::nullopt, machine().AnnotationsOf(view.key)});
    request.from = page.back().key + 1;
  }
  const std::optional<queue::Span> ttl = config().message_ttl;
  queue::DelayKey from;
  for (std::vector<queue::DelayedView> page;
       !(page = machine().ListDelayed(from, kPageMessages)).empty();) {
    for (const queue::DelayedView& view : page) {
      visit({view.position, ttl ? std::optional(queue::After(view.due, *ttl)) : std::nullopt,
             view.due});
    }
    from = page.back().key + 1;
  }
}

// Messages can expire at the time of any entry.
bool CopiedQueue::MayPassOn(const raft::Entry& outline) const {
  constexpr auto kNone = queue::DeadLetterStrategy::kNone;
  if (outline.payload.empty()) return false;
  if (config().dead_letter != kNone) return true;
  const auto head = replication::QueueEntry::OpenHead(outline.payload);
  queue::Command command;
  if (!head.ok() || !queue::DecodeCommandInto(head->command, command).ok()) return false;
  const auto* const configure = std::get_if<queue::Configure>(&command);
  return std::holds_alternative<queue::Settle>(command) ||
         (configure != nullptr && configure->config.dead_letter != kNone);
}

absl::StatusOr<CopiedMachine::Outline> CopiedQueue::ExtractOutline(const raft::Entry& entry) const {
  if (entry.type != raft::EntryType::kNormal || entry.payload.empty()) return Outline();
  const auto head = replication::QueueEntry::OpenHead(entry.payload);
  queue::Command command;
  const absl::Status decoded =
      head.ok() ? queue::DecodeCommandInto(head->command, command) : head.status();
  const auto* const upgrade = std::get_if<queue::Upgrade>(&command);
  if (!decoded.ok() || (upgrade != nullptr && upgrade->version > queue::Machine::kVersionMax)) {
    return absl::UnimplementedError(
        absl::StrCat("this version of Warren does not understand entry ", entry.id.index.value()));
  }
  std::string_view outline = entry.payload.view();
  const bool has_contents = std::holds_alternative<queue::Publish>(command) || IsStandIn(command);
  if (has_contents) {
    const auto start = static_cast<size_t>(head->command.data() - outline.data());
    outline = outline.substr(0, start + head->command.size());
  }
  return Outline{.payload = base::Bytes::Copy(outline), .has_contents = has_contents};
}

void CopiedQueue::Clear() {
  WARREN_CHECK(Restore(replication::QueueReplica::InitialState(config())).ok());
}

void CopiedQueue::TakeOver(std::span<const raft::Entry> held, const TakeOverOptions& options,
                           const OtherLog& log) {
  queue::Machine& target = replica_.mutable_machine();
  const bool had_leases = target.GetCounts().leased > 0;
  const queue::EntryIndex last = target.applied();
  std::vector<Index> contents;  // For the steps, which follow `last`.
  queue::Effects effects;
  // No time passes: the leader must execute the effects of that, such as dead letters.
  for (const TakeOverStep& step :
       PlanTakeOver(target, held, queue::SessionId(1), target.now(), bug_)) {
    if (options.keeps_letters && config().dead_letter == queue::DeadLetterStrategy::kAtMostOnce) {
      target.ApplyWithoutDrops(target.applied() + 1, step.time, step.command, effects);
    } else {
      target.Apply(target.applied() + 1, step.time, step.command, effects);
    }
    contents.push_back(step.contents);
  }
  std::pair<queue::EntryIndex, queue::EntryIndex> latest;
  const auto entry_of = [&](queue::EntryIndex entry) {
    if (entry == latest.first) return latest.second;
    const Index source = entry > last ? contents.at(entry - last - 1) : Index(entry.value());
    latest = {entry, queue::EntryIndex(log.entry_of(source).value())};
    return latest.second;
  };
  target.MoveToOtherLog({.entry_of = entry_of,
                         .applied = queue::EntryIndex(log.last.value()),
                         .now = queue::Time(options.now.value()),
                         .ttl_extension = options.ttl_extension_us,
                         .marks_as_delivered = !options.is_planned || had_leases});
}

}  // namespace warren::standby
