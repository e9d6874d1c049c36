#include "operations/definitions/preview.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "broker/ports/reply_status.h"
#include "broker/settings/bootstrap.h"
#include "cluster/catalog/catalog.h"
#include "cluster/catalog/policies.h"
#include "cluster/catalog/state_of.h"
#include "cluster/partitions/overlay_catalog.h"
#include "operations/definitions/catalog_differences.h"
#include "operations/definitions/losses.h"
#include "operations/status/health.h"

namespace warren::operations {
namespace {

// A preview is one message of gRPC, and must fit into one answer between nodes.
constexpr size_t kListedBytesMax = size_t{900} << 10;
constexpr size_t kDetailBytesMax = 2000;

// ---- Messages

// Returns whether the new configuration can remove messages that the queue has now. A new
// message-ttl cannot: messages keep the expiry that they got when they were published.
bool MayRemoveMessages(const queue::QueueConfig& before, const queue::QueueConfig& after) {
  const auto limits = [](const queue::QueueConfig& of) {
    return std::tie(of.max_length, of.max_length_bytes, of.overflow, of.expires, of.dead_letter,
                    of.stream);
  };
  return limits(before) != limits(after);
}

// Returns nullopt if the difference cannot affect messages.
std::optional<PlannedChange> PlanOf(const Difference& difference) {
  const cluster::Queue* const before = difference.before.get();
  const cluster::Queue* const after = difference.after.get();
  if (before == nullptr) return std::nullopt;
  if (after == nullptr || after->group != before->group)
    return PlannedChange{.group = before->group, .config = std::nullopt};
  if (!MayRemoveMessages(before->config, after->config)) return std::nullopt;
  return PlannedChange{.group = before->group, .config = after->config};
}

Losses AskLeaders(const Context& context, const std::vector<Difference>& differences) {
  std::vector<PlannedChange> planned;
  for (const Difference& each : differences) {
    if (const std::optional<PlannedChange> plan = PlanOf(each)) planned.push_back(*plan);
  }
  return AskForLosses(context, planned);
}

void Note(const std::string& text, api::PreviewedChange* row) {
  absl::StrAppend(row->mutable_detail(), row->detail().empty() ? "" : "; ", text);
}

// `loss`: null if it is unknown.
void PutLoss(const Difference& difference, const reports::Loss* loss, api::PreviewedChange* row) {
  if (loss == nullptr) {
    row->set_messages_lost_at_least(0);
    return Note("the number of its messages is unknown, because no leader has answered", row);
  }
  if (loss->is_lower_bound()) {
    row->set_messages_lost_at_least(loss->messages());
  } else {
    row->set_messages_lost(loss->messages());
  }
  if (loss->has_expired()) return Note("it has been unused for longer than `expires`", row);
  const cluster::Queue* const after = difference.after.get();
  if (after == nullptr || after->group != difference.before->group) return;
  if (loss->messages() > 0 && after->dead_letter.enabled) {
    Note(absl::StrCat("the removed messages are dead-lettered to '", after->dead_letter.exchange,
                      "', and deleted unless a queue takes them there"),
         row);
  }
  if (loss->has_messages_if_unused()) {
    Note(absl::StrCat("it has no consumers: unless it is used, it expires later with ",
                      loss->messages_if_unused(), " messages"),
         row);
  }
}

api::PreviewedChange ToRow(const Difference& difference, const Losses& losses) {
  api::PreviewedChange row = difference.row;
  if (row.detail().size() > kDetailBytesMax)
    row.set_detail(row.detail().substr(0, kDetailBytesMax) + "...");
  const cluster::Queue* const before = difference.before.get();
  const cluster::Queue* const after = difference.after.get();
  if (before != nullptr && after != nullptr) {
    if (after->group != before->group) Note("it is created again, empty", &row);
    if (after->config.message_ttl != before->config.message_ttl)
      Note("the TTL applies only to new messages", &row);
  }
  if (const std::optional<PlannedChange> plan = PlanOf(difference)) {
    const auto loss = losses.find(plan->group);
    PutLoss(difference, loss == losses.end() ? nullptr : &loss->second, &row);
  }
  return row;
}

// The members of a queue can only change while a majority of them runs, and has its messages.
void MarkLostMajorities(const Context& context, cluster::NodeId lost,
                        std::vector<Difference>* differences) {
  const MemberList nodes = context.Nodes();
  std::set<std::pair<std::string, std::string>> critical;
  for (const api::CriticalQueue& row : ListCritical(context, lost))
    critical.emplace(row.vhost(), row.name());
  for (Difference& each : *differences) {
    if (each.before == nullptr || each.after == nullptr || each.after->group != each.before->group)
      continue;
    const std::vector<cluster::NodeId>& members = each.before->members;
    const auto runs = [&](cluster::NodeId node) { return node != lost && nodes.IsUp(node); };
    const bool has_majority =
        2 * static_cast<size_t>(std::ranges::count_if(members, runs)) > members.size();
    if (has_majority && !critical.contains({each.before->vhost, each.before->name})) continue;
    Note(has_majority ? "its other replicas are not known to have all messages yet"
                      : "it loses its majority: it is unavailable until recover_majority, which "
                        "can lose messages",
         &each.row);
    each.row.set_messages_lost_at_least(0);
  }
}

bool CostsMessages(const api::PreviewedChange& row) {
  return row.messages_lost() > 0 || row.has_messages_lost_at_least();
}

api::Preview Summarize(const std::vector<Difference>& differences, const Losses& losses) {
  std::vector<api::PreviewedChange> rows;
  for (const Difference& each : differences) rows.push_back(ToRow(each, losses));
  std::stable_partition(rows.begin(), rows.end(), CostsMessages);
  api::Preview preview;
  uint64_t lost = 0;
  bool is_exact = true;
  size_t bytes = 0;
  for (api::PreviewedChange& row : rows) {
    lost += row.messages_lost() + row.messages_lost_at_least();
    is_exact = is_exact && !row.has_messages_lost_at_least();
    bytes += row.ByteSizeLong();
    if (bytes <= kListedBytesMax) *preview.add_changes() = std::move(row);
  }
  preview.set_changes_omitted(rows.size() - static_cast<size_t>(preview.changes_size()));
  if (is_exact) {
    preview.set_messages_lost(lost);
  } else {
    preview.set_messages_lost_at_least(lost);
  }
  return preview;
}

// ---- The catalog

std::vector<cluster::Change> DescribeCatalog(const Context& context) {
  std::vector<cluster::Change> description;
  context.broker.ReadCatalog(
      [&](const cluster::Catalog& catalog) { catalog.Describe(&description); });
  return description;
}

// A policy affects only its vhost, and users without access to the others can preview it.
std::vector<cluster::Change> DescribeFor(const Context& context, const cluster::Command& command) {
  const auto* const put = std::get_if<cluster::PutPolicy>(&command);
  const auto* const deleted = std::get_if<cluster::DeletePolicy>(&command);
  if (put == nullptr && deleted == nullptr) return DescribeCatalog(context);
  std::vector<cluster::Change> description;
  context.broker.ReadCatalog([&](const cluster::Catalog& catalog) {
    catalog.DescribeOnly(put != nullptr ? put->policy.vhost : deleted->vhost, &description);
  });
  return description;
}

// `check` converts the command's outcome to the status of the real operation.
absl::StatusOr<api::Preview> TryOnCatalog(
    const Context& context, const cluster::Command& command,
    absl::FunctionRef<absl::Status(const cluster::Outcome&)> check) {
  // The real command would fail, and this node's catalog may be out of date.
  if (!context.broker.node().HoldsLease())
    return broker::ToStatus(cluster::OverlayCatalog::NeedsMajority());
  const std::vector<cluster::Change> description = DescribeFor(context, command);
  const std::unique_ptr<const cluster::State> before = cluster::StateOf(description);
  cluster::Catalog copy(cluster::StateOf(description));
  std::vector<cluster::Change> changes;
  const std::optional<uint64_t> quota = context.broker.core().catalog().DefaultQuotaFor(command);
  WARREN_RETURN_IF_ERROR(check(quota ? copy.ApplyWithinQuota(command, *quota, &changes)
                                     : copy.Apply(command, &changes)));
  const MemberList nodes = context.Nodes();
  std::vector<Difference> differences = ListDifferences(*before, copy.state(), changes, nodes);
  const Losses losses = AskLeaders(context, differences);
  bool has_expired = false;
  for (const auto& [group, loss] : losses) {
    const broker::QueuePointer* const queue = before->FindQueue(group);
    if (!loss.has_expired() || queue == nullptr) continue;
    copy.Apply(
        cluster::DeleteQueue{.vhost = (*queue)->vhost, .name = (*queue)->name, .group = group},
        &changes);
    has_expired = true;
  }
  if (has_expired) differences = ListDifferences(*before, copy.state(), changes, nodes);
  if (const auto* const removal = std::get_if<cluster::RemoveMember>(&command))
    MarkLostMajorities(context, removal->node, &differences);
  return Summarize(differences, losses);
}

broker::CatalogWriter TrialWriter(const Context& context) {
  const replication::NodeIdentity& self = context.broker.node().identity();
  // The hashes of passwords and the places of new queues are not shown.
  return broker::CatalogWriter({.config = &context.broker.config(),
                                .new_salt = [] { return cluster::Salt(); },
                                .members = [&self] { return std::vector{self.node}; },
                                .node = self.node,
                                .incarnation = self.incarnation,
                                .logger = base::Logger()});
}

amqp::Table EffectivePolicyIn(const cluster::VhostContent& vhost, const cluster::Queue& queue) {
  const auto find = [&vhost](cluster::PolicyKind kind, const std::string& name) {
    const auto found = vhost.Policies(kind).find(name);
    return found == vhost.Policies(kind).end() ? nullptr : found->second.policy.get();
  };
  return cluster::EffectivePolicy(find(cluster::PolicyKind::kUser, queue.policy),
                                  find(cluster::PolicyKind::kOperator, queue.operator_policy));
}

}  // namespace

absl::StatusOr<api::Preview> PreviewCommand(const Context& context,
                                            const cluster::Command& command) {
  return TryOnCatalog(context, command, [](const cluster::Outcome& outcome) {
    return outcome.error ? broker::ToStatus(*outcome.error) : absl::OkStatus();
  });
}

absl::StatusOr<api::Preview> PreviewImport(const Context& context, std::string_view source,
                                           std::string_view json, const std::string& vhost,
                                           const std::string& user) {
  const broker::CatalogWriter writer = TrialWriter(context);
  WARREN_ASSIGN_OR_RETURN(
      const broker::CatalogStep step,
      writer.Import(*context.broker.topology(), source, json, {.vhost = vhost, .user = user}));
  const auto check = [&](const cluster::Outcome& outcome) { return writer.Check(step, outcome); };
  WARREN_ASSIGN_OR_RETURN(api::Preview preview, TryOnCatalog(context, step.command, check));
  for (const cluster::DefinitionFault& each : step.left_out) {
    api::Preview::Skipped& skipped = *preview.add_skipped();
    skipped.set_object(each.path);
    skipped.set_reason(each.what);
  }
  return preview;
}

absl::Status PreviewPolicies(const Context& context, std::string_view json, api::Imported* reply) {
  const broker::CatalogWriter writer = TrialWriter(context);
  WARREN_ASSIGN_OR_RETURN(
      const broker::CatalogStep step,
      writer.Import(*context.broker.topology(), "definitions", json, {.vhost = "", .user = ""}));
  cluster::Catalog copy(cluster::StateOf(DescribeCatalog(context)));
  std::vector<cluster::Change> changes;
  WARREN_RETURN_IF_ERROR(writer.Check(step, copy.Apply(step.command, &changes)));
  for (const auto& [name, vhost] : copy.state().vhosts()) {
    std::map<std::pair<std::string, std::string>, api::Imported::EffectivePolicy*> rows;
    for (const auto& [queue_name, queue] : vhost.queues) {
      api::Imported::EffectivePolicy*& row = rows[{queue->policy, queue->operator_policy}];
      if (row == nullptr) {
        row = reply->add_policies();
        row->set_vhost(name);
        *row->mutable_definition() = ToTable(EffectivePolicyIn(vhost, *queue));
      }
      row->add_queues(queue_name);
    }
  }
  return absl::OkStatus();
}

api::Preview PreviewDeletingAll(const Context& context) {
  const std::vector<cluster::Change> description = DescribeCatalog(context);
  const std::unique_ptr<const cluster::State> before = cluster::StateOf(description);
  std::vector<cluster::Change> removed;
  for (const cluster::Change& change : description) {
    if (const auto* const added = std::get_if<cluster::BindingAdded>(&change))
      removed.emplace_back(cluster::BindingRemoved{added->binding});
  }
  const std::vector<Difference> differences =
      ListDifferences(*before, cluster::State(), removed, context.Nodes());
  return Summarize(differences, AskLeaders(context, differences));
}

}  // namespace warren::operations
