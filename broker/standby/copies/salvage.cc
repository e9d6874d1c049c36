#include "broker/standby/copies/salvage.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/status_macros.h"
#include "broker/messages/annotations.h"
#include "broker/streams/copied_stream.h"
#include "queue/command_codec.h"
#include "replication/session/queue_entry.h"

namespace warren::broker {

Salvage::Salvage(standby::Copy copy, standby::CopiedMachine* machine, standby::IndexMap map,
                 bool stores_chunks)
    : stores_chunks_(stores_chunks), map_(std::move(map)) {
  base::IntervalSet wanted = copy.SalvagesOwnState() ? base::IntervalSet() : copy.ahead();
  const raft::Index last = copy.Salvage(machine);
  wanted.EraseRange(0, copy.kept().value());
  const std::optional<uint64_t> first_to_scan = wanted.First();
  if (last != raft::Index()) wanted.UnionWith(machine->Live(last));
  map_.KeepOnly(wanted);
  scanned_ = first_to_scan
                 ? map_.AtOrBefore(raft::Index(*first_to_scan - 1)).value_or(raft::Index())
                 : raft::Index(map_.own.Last().value_or(0));
  if (last == raft::Index()) return;
  if (stores_chunks) {
    const streams::Machine& stream = static_cast<streams::CopiedStream*>(machine)->machine();
    last_sequence_ = stream.segments().end().offset.value();
    return;
  }
  static_cast<standby::CopiedQueue*>(machine)->ForEachMessage(
      [this](const standby::KeptMessage& message) { messages_.push_back(message); });
  std::ranges::sort(messages_, {}, &standby::KeptMessage::position);
  last_sequence_ = messages_.size();
}

std::optional<raft::Index> Salvage::NextToScan() const {
  const auto run = map_.own.NextRun(scanned_.value() + 1);
  return run ? std::optional(raft::Index(run->first)) : std::nullopt;
}

absl::Status Salvage::Scan(std::span<const raft::Entry> entries) {
  for (const raft::Entry& entry : entries) {
    if (entry.id.index != NextToScan()) continue;
    const raft::Index source(*map_.source.Select(map_.own.Rank(entry.id.index.value())));
    WARREN_RETURN_IF_ERROR(AddContents(source, entry));
    scanned_ = entry.id.index;
  }
  return absl::OkStatus();
}

absl::Status Salvage::AddContents(raft::Index source, const raft::Entry& entry) {
  if (stores_chunks_) {
    if (const auto head = streams::Decode<streams::RecordHead>(entry.payload))
      last_sequence_ = std::max(last_sequence_, head->offset.value() + head->content.records);
    return absl::OkStatus();
  }
  WARREN_ASSIGN_OR_RETURN(const auto head, replication::QueueEntry::OpenHead(entry.payload));
  queue::Command command;
  WARREN_RETURN_IF_ERROR(queue::DecodeCommandInto(head.command, command));
  const auto* const publish = std::get_if<queue::Publish>(&command);
  const queue::Time time(entry.time.value());
  for (uint32_t slot = 0; publish != nullptr && slot < publish->messages.size(); ++slot) {
    const queue::NewMessage& message = publish->messages[slot];
    standby::KeptMessage kept{.position = {queue::EntryIndex(source.value()), slot}};
    if (message.delay != 0) kept.due = queue::After(time, message.delay);
    if (message.ttl) kept.expires = queue::After(kept.due.value_or(time), *message.ttl);
    messages_.push_back(kept);
  }
  last_sequence_ = messages_.size();
  return absl::OkStatus();
}

absl::Status Salvage::Read(raft::Index source, const base::Bytes& payload, raft::LogTime now,
                           std::vector<standby::ReturnedMessage>* to) const {
  if (stores_chunks_) {
    const auto head = streams::Decode<streams::RecordHead>(payload);
    // The map of a former stream also has the entries between its chunks.
    if (!head || head->content.records == 0) return absl::OkStatus();
    to->push_back({.sequence = head->offset.value() + 1,
                   .content = head->content.data,
                   .filter = head->content.filter});
    return absl::OkStatus();
  }
  replication::QueueEntry entry;
  queue::Command command;
  WARREN_RETURN_IF_ERROR(entry.Open(payload));
  WARREN_RETURN_IF_ERROR(queue::DecodeCommandInto(entry.command(), command));
  if (standby::IsStandIn(command)) return absl::OkStatus();
  const auto* const publish = std::get_if<queue::Publish>(&command);
  const queue::Position first{queue::EntryIndex(source.value()), 0};
  for (auto kept = std::ranges::lower_bound(messages_, first, {}, &standby::KeptMessage::position);
       kept != messages_.end() && kept->position.entry == first.entry; ++kept) {
    const uint32_t slot = kept->position.slot;
    if (publish == nullptr || slot >= std::min(publish->messages.size(), entry.slots()))
      return absl::DataLossError("an entry of the copy lacks a message");
    to->push_back({.sequence = static_cast<uint64_t>(kept - messages_.begin()) + 1,
                   .message = standby::ToPublishAgain(publish->messages[slot], *kept,
                                                      queue::Time(now.value())),
                   .content = WithAnnotations(entry.Content(slot), kept->annotations)});
  }
  return absl::OkStatus();
}

}  // namespace warren::broker
