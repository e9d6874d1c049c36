// migrate start: imports the definitions, and links the queues.
#include <boost/json/serialize.hpp>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/definitions_upload.h"
#include "cli/migration/back_policies.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/kept_settings.h"
#include "cli/migration/leftovers.h"
#include "cli/migration/migration.h"
#include "cli/migration/moved_counts.h"
#include "cli/migration/steps/continuity.h"
#include "cli/migration/steps/proof.h"
#include "cli/migration/stored_state.h"
#include "cli/migration/streams.h"
#include "cli/migration/subscribers.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

// Returns the global parameters, except for those that identify the old cluster.
json::array TransferableGlobals(const json::value& definitions) {
  json::array globals;
  for (const json::value& each : ListOf(definitions, "global_parameters")) {
    const std::string name = TextOf(each, "name");
    if (name == "cluster_name" || name == "queue_history" || name.starts_with("internal")) continue;
    if (!name.starts_with(kMigrationName)) globals.push_back(each);
  }
  return globals;
}

// Returns the parameters with their links paused, and adds these links to the migration. Leaves out
// links that exist here: an operator may have resumed them.
absl::StatusOr<json::array> ParametersToImport(const json::value& definitions,
                                               Migration* migration) {
  WARREN_ASSIGN_OR_RETURN(const auto existing, migration->ReadParameterNames());
  json::array parameters;
  for (json::value each : ListOf(definitions, "parameters")) {
    const Migration::Link link{TextOf(each, "component"), TextOf(each, "vhost"),
                               TextOf(each, "name")};
    if (IsLink(each) && FieldOf(each, "value").is_object()) {
      if (!IsTrue(FieldOf(each, "value"), "paused") && !ReadsOwnExchange(each)) {
        migration->scope().links.insert(link);
        each.at("value").get_object()["paused"] = true;
      }
      if (existing.contains(link)) continue;
    }
    parameters.push_back(std::move(each));
  }
  return parameters;
}

// Requires: the scope is not yet extended.
absl::Status RequireSafeStart(const Migration& migration, const json::value& definitions) {
  Findings findings;
  WARREN_RETURN_IF_ERROR(CheckLeftoversHere(migration, definitions, &findings));
  CheckOrderedQueues(definitions, &findings);
  CheckQueueLimits(migration, definitions, &findings);
  WARREN_RETURN_IF_ERROR(CheckDeliveryLimits(migration, &findings));
  WARREN_RETURN_IF_ERROR(CheckSubscribers(migration, Migration::Direction::kIn, &findings));
  for (const api::MigrationFinding& row : findings.rows) {
    if (row.result() == kDiffers)
      migration.call().output().Warn(absl::StrCat(row.subject(), " ", row.detail()));
  }
  WARREN_RETURN_IF_ERROR(CheckAutoDeleteQueues(migration, &findings));
  return findings.RequireNoFailure("nothing was changed");
}

}  // namespace

absl::Status RequireAnotherCluster(const Migration& migration) {
  api::ClusterStatus here;
  WARREN_RETURN_IF_ERROR(migration.call().node().Ask(&api::NodeAdmin::Stub::GetClusterStatus,
                                                     api::GetClusterStatusRequest(), &here));
  if (here.cluster_name() != migration.old().reported_name()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("both clusters are named '", here.cluster_name(),
                   "': check the URL, or rename this one with set_cluster_name"));
}

absl::Status StartMigration(Migration& migration) {
  migration.SetDirection(Migration::Direction::kIn);
  WARREN_RETURN_IF_ERROR(RequireAnotherCluster(migration));
  WARREN_ASSIGN_OR_RETURN(json::value definitions, migration.old().ReadDefinitions());
  WARREN_RETURN_IF_ERROR(KeepSettings(migration.old(), &definitions));
  WARREN_RETURN_IF_ERROR(RestorePolicies(migration, &definitions));
  WARREN_ASSIGN_OR_RETURN(const auto linked, Continuity::ReadLinked(migration));
  for (const json::value& each : ListOf(definitions, "vhosts"))
    WARREN_RETURN_IF_ERROR(migration.old().CheckAccess(TextOf(each, "name")));
  WARREN_RETURN_IF_ERROR(RequireSafeStart(migration, definitions));
  json::array upstreams;
  for (const json::value& each : ListOf(definitions, "vhosts")) {
    const std::string vhost = TextOf(each, "name");
    migration.scope().vhosts.insert(vhost);
    upstreams.push_back(migration.UpstreamParameter(vhost, Migration::Flow::kOnDemand));
  }
  WARREN_ASSIGN_OR_RETURN(json::array parameters, ParametersToImport(definitions, &migration));
  parameters.insert(parameters.end(), upstreams.begin(), upstreams.end());
  json::array globals = TransferableGlobals(definitions);
  for (const json::value& each : migration.StateParameters()) globals.push_back(each);
  definitions.get_object()["parameters"] = std::move(parameters);
  definitions.get_object()["global_parameters"] = std::move(globals);

  WARREN_ASSIGN_OR_RETURN(const json::value imported,
                          KeepChangedPasswords(migration, Migration::Direction::kIn, definitions));
  WARREN_RETURN_IF_ERROR(migration.RemoveShovels());
  if (!migration.is_started()) WARREN_RETURN_IF_ERROR(RemoveMovedCounts(migration));
  // One import, so that either the whole migration starts or nothing changes.
  Call& call = migration.call();
  WARREN_RETURN_IF_ERROR(ImportDefinitions(call, json::serialize(imported), api::Piece()));
  WARREN_RETURN_IF_ERROR(ClearDefaultPolicies(call, definitions));
  WARREN_RETURN_IF_ERROR(
      AddCopiedUsers(migration, Migration::Direction::kIn, definitions, imported));
  Continuity::Watch(migration, definitions, linked);
  Proof::RecordTotals(migration, Proof::Way::kIn);
  WARREN_RETURN_IF_ERROR(AwaitAutoDeleteQueues(migration));
  WARREN_RETURN_IF_ERROR(CopyStreams(migration, StreamWay::kIn, StreamExtent::kToNow));
  call.output().Remark(absl::StrCat("the queues are linked to '", migration.old().name(),
                                    "'; move the consumers, then the publishers", kMoveTogether));
  return absl::OkStatus();
}

}  // namespace warren::cli
