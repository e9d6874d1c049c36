#include "chaos/cuts/standby_site.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

namespace warren::cut_sim {

void StandbySite::OnCopy(GroupId id, Run::Action command) {
  seed_runs::Time& until = busy_until_[id];
  until = std::max(until + Duration(1), run_.timeline.now() + run_.Delay(Milliseconds(3)));
  run_.timeline.At(until, 0, std::move(command));
}

void StandbySite::StallACopy() {
  seed_runs::Time& until = busy_until_[seed_runs::DrawOneOf(run_.rng, source_.Catalog())];
  until = std::max(until, run_.timeline.now() + run_.UpTo(Milliseconds(500)));
}

void StandbySite::StartHost(absl::AnyInvocable<void(Host*)> started) {
  const standby::Generation generation = generation_ = generation_ + 1;
  const auto positions = std::make_shared<standby::Positions>();
  seed_runs::Time opened = run_.timeline.now();
  for (const auto& [id, copy] : copies_) {
    OnCopy(id, [this, group = id, generation, positions] {
      if (!copies_.contains(group)) return;
      copies_.at(group).copy.Open(generation);
      (*positions)[group] = copies_.at(group).copy.position();
    });
    opened = std::max(opened, busy_until_.at(id) + Duration(1));
  }
  run_.timeline.At(opened, 0, [this, generation, positions, done = std::move(started)]() mutable {
    if (generation != generation_) return;
    run_.Count("receivers");
    hosts_.push_back({generation, standby::Receiver(generation, *positions, run_.setup.bug)});
    Record(&hosts_.back());
    done(&hosts_.back());
  });
}

void StandbySite::OnItem(Host* host, standby::Item item, Run::Action done) {
  if (const auto* const deletion = std::get_if<standby::Deletion>(&item)) {
    host->receiver.OnDeletion(*deletion);
    return done();
  }
  if (auto* const end = std::get_if<standby::RoundEnd>(&item)) {
    host->receiver.OnRoundEnd(std::move(*end));
    return done();
  }
  standby::Piece& piece = std::get<standby::Piece>(item);
  const GroupId id = piece.queue;
  const std::optional<standby::Round> round = host->receiver.OnPiece(piece);
  if (!round) return run_.timeline.Violated("PiecesFit", absl::StrCat("queue ", id.value()));
  OnCopy(id, [this, host, round, piece = std::move(piece), done = std::move(done)]() mutable {
    if (Store(*round, piece)) {
      host->receiver.OnStored(*round);
      done();
    } else if (IsCurrent(*host)) {
      run_.timeline.Violated("PiecesFit", absl::StrCat("the copy of ", piece.queue.value()));
    }
  });
}

bool StandbySite::Store(standby::Round round, const standby::Piece& piece) {
  if (round.generation == generation_ && !copies_.contains(piece.queue))
    copies_.emplace(piece.queue, QueueCopy{.copy = standby::Copy(run_.setup.bug)});
  const auto found = copies_.find(piece.queue);
  if (found == copies_.end() || !found->second.copy.Store(round, piece)) return false;
  for (const raft::Entry& entry : piece.entries) found->second.entries[entry.id.index] = entry;
  if (piece.kind != standby::Piece::Kind::kEntries) FreeEntries(found->second);
  return true;
}

void StandbySite::Record(Host* host) {
  if (!host->is_alive) return;
  const std::optional<standby::Cut> cut = host->receiver.cut();
  run_.Within(Milliseconds(3), [this, host, cut] {
    if (!IsCurrent(*host)) return;
    run_.In(run_.setup.record_interval, [this, host] { Record(host); });
    if (!cut || std::exchange(host->recorded, cut->round) == cut->round) return;
    recorded_ = cut;
    run_.Count(cut->incomplete.empty() ? "cuts" : "cuts_with_incomplete_queues");
    run_.timeline.Trace([&] { return absl::StrCat("cut at round ", cut->round.number); });
    on_recorded_();
    if (!host->is_alive) return;
    const standby::Receiver::Releases releases = host->receiver.OnRecorded(*cut);
    for (const GroupId id : releases.changed)
      OnCopy(id, [this, id, round = cut->round] { Release(id, round); });
    for (const GroupId id : releases.deleted) OnCopy(id, [this, id] { copies_.erase(id); });
  });
}

void StandbySite::Release(GroupId id, standby::Round round) {
  const auto found = copies_.find(id);
  if (found == copies_.end()) return;
  QueueCopy& copy = found->second;
  WARREN_CHECK(copy.copy.Release(round, copy.machine.get()).ok());
  FreeEntries(copy);
  const uint64_t applied = copy.copy.applied().value();
  if (applied == 0) return;
  run_.Count("digests_compared");
  if (copy.machine->Digest() != source_.queues().at(id).digests.at(applied - 1))
    run_.timeline.Violated("DigestsAreEqual", absl::StrCat("queue ", id.value(), " at ", applied));
}

void StandbySite::FreeEntries(QueueCopy& copy) {
  base::IntervalSet needed = copy.machine->machine().LiveEntries();
  needed.UnionWith(copy.copy.ahead());
  std::erase_if(copy.entries,
                [&](const auto& each) { return !needed.Contains(each.first.value()); });
  if (copy.entries.size() < needed.size())
    run_.timeline.Violated("ContentsAreKept", "a copy lacks a live entry");
}

}  // namespace warren::cut_sim
