#include "replication/log/entry_location_index.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace warren::log {

EntryLocation EntryLocationIndex::Run::At(size_t i) const {
  const uint32_t begin = i == 0 ? offset : more[i - 1];
  const uint32_t behind = i + 1 == count ? end : more[i];
  return {.frame = frame, .offset = begin, .bytes = behind - begin};
}

EntryLocationIndex::Run EntryLocationIndex::Run::Part(raft::Index from, raft::Index to) const {
  std::vector<uint32_t> offsets;
  for (size_t i = from - first; i <= to - first; ++i) offsets.push_back(At(i).offset);
  return MakeRun(from, frame, offsets, offsets.back() + At(to - first).bytes);
}

EntryLocationIndex::Run EntryLocationIndex::MakeRun(raft::Index first, FrameNo frame,
                                                    std::span<const uint32_t> offsets,
                                                    uint32_t end) {
  WARREN_CHECK(!offsets.empty());
  Run run{.first = first,
          .frame = frame,
          .count = static_cast<uint32_t>(offsets.size()),
          .offset = offsets[0],
          .end = end,
          .more = nullptr};
  if (offsets.size() > 1) {
    run.more = std::make_unique<uint32_t[]>(offsets.size() - 1);
    std::copy(offsets.begin() + 1, offsets.end(), run.more.get());
  }
  return run;
}

void EntryLocationIndex::Append(raft::Index first, FrameNo frame, std::span<const uint32_t> offsets,
                                uint32_t end) {
  TruncateFrom(first);
  WARREN_CHECK_MSG(start_ == runs_.size() || runs_.back().frame <= frame,
                   "the frame numbers of a group increase");
  runs_.push_back(MakeRun(first, frame, offsets, end));
}

void EntryLocationIndex::AddBodies(raft::Index first, FrameNo frame,
                                   std::span<const uint32_t> offsets, uint32_t end) {
  AddBodies(MakeRun(first, frame, offsets, end));
}

void EntryLocationIndex::AddBodies(Run run) {
  const raft::Index first = run.first;
  EraseBodies(first, run.last());
  bodies_.emplace(first, std::move(run));
}

void EntryLocationIndex::EraseBodies(raft::Index first, raft::Index last) {
  auto next = bodies_.upper_bound(first);
  if (next != bodies_.begin() && std::prev(next)->second.last() >= first) --next;
  while (next != bodies_.end() && next->first <= last) {
    const Run run = std::move(next->second);
    next = bodies_.erase(next);
    if (run.first < first) bodies_.emplace(run.first, run.Part(run.first, first - 1));
    if (run.last() > last) bodies_.emplace(last + 1, run.Part(last + 1, run.last()));
  }
}

void EntryLocationIndex::TruncateFrom(raft::Index first) {
  while (runs_.size() > start_ && runs_.back().first >= first) runs_.pop_back();
  if (runs_.size() > start_) {
    Run& last = runs_.back();
    if (last.first + last.count > first) {
      const uint64_t keep = first - last.first;
      last.end = last.At(keep).offset;
      last.count = static_cast<uint32_t>(keep);
    }
  }
  EraseBodies(first, raft::Index(base::IntervalSet::kPositionMax));
}

void EntryLocationIndex::KeepOnly(const base::IntervalSet& kept) {
  EntryLocationIndex rest;
  const auto keep = [&kept, &rest](const Run& run) {
    const uint64_t last = run.last().value();
    for (auto part = kept.NextRun(run.first.value()); part.has_value() && part->first <= last;
         part = kept.NextRun(part->last + 1)) {
      rest.AddBodies(run.Part(raft::Index(part->first), raft::Index(std::min(part->last, last))));
    }
  };
  for (size_t r = start_; r < runs_.size(); ++r) keep(runs_[r]);
  for (const auto& [first, run] : bodies_) keep(run);
  *this = std::move(rest);
}

void EntryLocationIndex::DropFrames(FrameNo last) {
  while (start_ < runs_.size() && runs_[start_].frame <= last) runs_[start_++].more.reset();
  if (start_ * 2 >= runs_.size()) {
    runs_.erase(runs_.begin(), runs_.begin() + static_cast<std::ptrdiff_t>(start_));
    start_ = 0;
    if (runs_.capacity() > 16 && runs_.size() < runs_.capacity() / 4) runs_.shrink_to_fit();
  }
  std::erase_if(bodies_, [last](const auto& body) { return body.second.frame <= last; });
}

std::optional<EntryLocation> EntryLocationIndex::FindIn(const Run& run, raft::Index index) {
  if (index < run.first || index >= run.first + run.count) return std::nullopt;
  return run.At(index - run.first);
}

std::optional<EntryLocation> EntryLocationIndex::FindBody(raft::Index index) const {
  const auto after = bodies_.upper_bound(index);
  return after == bodies_.begin() ? std::nullopt : FindIn(std::prev(after)->second, index);
}

std::optional<EntryLocation> EntryLocationIndex::Find(raft::Index index) const {
  if (const std::optional<EntryLocation> body = FindBody(index)) return body;
  const auto after =
      std::upper_bound(runs_.begin() + static_cast<std::ptrdiff_t>(start_), runs_.end(), index,
                       [](raft::Index wanted, const Run& run) { return wanted < run.first; });
  if (after == runs_.begin() + static_cast<std::ptrdiff_t>(start_)) return std::nullopt;
  return FindIn(*std::prev(after), index);
}

std::optional<raft::Index> EntryLocationIndex::FirstAbove(FrameNo frame) const {
  const auto above =
      std::upper_bound(runs_.begin() + static_cast<std::ptrdiff_t>(start_), runs_.end(), frame,
                       [](FrameNo wanted, const Run& run) { return wanted < run.frame; });
  if (above == runs_.end()) return std::nullopt;
  return above->first;
}

bool EntryLocationIndex::TouchesUpTo(FrameNo frame) const {
  if (start_ < runs_.size() && runs_[start_].frame <= frame) return true;
  return std::any_of(bodies_.begin(), bodies_.end(),
                     [frame](const auto& body) { return body.second.frame <= frame; });
}

}  // namespace warren::log
