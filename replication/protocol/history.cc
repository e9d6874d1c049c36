#include "replication/protocol/history.h"

#include <algorithm>
#include <iterator>

#include "base/coding.h"
#include "base/crc32c.h"
#include "base/rng.h"

namespace warren::replication {
namespace {

using raft::Index;

// The entry before it is the initial state, which has no messages.
constexpr Index kFirstLoggedEntry(2);

}  // namespace

// An empty command within a term replaces a damaged one. The entries after it stay, so their
// branches must get other ids. No other id may depend on earlier branches: a replica may lack them.
void History::BeginBranch(const raft::Entry& entry, bool begins_term) {
  const uint64_t previous = empty() ? 0 : branches_.back().id.value();
  const bool is_replacement = entry.type == raft::EntryType::kNormal && IsEmpty(entry) &&
                              (!begins_term || entry.time == kStandInTime);
  const bool is_damaged = (previous & kAfterDamage) != 0 || is_replacement;
  uint64_t id = is_damaged ? previous : 0;
  for (const uint64_t part : {entry.id.index.value(), entry.id.term.value(), entry.time.value(),
                              uint64_t{base::Crc32c(entry.payload.view())}}) {
    id = base::Rng(id, part).Next();
  }
  id = (id & ~(kOfEmptyEntries | kAfterDamage)) | kNeverNone;
  if (IsEmpty(entry)) id |= kOfEmptyEntries;
  if (is_damaged) id |= kAfterDamage;
  if (MayHaveForgotten()) branches_.erase(branches_.begin());
  branches_.push_back({entry.id.index, BranchId(id)});
}

BranchId History::BranchAt(Index index) const {
  const auto after = std::ranges::upper_bound(branches_, index, {}, &Branch::first);
  return after == branches_.begin() || index > last_ ? BranchId() : std::prev(after)->id;
}

History History::Tail(size_t branches_max) const {
  History tail(last_);
  const auto count = static_cast<ptrdiff_t>(std::min(branches_max, branches_.size()));
  tail.branches_.assign(branches_.end() - count, branches_.end());
  return tail;
}

void History::Continue(const History& later) {
  const bool has_gap = later.empty() || later.branches_.front().first > last_ + 1;
  std::erase_if(branches_, [&](const Branch& each) {
    return has_gap || each.first >= later.branches_.front().first;
  });
  branches_.insert(branches_.end(), later.branches_.begin(), later.branches_.end());
  last_ = later.last_;
  *this = Tail(kBranchesMax);
}

void History::SetLast(Index last) {
  while (!empty() && branches_.back().first > last) branches_.pop_back();
  last_ = last;
}

Index History::EndOf(size_t branch) const {
  return branch + 1 < branches_.size() ? branches_[branch + 1].first - 1 : last_;
}

std::optional<Index> LastShared(const History& a, const History& b) {
  for (size_t in_a = a.branches_.size(); in_a-- > 0;) {
    const History::Branch& branch = a.branches_[in_a];
    const auto found =
        std::ranges::lower_bound(b.branches_, branch.first, {}, &History::Branch::first);
    if (found != b.branches_.end() && *found == branch)
      return std::min(a.EndOf(in_a), b.EndOf(static_cast<size_t>(found - b.branches_.begin())));
  }
  const auto is_whole = [](const History& each) {
    return !each.empty() && each.branches_.front().first <= kFirstLoggedEntry;
  };
  return is_whole(a) && is_whole(b) ? std::optional(kFirstLoggedEntry - 1) : std::nullopt;
}

std::string History::Encode() const {
  std::string bytes;
  if (*this == History()) return bytes;
  base::PutVarint64(&bytes, last_.value());
  for (const Branch& branch : branches_) {
    base::PutVarint64(&bytes, branch.first.value());
    base::PutFixed64(&bytes, branch.id.value());
  }
  return bytes;
}

std::optional<History> History::Decode(std::string_view bytes) {
  if (bytes.empty()) return History();
  base::Reader in(bytes);
  History history(Index(in.Varint64().value_or(0)));
  for (Index previous; in.ok() && !in.AtEnd(); previous = history.branches_.back().first) {
    const Index first(in.Varint64().value_or(0));
    const BranchId id(in.Fixed64().value_or(0));
    if (first <= previous || first > history.last_ || id.IsNone() || history.MayHaveForgotten())
      return std::nullopt;
    history.branches_.push_back({first, id});
  }
  if (!in.ok() || history.last_.value() > UINT64_MAX / 2) return std::nullopt;
  return history;
}

}  // namespace warren::replication
