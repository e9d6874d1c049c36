#include "replication/log/files/entry_file_set.h"

#include <algorithm>

namespace warren::log {

void EntryFileSet::SetIndexes(base::IntervalSet indexes) {
  indexes_ = std::move(indexes);
  has_changed_ = true;
}

void EntryFileSet::Add(const EntryFile& file) {
  files_.push_back(file);
  has_changed_ = true;
}

std::vector<EntryFile> EntryFileSet::KeepOnly(const base::IntervalSet& live) {
  const uint64_t before = indexes_.size();
  if (before > 0) indexes_.IntersectWith(live);
  if (!std::exchange(has_changed_, false) && indexes_.size() == before) return {};
  base::IntervalSet rest = indexes_;
  std::vector<EntryFile> needed;
  std::vector<EntryFile> unneeded;
  for (auto file = files_.rbegin(); file != files_.rend(); ++file) {
    const bool is_needed = rest.EraseRange(file->first.value(), file->last.value()) > 0;
    (is_needed ? needed : unneeded).push_back(*file);
  }
  files_.assign(needed.rbegin(), needed.rend());
  return unneeded;
}

std::optional<EntryFileSet::Place> EntryFileSet::Find(raft::Index index) const {
  if (!indexes_.Contains(index.value())) return std::nullopt;
  raft::Index last(indexes_.NextRun(index.value())->last);
  for (auto file = files_.rbegin(); file != files_.rend(); ++file) {
    if (file->first > index) {
      last = std::min(last, file->first - 1);
    } else if (file->last >= index) {
      return Place{.file = *file, .last = std::min(last, file->last)};
    }
  }
  return std::nullopt;
}

base::IntervalSet EntryFileSet::IndexesIn(const EntryFile& file) const {
  base::IntervalSet found;
  for (const EntryFile& each : files_) {
    if (each == file) {
      found.InsertRange(each.first.value(), each.last.value());
    } else {
      found.EraseRange(each.first.value(), each.last.value());
    }
  }
  found.IntersectWith(indexes_);
  return found;
}

base::IntervalSet EntryFileSet::IndexesWithoutFile() const {
  base::IntervalSet rest = indexes_;
  for (const EntryFile& file : files_) rest.EraseRange(file.first.value(), file.last.value());
  return rest;
}

}  // namespace warren::log
