#include "broker/access/access_cache.h"

namespace warren::broker {
namespace {

std::string_view ResourceName(ResourceKind kind, std::string_view name) {
  return kind == ResourceKind::kExchange && name.empty() ? "amq.default" : name;
}

}  // namespace

void AccessCache::Renew(const Topology& topology) {
  const bool is_same = &topology == topology_ && topology.version() == version_;
  if (is_same && known_.size() < kEntriesMax) return;
  known_.clear();
  topology_ = &topology;
  version_ = topology.version();
}

bool AccessCache::Allows(const Topology& topology, const Actor& actor, Right right,
                         ResourceKind kind, std::string_view name) {
  const std::string_view resource = ResourceName(kind, name);
  Renew(topology);
  key_.assign(1, static_cast<char>('0' + static_cast<int>(right)));
  key_ += resource;
  if (const auto found = known_.find(key_); found != known_.end()) return found->second;
  const bool allowed = authorizer_->Allows(topology, actor, right, resource);
  known_.emplace(key_, allowed);
  return allowed;
}

std::optional<amqp::ReplyError> AccessCache::Check(const Topology& topology, const Actor& actor,
                                                   Right right, ResourceKind kind,
                                                   std::string_view name) {
  if (Allows(topology, actor, right, kind, name)) return std::nullopt;
  const std::string_view kind_name = kind == ResourceKind::kExchange ? "exchange" : "queue";
  return cluster::AccessRefused(right, kind_name, name, actor.vhost, actor.user);
}

std::optional<amqp::ReplyError> AccessCache::CheckTopic(const Topology& topology,
                                                        const Actor& actor, Right right,
                                                        std::string_view exchange,
                                                        std::string_view key) {
  if (AllowsTopic(topology, actor, right, exchange, key)) return std::nullopt;
  return cluster::TopicAccessRefused(right, key, exchange, actor.vhost, actor.user);
}

std::optional<amqp::ReplyError> AccessCache::CheckForwarding(const Topology& topology,
                                                             const Actor& actor,
                                                             std::string_view exchange,
                                                             const std::string* key) {
  const VhostView* const vhost = topology.FindVhost(actor.vhost);
  const ExchangeView* const known = vhost == nullptr ? nullptr : vhost->FindExchange(exchange);
  // An exchange that does not exist may be declared as a topic exchange later.
  if (known != nullptr && known->kind() != ExchangeKind::kTopic) return std::nullopt;
  if (key != nullptr) return CheckTopic(topology, actor, Right::kWrite, exchange, *key);
  const cluster::TopicPermission* const topic =
      topology.FindTopicPermission(actor.user, actor.vhost, exchange);
  if (topic == nullptr || topic->write == ".*" || topic->write == "^.*" || topic->write == "^.*$") {
    return std::nullopt;
  }
  amqp::ReplyError error =
      cluster::TopicAccessRefused(Right::kWrite, "#", exchange, actor.vhost, actor.user);
  error.text += ": forwarded messages could have any routing key";
  return error;
}

bool AccessCache::AllowsTopic(const Topology& topology, const Actor& actor, Right right,
                              std::string_view exchange, std::string_view key) {
  // Without such a permission every key is permitted, which is the usual case.
  if (topology.FindTopicPermission(actor.user, actor.vhost, exchange) == nullptr) return true;
  Renew(topology);
  key_.assign(1, static_cast<char>('a' + static_cast<int>(right)));
  key_ += exchange;
  key_ += '\0';
  key_ += key;
  if (const auto found = known_.find(key_); found != known_.end()) return found->second;
  const bool allowed = authorizer_->AllowsTopic(topology, actor, right, exchange, key);
  known_.emplace(key_, allowed);
  return allowed;
}

const std::string* NewTarget(const amqp::Table& wanted, const amqp::PackedTable* known,
                             std::string_view argument) {
  const amqp::Value* value = wanted.Find(argument);
  const std::string* target = value == nullptr ? nullptr : value->AsString();
  const bool is_there =
      target != nullptr && known != nullptr && known->FindText(argument) == *target;
  return is_there ? nullptr : target;
}

}  // namespace warren::broker
