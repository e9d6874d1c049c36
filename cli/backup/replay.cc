#include "cli/backup/replay.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "broker/streams/copied_stream.h"
#include "cli/backup/recorder.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/queue_type_change.h"
#include "standby/copied_queue.h"

namespace warren::backup {
namespace {

std::string NameOf(const ReplayedQueue& queue) {
  return NameOfQueue(queue.record->vhost, queue.record->name);
}

std::unique_ptr<standby::CopiedMachine> NewMachine(const ReplayedQueue& queue) {
  if (queue.stores_chunks()) return std::make_unique<broker::streams::CopiedStream>();
  return std::make_unique<standby::CopiedQueue>();
}

// Sets queue.messages. Returns whether the contents of all of them are present.
bool CountMessages(const base::IntervalSet& present, ReplayedQueue& queue) {
  if (!queue.stores_chunks()) {
    queue.ForEachMessage([&queue](const auto&) { ++queue.messages; });
    base::IntervalSet missing = queue.machine->Live(queue.last);
    missing.EraseRange(0, queue.after.value());
    missing.Subtract(present);
    return missing.empty();
  }
  const broker::streams::Machine& stream =
      static_cast<const broker::streams::CopiedStream&>(*queue.machine).machine();
  const broker::streams::Segments& segments = stream.segments();
  uint64_t first = segments.first().offset.value();
  const uint64_t end = segments.end().offset.value();
  if (queue.after != raft::Index()) first = std::max(first, present.First().value_or(end));
  if (first >= end) return true;
  base::IntervalSet missing;
  missing.InsertRange(first, end - 1);
  missing.Subtract(present);
  const uint64_t absent = missing.size();
  missing.Subtract(stream.lost());  // The source does not have them either.
  queue.messages = end - first - (absent - missing.size());
  return missing.empty();
}

}  // namespace

void ReplayedQueue::ForEachMessage(absl::FunctionRef<void(const Message&)> visit) const {
  if (machine == nullptr || stores_chunks()) return;
  static_cast<const standby::CopiedQueue&>(*machine).ForEachMessage([&](const Message& message) {
    if (message.position.entry.value() > after.value()) visit(message);
  });
}

Replay::Replay(const Manifest* manifest, Selection is_selected)
    : manifest_(*manifest),
      is_selected_(std::move(is_selected)),
      receiver_(standby::Generation(1), manifest->start) {}

absl::Status Replay::Run(FlowReader* reader, raft::LogTime until) {
  const auto add = [this](auto& item) { return this->Add(std::move(item)); };
  while (true) {
    absl::StatusOr<std::optional<FlowReader::Read>> read =
        reader->Next([this](raft::GroupId queue) { return tracked_.contains(queue); });
    if (!read.ok() && (sent_at_ < until || reader->is_within_batch())) return read.status();
    if (!read.ok() || !read->has_value() || (*read)->batch.now > until) return FailOver();
    if ((*read)->begins_connection) receiver_.OnConnected();
    absl::Status added;
    for (standby::Item& item : (*read)->batch.items) {
      if (added.ok()) added = std::visit(add, item);
    }
    WARREN_RETURN_IF_ERROR(added, reader->path());
    if (reader->is_within_batch()) continue;
    standby_cut_ = (*read)->batch.standby_cut.value_or(standby_cut_);
    batches_ = reader->batches();
    sent_at_ = std::max(sent_at_, (*read)->batch.now);
  }
}

absl::Status Replay::Add(const standby::Definitions& definitions) {
  if (definitions.is_first) next_copied_.emplace();
  cluster::CopiedDefinitions& copied = next_copied_ ? *next_copied_ : copied_;
  WARREN_RETURN_IF_ERROR(copied.Apply(definitions.steps));
  WARREN_ASSIGN_OR_RETURN(const cluster::Command command,
                          cluster::DecodeCommand(definitions.steps.view()));
  for (const cluster::Step& step : std::get<cluster::Batch>(command).steps) {
    const auto* const declare = std::get_if<cluster::DeclareQueue>(&step);
    const auto* const found =
        declare == nullptr ? nullptr : copied.state().FindQueue(declare->vhost, declare->name);
    if (found != nullptr && (*found)->copy_of && is_selected_(**found)) Track(*found);
  }
  if (!next_copied_ || !definitions.is_last) return absl::OkStatus();
  copied_ = *std::exchange(next_copied_, std::nullopt);
  return when_defined_ ? std::exchange(when_defined_, nullptr)(copied_.state()) : absl::OkStatus();
}

void Replay::Track(const std::shared_ptr<const cluster::Queue>& record) {
  const raft::GroupId source = record->copy_of->source;
  const auto [at, is_new] = tracked_.try_emplace(source);
  Tracked& tracked = at->second;
  if (!is_new) {
    if (cluster::HasChangedType(*record)) tracked.queue.record = record;
    return;
  }
  tracked.queue = {.record = record, .source = source};
  tracked.queue.machine = NewMachine(tracked.queue);
  if (record->copy_of->origin == cluster::kOriginOfCopiedCopy) {
    auto copy = std::make_unique<StandbyCopy>(std::move(tracked.queue.machine));
    tracked.of_standby = copy.get();
    tracked.queue.machine = std::move(copy);
  }
  if (const auto start = manifest_.start.find(source); start != manifest_.start.end()) {
    tracked.copy = standby::Copy(standby::Copy::Image{.position = start->second});
    tracked.queue.after = start->second.through;
  }
}

absl::Status Replay::Add(standby::Piece piece) {
  const auto found = tracked_.find(piece.queue);
  if (found == tracked_.end()) return absl::OkStatus();
  Tracked& tracked = found->second;
  ReplayedQueue& queue = tracked.queue;
  if (piece.restarts) {
    queue.machine->Clear();
    queue.after = {};
    ++queue.restarts;
    tracked.present.Clear();
    tracked.lost.Clear();
  }
  for (raft::Entry& entry : piece.entries) {
    WARREN_ASSIGN_OR_RETURN(auto outline, queue.machine->ExtractOutline(entry), NameOf(queue));
    if (!queue.stores_chunks()) {
      tracked.present.Insert(entry.id.index.value());
      if (standby::IsStandIn(entry)) tracked.lost.Insert(entry.id.index.value());
    } else if (outline.has_contents) {
      const auto head = *broker::streams::Decode<broker::streams::RecordHead>(entry.payload);
      tracked.present.InsertRange(head.offset.value(),
                                  head.offset.value() + head.content.records - 1);
    }
    entry.payload = std::move(outline.payload);
    entry.crc_known = false;
  }
  const std::optional<standby::Round> round = receiver_.OnPiece(piece);
  if (!round || !tracked.copy.Store(*round, piece))
    return absl::DataLossError(NameOf(queue) + " has a gap");
  receiver_.OnStored(*round);
  return absl::OkStatus();
}

absl::Status Replay::Add(standby::Deletion deletion) {
  const auto found = tracked_.find(deletion.queue);
  if (found != tracked_.end() && found->second.copy.position() == standby::Position())
    tracked_.erase(found);
  receiver_.OnDeletion(deletion);
  return absl::OkStatus();
}

absl::Status Replay::Add(standby::RoundEnd end) {
  const bool is_safe = end.is_safe;
  // A backup of a standby can have the same cut again.
  if (is_safe && receiver_.cut() && cut().time != end.time) previous_cut_ = cut().time;
  receiver_.OnRoundEnd(std::move(end));
  if (!is_safe) return absl::OkStatus();
  const standby::Receiver::Releases releases = receiver_.OnRecorded(cut());
  for (const raft::GroupId source : releases.deleted) tracked_.erase(source);
  for (const raft::GroupId source : releases.changed) {
    const auto found = tracked_.find(source);
    if (found == tracked_.end()) continue;
    Tracked& tracked = found->second;
    WARREN_RETURN_IF_ERROR(tracked.copy.Release(cut().round, tracked.queue.machine.get()),
                           NameOf(tracked.queue));
  }
  return absl::OkStatus();
}

// A queue that was deleted after the cut stays, unless another one has its name.
absl::Status Replay::FailOver() {
  if (!receiver_.cut()) return absl::DataLossError("the series has no cut");
  // If one copy has applied a later cut of its standby, the others have the pieces for it.
  standby::Round standby_cut = standby_cut_;
  for (const auto& [source, tracked] : tracked_) {
    if (tracked.of_standby != nullptr)
      standby_cut = std::max(standby_cut, tracked.of_standby->cut());
  }
  std::map<std::pair<std::string, std::string>, ReplayedQueue> by_name;
  for (auto& [source, tracked] : tracked_) {
    const cluster::Queue& record = *tracked.queue.record;
    const auto* const current = definitions().FindQueue(record.vhost, record.name);
    if (current != nullptr ? (*current)->copy_of != record.copy_of
                           : tracked.copy.applied() == raft::Index()) {
      continue;
    }
    WARREN_RETURN_IF_ERROR(TakeOver(tracked, standby_cut));
    by_name[{record.vhost, record.name}] = std::move(tracked.queue);
  }
  // The source was still filling these itself, or is a standby that does not copy them.
  for (const auto& [vhost, content] : definitions().vhosts()) {
    for (const auto& [name, record] : content.queues) {
      if (!record->copy_of && is_selected_(*record))
        by_name[{vhost, name}] = {.record = record, .is_incomplete = true};
    }
  }
  for (auto& [name, queue] : by_name) result_.push_back(std::move(queue));
  tracked_.clear();
  return absl::OkStatus();
}

// No time passes here: the restored queue must execute the effects of that.
absl::Status Replay::TakeOver(Tracked& tracked, standby::Round standby_cut) const {
  ReplayedQueue& queue = tracked.queue;
  const std::vector<raft::Entry> held = tracked.copy.TakeOver(cut().round, queue.machine.get());
  queue.is_incomplete = std::ranges::count(cut().incomplete, queue.source) > 0;
  if (tracked.copy.applied() == raft::Index()) {
    queue.is_incomplete = queue.is_incomplete || queue.restarts > 0;
    queue.machine = nullptr;
    return absl::OkStatus();
  }
  queue.last = tracked.copy.kept() + 1;
  const auto same = [](raft::Index index) { return index; };
  StandbyCopy* const of_standby = std::exchange(tracked.of_standby, nullptr);
  if (of_standby != nullptr) of_standby->NoteCut(standby_cut);
  queue.machine->TakeOver(held, {.keeps_letters = true}, {.entry_of = same, .last = queue.last});
  if (of_standby != nullptr) {
    // The image of another copy does not name the cut that it has released. If that is later than
    // the known one, this snapshot has the messages that have moved here from that copy.
    if (!manifest_.has_exact_cuts && of_standby->HoldsSnapshot()) queue.is_incomplete = true;
    queue.machine = std::move(*of_standby).ReleaseMachine();
  }
  if (!tracked.lost.empty()) tracked.lost.IntersectWith(queue.machine->Live(queue.last));
  queue.is_incomplete = queue.is_incomplete || !tracked.lost.empty();
  if (CountMessages(tracked.present, queue)) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("series ", manifest_.series, " lacks messages of ", NameOf(queue)));
}

}  // namespace warren::backup
