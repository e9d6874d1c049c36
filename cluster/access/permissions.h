// Checks the permissions of users.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "amqp/reply.h"
#include "cluster/access/pattern_cache.h"
#include "cluster/catalog/records/change.h"
#include "cluster/catalog/records/records.h"

namespace warren::cluster {

enum class Right : uint8_t { kConfigure, kWrite, kRead };
std::string_view RightName(Right right);  // Returns "configure", "write" or "read".

// The values of the variables in topic permission patterns.
struct Asker {
  std::string_view user;
  std::string_view vhost;
  std::string_view client_id;  // MQTT client id. If empty, patterns with {client_id} match nothing.
};

// Evaluates permission records and caches their compiled patterns. An invalid pattern, or one that
// takes too many steps, grants nothing. The caller passes the current records with each call.
// Thread safety: use it on one thread.
class AccessRules {
 public:
  explicit AccessRules(size_t patterns_max = 4096) : patterns_(patterns_max) {}

  // True if `permission` grants the right for a queue or exchange. Returns false if `permission` is
  // null. The default exchange has the name "", which is matched as "amq.default". Variables are
  // replaced only if the asker has a client id.
  bool MayUse(const Permission* permission, Right right, std::string_view name,
              const Asker& asker = {});

  // True if a routing key is allowed on a topic exchange, for publishing (kWrite) or binding
  // (kRead); checked in addition to MayUse(). `topic` is the topic permission for this exchange; if
  // null, all keys are allowed.
  bool MayUseTopic(const TopicPermission* topic, Right right, std::string_view routing_key,
                   const Asker& asker);

  size_t patterns() const { return patterns_.size(); }

 private:
  PatternCache patterns_;
};

// Returns the error for a false MayUse(), with RabbitMQ's text.
amqp::ReplyError AccessRefused(Right right, std::string_view kind, std::string_view name,
                               std::string_view vhost, std::string_view user);
// Returns the error for a false MayUseTopic().
amqp::ReplyError TopicAccessRefused(Right right, std::string_view routing_key,
                                    std::string_view exchange, std::string_view vhost,
                                    std::string_view user);

// Replaces {username}, {vhost} and {client_id} in a topic permission pattern by the values of
// `asker`, escaped so that a regular expression matches them literally. Returns false if the
// pattern uses a variable without a value.
bool ExpandTopicPattern(std::string_view pattern, const Asker& asker, std::string* expanded);

// User tags grant management rights. "administrator" includes all others except impersonator.
bool HasTag(const User& user, std::string_view tag);
bool MayMonitor(const User& user);       // Requires the tag monitoring or administrator.
bool MayMakePolicies(const User& user);  // Requires the tag policymaker or administrator.
bool MayManage(const User& user);        // Requires the tag management or any of those above.

}  // namespace warren::cluster
