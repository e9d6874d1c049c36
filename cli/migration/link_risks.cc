// Finds the settings of the old cluster with which the links of a migration cannot keep all
// messages.
#include <map>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/findings.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/migration.h"

namespace warren::cli {
namespace {

namespace json = boost::json;

constexpr uint64_t kQueuesPerHandover = 2;  // See federation/handover.h.
constexpr uint64_t kQueuesPerHold = 2;      // For the old link and for the next one.

void Refuse(const Migration& migration, const std::string& subject, const std::string& detail,
            Findings* findings) {
  const bool is_accepted = migration.call().Has("accept-differences");
  findings->Add(is_accepted ? kDiffers : kFails, subject,
                absl::StrCat(detail, is_accepted ? "" : ", or use --accept-differences"));
}

}  // namespace

void CheckQueueLimits(const Migration& migration, const json::value& definitions,
                      Findings* findings) {
  struct Counts {
    uint64_t all = 0;
    uint64_t auto_delete = 0;
  };
  std::map<std::string, Counts> by_vhost;
  for (const json::value& queue : ListOf(definitions, "queues")) {
    Counts& counts = by_vhost[TextOf(queue, "vhost")];
    ++counts.all;
    if (IsTrue(queue, "auto_delete")) ++counts.auto_delete;
  }
  for (const json::value& each : ListOf(definitions, "parameters")) {
    const auto limit = CountOf(FieldOf(each, "value"), "max-queues");
    if (!limit || TextOf(each, "component") != "vhost-limits") continue;
    const Counts counts = by_vhost[TextOf(each, "vhost")];
    const uint64_t needed = counts.all + counts.auto_delete * (kQueuesPerHandover + kQueuesPerHold);
    const uint64_t useful = needed + (counts.all - counts.auto_delete) * kQueuesPerHandover;
    if (*limit >= useful) continue;
    const std::string subject = absl::StrCat("vhost '", TextOf(each, "vhost"), "'");
    const std::string detail =
        absl::StrCat("allows ", *limit, " queues, and its links need temporary ones in RabbitMQ. ",
                     "Without these, a busy queue that is short or auto-delete can drop messages "
                     "while its link changes nodes: raise max-queues to ",
                     useful, " meanwhile");
    counts.auto_delete > 0 && *limit < needed ? Refuse(migration, subject, detail, findings)
                                              : findings->Add(kDiffers, subject, detail);
  }
}

absl::Status CheckDeliveryLimits(const Migration& migration, Findings* findings) {
  // The default of quorum queues in Warren and RabbitMQ 4, which links assume for their sources.
  constexpr uint64_t kDeliveryLimit = 20;
  WARREN_ASSIGN_OR_RETURN(const json::array queues, migration.old().List("/api/queues"));
  for (const json::value& queue : queues) {
    const auto by_argument = CountOf(FieldOf(queue, "arguments"), "x-delivery-limit");
    const auto by_policy = CountOf(FieldOf(queue, "effective_policy_definition"), "delivery-limit");
    const uint64_t limit =
        std::min(by_argument.value_or(UINT64_MAX), by_policy.value_or(UINT64_MAX));
    if (TextOf(queue, "type") != "quorum" || limit >= kDeliveryLimit) continue;
    const std::string subject = DescribeObject("queue", queue);
    if (limit == 0 && !migration.old().is_warren()) {
      Refuse(migration, subject,
             "has a delivery limit of 0, so RabbitMQ drops the messages that its link returns when "
             "it pauses: raise the limit meanwhile",
             findings);
    } else {
      findings->Add(kDiffers, subject,
                    absl::StrCat("has a delivery limit of ", limit,
                                 ", and each failure of its link counts: raise it meanwhile"));
    }
  }
  return absl::OkStatus();
}

}  // namespace warren::cli
