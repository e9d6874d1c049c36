#include "federation/provider.h"

#include <openssl/sha.h>

#include <algorithm>
#include <set>
#include <type_traits>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

#include "base/clock.h"
#include "base/text/percent_encoding.h"
#include "broker/access/catalog_backend.h"
#include "broker/routing/stable_hash.h"
#include "broker/settings/cluster_name.h"
#include "cluster/catalog/records/federation_name.h"
#include "federation/move_link.h"
#include "federation/queue_link.h"
#include "federation/upstream_objects.h"

namespace warren::federation {
namespace {

class ConstantDemand final : public QueueDemand {
 public:
  void Refresh() override {}
  bool latest() const override { return true; }
};

links::LinkId IdOf(const FederationLink& link) {
  return {.component = kComponent,
          .vhost = link.vhost,
          .name = absl::StrCat(link.kind == Kind::kExchange ? "exchange/" : "queue/",
                               base::EncodePercent(link.object), "/",
                               base::EncodePercent(link.upstream.name), "/",
                               base::EncodePercent(link.upstream.object))};
}

// Identifies a link in FormerNames. A tenant could choose a name with another link's ShortId().
std::string LongId(const links::LinkId& id) {
  constexpr size_t kIdBytes = 12;
  const std::string names = absl::StrCat(id.vhost, "\n", id.name);
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(names.data()), names.size(),
         reinterpret_cast<unsigned char*>(hash.data()));
  return absl::BytesToHexString(hash.substr(0, kIdBytes));
}

// Returns the former names whose queues the link must retire. Earlier versions stored short ids.
std::set<std::string> NamesToRetire(const FormerNames::Entries& entries,
                                    const links::LinkId& link) {
  if (entries.empty()) return {};
  std::set<std::string> names;
  for (const std::string& id : {LongId(link), ShortId(link)}) {
    for (auto each = entries.lower_bound({id, ""});
         each != entries.end() && each->first.first == id; ++each)
      names.insert(each->first.second);
  }
  return names;
}

// Returns a hash of all settings whose change must restart the link. A hash reveals no passwords.
std::string RevisionOf(const FederationLink& link) {
  const Upstream& upstream = link.upstream;
  std::string all =
      absl::StrCat(link.cluster, "\n", upstream.user, "\n", upstream.consumer_tag, "\n");
  absl::StrAppend(&all, upstream.prefetch, " ", absl::ToInt64Seconds(upstream.reconnect_delay), " ",
                  static_cast<int>(upstream.ack_mode), " ", upstream.trusts_user_id, " ",
                  upstream.is_paused, " ", upstream.rate_limit, " ");
  absl::StrAppend(&all, upstream.hops_max, " ", upstream.expires_ms.value_or(-1), " ",
                  upstream.message_ttl_ms.value_or(-1), " ");
  absl::StrAppend(&all, static_cast<int>(upstream.queue_type), " ", upstream.uses_one_channel, " ",
                  upstream.keeps_resources, " ", upstream.delivery_limit, " ",
                  upstream.refused_queue, "\n");
  absl::StrAppend(&all, upstream.uris.hash(), "\n");
  absl::StrAppend(&all, upstream.is_other_object, upstream.is_named, " ", upstream.publisher, "\n");
  if (const auto* const exchange = dynamic_cast<const ExchangeLinkData*>(&link)) {
    absl::StrAppend(&all, link.federation_name, "\n", link.cluster_id, "\n",
                    exchange->exchange->type, "\n",
                    std::string(exchange->exchange->arguments.bytes()));
  } else if (const auto* const queue = dynamic_cast<const QueueLinkData*>(&link)) {
    // A move begins to drain without a restart, which would end its QueueHold.
    absl::StrAppend(&all, queue->queue->group.value(), " ",
                    upstream.drains && upstream.move == cluster::Move::kNo, " ",
                    static_cast<int>(upstream.move));
  }
  return absl::StrFormat("%016x", broker::StableHash(all));
}

// The link acts for the user who has chosen its settings, unless that is an administrator.
void LimitToOwners(const broker::Topology& topology, Upstream* upstream) {
  const auto is_administrator = [&topology](const std::string& user) {
    return user.empty() || broker::IsCatalogAdministrator(topology, user);
  };
  // If the link stopped instead, these limits would delete the messages that wait for it.
  if (!is_administrator(upstream->set_user)) {
    if (const auto most = upstream->expires_ms_max)
      upstream->expires_ms = std::min(upstream->expires_ms, most);
    if (const auto most = upstream->message_ttl_ms_max)
      upstream->message_ttl_ms = std::min(upstream->message_ttl_ms, most);
  }
  if (is_administrator(upstream->user)) {
    if (is_administrator(upstream->set_user)) return;
    upstream->user = upstream->set_user;
  }
  upstream->publisher = upstream->user;
  upstream->ack_mode = cluster::LinkAckMode::kOnConfirm;  // A refused message must stay upstream.
}

// Otherwise a tenant could read the upstream queue of another one, or declare its own without
// limits. A migration moves these queues too.
bool ReadsObjectOfAnotherLink(const Upstream& upstream) {
  std::string name = upstream.object;
  std::erase_if(name, [](char c) { return c == '\r' || c == '\n'; });  // As the upstream does.
  return name.starts_with("federation: ") && !upstream.is_named &&
         upstream.move == cluster::Move::kNo;
}

// Returns whether a running link can keep its old data. Requires: the ids and revisions are equal.
bool IsSame(const FederationLink& a, const FederationLink& b) {
  if (a.kind == Kind::kQueue) {
    const auto& one = static_cast<const QueueLinkData&>(a);
    const auto& other = static_cast<const QueueLinkData&>(b);
    return one.queue->members == other.queue->members && one.bindings == other.bindings &&
           a.upstream.drains == b.upstream.drains && one.queue->config == other.queue->config;
  }
  const auto& one = static_cast<const ExchangeLinkData&>(a);
  const auto& other = static_cast<const ExchangeLinkData&>(b);
  return one.bindings == other.bindings && one.renames == other.renames;
}

std::unique_ptr<links::LinkLogic> MakeLogic(const std::shared_ptr<const links::LinkData>& data,
                                            const std::shared_ptr<UpstreamFeatures>& features) {
  if (auto exchange = std::dynamic_pointer_cast<const ExchangeLinkData>(data)) {
    return std::make_unique<ExchangeLink>(std::move(exchange), features);
  }
  auto queue = std::dynamic_pointer_cast<const QueueLinkData>(data);
  if (queue->upstream.move != cluster::Move::kNo)
    return std::make_unique<MoveLink>(std::move(queue));
  return std::make_unique<QueueLink>(std::move(queue));
}

// Leaves out the types of plugins: a broker that lacks the type would close the connection.
std::vector<std::shared_ptr<const cluster::Exchange>> AutoDeleteSourcesOf(
    const broker::VhostView& vhost, const FederationProvider::Bindings& bindings) {
  std::vector<std::shared_ptr<const cluster::Exchange>> sources;
  std::set<std::string> seen;
  for (const auto& binding : bindings) {
    const broker::ExchangeView* const source = vhost.FindExchange(binding->source);
    if (source == nullptr || !seen.insert(binding->source).second) continue;
    if (source->record().auto_delete && !source->record().type.starts_with("x-"))
      sources.push_back(source->record_pointer());
  }
  return sources;
}

std::string StoredFormerNames(const broker::Topology& topology) {
  const auto* const stored = topology.FindGlobalParameter(cluster::kFormerNamesParameter);
  return stored == nullptr ? "" : stored->value_json;
}

class FinishedCleanup final : public links::LinkLogic {
 public:
  void Begin(links::LinkRun* run) override { run->Finish(); }
};

// A node that was cut off can still have a cleanup that another node has done. The name may belong
// to another cluster by now.
std::shared_ptr<const links::LinkSpec> CleanupUnlessRetired(
    const links::LinkSpec& link, const std::shared_ptr<const CurrentLinks>& current,
    decltype(links::LinkSpec::make_logic) make_logic) {
  return links::CleanupOf(
      link,
      [id = link.id, name = link.source_objects, current,
       make_logic = std::move(make_logic)](const auto& data) -> std::unique_ptr<links::LinkLogic> {
        if (current->IsRetired({LongId(id), name})) return std::make_unique<FinishedCleanup>();
        return make_logic(data);
      });
}

// `earlier` is the retirement of the queue before this one, or null.
std::shared_ptr<const links::LinkSpec> RetirementOf(
    const links::LinkSpec& link, std::shared_ptr<const links::LinkSpec> earlier,
    const std::shared_ptr<const CurrentLinks>& current) {
  links::LinkSpec retirement = *CleanupUnlessRetired(link, current, [current](const auto& data) {
    const auto former = std::static_pointer_cast<const ExchangeLinkData>(data);
    return std::make_unique<ExchangeLink>(
        former,
        ExchangeLink::Retirement{.new_name = current->PresentNameOf(*former), .current = current});
  });
  retirement.retirement = std::move(earlier);
  return std::make_shared<const links::LinkSpec>(std::move(retirement));
}

// The name of an upstream queue contains the federation name; the rest is in the link's id.
void AddCleanups(const ExchangeLinkData& link, const FormerNames::Entries& former_names,
                 const std::shared_ptr<const CurrentLinks>& current, links::LinkSpec* spec) {
  if (link.upstream.keeps_resources) return;
  for (const std::string& name : NamesToRetire(former_names, spec->id)) {
    links::LinkSpec former = *spec;
    auto data = std::make_shared<ExchangeLinkData>(link);
    former.source_objects = data->federation_name = name;
    former.data = std::move(data);
    spec->retirement = RetirementOf(former, spec->retirement, current);
  }
  spec->retirement = RetirementOf(*spec, spec->retirement, current);
  spec->removal = CleanupUnlessRetired(*spec, current, [current](const auto& data) {
    return std::make_unique<UpstreamRemoval>(std::static_pointer_cast<const FederationLink>(data),
                                             current);
  });
}

}  // namespace

// The links that have been found so far.
struct FederationProvider::Listing {
  const broker::Topology* topology = nullptr;
  const broker::VhostView* vhost = nullptr;
  std::string cluster;
  std::string federation_name;
  std::string cluster_id;
  FormerNames::Entries former_names;
  std::vector<std::string> retired_names;
  std::vector<std::shared_ptr<const FederationLink>> links;
  std::set<std::string> unreadable;  // Vhosts with definitions that this version cannot read.

  // Fills in the fields that all links have.
  template <typename Data>
  void Add(Data link, Kind kind, const std::string& object, const Upstream& upstream) {
    link.kind = kind;
    link.vhost = vhost->record().name;
    link.object = object;
    link.upstream = upstream;
    LimitToOwners(*topology, &link.upstream);
    link.cluster = cluster;
    link.federation_name = federation_name;
    link.cluster_id = cluster_id;
    if constexpr (std::is_same_v<Data, ExchangeLinkData>) link.renames = RenamesOf(link);
    links.push_back(std::make_shared<const Data>(std::move(link)));
  }

  Renames RenamesOf(const FederationLink& link) const {
    const std::set<std::string> names = NamesToRetire(former_names, IdOf(link));
    return {.retired = retired_names, .retiring = {names.begin(), names.end()}};
  }
};

void FederationProvider::ListExchange(const std::shared_ptr<const cluster::Exchange>& exchange,
                                      const std::vector<SelectedUpstream>& selected,
                                      Listing* listing) const {
  if (exchange->name.empty() || exchange->internal) return;
  const std::vector<Upstream> upstreams = UpstreamsOf(selected, Kind::kExchange, exchange->name);
  if (upstreams.empty()) return;
  const Bindings bindings = platform_.find_bindings(exchange->vhost, exchange->name);
  for (const Upstream& upstream : upstreams) {
    ExchangeLinkData link;
    link.exchange = exchange;
    link.bindings = bindings;
    listing->Add(std::move(link), Kind::kExchange, exchange->name, upstream);
  }
}

void FederationProvider::ListQueue(const std::shared_ptr<const cluster::Queue>& queue,
                                   const std::vector<SelectedUpstream>& selected,
                                   Listing* listing) const {
  if (queue->owner || queue->arguments.view().Has("x-internal-purpose")) return;
  for (const Upstream& upstream : UpstreamsOf(selected, Kind::kQueue, queue->name)) {
    QueueLinkData link;
    link.queue = queue;
    link.observe_demand = platform_.observe_demand;
    if (upstream.drains) {
      link.observe_demand = [](const cluster::Queue&) {
        return std::make_unique<ConstantDemand>();
      };
    }
    if (upstream.move != cluster::Move::kNo) {
      link.open_tally = [ledger = platform_.ledger, queue, move = upstream.move] {
        return ledger->Open(queue->vhost, queue->name, move);
      };
      link.has_namesake = platform_.has_namesake;
      if (CanDeleteItself(*queue) && platform_.find_queue_bindings)  // Not needed for a mere list.
        link.bindings = platform_.find_queue_bindings(*queue);
      link.auto_delete_sources = AutoDeleteSourcesOf(*listing->vhost, link.bindings);
    }
    listing->Add(std::move(link), Kind::kQueue, queue->name, upstream);
  }
}

void FederationProvider::ListVhost(const broker::VhostView& vhost, Listing* listing) const {
  listing->vhost = &vhost;
  if (const std::vector<SelectedUpstream> all = UpstreamsOfAllQueues(vhost); !all.empty()) {
    vhost.ForEachQueue([&](const broker::QueuePointer& queue) {
      // The upstream cluster has no queue with a name that this one has generated.
      // The messages of a stream cannot be moved.
      if (!queue->name.starts_with("amq.") && !queue->traits().keeps_delivered)
        ListQueue(queue, all, listing);
    });
  }
  absl::flat_hash_map<std::string, const cluster::Policy*> policies;
  vhost.ForEachPolicy(cluster::PolicyKind::kUser, [&](const cluster::Policy& policy) {
    if (NamesUpstreams(policy.definition)) policies.emplace(policy.name, &policy);
  });
  if (policies.empty())
    return;  // Most vhosts have no federation: avoids the loop over their queues.
  // Only for policies that have objects: the vhost's quota counts only their links.
  std::map<std::string, Selection> selections;
  VhostSelection shared;
  const auto upstreams_of = [&](const std::string& name) -> const std::vector<SelectedUpstream>& {
    const auto [selection, is_new] = selections.try_emplace(name);
    if (is_new) selection->second = SelectUpstreams(vhost, policies[name]->definition, &shared);
    if (!selection->second.is_complete) listing->unreadable.insert(vhost.record().name);
    return selection->second.upstreams;
  };
  vhost.ForEachExchange([&](const broker::ExchangeView& exchange) {
    const std::string& policy = exchange.record().policy;
    if (policies.contains(policy))
      ListExchange(exchange.record_pointer(), upstreams_of(policy), listing);
  });
  vhost.ForEachQueue([&](const broker::QueuePointer& queue) {
    if (policies.contains(queue->policy)) ListQueue(queue, upstreams_of(queue->policy), listing);
  });
}

links::LinkSpec FederationProvider::MakeSpec(const std::shared_ptr<const FederationLink>& data,
                                             const FormerNames::Entries& former_names,
                                             std::map<links::LinkId, Known>* known) {
  links::LinkSpec spec;
  spec.id = IdOf(*data);
  spec.revision = RevisionOf(*data);
  const auto before = known_.find(spec.id);
  Known now{.data = data, .features = nullptr};
  if (before != known_.end() && RevisionOf(*before->second.data) == spec.revision) {
    now.features = before->second.features;
    if (IsSame(*before->second.data, *data)) now.data = before->second.data;
  } else {
    now.features = std::make_shared<UpstreamFeatures>();
  }
  const Upstream& upstream = now.data->upstream;
  now.was_in_use = !upstream.is_paused || (before != known_.end() && before->second.was_in_use);
  spec.source = {.uris = upstream.uris,
                 .vhost = data->vhost,
                 .user = upstream.user,
                 .is_confined = upstream.is_other_object};
  spec.destination = {
      .uris = {base::Secret("amqp://")}, .vhost = data->vhost, .user = upstream.publisher};
  if (upstream.move == cluster::Move::kIn) spec.destination.moves_to = data->object;
  if (upstream.move == cluster::Move::kOut) std::swap(spec.source, spec.destination);
  spec.title = absl::StrCat("Federation link (upstream: ", upstream.name, ")");
  spec.reconnect_delay = upstream.reconnect_delay;
  spec.is_paused = upstream.is_paused;
  spec.data = now.data;
  spec.make_logic = [features = now.features](const std::shared_ptr<const links::LinkData>& each) {
    return MakeLogic(each, features);
  };
  // Another cluster may use an inherited name; after a switchover even if it is this one's own. A
  // restored cluster begins with paused links, and may have the same name as that of its backup.
  const bool is_inherited =
      listed_->FindGlobalParameter(cluster::kFederationNameParameter) != nullptr;
  const bool may_be_foreign = !now.was_in_use || (upstream.is_paused && is_inherited);
  const auto* const exchange = dynamic_cast<const ExchangeLinkData*>(data.get());
  // Also for a refused link: a change would retire a queue that may be another link's.
  if (exchange != nullptr) spec.source_objects = exchange->federation_name;
  if (MayShareUpstreamQueue(*listed_, *data)) {
    spec.source.refusal =
        "the upstream queue could belong to another vhost; use an exchange whose name has no colon";
    spec.revision += " refused";
  } else if (ReadsObjectOfAnotherLink(upstream)) {
    spec.source.refusal =
        "names that begin with 'federation: ' belong to other links; name it in an upstream";
    spec.revision += " refused";
  } else if (exchange != nullptr && !may_be_foreign) {
    AddCleanups(*exchange, former_names, current_, &spec);
  }
  // A refusal can end, and the link then needs the renames that happened meanwhile.
  const bool had_queue =
      !spec.source.refusal.empty() && before != known_.end() && before->second.owns_queue;
  // A standby's inherited name changes without a retirement, for example when it is split off.
  now.owns_queue = (spec.retirement != nullptr || had_queue) &&
                   (!is_inherited || listed_->site().ServesClients());
  known->emplace(spec.id, std::move(now));
  return spec;
}

FormerNames::Entries FederationProvider::FindFormerNames(const broker::Topology& topology,
                                                         const std::string& name) const {
  if (platform_.former_names == nullptr) return {};
  const absl::Time now = base::SystemClock().WallNow();
  const std::string cluster_id = broker::ClusterIdOfLinks(topology);  // A split changes it.
  for (const auto& [id, before] : known_) {
    if (before.owns_queue && before.data->federation_name != name &&
        before.data->cluster_id == cluster_id)
      platform_.former_names->NoteRename(LongId(id), before.data->federation_name, now);
  }
  return platform_.former_names->Update(name, StoredFormerNames(topology), now);
}

std::vector<links::LinkSpec> FederationProvider::List(
    const std::shared_ptr<const broker::Topology>& topology) {
  listed_ = topology;
  Listing listing;
  listing.topology = topology.get();
  listing.cluster = platform_.cluster_name(*topology);
  listing.federation_name = broker::FederationName(*topology, listing.cluster);
  listing.cluster_id = broker::ClusterIdOfLinks(*topology);
  listing.former_names = FindFormerNames(*topology, listing.federation_name);
  listing.retired_names =
      FormerNames::RetiredNames(listing.federation_name, StoredFormerNames(*topology));
  topology->ForEachVhost([&](const broker::VhostView& vhost) { ListVhost(vhost, &listing); });
  std::map<links::LinkId, Known> known;
  std::vector<links::LinkSpec> specs;
  for (auto& link : listing.links) {
    // A set can contain the same upstream twice.
    if (known.contains(IdOf(*link))) continue;
    specs.push_back(MakeSpec(link, listing.former_names, &known));
  }
  for (const auto& [id, before] : known_) {
    if (known.contains(id) || !listing.unreadable.contains(id.vhost)) continue;
    specs.push_back({.id = id, .source = {}, .destination = {}});  // It may still be defined.
  }
  known_ = std::move(known);
  current_->Set(topology, std::move(listing.links),
                platform_.former_names == nullptr ? std::set<FormerNames::Key>()
                                                  : platform_.former_names->finished());
  std::sort(specs.begin(), specs.end(),
            [](const links::LinkSpec& a, const links::LinkSpec& b) { return a.id < b.id; });
  return specs;
}

bool FederationProvider::OnFinished(const links::LinkSpec& link) {
  if (link.id.component != kComponent || link.source_objects.empty() ||
      platform_.former_names == nullptr)
    return true;
  platform_.former_names->NoteRetired(LongId(link.id), link.source_objects,
                                      base::SystemClock().WallNow());
  FindFormerNames(*listed_, broker::FederationName(*listed_, platform_.cluster_name(*listed_)));
  return true;
}

std::string ShortId(const links::LinkId& id) {
  const uint64_t hash = broker::StableHash(absl::StrCat(id.vhost, "\n", id.name));
  return absl::StrFormat("%08x", static_cast<uint32_t>(hash >> 32));
}

}  // namespace warren::federation
