// PendingReads: the reads of a replica that wait for its log or for a majority.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

#include "base/callback.h"
#include "raft/output.h"

namespace warren::replication {

// Each read of the log has a number that is never used again. A read that has failed because of
// damage can be postponed until the missing entries have arrived.
//
// Thread safety: a plain value.
class PendingReads {
 public:
  using DoneFn = base::Callback<void(absl::StatusOr<std::vector<raft::Entry>>)>;
  struct Own {  // For the machine, or another caller on this node.
    uint64_t tag = 0;
    std::vector<raft::Index> indexes;  // For a range: its first and last entry.
    std::optional<size_t> bytes_max;   // Set for a range.
    DoneFn done = nullptr;             // Null: the result is for the machine.
  };

  uint64_t NextNumber() { return next_number_++; }
  bool empty() const { return own_.empty() && loads_.empty(); }

  const Own& Add(uint64_t number, Own&& read) { return own_[number] = std::move(read); }
  // For a member that catches up.
  void Add(uint64_t number, const raft::LoadRequest& load) { loads_.emplace(number, load); }
  // These return null if the read has ended.
  const Own* FindOwn(uint64_t number) const { return Find(own_, number); }
  const raft::LoadRequest* FindLoad(uint64_t number) const { return Find(loads_, number); }
  // Require: the read exists.
  Own TakeOwn(uint64_t number) { return std::move(own_.extract(number).mapped()); }
  raft::LoadRequest TakeLoad(uint64_t number) { return loads_.extract(number).mapped(); }
  // Call when the machine is replaced.
  void DropThoseOfTheMachine() {
    std::erase_if(own_, [](const auto& read) { return read.second.done == nullptr; });
  }

  void Postpone(uint64_t number) { postponed_.push_back(number); }
  size_t postponed() const { return postponed_.size(); }
  std::vector<uint64_t> TakePostponed() { return std::exchange(postponed_, {}); }

  // Linearizable reads. TakeReady() returns the latest one that a state up to `applied` may answer,
  // or none, and removes it and all earlier ones.
  void OnConfirmed(const raft::ReadReady& read) { confirmed_.push_back(read); }
  raft::ReadId TakeReady(raft::Index applied) {
    raft::ReadId latest;
    std::erase_if(confirmed_, [&](const raft::ReadReady& read) {
      if (read.index > applied) return false;
      latest = std::max(latest, read.id);
      return true;
    });
    return latest;
  }

 private:
  template <typename Read>
  static const Read* Find(const std::map<uint64_t, Read>& reads, uint64_t number) {
    const auto found = reads.find(number);
    return found == reads.end() ? nullptr : &found->second;
  }

  uint64_t next_number_ = 1;
  std::map<uint64_t, Own> own_;
  std::map<uint64_t, raft::LoadRequest> loads_;
  std::vector<uint64_t> postponed_;
  std::vector<raft::ReadReady> confirmed_;
};

}  // namespace warren::replication
