#include "broker/access/access_cache.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "base/planted_bug.h"
#include "cluster/catalog/unfinished_restore.h"

namespace warren::broker {
namespace {

amqp::ReplyError NoPermission(amqp::ReplyError error) {
  error.cause = amqp::ReplyError::Cause::kNoPermission;
  return error;
}

}  // namespace

// Nothing is dropped between a request and its retry. Otherwise, a topology that changes faster
// than the backend answers would keep the request waiting forever.
void AccessCache::DropOutdated(const Topology& topology) {
  if (IsPending() || is_retrying_) return;
  const uint64_t principal_version = principal_->version();
  const bool is_same = &topology == topology_ && topology.version() == topology_version_ &&
                       principal_version == principal_version_;
  if (is_same && known_.size() < kEntriesMax) return;
  known_.clear();
  topology_ = &topology;
  topology_version_ = topology.version();
  principal_version_ = principal_version;
}

bool AccessCache::Allows(const Topology& topology, Right right, Kind kind, std::string_view name,
                         std::string_view key) {
  if (kind == Kind::kExchange && name.empty()) name = "amq.default";
  if (kind == Kind::kQueue) name = cluster::NameForPermissions(name);
  DropOutdated(topology);
  key_.clear();
  absl::StrAppend(&key_, static_cast<int>(kind), static_cast<int>(right), name.size(), ":");
  key_ += name;
  key_ += key;
  auto found = known_.find(key_);
  // Outdated answers are kept for the requests that wait. A later request must not use them.
  const auto is_outdated = [&] {
    return found->second != Decision::kPending && !is_retrying_ &&
           (topology.version() != topology_version_ || principal_->version() != principal_version_);
  };
  if (found == known_.end() || (IsPending() && is_outdated())) {
    const Decision decision = Decide({.kind = kind,
                                      .right = right,
                                      .vhost = vhost_,
                                      .name = name,
                                      .key = key,
                                      .client_id = client_id_},
                                     topology);
    found = known_.insert_or_assign(key_, decision).first;
  }
  const bool is_allowed = found->second != Decision::kRefused;
  if (!base::IsPlanted<PlantedBug::kPermissionsCheckedOnce>(platform_.config->planted_bug) ||
      found->second == Decision::kPending) {
    return is_allowed;
  }
  return platform_.access->first_answers.emplace(principal_->name() + key_, is_allowed)
      .first->second;
}

Decision AccessCache::Decide(const AccessRequest& request, const Topology& topology) {
  const Decision decision = DecideFor(*principal_, request, topology, &platform_.access->rules);
  if (decision != Decision::kPending) return decision;
  ++unanswered_;
  principal_->Ask(
      request, OnShard<Answer>(platform_, lifetime_.Guard([this, key = key_](const Answer& answer) {
        OnAnswer(key, answer.is_allowed);
      })));
  return decision;
}

void AccessCache::OnAnswer(const std::string& key, bool is_allowed) {
  known_[key] = is_allowed ? Decision::kAllowed : Decision::kRefused;
  if (--unanswered_ > 0) return;
  is_retrying_ = true;
  // A retry may call Stop(), or wait again.
  while (!waiting_.empty() && !IsPending()) {
    base::Callback<void()> retry = std::move(waiting_.front());
    waiting_.erase(waiting_.begin());
    retry();
  }
  is_retrying_ = false;
}

Refusal AccessCache::Check(const Topology& topology, Right right, Kind kind,
                           std::string_view name) {
  if (Allows(topology, right, kind, name)) return std::nullopt;
  const std::string_view kind_name = kind == Kind::kExchange ? "exchange" : "queue";
  return NoPermission(cluster::AccessRefused(right, kind_name, name, vhost_, principal_->name()));
}

// CVE-2026-57221: a user without any permission must not learn whether the object exists.
Refusal AccessCache::CheckAny(const Topology& topology, Kind kind, std::string_view name) {
  if (Allows(topology, Right::kRead, kind, name) || Allows(topology, Right::kWrite, kind, name)) {
    return std::nullopt;
  }
  return Check(topology, Right::kConfigure, kind, name);
}

Refusal AccessCache::CheckKey(const Topology& topology, Right right, std::string_view exchange,
                              std::string_view key) {
  if (Allows(topology, right, Kind::kKey, exchange, key)) return std::nullopt;
  return NoPermission(
      cluster::TopicAccessRefused(right, key, exchange, vhost_, principal_->name()));
}

Refusal AccessCache::CheckRoute(const Topology& topology, Right right, std::string_view exchange,
                                std::string_view key) {
  if (Refusal refusal = Check(topology, right, Kind::kExchange, exchange)) return refusal;
  const VhostView* const vhost = topology.FindVhost(vhost_);
  const ExchangeView* const known = vhost == nullptr ? nullptr : vhost->FindExchange(exchange);
  if (known == nullptr || known->kind() != ExchangeKind::kTopic) return std::nullopt;
  return CheckKey(topology, right, exchange, key);
}

Refusal AccessCache::CheckForwarding(const Topology& topology, std::string_view exchange,
                                     const std::string* key) {
  const VhostView* const vhost = topology.FindVhost(vhost_);
  const ExchangeView* const known = vhost == nullptr ? nullptr : vhost->FindExchange(exchange);
  // An exchange that does not exist may be declared as a topic exchange later.
  if (known != nullptr && known->kind() != ExchangeKind::kTopic) return std::nullopt;
  if (key != nullptr) return CheckKey(topology, Right::kWrite, exchange, *key);
  // A backend that can only be asked about single keys decides by the key "#".
  if (Allows(topology, Right::kWrite, Kind::kEveryKey, exchange, "#")) return std::nullopt;
  amqp::ReplyError error =
      cluster::TopicAccessRefused(Right::kWrite, "#", exchange, vhost_, principal_->name());
  error.text += ": forwarded messages could have any routing key";
  return NoPermission(std::move(error));
}

}  // namespace warren::broker
