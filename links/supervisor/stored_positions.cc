#include "links/supervisor/stored_positions.h"

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/uri.h"
#include "broker/messages/message_position.h"
#include "broker/routing/stable_hash.h"
#include "broker/settings/cluster_name.h"
#include "cluster/access/fingerprint.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/parameters/json_text.h"
#include "cluster/parameters/link_position.h"

namespace warren::links {
namespace {

constexpr absl::Duration kWriteInterval = absl::Seconds(5);
constexpr uint64_t kAfterSwitchover = uint64_t{1} << 63;  // In Catalog::history.
constexpr char kDeletedMark[] = "deleted";  // Instead of the node, in the note of a deleted link.
// Without its note, a link that is defined again only repeats messages.
constexpr int64_t kDeletedNotesMax = 1000;

// The number of a node follows.
std::string PrefixOfPosition(const LinkId& id) {
  // No user can choose a name that has the position of another vhost's link.
  const uint64_t hash =
      cluster::Fingerprint(id.vhost, absl::StrCat(id.component, " ", id.worker, " ", id.name));
  return absl::StrCat(cluster::kLinkPositionParameterPrefix, absl::Hex(hash, absl::kZeroPad16),
                      "_");
}

std::string WithoutNode(const std::string& name) { return name.substr(0, name.rfind('_') + 1); }

std::string PrefixOfRestored(const std::string& name) {
  return WithoutNode(name) + cluster::kRestoredPositionMark;
}

std::optional<uint64_t> UnsignedOf(const boost::json::value* value) {
  if (value != nullptr && value->is_uint64()) return value->get_uint64();
  if (value == nullptr || !value->is_int64() || value->get_int64() < 0) return std::nullopt;
  return static_cast<uint64_t>(value->get_int64());
}

std::optional<int64_t> NumberOf(const boost::json::value* value) {
  const std::optional<uint64_t> found = UnsignedOf(value);
  if (!found || *found >= INT64_MAX) return std::nullopt;
  return static_cast<int64_t>(*found);
}

int64_t OffsetOf(const StreamPosition::State& state) {
  return state.known ? state.known->offset : -1;
}

amqp::Uri UriOf(const Endpoint& end) {
  return end.uris.size() == 0 ? amqp::Uri()
                              : amqp::ParseUri(end.uris[0].Reveal()).value_or(amqp::Uri());
}

// Returns a hash. A static shovel belongs to the vhost of its destination, unless only its source
// is in this cluster.
uint64_t VhostOfLink(const LinkSpec& spec) {
  if (!spec.is_node_local) return cluster::Fingerprint(spec.id.vhost);
  const bool is_outgoing = UriOf(spec.source).host.empty() &&
                           (spec.destination.is_http || !UriOf(spec.destination).host.empty());
  const Endpoint& end = is_outgoing ? spec.source : spec.destination;
  return cluster::Fingerprint(UriOf(end).vhost.value_or(end.vhost));
}

std::vector<StreamPosition::Losses::Source> DecodeSources(const boost::json::value* value) {
  std::vector<StreamPosition::Losses::Source> sources;
  if (value == nullptr || !value->is_array()) return sources;
  for (const boost::json::value& each : value->get_array()) {
    const boost::json::object* const fields = each.if_object();
    if (fields == nullptr || sources.size() == StreamPosition::Losses::kSourcesMax) continue;
    sources.push_back({.stream = UnsignedOf(fields->if_contains("stream")).value_or(0),
                       .period = UnsignedOf(fields->if_contains("period")).value_or(0),
                       .is_trusted = fields->contains("is_trusted"),
                       .read_until = NumberOf(fields->if_contains("read_until")),
                       .forgotten = NumberOf(fields->if_contains("forgotten"))});
  }
  return sources;
}

// Returns true unless the link has only advanced.
bool DiffersInKind(StreamPosition::State before, const StreamPosition::State& now) {
  if (before.known && now.known && before.known->offset <= now.known->offset) {
    before.known = now.known;
    before.read_until = now.read_until;
  }
  return before != now;
}

}  // namespace

StoredPositions::Catalog StoredPositions::Catalog::Of(const broker::Topology& topology) {
  Catalog catalog;
  topology.ForEachGlobalParameter([&catalog](const cluster::GlobalParameter& each) {
    if (each.name.starts_with(cluster::kLinkPositionParameterPrefix))
      catalog.parameters.emplace(each.name, each.value_json);
  });
  for (const char* const name : {broker::kClusterIdParameter, broker::kHistoryParameter}) {
    if (const cluster::GlobalParameter* const found = topology.FindGlobalParameter(name))
      catalog.history = broker::StableHash(found->value_json, catalog.history) & ~kAfterSwitchover;
  }
  catalog.epoch = topology.site().epoch;
  catalog.link_id = broker::StableHash(broker::ClusterIdOfLinks(topology));
  const cluster::GlobalParameter* const last =
      topology.FindGlobalParameter(broker::kHistoryParameter);
  if (last != nullptr && last->value_json.ends_with(" switchover\""))
    catalog.history |= kAfterSwitchover;
  return catalog;
}

StoredPositions::Record StoredPositions::RecordFor(const Endpoint& source) {
  Record record{.login = broker::StableHash(source.user)};
  for (size_t i = 0; i < source.uris.size(); ++i) {
    const auto uri = amqp::ParseUri(source.uris[i].Reveal());
    if (!uri.ok()) continue;
    // A token can name another user. So few bits do not help to guess a password.
    const uint64_t password =
        uri->password ? broker::StableHash(uri->password->Reveal()) % 4096 : 0;
    record.login = broker::StableHash(uri->ToText(), record.login + password);
    std::string vhost = uri->vhost.value_or(source.vhost);
    const auto hostname = uri->parameters.find("hostname");  // Of AMQP 1.0.
    if (hostname != uri->parameters.end())
      vhost = hostname->second.substr(hostname->second.starts_with("vhost:") ? 6 : 0);
    record.servers.insert(
        broker::StableHash(absl::StrCat(uri->host, "\n", uri->PortOrDefault(), "\n", vhost)));
  }
  return record;
}

std::string StoredPositions::Encode(const Record& record) {
  const StreamPosition::State& state = record.state;
  boost::json::object fields{
      {"life", record.life},
      {"revision", record.revision},
      {"history", record.history},
      {"epoch", record.epoch},
      {"link_id", record.link_id},
      {"family", record.family},
      {"vhost", record.vhost},
      {"login", record.login},
      {"servers", boost::json::array(record.servers.begin(), record.servers.end())},
      {"stream", state.stream}};
  if (state.depends_on_time) fields["depends_on_time"] = true;
  if (state.since) fields["since"] = std::max<int64_t>(*state.since, 0);
  if (state.read_until) fields["read_until"] = std::max<int64_t>(*state.read_until, 0);
  if (state.forgotten) fields["forgotten"] = *state.forgotten;
  if (state.may_be_restored) fields["may_be_restored"] = true;
  if (state.shares_identity) fields["shares_identity"] = true;
  if (state.losses.seen[0] != 0) fields["loss"] = state.losses.seen[0];
  if (state.losses.seen[1] != 0) fields["loss_of_vhost"] = state.losses.seen[1];
  if (state.losses.since) fields["lost_since"] = *state.losses.since;
  boost::json::array sources;
  for (const StreamPosition::Losses::Source& each : state.losses.sources) {
    boost::json::object source{{"stream", each.stream}, {"period", each.period}};
    if (each.is_trusted) source["is_trusted"] = true;
    if (each.read_until) source["read_until"] = std::max<int64_t>(*each.read_until, 0);
    if (each.forgotten) source["forgotten"] = *each.forgotten;
    sources.emplace_back(std::move(source));
  }
  if (!sources.empty()) fields["sources"] = std::move(sources);
  if (state.period != 0) fields["period"] = state.period;
  if (state.may_be_new) fields["may_be_new"] = true;
  if (state.is_rewound) fields["is_rewound"] = true;
  if (state.is_elsewhere) fields["is_elsewhere"] = true;
  if (state.known) {
    fields["offset"] = state.known->offset;
    fields["digest"] = state.known->digest;
    if (state.known->is_settled) fields["is_settled"] = true;
  }
  const auto text = boost::json::serialize(fields);
  return {text.data(), text.size()};
}

std::optional<StoredPositions::Record> StoredPositions::Decode(const std::string& json) {
  const boost::json::value value = cluster::ParseStoredJson(json);
  if (!value.is_object()) return std::nullopt;
  const boost::json::object& fields = value.get_object();
  const auto hash = [&fields](const char* name) {
    return UnsignedOf(fields.if_contains(name)).value_or(0);
  };
  const auto number = [&fields](const char* name) { return NumberOf(fields.if_contains(name)); };
  Record record{.life = hash("life"),
                .revision = static_cast<uint64_t>(number("revision").value_or(0)),
                .history = hash("history"),
                .epoch = hash("epoch"),
                .link_id = hash("link_id"),
                .family = hash("family"),
                .vhost = hash("vhost"),
                .login = hash("login"),
                .state = {.stream = hash("stream"),
                          .depends_on_time = fields.contains("depends_on_time"),
                          .since = number("since"),
                          .may_be_new = fields.contains("may_be_new"),
                          .is_rewound = fields.contains("is_rewound"),
                          .is_elsewhere = fields.contains("is_elsewhere"),
                          .period = hash("period"),
                          .read_until = number("read_until"),
                          .forgotten = number("forgotten"),
                          .may_be_restored = fields.contains("may_be_restored"),
                          .shares_identity = fields.contains("shares_identity"),
                          .losses = {{hash("loss"), hash("loss_of_vhost")},
                                     number("lost_since"),
                                     DecodeSources(fields.if_contains("sources"))}}};
  if (const std::optional<int64_t> offset = number("offset"))
    record.state.known = {*offset, hash("digest"), fields.contains("is_settled")};
  const boost::json::value* const servers = fields.if_contains("servers");
  if (record.state.stream == 0 || servers == nullptr || !servers->is_array()) return std::nullopt;
  for (const boost::json::value& each : servers->get_array())
    record.servers.insert(UnsignedOf(&each).value_or(0));
  return record;
}

std::string StoredPositions::NameOf(const LinkSpec& spec) const {
  return absl::StrCat(PrefixOfPosition(spec.id), spec.is_node_local ? self_.value() : 0);
}

const StoredPositions::Record* StoredPositions::FindLatest(const std::string& name) const {
  if (const auto own = unwritten_.find(name); own != unwritten_.end()) return &own->second;
  const auto found = written_.find(name);
  return found == written_.end() || HasEnded(name, found->second) ? nullptr : &found->second;
}

// Of the positions of a static shovel on several nodes, the latest one skips nothing.
const StoredPositions::Record* StoredPositions::FindSuperseding(
    const std::string& name, const StreamPosition::State& own) const {
  const std::string prefix = PrefixOfRestored(name);
  const Record* latest = nullptr;
  for (auto each = written_.lower_bound(prefix);
       each != written_.end() && each->first.starts_with(prefix); ++each) {
    const Record& record = each->second;
    if (record.state.stream == own.stream && record.history != history_ &&
        !HasEnded(each->first, record) &&
        (latest == nullptr || OffsetOf(record.state) > OffsetOf(latest->state)))
      latest = &record;
  }
  const bool is_earlier = latest != nullptr && latest->state.since &&
                          *latest->state.since < own.since.value_or(INT64_MAX) &&
                          (!own.known || OffsetOf(latest->state) <= OffsetOf(own));
  return is_earlier ? latest : nullptr;
}

bool StoredPositions::IsSuperseded(const LinkSpec& spec, const StreamPosition::State& state) const {
  return state.depends_on_time && FindSuperseding(NameOf(spec), state) != nullptr;
}

// They are needed until the catalog shows a position that they do not supersede.
void StoredPositions::DeleteRestored(const std::string& name, const StreamPosition::State& state) {
  const std::string prefix = PrefixOfRestored(name);
  auto each = written_.lower_bound(prefix);
  const auto own = written_.find(name);
  if (each == written_.end() || !each->first.starts_with(prefix) || own == written_.end() ||
      own->second.state.since != state.since || FindSuperseding(name, state) != nullptr)
    return;
  for (; each != written_.end() && each->first.starts_with(prefix); ++each)
    deleted_[each->first] = each->second.life;
}

// A restore may add a position before its link. So a position without a link is deleted only when
// this node starts, or sees the deletion of the link.
void StoredPositions::OnCatalog(const Catalog& catalog, const std::vector<LinkSpec>& specs) {
  std::map<std::string, uint64_t> births;
  for (const LinkSpec& spec : specs) births[PrefixOfPosition(spec.id)] = spec.birth;
  // A loss in this version of the catalog may be later than the deletions.
  NoteDeletions(written_, births);
  NoteDeletions(unwritten_, births);
  losses_.clear();
  for (auto each = catalog.parameters.lower_bound(cluster::NameOfLoss());
       each != catalog.parameters.end() && cluster::IsLoss(each->first); ++each)
    losses_.insert(*each);
  history_ = catalog.history;
  link_id_ = catalog.link_id;
  epoch_ = catalog.epoch;
  const std::map<std::string, Record> before = std::exchange(written_, {});
  for (const auto& [name, json] : catalog.parameters) {
    std::optional<Record> record = Decode(json);
    if (!record) continue;
    const auto old = before.find(name);
    record->precedes_process = !births_ || (old != before.end() && old->second.precedes_process &&
                                            old->second.revision == record->revision);
    written_.emplace(name, *std::move(record));
  }
  if (!births_) NoteDeletions(written_, births);
  // A static shovel may be on its way to another node, and must not begin at the end there.
  for (const auto& [name, record] : written_) {
    if (births_ || name.ends_with("_0") || !record.state.depends_on_time || !HasEnded(name, record))
      continue;
    const std::string moved = WithoutNode(name) + "moved";
    unwritten_[moved] = record;
    unwritten_[moved].state.may_be_restored = true;
    unwritten_[moved].revision = NextRevision(moved);
  }
  births_ = std::move(births);
  std::erase_if(unwritten_, [this](const auto& each) {
    const auto& [name, own] = each;
    const auto found = written_.find(name);
    return HasEnded(name, own) ||
           (found != written_.end() && found->second.revision >= own.revision);
  });
}

bool StoredPositions::IsDeleted(const std::string& name,
                                const std::map<std::string, uint64_t>& births) const {
  const bool is_restored = births_ && name.starts_with(PrefixOfRestored(name));
  if (!is_restored && !name.ends_with("_0") && !name.ends_with(absl::StrCat("_", self_.value())))
    return false;
  const auto link = births.find(WithoutNode(name));
  if (!births_) return link == births.end();
  const auto before = births_->find(WithoutNode(name));
  return before != births_->end() && (link == births.end() || link->second > before->second);
}

void StoredPositions::NoteDeletions(const std::map<std::string, Record>& records,
                                    const std::map<std::string, uint64_t>& births) {
  const auto is_note = [](const auto& each) { return each.first.ends_with(kDeletedMark); };
  int64_t notes =
      std::ranges::count_if(written_, is_note) + std::ranges::count_if(unwritten_, is_note);
  for (const auto& [name, record] : records) {
    if (!IsDeleted(name, births)) continue;
    deleted_[name] = record.life;
    is_urgent_ = true;
    const std::string note = WithoutNode(name) + kDeletedMark;
    if (losses_.empty() || name.starts_with(PrefixOfRestored(name)) ||
        (FindLatest(note) == nullptr && ++notes > kDeletedNotesMax))
      continue;
    StreamPosition position(record.state);
    position.ForgetOffsets();
    const StreamPosition::State last = position.state();
    StreamPosition::State kept{.stream = last.stream,
                               .period = last.period,
                               .losses = AddLosses(record.vhost, position.LossesAfterLeaving())};
    if (kept.losses.Concern(last.stream) && last.read_until) {  // It limits the source's position.
      kept.depends_on_time = last.depends_on_time;
      kept.read_until = last.read_until;
      kept.forgotten = last.forgotten;
      kept.shares_identity = true;
    }
    unwritten_[note] = {
        .revision = NextRevision(note), .vhost = record.vhost, .state = std::move(kept)};
  }
}

StreamPosition::Losses StoredPositions::AddLosses(uint64_t vhost,
                                                  StreamPosition::Losses losses) const {
  const std::array names = {cluster::NameOfLoss(), cluster::NameOfLoss(vhost)};
  for (size_t i = 0; i < names.size(); ++i) {
    const auto found = losses_.find(names[i]);
    if (found == losses_.end()) continue;
    const uint64_t hash = broker::StableHash(found->second);
    if (std::exchange(losses.seen[i], hash) == hash) continue;
    const boost::json::value loss = cluster::ParseStoredJson(found->second);
    const auto* const since = loss.is_object() ? loss.get_object().if_contains("since") : nullptr;
    losses.Add(static_cast<int64_t>(std::min<uint64_t>(UnsignedOf(since).value_or(0), UINT32_MAX)));
  }
  return losses;
}

bool StoredPositions::HasEnded(const std::string& name, const Record& record) const {
  const auto found = deleted_.find(name);
  return found != deleted_.end() && found->second == record.life;
}

uint64_t StoredPositions::NextRevision(const std::string& name) const {
  const std::string prefix = WithoutNode(name);
  uint64_t highest = 0;
  for (const auto* const records : {&written_, &unwritten_}) {
    for (auto each = records->lower_bound(prefix);
         each != records->end() && each->first.starts_with(prefix); ++each)
      highest = std::max(highest, each->second.revision);
  }
  return highest + 1;
}

// For a static shovel: the latest record of its family. A node that replaces another one, or that
// of a promoted standby, must not begin at the end, or where a lost site has left its source. Nor
// must it return to where it was before the other site ran the shovel.
const StoredPositions::Record* StoredPositions::FindInherited(const LinkSpec& spec,
                                                              const Record* own) const {
  if (own != nullptr && own->state.stream != spec.stream) own = nullptr;
  if (own != nullptr && own->history == history_) return own;
  const uint64_t family = broker::StableHash(spec.family);
  const Record* relative = own != nullptr && own->family == family ? own : nullptr;
  const Record* stranger = nullptr;  // Its position is better than the end of the stream.
  const std::string prefix = PrefixOfPosition(spec.id);
  for (auto each = written_.lower_bound(prefix);
       each != written_.end() && each->first.starts_with(prefix); ++each) {
    const Record& other = each->second;
    const bool is_related = !spec.family.empty() && other.family == family;
    // A node that ran beside this one may have had a destination of its own.
    const bool ran_beside =
        own != nullptr && own->family == family && other.history == own->history;
    if (other.state.stream != spec.stream || ran_beside ||
        !(is_related || other.state.depends_on_time))
      continue;
    const Record*& latest = is_related ? relative : stranger;
    if (latest == nullptr || other.revision > latest->revision) latest = &other;
  }
  return relative != nullptr ? relative : own != nullptr ? own : stranger;
}

// For a link without a position. `earlier` is the note of its deletion, its record for another
// stream or offset, or null.
StreamPosition StoredPositions::StartAfter(const LinkSpec& spec, const Record* earlier) const {
  if (spec.stream == 0) return {};
  const StreamPosition::State last = earlier == nullptr ? StreamPosition::State() : earlier->state;
  StreamPosition::State state{
      .period = last.period,
      .losses = AddLosses(VhostOfLink(spec), StreamPosition(last).LossesAfterLeaving())};
  if (last.stream == spec.stream && last.read_until && state.losses.seen == last.losses.seen)
    state = last;
  if (state.losses.since) state.period = state.losses.Find(spec.stream).period;
  return StreamPosition(std::move(state));
}

StreamPosition StoredPositions::Load(const LinkSpec& spec) const {
  const std::string name = NameOf(spec);
  const Record* const own = FindLatest(name);
  const Record* record = spec.is_node_local ? FindInherited(spec, own) : own;
  if (record == nullptr)
    return StartAfter(spec, own != nullptr ? own : FindLatest(WithoutNode(name) + kDeletedMark));
  if (const Record* const restored = FindSuperseding(name, record->state)) record = restored;
  // A switchover loses nothing, but an earlier promotion may have. A site that is promoted again
  // after a false alarm keeps its history.
  const bool is_switched = (history_ & kAfterSwitchover) != 0 && record->history != history_ &&
                           record->epoch + 1 == epoch_;
  StreamPosition::State state = record->state;
  if (spec.stream != 0) state.losses = AddLosses(VhostOfLink(spec), state.losses);
  if (state.losses.since && state.stream != spec.stream) return StartAfter(spec, record);
  const bool has_failed_over = record->epoch != 0 && record->epoch < epoch_ && !is_switched;
  // Only the source knows its position. With another identity, the link would begin at the end.
  const bool lacks_start =
      state.stream != spec.stream || (state.depends_on_time && !state.since && !state.known);
  if (has_failed_over && !lacks_start) state.period = epoch_;
  if (has_failed_over) state.shares_identity = lacks_start;
  StreamPosition position(state);
  // Without a message of its own, a rewound link would begin again where its definition says.
  const bool may_trust_source =
      !spec.is_node_local && (has_failed_over ? lacks_start : is_switched && !state.known);
  if (may_trust_source && record->link_id == link_id_) {
    position.OnRestart();
  } else if (record->history != history_ || record->link_id != link_id_ ||
             record->epoch != epoch_) {
    position.OnRewound();
  }
  // A stream of this cluster would have been restored too.
  if (record->precedes_process && !UriOf(spec.source).host.empty()) position.OnRestart();
  const Record now = RecordFor(spec.source);
  if (now.login != record->login) {
    position.OnOtherLogin(std::ranges::any_of(
        now.servers, [record](uint64_t server) { return record->servers.contains(server); }));
  }
  return position;
}

void StoredPositions::Note(const LinkSpec& spec, const StreamPosition::State& state,
                           Moment moment) {
  if (!births_ || (state.stream == 0 && moment == Moment::kRunning)) return;
  const std::string name = NameOf(spec);
  if (moment == Moment::kStopped && !running_.contains(name)) return;
  const uint64_t link_id = running_.try_emplace(name, link_id_).first->second;
  if (moment == Moment::kStopped) running_.erase(name);
  const auto link = births_->find(WithoutNode(name));
  if (state.stream == 0 || moment == Moment::kStarted || link == births_->end() ||
      link->second > spec.birth)
    return;
  const Record* const latest = FindLatest(name);
  const uint64_t family = broker::StableHash(spec.family);
  if (latest == nullptr || latest->state != state || latest->epoch != epoch_ ||
      (spec.is_node_local && latest->family != family)) {
    Record record = RecordFor(spec.source);
    record.state = state;
    record.life = latest == nullptr ? rng_.Next() : latest->life;
    record.history = history_;
    record.epoch = epoch_;
    record.link_id = link_id;
    record.family = family;
    record.vhost = VhostOfLink(spec);
    record.revision = NextRevision(name);
    is_urgent_ = is_urgent_ || latest == nullptr || DiffersInKind(latest->state, state);
    deleted_.erase(name);
    unwritten_[name] = std::move(record);
  }
  is_urgent_ = is_urgent_ || (moment == Moment::kStopped && unwritten_.contains(name));
  if (moment == Moment::kRunning) DeleteRestored(name, state);
}

void StoredPositions::OnLeaseLost() {
  std::erase_if(running_, [](const auto& each) { return each.first.ends_with("_0"); });
  std::erase_if(unwritten_, [](const auto& each) { return each.first.ends_with("_0"); });
}

bool StoredPositions::LacksStart(const LinkSpec& spec, const StreamPosition::State& state) const {
  if (!state.since && !state.read_until) return false;
  const auto found = written_.find(NameOf(spec));
  return found == written_.end() || found->second.state.stream != state.stream;
}

std::vector<cluster::Command> StoredPositions::TakeWrites(base::MonotonicTime now) {
  std::vector<cluster::Command> commands;
  if (IsIdle() || (!std::exchange(is_urgent_, false) && now < next_write_)) return commands;
  next_write_ = now + kWriteInterval;
  std::erase_if(deleted_, [this](const auto& each) {
    const auto found = written_.find(each.first);
    return found == written_.end() || !HasEnded(each.first, found->second);
  });
  cluster::Batch batch;
  for (const auto& [name, record] : unwritten_)
    batch.steps.emplace_back(cluster::PutGlobalParameter{{name, Encode(record)}});
  if (!batch.steps.empty()) commands.emplace_back(std::move(batch));
  // Another node may have deleted one already, which would fail a batch.
  for (const auto& [name, life] : deleted_)
    commands.emplace_back(cluster::DeleteGlobalParameter{name});
  return commands;
}

}  // namespace warren::links
