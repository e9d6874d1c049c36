#include "replication/session/content_reader.h"

#include <utility>

namespace warren::replication {
namespace {

// Maximum number of indexes that are remembered as gone. All sessions that need them are processed
// after each read, so the limit is never reached normally.
constexpr size_t kGoneMax = 65'536;

// Returns whether the error is about the entry itself, and not about this attempt to read it.
bool IsEntryUnreadable(const absl::Status& status) {
  return absl::IsNotFound(status) || absl::IsDataLoss(status) || absl::IsInvalidArgument(status);
}

}  // namespace

ContentReader::Found ContentReader::Find(raft::Index index) {
  if (const auto at = here_.find(index); at != here_.end()) {
    Use(index, at->second);
    return {.entry = &at->second.entry, .gone = false};
  }
  if (gone_.contains(index)) return {.entry = nullptr, .gone = true};
  if (!reading_.contains(index) && !failed_.contains(index)) wanted_.insert(index);
  return {};
}

void ContentReader::Put(raft::Index index, const base::Bytes& payload) {
  const auto [at, is_new] = here_.try_emplace(index);
  if (!is_new) return;
  if (absl::Status status = at->second.entry.Open(payload); !status.ok()) {
    // A leader has accepted this committed entry, so its content cannot appear later.
    fault_ = std::move(status);
    here_.erase(at);
    gone_.insert(index);
    return;
  }
  bytes_ += payload.size();
  Use(index, at->second);
}

void ContentReader::Use(raft::Index index, Here& here) {
  by_use_.erase(here.used);
  here.used = ++uses_;
  by_use_.emplace(here.used, index);
}

void ContentReader::SendReads() {
  if (wanted_.empty()) return;
  std::vector<raft::Index> indexes(wanted_.begin(), wanted_.end());
  wanted_.clear();
  reading_.insert(indexes.begin(), indexes.end());
  under_way_[++last_tag_] = indexes;
  group_->Read(last_tag_, std::move(indexes));
}

void ContentReader::ReadOne(raft::Index index) {
  reading_.insert(index);
  under_way_[++last_tag_] = {index};
  group_->Read(last_tag_, {index});
}

bool ContentReader::OnRead(uint64_t tag, const absl::StatusOr<std::vector<raft::Entry>>& entries,
                           absl::FunctionRef<bool(raft::Index)> is_live) {
  const auto at = under_way_.find(tag);
  if (at == under_way_.end()) return false;
  const std::vector<raft::Index> asked = std::move(at->second);
  under_way_.erase(at);
  for (const raft::Index index : asked) reading_.erase(index);
  if (!entries.ok()) {
    fault_ = entries.status();
    if (asked.size() != 1) {
      // One damaged entry may have failed the whole request.
      for (const raft::Index index : asked) ReadOne(index);
    } else if (IsEntryUnreadable(entries.status())) {
      Failed(asked.front(), is_live);
    } else {
      // Also if it is not live: automatically settled messages and dead letters have left the queue
      // before they are read.
      failed_.insert(asked.front());
    }
    return true;
  }
  fault_ = absl::OkStatus();
  for (const raft::Entry& entry : *entries) Put(entry.id.index, entry.payload);
  for (const raft::Index index : asked) {
    if (!here_.contains(index) && !gone_.contains(index)) Failed(index, is_live);
  }
  return true;
}

void ContentReader::Failed(raft::Index index, absl::FunctionRef<bool(raft::Index)> is_live) {
  if (is_live(index)) {
    failed_.insert(index);
    return;
  }
  if (gone_.size() >= kGoneMax) gone_.erase(gone_.begin());
  gone_.insert(index);
}

bool ContentReader::Retry() {
  if (failed_.empty()) return false;
  for (const raft::Index index : std::exchange(failed_, {})) {
    ReadOne(index);
  }
  return true;
}

void ContentReader::Trim() {
  while (bytes_ > bytes_max_) {
    const auto at = here_.find(by_use_.begin()->second);
    by_use_.erase(by_use_.begin());
    bytes_ -= at->second.entry.bytes();
    here_.erase(at);
  }
}

}  // namespace warren::replication
