#include "federation/upstream.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "cluster/catalog/pattern.h"

namespace warren::federation {
namespace {

using cluster::UpstreamKeys;
using cluster::UpstreamSetElement;

constexpr char kOne[] = "federation-upstream";
constexpr char kSet[] = "federation-upstream-set";
constexpr char kPattern[] = "federation-upstream-pattern";
constexpr char kAll[] = "all";  // The set of all upstreams of the vhost.

const std::string* TextOf(const amqp::Table& policy, const char* key) {
  const amqp::Value* const value = policy.Find(key);
  return value == nullptr ? nullptr : value->AsString();
}

template <typename Matches>
std::vector<UpstreamSetElement> UpstreamsWhere(const broker::VhostView& vhost, Matches matches) {
  std::vector<UpstreamSetElement> elements;
  vhost.ForEachParameter(cluster::kUpstreamComponent, [&](const cluster::Parameter& parameter) {
    if (matches(parameter.name)) elements.push_back({.upstream = parameter.name, .overrides = {}});
  });
  std::sort(elements.begin(), elements.end(),
            [](const auto& a, const auto& b) { return a.upstream < b.upstream; });
  return elements;
}

// Returns an error if this version cannot read the definition, or if the budget is used up.
absl::StatusOr<std::vector<UpstreamSetElement>> ElementsOf(const broker::VhostView& vhost,
                                                           const amqp::Table& policy,
                                                           cluster::PatternBudget* budget) {
  using Elements = std::vector<UpstreamSetElement>;
  if (const std::string* const name = TextOf(policy, kOne)) {
    return Elements{{.upstream = *name, .overrides = {}}};
  }
  if (const std::string* const text = TextOf(policy, kPattern)) {
    constexpr uint64_t kStepsToCompileByte = 16;
    const absl::Status too_slow = absl::ResourceExhaustedError("the patterns are too slow");
    if (!budget->Spend(kStepsToCompileByte * text->size())) return too_slow;
    const auto pattern = cluster::Pattern::Compile(*text);
    if (!pattern.ok()) return pattern.status();
    Elements elements = UpstreamsWhere(vhost, [&](const std::string& name) {
      return budget->Spend(1) &&
             (*pattern)->Compare(name, budget) == cluster::Pattern::Result::kMatch;
    });
    if (budget->left() == 0) return too_slow;
    return elements;
  }
  const std::string* const set = TextOf(policy, kSet);
  if (set == nullptr) return Elements();
  if (*set == kAll) return UpstreamsWhere(vhost, [](const std::string&) { return true; });
  const cluster::Parameter* const found = vhost.FindParameter(cluster::kUpstreamSetComponent, *set);
  if (found == nullptr) return Elements();
  return cluster::ParseUpstreamSet(*found);
}

// Sets `to` to the value in the upstream set if there is one, otherwise to the value of the
// upstream. If both are missing, `to` keeps its default.
template <typename Type, typename To>
void Choose(const std::optional<Type>& override_value, const std::optional<Type>& value, To* to) {
  if (override_value) {
    *to = *override_value;
  } else if (value) {
    *to = *value;
  }
}

Upstream Resolve(const SelectedUpstream& selected, Kind kind, std::string_view name) {
  const UpstreamKeys& keys = selected.keys;
  const UpstreamKeys& over = selected.element.overrides;
  Upstream upstream;
  upstream.name = selected.element.upstream;
  upstream.user = selected.user;
  upstream.set_user = selected.set_user;
  upstream.uris = keys.uris;
  upstream.is_paused = keys.is_paused;
  upstream.rate_limit = keys.rate_limit;
  upstream.drains = keys.all_queues == cluster::AllQueues::kDrain;
  upstream.move = keys.move;
  upstream.delivery_limit = keys.delivery_limit;
  upstream.refused_queue = keys.refused_queue;
  upstream.object = std::string(name);
  if (kind == Kind::kExchange) {
    Choose(over.exchange, keys.exchange, &upstream.object);
  } else {
    Choose(over.queue, keys.queue, &upstream.object);
  }
  const bool is_exchange = kind == Kind::kExchange;
  const bool is_own_set = selected.set_user.empty() || selected.set_user == selected.user;
  upstream.is_named = upstream.object == (is_exchange ? keys.exchange : keys.queue) ||
                      ((is_exchange ? over.exchange : over.queue) && is_own_set);
  upstream.is_other_object = (keys.exchange || keys.queue) && !upstream.is_named;
  upstream.consumer_tag = absl::StrCat("federation-link-", upstream.name);
  Choose(over.consumer_tag, keys.consumer_tag, &upstream.consumer_tag);
  Choose(over.prefetch, keys.prefetch, &upstream.prefetch);
  uint32_t delay = static_cast<uint32_t>(absl::ToInt64Seconds(upstream.reconnect_delay));
  Choose(over.reconnect_delay_seconds, keys.reconnect_delay_seconds, &delay);
  upstream.reconnect_delay = absl::Seconds(delay);
  Choose(over.ack_mode, keys.ack_mode, &upstream.ack_mode);
  // With no-ack, the link would receive the whole upstream queue and hold it in memory.
  if (upstream.rate_limit > 0 && upstream.ack_mode == cluster::LinkAckMode::kNoAck) {
    upstream.ack_mode = cluster::LinkAckMode::kOnPublish;
  }
  Choose(over.trust_user_id, keys.trust_user_id, &upstream.trusts_user_id);
  Choose(over.max_hops, keys.max_hops, &upstream.hops_max);
  Choose(over.expires_ms, keys.expires_ms, &upstream.expires_ms);
  Choose(over.message_ttl_ms, keys.message_ttl_ms, &upstream.message_ttl_ms);
  if (!is_own_set) {
    upstream.expires_ms_max = keys.expires_ms;
    upstream.message_ttl_ms_max = keys.message_ttl_ms;
  }
  Choose(over.queue_type, keys.queue_type, &upstream.queue_type);
  Choose(over.keeps_resources, keys.keeps_resources, &upstream.keeps_resources);
  Choose(over.uses_one_channel, keys.uses_one_channel, &upstream.uses_one_channel);
  return upstream;
}

}  // namespace

bool NamesUpstreams(const amqp::Table& policy) {
  return TextOf(policy, kOne) != nullptr || TextOf(policy, kSet) != nullptr ||
         TextOf(policy, kPattern) != nullptr;
}

Selection SelectUpstreams(const broker::VhostView& vhost, const amqp::Table& policy,
                          VhostSelection* shared) {
  Selection selection;
  absl::StatusOr<std::vector<UpstreamSetElement>> elements =
      ElementsOf(vhost, policy, &shared->budget);
  if (!elements.ok()) return {.upstreams = {}, .is_complete = false};
  const std::string* const set_name = TextOf(policy, kSet);
  const cluster::Parameter* const set =
      set_name == nullptr || *set_name == kAll
          ? nullptr
          : vhost.FindParameter(cluster::kUpstreamSetComponent, *set_name);
  for (UpstreamSetElement& element : *elements) {
    const cluster::Parameter* const parameter =
        vhost.FindParameter(cluster::kUpstreamComponent, element.upstream);
    if (parameter == nullptr) continue;
    const auto [known, is_new] = shared->parsed.try_emplace(element.upstream);
    if (is_new) known->second = cluster::ParseUpstream(*parameter);
    const absl::StatusOr<UpstreamKeys>& keys = known->second;
    if (!keys.ok()) {
      selection.is_complete = false;
      continue;
    }
    if (keys->all_queues != cluster::AllQueues::kNo) continue;
    selection.upstreams.push_back({.element = std::move(element),
                                   .user = parameter->user,
                                   .keys = *keys,
                                   .set_user = set == nullptr ? "" : set->user});
  }
  return selection;
}

std::vector<SelectedUpstream> UpstreamsOfAllQueues(const broker::VhostView& vhost) {
  std::vector<SelectedUpstream> upstreams;
  vhost.ForEachParameter(cluster::kUpstreamComponent, [&](const cluster::Parameter& parameter) {
    absl::StatusOr<UpstreamKeys> keys = cluster::ParseUpstream(parameter);
    if (!keys.ok() || keys->all_queues == cluster::AllQueues::kNo) return;
    upstreams.push_back({.element = {.upstream = parameter.name, .overrides = {}},
                         .user = parameter.user,
                         .keys = *std::move(keys)});
  });
  return upstreams;
}

std::vector<Upstream> UpstreamsOf(const std::vector<SelectedUpstream>& selected, Kind kind,
                                  std::string_view name) {
  std::vector<Upstream> upstreams;
  upstreams.reserve(selected.size());
  for (const SelectedUpstream& each : selected) upstreams.push_back(Resolve(each, kind, name));
  return upstreams;
}

}  // namespace warren::federation
