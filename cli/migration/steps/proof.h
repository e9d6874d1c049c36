// Proof: the report with which a migration ends.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"

#include "cli/migration/migration.h"
#include "cli/migration/steps/continuity.h"
#include "proto/admin.pb.h"

namespace warren::cli {

// Compares the totals from before and after the last messages have moved.
//
// Thread safety: one thread. Borrows the migration.
class Proof {
 public:
  enum class Way : uint8_t { kIn, kOut };  // Of the messages, as seen from this cluster.

  // Stores the totals at the beginning of a migration. Only warns if they are unknown.
  static void RecordTotals(const Migration& migration, Way way);
  // Call before the remaining messages move. Returns FAILED_PRECONDITION for gaps in streams.
  static absl::StatusOr<Proof> Begin(const Migration* migration, Way way);

  // Call when the last messages have moved, and before Conclude().
  absl::Status ReadContinuity();
  const Continuity& continuity() const { return continuity_; }
  // Applies --delete-user and --report, removes the migration, and prints the report. After an
  // error, the step can be repeated. Requires: the links are paused.
  absl::Status Conclude() const;

 private:
  struct Total {
    std::optional<uint64_t> source{};  // The messages in the cluster that they leave.
    std::optional<uint64_t> destination{};
    bool is_known = true;  // No cluster lists the queue without its length.
    uint64_t moved = 0;
    uint64_t expected = 0;     // At least so many have been in the queue during the migration.
    bool is_consumed = false;  // At the destination.
    std::optional<uint64_t> deliveries{};  // A counter of the destination, if it has one.
    bool keeps_delivered = false;
    bool can_grow = false;  // At the destination, it is an auto-delete queue without consumers.
  };
  using Totals = std::map<std::pair<std::string, std::string>, Total>;

  Proof(const Migration* migration, Way way) : migration_(migration), way_(way) {}
  absl::Status ReadLengths(Totals* totals) const;
  // Sets `is_consumed` and `deliveries`, and returns whether the destination may have clients.
  absl::StatusOr<bool> ReadClients(Totals* totals) const;
  absl::Status AddQueues(admin::v1::MigrationReport* report) const;
  void AddNotes(const Totals::value_type& after, bool is_exact, bool has_clients,
                admin::v1::MigrationReport::Queue* row) const;
  absl::Status AddStreams(admin::v1::MigrationReport* report) const;
  static std::string Explain(const Total& before, const Total& after, bool is_exact);
  static void AddLosses(const Total& before, const Total& after, bool has_clients,
                        admin::v1::MigrationReport::Queue* row);

  const Migration* migration_;
  Way way_;
  Totals before_;
  Continuity continuity_;
  bool had_clients_ = true;  // At the destination.
};

}  // namespace warren::cli
