// Migration: the state of a migration, and the links that it has created in this cluster.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"

#include "cli/call.h"
#include "cli/migration/findings.h"
#include "cli/migration/old_cluster.h"
#include "proto/admin.pb.h"

namespace warren::cli {

// The state is stored in this cluster (stored_state.h), so that any step can run on any machine,
// and can be repeated after a failure. With --vhost, this object and old() only know that virtual
// host.
//
// Thread safety: one thread. Borrows the call.
class Migration {
 public:
  using Link = std::tuple<std::string, std::string, std::string>;  // Component, vhost, name.
  enum class Flow : uint8_t {
    kOnDemand,  // Messages move while consumers wait for them.
    kDrain,     // All messages move.
    kPaused,
  };
  enum class Direction : uint8_t { kIn, kBack };  // To this cluster, or to the old one.

  // Connects to the old cluster. The call's URL and --amqp replace the stored ones. Returns
  // FAILED_PRECONDITION if a migration from another cluster is in progress.
  static absl::StatusOr<Migration> Open(Call* call);

  Call& call() const { return *call_; }
  const OldCluster& old() const { return old_; }
  bool is_started() const { return is_started_; }
  // Whether an older version has moved messages, which it did not count.
  bool was_uncounted() const { return was_uncounted_; }
  // Hides the virtual hosts of old() that are not being migrated. If `start` was meant for all of
  // them, those that were added since stay visible.
  absl::Status LimitToStarted();
  Direction direction() const { return direction_; }
  bool is_aborting() const { return is_aborting_; }  // The direction is then kBack.
  // These two concern later parameters.
  void SetDirection(Direction direction);  // For `start` and `back`.
  void SetAborting();

  // Return the parameters that make up a migration, in the format of definitions.
  boost::json::array StateParameters() const;
  boost::json::object UpstreamParameter(const std::string& vhost, Flow flow) const;

  // These functions concern the virtual hosts of the migration in this cluster.
  absl::StatusOr<std::vector<admin::v1::Queue>> ReadQueues() const;
  absl::StatusOr<std::set<Link>> ReadParameterNames() const;
  absl::Status SetParameter(const boost::json::object& parameter) const;
  absl::Status StoreState() const;
  // Stores the state and sets Flow::kOnDemand in one step, so that all records and links have the
  // same direction.
  absl::Status StoreStateAndLinks() const;
  absl::Status SetFlow(Flow flow) const;
  absl::StatusOr<std::set<Flow>> ReadFlows() const;
  // Removes the shovels of an older version's abort, which would move messages in a circle.
  absl::Status RemoveShovels() const { return RemoveOwn("shovel"); }
  enum class Links : uint8_t { kResumed, kPaused };
  absl::Status SetImportedLinks(Links state) const;
  // Removes the migration's shovels and upstreams, then its state, and then its exchanges in the
  // old cluster.
  absl::Status Remove() const;

  // Calls `pending` every second until it returns an empty text or an error. Prints each new text.
  // Ends with the timeout of the call, or if another step has ended or redirected the migration.
  absl::Status Await(const std::function<absl::StatusOr<std::string>()>& pending) const;

  // The part of the state that `start` extends.
  struct Scope {
    std::set<std::string> vhosts;
    std::set<Link> links;  // The old cluster's shovels and upstreams that were imported as paused.
  };
  Scope& scope() { return scope_; }
  const Scope& scope() const { return scope_; }

 private:
  Migration(Call* call, OldCluster old) : call_(call), old_(std::move(old)) {}
  const char* DirectionName() const;
  // A step can wait for long, while the operator runs another one. It must not undo that one.
  absl::Status RequireUnchanged() const;
  absl::Status RemoveOwn(const std::string& component) const;
  void RemoveOldExchanges() const;

  Call* call_;
  OldCluster old_;
  bool is_started_ = false;
  bool is_whole_ = false;  // It was started without --vhost.
  bool was_uncounted_ = false;
  Direction direction_ = Direction::kIn;
  bool is_aborting_ = false;
  std::string url_;   // Without the password.
  std::string amqp_;  // The value of --amqp.
  Scope scope_;
};

// The steps; each has a file.
absl::Status CheckMigration(Migration& migration);
absl::Status StartMigration(Migration& migration);
absl::Status ShowMigration(Migration& migration);
absl::Status FollowMigration(Migration& migration);
absl::Status FinishMigration(Migration& migration);
absl::Status AbortMigration(Migration& migration);  // Also finishes Direction::kBack.
absl::Status MigrateBack(Migration& migration);

// Parts that several steps use.
absl::Status RequireAnotherCluster(const Migration& migration);
// Until a merge, only its own node knows a queue that was declared during a partition.
absl::Status RequireMerged(const Migration& migration);
absl::Status RequireNoClients(const Migration& migration);  // In this cluster.
// Returns true if the old cluster deletes messages of the queue when its consumers have moved and
// its link then fails.
bool IsBacklogAtRisk(const OldCluster& old, const OldQueue& queue);
// Adds a row for each queue whose backlog is at risk for several seconds. The row fails without
// --accept-auto-delete.
absl::Status CheckAutoDeleteQueues(const Migration& migration, Findings* findings);
// Adds a row for each virtual host of `definitions` whose max-queues leaves its links too little
// room. If it has auto-delete queues, the row fails without --accept-differences.
void CheckQueueLimits(const Migration& migration, const boost::json::value& definitions,
                      Findings* findings);
// Adds a row for each low delivery limit of the old cluster. A limit of 0 fails in the same way.
absl::Status CheckDeliveryLimits(const Migration& migration, Findings* findings);
// Waits until the links keep the auto-delete queues whose consumers will move. Warns if one cannot.
absl::Status AwaitAutoDeleteQueues(const Migration& migration);
// Refuses if a link cannot move a backlog here that RabbitMQ would delete without that link.
absl::Status RequireReversibleLinks(const Migration& migration);
// Refuses if a queue with messages would drop them sooner in the cluster that they move to.
absl::Status RequireNoLowerLimits(const Migration& migration, Migration::Direction direction);
// The same for all queues, in the migration's direction.
absl::Status CompareLimits(const Migration& migration);
// Call when the old cluster has got the policies of this one.
absl::Status RecordCopiedLimits(const Migration& migration);
// Waits for the links that empty such a queue before they stop.
absl::Status AwaitStoppingLinks(const Migration& migration);
// Refuses if a link has messages that it cannot return to RabbitMQ. They could end with the link.
absl::Status RequireNoLastCopies(const Migration& migration);
// Moves all messages to the old cluster. Requires: the direction is kBack.
absl::Status ReturnMessages(const Migration& migration);
// Defines the links of this cluster in the old one, unless they exist there.
absl::Status CopyLinksBack(Migration& migration);
// Returns the error with which FinishMigration() would refuse to begin, apart from lower limits.
absl::Status CheckFinish(const Migration& migration);

}  // namespace warren::cli
