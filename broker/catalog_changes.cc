// Broker: changes of the catalog by the configuration at startup, and by operators.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

#include "base/back_off.h"
#include "base/status_macros.h"
#include "base/threads/awaited.h"
#include "broker/broker.h"
#include "broker/events/audit.h"
#include "broker/ports/reply_status.h"
#include "cluster/catalog/records/limits.h"
#include "cluster/catalog/records/refusals.h"
#include "cluster/catalog/standby/copied_definitions.h"
#include "cluster/parameters/component.h"
#include "cluster/parameters/json_text.h"
#include "cluster/parameters/shovel.h"
#include "replication/protocol/versions.h"

namespace warren::broker {
namespace {

constexpr std::chrono::seconds kBootstrapPause(1);
// AwaitPolicies() ends if no queue confirms for this long, times the timeout factor.
constexpr absl::Duration kPolicySilenceMax = absl::Seconds(10);
constexpr absl::Duration kPolicyPauseMax = absl::Milliseconds(64);

// The text is fit for a header of HTTP.
std::string WarningAbout(const UnconfirmedQueues& queues) {
  std::string names;
  for (const QueuePointer& queue : queues.examples) {
    absl::StrAppend(&names, names.empty() ? "'" : ", '", absl::CHexEscape(queue->name),
                    "' in vhost '", absl::CHexEscape(queue->vhost), "'");
  }
  if (queues.count > queues.examples.size()) {
    absl::StrAppend(&names, " and ", queues.count - queues.examples.size(), " more");
  }
  return absl::StrCat(
      "these queues do not answer, and may use their earlier limits and TTLs until "
      "shortly after they return: ",
      names);
}

cluster::Salt NewSalt() {
  std::random_device random;
  cluster::Salt salt;
  for (char& each : salt) each = static_cast<char>(random());
  return salt;
}

// Default limits and backups have quotas too, and must not fail a start or a restore.
void SkipQuotas(cluster::Batch* batch, const base::Logger& logger) {
  for (cluster::Step& step : batch->steps) {
    auto* const set = std::get_if<cluster::SetVhostLimits>(&step);
    if (set == nullptr || set->limits == cluster::WithoutQuotas(set->limits)) continue;
    set->limits = cluster::WithoutQuotas(set->limits);
    logger.Warning("vhost.quotas_skipped", {{"vhost", set->vhost}});
  }
}

template <typename Command>
bool PutsAmqp10Shovel(const Command& command) {
  const auto* const put = std::get_if<cluster::PutParameter>(&command);
  if (put == nullptr || put->parameter.component != cluster::kShovelComponent) return false;
  const absl::StatusOr<cluster::ShovelKeys> keys = cluster::ParseShovel(put->parameter);
  return keys.ok() && (keys->source.is_amqp10() || keys->destination.is_amqp10());
}

}  // namespace

cluster::Outcome Broker::Ask(cluster::Command command, const Auditor* by) {
  cluster::Outcome outcome;
  // The catalog cannot refuse the command, because its older replicas would accept it.
  if (topology()->settings().protocol < replication::kProtocolTenants) {
    if (auto* const batch = std::get_if<cluster::Batch>(&command)) SkipQuotas(batch, logger_);
    const auto* const set = std::get_if<cluster::SetVhostLimits>(&command);
    if (set != nullptr && set->limits != cluster::WithoutQuotas(set->limits)) {
      outcome.error = cluster::NeedsUpgrade("the quotas of a vhost");
      return outcome;
    }
  }
  if (topology()->settings().protocol < replication::kProtocolEnvelopes) {
    const auto* const batch = std::get_if<cluster::Batch>(&command);
    if (batch != nullptr ? std::ranges::any_of(batch->steps, PutsAmqp10Shovel<cluster::Step>)
                         : PutsAmqp10Shovel(command)) {
      outcome.error = cluster::NeedsUpgrade("a shovel with amqp10");
      return outcome;
    }
  }
  const std::shared_ptr<const Topology> now = topology();
  command = cluster::WithOwnUserMark(std::move(command), now->site(),
                                     now->FindUser(now->site().kept_user));
  return base::Await<cluster::Outcome>([&](auto done) {
    core_->catalog().Submit(0, std::move(command), std::move(done),
                            by == nullptr ? "" : by->user());
  });
}

void Broker::MakeWriter() {
  writer_ = std::make_unique<CatalogWriter>(
      CatalogWriter::Platform{.config = &config_,
                              .new_salt = NewSalt,
                              .members = [this] { return HomeAndOthers(); },
                              .node = node_->identity().node,
                              .incarnation = node_->identity().incarnation,
                              .logger = logger_});
}

// Adds the configured records to the catalog.
//
// A cluster may be slow, or lose its majority meanwhile. The node then begins again, as it would
// after a restart, because the failed command may have been executed.
absl::Status Broker::RunBootstrap() {
  std::optional<Bootstrap> bootstrap(std::in_place, writer_.get());
  while (true) {
    const std::shared_ptr<const Topology> now = topology();
    WARREN_ASSIGN_OR_RETURN(const std::optional<CatalogStep> step, bootstrap->Next(*now));
    if (!step) return absl::OkStatus();
    const cluster::Outcome outcome = Ask(step->command, nullptr);
    if (outcome.ok() && !outcome.is_redundant) {
      Auditor(config_.audit, {.interface = "configuration"}).Record(step->command, *now, outcome);
    }
    // The site may have lost its active role meanwhile, and then needs fewer steps.
    if (outcome.error && topology()->site().version != now->site().version) {
      bootstrap.emplace(writer_.get());
      continue;
    }
    const BrokerConfig::Cluster& ours = config_.cluster;
    if (!ours.IsEnabled() || !outcome.error || !absl::IsUnavailable(ToStatus(*outcome.error))) {
      if (absl::Status status = writer_->Check(*step, outcome); !status.ok()) return status;
      continue;
    }
    logger_.Warning("cluster.start_retried", {{"step", step->what}, {"why", outcome.error->text}});
    if (ours.waits) ours.waits(this);
    if (ours.gives_up && ours.gives_up()) {
      return absl::CancelledError("an operator has stopped waiting for a majority");
    }
    std::this_thread::sleep_for(kBootstrapPause);
    bootstrap.emplace(writer_.get());
  }
}

absl::StatusOr<cluster::PasswordHash> Broker::HashPassword(const base::Secret& password) const {
  WARREN_RETURN_IF_ERROR(config_.password_rule.Check(password));
  return writer_->HashPassword(password);
}

absl::Status Broker::SubmitAsItIs(const cluster::Command& command, Auditor* by) {
  Auditor node(config_.audit, {});
  const std::shared_ptr<const Topology> before = topology();
  const cluster::Outcome outcome = Ask(command, by);
  (by == nullptr ? node : *by).Record(command, *before, outcome);
  return outcome.error ? ToStatus(*outcome.error) : absl::OkStatus();
}

absl::Status Broker::Submit(cluster::Command command, Auditor* by) {
  cluster::Batch steps;
  if (auto* const batch = std::get_if<cluster::Batch>(&command)) {
    steps = std::move(*batch);
  } else if (auto* const vhost = std::get_if<cluster::PutVhost>(&command)) {
    steps.steps.emplace_back(std::move(*vhost));
  } else {
    return SubmitAsItIs(command, by);
  }
  const std::shared_ptr<const Topology> now = topology();
  BootstrapBatch batch = writer_->NewBatch(*now);
  for (cluster::Step& step : steps.steps) WARREN_RETURN_IF_ERROR(batch.Add(std::move(step)));
  return SubmitAsItIs(batch.Take(), by);
}

std::optional<std::string> Broker::AwaitPolicies(std::string_view vhost) {
  UnconfirmedQueues queues;
  size_t fewest = SIZE_MAX;
  base::MonotonicTime until;
  base::BackOff pauses(absl::Milliseconds(1), kPolicyPauseMax);
  while (true) {
    bool is_over = false;
    node_->Do(core_->catalog().shard(), [&](replication::Shard& shard) {
      queues = core_->queues().ConfirmConfigurations(vhost);
      if (queues.reachable < fewest) {
        fewest = queues.reachable;
        until = shard.Now() + kPolicySilenceMax * shard.timeout_factor();
      }
      is_over = queues.reachable == 0 || shard.Now() >= until;
    });
    if (is_over) break;
    absl::SleepFor(pauses.Next());
  }
  if (queues.count == 0) return std::nullopt;
  std::string warning = WarningAbout(queues);
  logger_.Warning("queue.policy_pending", {{"why", warning}});
  return warning;
}

absl::Status Broker::ChangeParameterKey(const KeyChange& change, Auditor* by) {
  constexpr int kAttemptsMax = 100;  // An attempt fails only if another request has succeeded.
  WARREN_ASSIGN_OR_RETURN(const boost::json::value value, cluster::ParseJson(change.value_json));
  absl::Status status;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    const std::shared_ptr<const Topology> now = topology();
    const VhostView* const vhost = now->FindVhost(change.vhost);
    const cluster::Parameter* const stored =
        vhost == nullptr ? nullptr : vhost->FindParameter(change.component, change.name);
    if (stored == nullptr) {
      return absl::NotFoundError(absl::StrCat("no ", change.component, " '", change.name,
                                              "' in vhost '", change.vhost, "'"));
    }
    WARREN_ASSIGN_OR_RETURN(cluster::Parameter changed,
                            cluster::ChangeKey(*stored, change.key, value));
    const cluster::Outcome outcome =
        Ask(cluster::PutParameter{std::move(changed), stored->value_json}, by);
    status = outcome.error ? ToStatus(*outcome.error) : absl::OkStatus();
    if (!absl::IsAborted(status)) break;
  }
  AuditEntry entry{.event = "parameter.changed",
                   .vhost = change.vhost,
                   .name = change.name,
                   .details = {{"component", change.component}, {"key", change.key}}};
  if (value.is_primitive() && !value.is_string()) {  // Texts may be URIs.
    entry.details.emplace_back("value", change.value_json);
  }
  Auditor node(config_.audit, {});
  (by == nullptr ? node : *by).Record(entry, WithoutMessage(status));
  return status;
}

absl::StatusOr<Broker::LeftOut> Broker::ImportDefinitions(std::string_view source,
                                                          std::string_view json,
                                                          const std::string& vhost,
                                                          const std::string& user, Auditor* by) {
  const std::shared_ptr<const Topology> now = topology();
  WARREN_ASSIGN_OR_RETURN(CatalogStep step,
                          writer_->Import(*now, source, json, {.vhost = vhost, .user = user}));
  const cluster::Outcome outcome = Ask(step.command, by);
  const absl::Status status = writer_->Check(step, outcome);
  Auditor node(config_.audit, {});
  Auditor& auditor = by == nullptr ? node : *by;
  auditor.Record({.event = "definitions.imported_by_operator", .vhost = vhost},
                 WithoutMessage(outcome.error ? ToStatus(*outcome.error) : status));
  auditor.Record(step.command, *now, outcome);
  WARREN_RETURN_IF_ERROR(status);
  return std::move(step.left_out);
}

absl::Status Broker::PutAdministrator(std::string_view name, const base::Secret& password) {
  cluster::PutUser put;
  put.name = std::string(name);
  WARREN_ASSIGN_OR_RETURN(put.password, writer_->HashPassword(password));
  put.tags = {"administrator"};
  cluster::Batch batch;
  batch.steps.emplace_back(put);
  topology()->ForEachVhost([&](const VhostView& vhost) {
    batch.steps.emplace_back(AllPermissions(put.name, vhost.record().name));
  });
  return SubmitAsItIs(std::move(batch), nullptr);
}

}  // namespace warren::broker
