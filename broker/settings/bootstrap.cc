#include "broker/settings/bootstrap.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "broker/events/system_exchanges.h"
#include "broker/ports/reply_status.h"
#include "broker/settings/cluster_name.h"
#include "cluster/catalog/records/limits.h"
#include "cluster/parameters/component.h"
#include "cluster/parameters/json_text.h"
#include "cluster/parameters/link_control.h"
#include "cluster/parameters/shovel.h"
#include "cluster/parameters/upstream.h"
#include "replication/protocol/versions.h"

namespace warren::broker {
namespace {

// The definitions may be those of production, so only an operator may start a link.
absl::Status KeepLinkPaused(const Topology& now, cluster::Step* step) {
  auto* const put = std::get_if<cluster::PutParameter>(step);
  if (put == nullptr) return absl::OkStatus();
  cluster::Parameter& link = put->parameter;
  if (link.component != cluster::kShovelComponent && link.component != cluster::kUpstreamComponent)
    return absl::OkStatus();
  const VhostView* const vhost = now.FindVhost(link.vhost);
  const auto* const stored =
      vhost == nullptr ? nullptr : vhost->FindParameter(link.component, link.name);
  if (stored != nullptr &&
      cluster::ParseStoredJson(stored->value_json) == cluster::ParseStoredJson(link.value_json))
    return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(link, cluster::ChangeKey(link, cluster::kPausedKey, true));
  return absl::OkStatus();
}

}  // namespace

// ---- Commands -----------------------------------------------------------------------------------

absl::StatusOr<cluster::PasswordHash> CatalogWriter::HashPassword(
    const base::Secret& password) const {
  return cluster::HashPassword(password, config().password_hashing, platform_.new_salt());
}

BootstrapBatch CatalogWriter::NewBatch(const Topology& now) const {
  return {&config().vhost_defaults, &now,
          [this](const base::Secret& password) { return HashPassword(password); }};
}

struct CatalogWriter::Importing {
  const Topology& now;
  BootstrapBatch batch;
  CatalogStep step{};
  std::set<std::tuple<cluster::DestinationKind, std::string, std::string>> declared{};

  bool WillExist(cluster::DestinationKind kind, const std::string& vhost,
                 const std::string& name) const {
    if (declared.contains({kind, vhost, name})) return true;
    const VhostView* const view = now.FindVhost(vhost);
    if (kind == cluster::DestinationKind::kQueue)
      return view != nullptr && view->FindQueue(name) != nullptr;
    // A new vhost gets the standard exchanges.
    return view == nullptr ? name.starts_with("amq.") : view->FindExchange(name) != nullptr;
  }

  // RabbitMQ 3.10 skips a binding that lacks an end, so its files may have some. In other files
  // such a binding is an error.
  void SkipDanglingBindings(cluster::Import* import) {
    using Kind = cluster::DestinationKind;
    std::vector<cluster::Step> steps;
    std::vector<std::string> paths;
    for (size_t i = 0; i < import->paths.size(); ++i) {
      cluster::Step& each = import->batch.steps[i];
      if (const auto* const queue = std::get_if<cluster::DeclareQueue>(&each))
        declared.emplace(Kind::kQueue, queue->vhost, queue->name);
      if (const auto* const exchange = std::get_if<cluster::DeclareExchange>(&each))
        declared.emplace(Kind::kExchange, exchange->vhost, exchange->name);
      const auto* const add = std::get_if<cluster::AddBinding>(&each);
      if (add != nullptr && import->is_of_rabbitmq_3 && !HasEnds(add->binding)) {
        import->left_out.push_back(
            {import->paths[i],
             absl::StrCat("the binding of '", add->binding.source, "' to '",
                          add->binding.destination, "' in vhost '", add->binding.vhost,
                          "' is not imported, because one of them does not exist")});
        continue;
      }
      steps.push_back(std::move(each));
      paths.push_back(std::move(import->paths[i]));
    }
    import->batch.steps = std::move(steps);
    import->paths = std::move(paths);
  }

  // A node must start with its file of definitions, also in the middle of an upgrade.
  void SkipUnsupportedQuotas(cluster::Import* import) const {
    if (now.settings().protocol >= replication::kProtocolTenants) return;
    for (size_t i = 0; i < import->paths.size(); ++i) {
      auto* const set = std::get_if<cluster::SetVhostLimits>(&import->batch.steps[i]);
      if (set == nullptr || set->limits == cluster::WithoutQuotas(set->limits)) continue;
      set->limits = cluster::WithoutQuotas(set->limits);
      import->left_out.push_back(
          {import->paths[i],
           absl::StrCat("the quotas of vhost '", set->vhost,
                        "' are not imported: first upgrade all nodes and the standby")});
    }
  }

  bool HasEnds(const cluster::Binding& binding) const {
    return WillExist(cluster::DestinationKind::kExchange, binding.vhost, binding.source) &&
           WillExist(binding.kind, binding.vhost, binding.destination);
  }
};

absl::StatusOr<CatalogStep> CatalogWriter::Import(const Topology& now, std::string_view source,
                                                  std::string_view json,
                                                  const ImportRequest& request) const {
  Importing all{.now = now, .batch = NewBatch(now)};
  WARREN_RETURN_IF_ERROR(AddFile(source, json, request, &all));
  all.step.command = all.batch.Take();
  return std::move(all.step);
}

absl::StatusOr<CatalogStep> CatalogWriter::ImportConfigured(const Topology& now) const {
  Importing all{.now = now, .batch = NewBatch(now)};
  for (const BrokerConfig::Definitions& file : config().definitions)
    WARREN_RETURN_IF_ERROR(AddFile(file.source, file.json, {}, &all));
  if (const std::string& digest = config().definitions_digest; !digest.empty()) {
    cluster::GlobalParameter imported{.name = cluster::kImportedDigest,
                                      .value_json = absl::StrCat("\"", digest, "\"")};
    WARREN_RETURN_IF_ERROR(all.batch.Add(cluster::PutGlobalParameter{std::move(imported)}));
  }
  all.step.command = all.batch.Take();
  return std::move(all.step);
}

absl::Status CatalogWriter::AddFile(std::string_view source, std::string_view json,
                                    const ImportRequest& request, Importing* to) const {
  cluster::Import import =
      cluster::ParseDefinitions(json, {.vhost = request.vhost,
                                       .members = platform_.members(),
                                       .home_incarnation = platform_.incarnation,
                                       .default_type = config().clients.default_queue_type,
                                       .user = "",
                                       .new_salt = platform_.new_salt,
                                       .algorithm = config().password_hashing,
                                       .unsupported = cluster::Unsupported::kLeaveOut,
                                       .check_password = [this](const base::Secret& password) {
                                         return config().password_rule.Check(password);
                                       }});
  if (!import.faults.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(std::string(source), ":\n", cluster::ToText(import.faults)));
  }
  to->SkipDanglingBindings(&import);
  to->SkipUnsupportedQuotas(&import);
  for (const cluster::DefinitionFault& left_out : import.left_out) {
    platform_.logger.Warning(
        "definitions.skipped",
        {{"source", source}, {"object", left_out.path}, {"why", left_out.what}});
  }
  auto& [now, batch, step, declared] = *to;
  step.left_out.insert(step.left_out.end(), import.left_out.begin(), import.left_out.end());
  for (size_t i = 0; i < import.batch.steps.size(); ++i) {
    if (IsSplitOff(now))
      WARREN_RETURN_IF_ERROR(KeepLinkPaused(now, &import.batch.steps[i]), import.paths[i]);
    const auto* const vhost = std::get_if<cluster::PutVhost>(&import.batch.steps[i]);
    const std::string new_vhost =
        vhost != nullptr && now.FindVhost(vhost->name) == nullptr ? vhost->name : "";
    WARREN_RETURN_IF_ERROR(batch.Add(std::move(import.batch.steps[i])), import.paths[i]);
    // The permissions in the file come later, and replace these.
    const bool grants = !new_vhost.empty() && now.FindUser(request.user) != nullptr;
    WARREN_RETURN_IF_ERROR(grants ? batch.Add(AllPermissions(request.user, new_vhost))
                                  : absl::OkStatus());
    // Also applies to the defaults of a new vhost.
    step.paths.resize(batch.size(), import.paths[i]);
  }
  step.files.push_back({std::string(source), import.paths.size(), batch.size()});
  return absl::OkStatus();
}

absl::Status CatalogWriter::Check(const CatalogStep& step, const cluster::Outcome& outcome) const {
  if (!outcome.error) {
    for (const CatalogStep::File& file : step.files) {
      platform_.logger.Info("definitions.imported",
                            {{"source", file.source}, {"objects", file.objects}});
    }
    return absl::OkStatus();
  }
  if (step.files.empty()) return base::Annotate(ToStatus(*outcome.error), step.what);
  const auto file = std::find_if(step.files.begin(), step.files.end() - 1,
                                 [&](const auto& each) { return outcome.step < each.end; });
  const std::string path = outcome.step < step.paths.size() ? step.paths[outcome.step] : "";
  return base::Annotate(absl::FailedPreconditionError(
                            absl::StrCat(file->source, ": ", path, ": ", outcome.error->text)),
                        step.what);
}

// ---- Start ------------------------------------------------------------------------------------

absl::StatusOr<std::optional<CatalogStep>> Bootstrap::Next(const Topology& now) {
  while (phase_ != Phase::kDone) {
    const bool repeats = phase_ == Phase::kExchanges;
    WARREN_ASSIGN_OR_RETURN(std::optional<CatalogStep> step, Make(phase_, now));
    if (!step || !repeats) phase_ = static_cast<Phase>(static_cast<int>(phase_) + 1);
    if (step) return step;
  }
  return std::nullopt;
}

Bootstrap::MaybeStep Bootstrap::Make(Phase phase, const Topology& now) {
  const BrokerConfig& config = writer_.config();
  const bool has_definitions = !config.definitions.empty();
  const bool has_users = now.user_count() > 0;
  // The other site has the definitions.
  if (phase >= Phase::kFirstUsers && !now.site().ServesClients()) return std::nullopt;
  switch (phase) {
    case Phase::kMember: {  // The other nodes must know the current address of this node.
      if (!config.cluster.IsEnabled()) return std::nullopt;
      return CatalogStep{.command = cluster::PutMember{{.node = writer_.platform().node,
                                                        .name = config.cluster.name,
                                                        .address = config.cluster.address,
                                                        .zone = config.cluster.zone}},
                         .what = "adding this node to the cluster"};
    }
    case Phase::kSettings: {
      cluster::ClusterSettings settings = config.settings;
      settings.protocol = now.settings().protocol;  // ClusterStateMonitor raises it.
      if (now.settings() == settings) return std::nullopt;
      return CatalogStep{.command = cluster::SetClusterSettings{.settings = settings},
                         .what = "saving the cluster's settings"};
    }
    case Phase::kClusterId:
      if (!ClusterId(now).empty()) return std::nullopt;
      return MakeClusterId();
    case Phase::kClusterName: {
      // As in RabbitMQ, a name in the configuration replaces the stored one at each start.
      const std::string stored = ClusterName(now, "");
      const bool is_configured = config.cluster_name != config.node_name;
      if (config.cluster_name.empty() || stored == config.cluster_name) return std::nullopt;
      if (!stored.empty() && !is_configured) return std::nullopt;
      std::string name = config.cluster_name;
      if (!is_configured && config.has_common_node_name) {  // Federation needs different names.
        const cluster::Salt salt = writer_.platform().new_salt();
        absl::StrAppend(&name, "-", absl::BytesToHexString(std::string(salt.begin(), salt.end())));
      }
      return CatalogStep{.command = NameCluster(name), .what = "naming the cluster"};
    }
    case Phase::kFirstUsers:
      if (has_users) return std::nullopt;
      return MakeFresh(now, has_definitions ? Seed::kDefaultsAlone : Seed::kFirstUsersToo);
    case Phase::kDefinitions:
      return MakeDefinitions(now);
    case Phase::kLastUsers:
      if (has_users || !has_definitions) return std::nullopt;
      return MakeFresh(now, Seed::kFirstUsersToo);
    case Phase::kExchanges:
      return MakeExchange(now);
    case Phase::kDone:
      break;
  }
  return std::nullopt;
}

namespace {

absl::Status AddFirstVhostAndUsers(const BrokerConfig& config, BootstrapBatch* batch) {
  WARREN_RETURN_IF_ERROR(batch->AddVhost(config.first_vhost));
  for (const FirstUser& user : config.first_users) {
    WARREN_RETURN_IF_ERROR(batch->AddUser(user));
  }
  return absl::OkStatus();
}

}  // namespace

// In the format of RabbitMQ.
CatalogStep Bootstrap::MakeClusterId() const {
  std::string random;
  for (int i = 0; i < 4; ++i) {
    const cluster::Salt salt = writer_.platform().new_salt();
    random.append(salt.begin(), salt.end());
  }
  return {.command = cluster::PutGlobalParameter{{.name = kClusterIdParameter,
                                                  .value_json = absl::StrCat(
                                                      "\"rabbitmq-cluster-id-",
                                                      absl::WebSafeBase64Escape(random), "\"")}},
          .what = "creating the cluster's identifier"};
}

// One command, so that an interrupted start is repeated: a catalog without users counts as new.
Bootstrap::MaybeStep Bootstrap::MakeFresh(const Topology& now, Seed seed) const {
  const BrokerConfig& config = writer_.config();
  CatalogStep step;
  step.what = "creating the default users and vhosts";
  BootstrapBatch batch = writer_.NewBatch(now);
  // Every catalog initially contains this vhost.
  if (now.FindVhost("/") != nullptr) {
    WARREN_RETURN_IF_ERROR(batch.AddDefaultsOf("/"), step.what);
  }
  if (seed == Seed::kFirstUsersToo) {
    WARREN_RETURN_IF_ERROR(AddFirstVhostAndUsers(config, &batch), step.what);
  }
  if (batch.size() == 0) return std::nullopt;
  step.command = batch.Take();
  return step;
}

Bootstrap::MaybeStep Bootstrap::MakeDefinitions(const Topology& now) const {
  const BrokerConfig& config = writer_.config();
  const std::string& digest = config.definitions_digest;
  if (config.definitions.empty()) return std::nullopt;
  const auto* const last = now.FindGlobalParameter(cluster::kImportedDigest);
  const bool is_known =
      !digest.empty() && last != nullptr && last->value_json == absl::StrCat("\"", digest, "\"");
  if (is_known) {
    writer_.platform().logger.Info("definitions.unchanged", {{"files", config.definitions.size()}});
    return std::nullopt;
  }
  WARREN_ASSIGN_OR_RETURN(CatalogStep step, writer_.ImportConfigured(now), "load_definitions");
  step.what = "load_definitions";
  return step;
}

Bootstrap::MaybeStep Bootstrap::MakeExchange(const Topology& now) {
  const SystemExchanges& own = writer_.config().own_exchanges;
  const std::array<std::pair<std::string_view, std::string_view>, 2> wanted = {
      std::pair<std::string_view, std::string_view>(own.event_vhost, kEventExchange),
      std::pair<std::string_view, std::string_view>(own.log_vhost, kLogExchange)};
  while (exchange_ < wanted.size()) {
    const auto& [vhost, name] = wanted[exchange_++];
    if (vhost.empty()) continue;
    const VhostView* const view = now.FindVhost(vhost);
    // The default is not created again: an operator has deleted it, and may not want events.
    if (view == nullptr && name == kEventExchange && vhost != "/") {
      --exchange_;
      cluster::PutVhost put;
      put.name = std::string(vhost);
      BootstrapBatch batch = writer_.NewBatch(now);
      const absl::Status added = batch.Add(std::move(put));
      if (!added.ok()) return base::Annotate(added, "event_exchange.vhost");
      return CatalogStep{.command = batch.Take(), .what = "event_exchange.vhost"};
    }
    if (view == nullptr) {
      writer_.platform().logger.Warning(
          "exchange.create_failed",
          {{"exchange", name}, {"vhost", vhost}, {"why", "the vhost does not exist"}});
      continue;
    }
    if (view->FindExchange(name) != nullptr) continue;
    cluster::DeclareExchange declare;
    declare.vhost = std::string(vhost);
    declare.name = std::string(name);
    declare.type = "topic";
    declare.internal = true;
    declare.if_exists = cluster::IfExists::kKeep;
    return CatalogStep{.command = std::move(declare), .what = std::string(name)};
  }
  return std::nullopt;
}

}  // namespace warren::broker
