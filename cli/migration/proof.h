// Proof: the report with which a migration ends.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"

#include "cli/migration/migration.h"
#include "proto/admin.pb.h"

namespace warren::cli {

// Compares the totals from before and after the last messages have moved.
//
// Thread safety: one thread. Borrows the migration.
class Proof {
 public:
  enum class Way : uint8_t { kIn, kOut };  // Of the messages, as seen from this cluster.

  // Call before the remaining messages move.
  static absl::StatusOr<Proof> Begin(const Migration* migration, Way way);

  // Applies --delete-user and --report, removes the migration, and prints the report. After an
  // error, the step can be repeated. Requires: the links are paused.
  absl::Status Conclude() const;

 private:
  struct Total {
    std::optional<uint64_t> source{};  // The messages in the cluster that they leave.
    std::optional<uint64_t> destination{};
    uint64_t moved = 0;
    bool is_consumed = false;  // At the destination.
    bool is_stream = false;
  };
  using Totals = std::map<std::pair<std::string, std::string>, Total>;

  Proof(const Migration* migration, Way way) : migration_(migration), way_(way) {}
  absl::Status ReadLengths(Totals* totals) const;
  absl::Status AddQueues(admin::v1::MigrationReport* report) const;
  static std::string Explain(const Total& before, const Total& after, bool is_exact);

  const Migration* migration_;
  Way way_;
  Totals before_;
};

}  // namespace warren::cli
