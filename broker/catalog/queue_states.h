// QueueStates: the record of each queue, and this node's pending operation on the queue's group.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"

#include "base/callback.h"
#include "broker/ports/directory.h"
#include "cluster/catalog/catalog.h"

namespace warren::broker {

struct DeclaredQueue {
  std::shared_ptr<const cluster::Queue> queue;
  bool made = false;  // The declaration has created the queue.
};

// A queue has at most one of the operations Creating, DeletingRecord and DeletingGroup at a time.
// The operation can outlast the queue's record. A queue without record and operation needs no
// memory. Thread safety: a plain value.
class QueueStates {
 public:
  using GroupId = cluster::GroupId;
  using QueuePointer = std::shared_ptr<const cluster::Queue>;
  using DeclaredFn = base::Callback<void(DirectoryResult<DeclaredQueue>)>;

  enum class Origin : uint8_t {
    kDeclared,  // Just declared, so it has not been used.
    kMissing,   // This node has no replica, but other members may have one, with messages.
  };
  struct Creating {
    QueuePointer queue;
    Origin origin = Origin::kDeclared;
    // The declarations that wait for the group: the callback, and whether it created the queue.
    std::vector<std::pair<DeclaredFn, bool>> waiting = {};
    // Set if the queue was deleted during the creation.
    std::optional<cluster::Tombstone> tombstone = {};
  };
  struct DeletingRecord {};  // The group is already deleted.
  struct DeletingGroup {};   // The record is already deleted.

  // ---- Records

  const QueuePointer* FindRecord(GroupId group) const;  // Null if the catalog has no such queue.
  // Returns the previous record. A null `record` means that the queue was deleted.
  QueuePointer SetRecord(GroupId group, QueuePointer record);
  void ClearRecords();                                                           // Operations stay.
  void ForEachRecord(absl::FunctionRef<void(const QueuePointer&)> visit) const;  // In any order.
  size_t records() const { return records_; }

  // ---- Operations

  // Returns false, and changes nothing, if the queue already has an operation.
  template <typename Operation>
  bool Begin(GroupId group, Operation operation) {
    State& state = states_[group];
    if (!std::holds_alternative<std::monostate>(state.operation)) return false;
    state.operation = std::move(operation);
    if (std::is_same_v<Operation, Creating>) ++creations_;
    return true;
  }
  // Returns null if the queue has no operation of this type. Valid until the next change.
  template <typename Operation>
  Operation* Find(GroupId group) {
    const auto found = states_.find(group);
    return found == states_.end() ? nullptr : std::get_if<Operation>(&found->second.operation);
  }
  // Ends the queue's operation and returns it, if it has this type.
  template <typename Operation>
  std::optional<Operation> End(GroupId group) {
    Operation* const found = Find<Operation>(group);
    if (found == nullptr) return std::nullopt;
    std::optional<Operation> ended(std::move(*found));
    states_.at(group).operation = std::monostate();
    if (std::is_same_v<Operation, Creating>) --creations_;
    EraseIfUnused(group);
    return ended;
  }
  size_t creations() const { return creations_; }

  // ---- Configuration. It is independent of the operation: a command that configures a missing
  // group must not prevent the group's creation.

  // Returns false if a command is already pending; EndConfiguring() will then request another.
  bool BeginConfiguring(GroupId group);
  // Returns whether the queue must be configured again. Requires: a command is pending.
  bool EndConfiguring(GroupId group);

 private:
  enum class Configuring : uint8_t { kNo, kPending, kOutdated };
  struct State {
    QueuePointer record;
    std::variant<std::monostate, Creating, DeletingRecord, DeletingGroup> operation;
    Configuring configuring = Configuring::kNo;

    bool IsUnused() const {
      return record == nullptr && std::holds_alternative<std::monostate>(operation) &&
             configuring == Configuring::kNo;
    }
  };
  void EraseIfUnused(GroupId group);

  absl::flat_hash_map<GroupId, State> states_;
  size_t records_ = 0;
  size_t creations_ = 0;
};

}  // namespace warren::broker
