// Continuity: whether each queue of the other cluster has existed during the whole migration.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

#include "cli/migration/migration.h"
#include "cli/migration/moved_counts.h"
#include "proto/admin.pb.h"

namespace warren::cli {

// RabbitMQ does not tell a queue from an earlier one with the same name, and no link sees all that
// happens there. But a binding ends with its queue, and no application restores a binding of the
// migration. A policy can let any queue expire, so each gets such a mark once: from the step that
// adds it to the migration, or from the link that declares it. Without its mark, it is in doubt.
//
// Thread safety: a plain value.
class Continuity {
 public:
  using Key = std::pair<std::string, std::string>;  // The vhost and the name of a queue.

  // Returns the queues that are part of the migration. Call before a step extends it.
  static absl::StatusOr<std::set<Key>> ReadLinked(const Migration& migration);
  // Records the queues of `definitions`, which both clusters have now, and marks them.
  // Leaves out those in `linked`: a new mark would hide their past. Only warns
  // after a failure.
  static void Watch(const Migration& migration, const boost::json::value& definitions,
                    const std::set<Key>& linked);
  static absl::StatusOr<Continuity> Read(const Migration& migration);
  // Names the bindings that links have copied to the other cluster, and that the same queue here
  // no longer has. They stay, because an application may have made the same one there.
  // Requires: the links are paused.
  absl::Status WarnOfOutdatedCopies(const Migration& migration) const;

  // Returns why messages of the queue may have been dropped; empty if it is known to have lasted.
  std::string Doubt(const Key& key, const MovedCounts& counts) const;
  // Whether the queue has received moved messages, and has ended in this cluster.
  bool HasEndedHere(const Key& key, const MovedCounts& counts) const;

 private:
  std::string DoubtThere(const Key& key, const MovedCounts::Queue& counts) const;
  std::string DoubtHere(const Key& key, const MovedCounts::Queue& counts, bool has_lost_node) const;
  absl::Status ReadQueues(const Migration& migration);
  absl::Status Mark(const Migration& migration, const boost::json::value& definitions,
                    const std::set<Key>& linked);

  bool is_returning_ = false;
  // These three only have the kinds of queues that get links.
  std::map<Key, uint64_t> here_;  // With a number that tells a queue from an earlier one; not 0.
  std::set<Key> there_;
  std::set<Key> can_delete_itself_;
  std::set<Key> marked_by_step_;
  std::map<Key, uint64_t> marked_by_link_;  // With the number that the queue here had then.
  std::vector<boost::json::value> copies_;  // Of bindings, as rows of the management API.
};

bool CanExpire(const admin::v1::Queue& queue);

}  // namespace warren::cli
