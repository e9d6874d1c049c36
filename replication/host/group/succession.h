// Succession: the changes of a group between a kind and its copy.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/containers/interval_set.h"
#include "raft/types.h"
#include "replication/protocol/types.h"

namespace warren::replication {

// Most groups never change their kind, so the parts are allocated when they are needed.
//
// Thread safety: owned by one group.
class Succession {
 public:
  struct Successor {
    GroupKind kind = {};
    std::string state;
  };
  // Describes the entries before `index`, at which a copy has taken over.
  struct Legacy {
    raft::Index index;
    base::Bytes bytes;
  };

  // The successor exists only while the entry that names it is applied.
  void SetSuccessor(Successor successor) {
    successor_ = std::make_unique<Successor>(std::move(successor));
  }
  bool HasSuccessor() const { return successor_ != nullptr; }
  Successor TakeSuccessor() { return std::move(*std::exchange(successor_, nullptr)); }

  const Legacy* legacy() const { return legacy_.get(); }  // Or null.
  // Empty bytes remove the legacy.
  void SetLegacy(Legacy legacy) {
    legacy_ = legacy.bytes.empty() ? nullptr : std::make_unique<Legacy>(std::move(legacy));
  }
  // Removes the legacy if none of the entries that it describes is live.
  void KeepOnly(const base::IntervalSet& live) {
    if (legacy_ != nullptr && live.Rank(legacy_->index.value()) == 0) legacy_.reset();
  }

  // The highest BecomeCopy::version that was applied.
  uint64_t copy_version() const { return copy_version_; }
  void set_copy_version(uint64_t version) { copy_version_ = version; }
  // A leader proposes BecomeCopy once in its term, until such an entry is applied.
  bool IsCopyProposed(raft::Term term) const { return copy_proposed_in_ == term; }
  void OnCopyProposed(raft::Term term) { copy_proposed_in_ = term; }
  // Returns false if the entry is outdated.
  bool OnCopyApplied(uint64_t version) {
    copy_proposed_in_ = {};
    if (version <= copy_version_) return false;
    copy_version_ = version;
    return true;
  }

 private:
  std::unique_ptr<Successor> successor_;
  std::unique_ptr<Legacy> legacy_;
  uint64_t copy_version_ = 0;
  raft::Term copy_proposed_in_;
};

}  // namespace warren::replication
