#include "broker/copies/salvage.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/status_macros.h"
#include "broker/streams/copied_stream.h"
#include "queue/command_codec.h"
#include "replication/session/queue_entry.h"

namespace warren::broker {

Salvage::Salvage(standby::Copy copy, standby::CopiedMachine* machine, standby::IndexMap map,
                 bool is_stream)
    : is_stream_(is_stream) {
  const raft::Index last = copy.Salvage(machine);
  if (last == raft::Index()) return;
  map_ = std::move(map);
  map_.KeepOnly(machine->Live(last));
  if (is_stream) {
    const streams::Machine& stream = static_cast<streams::CopiedStream*>(machine)->machine();
    last_sequence_ = stream.segments().end().offset.value();
    return;
  }
  static_cast<standby::CopiedQueue*>(machine)->ForEachMessage(
      [this](const standby::KeptMessage& message) { messages_.push_back(message); });
  std::ranges::sort(messages_, {}, &standby::KeptMessage::position);
  last_sequence_ = messages_.size();
}

absl::Status Salvage::Read(raft::Index source, const base::Bytes& payload, raft::LogTime now,
                           std::vector<standby::ReturnedMessage>* to) const {
  if (is_stream_) {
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
                   .content = entry.Content(slot)});
  }
  return absl::OkStatus();
}

}  // namespace warren::broker
