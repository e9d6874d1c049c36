// Whether the nodes of a queue are available, and the errors for objects that are not.
#pragma once

#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"

#include "amqp/reply.h"
#include "base/text/text.h"
#include "cluster/catalog/records/records.h"
#include "replication/session/session_host.h"

namespace warren::broker {

// `host` is the shard, which knows the reachable nodes.
inline bool IsDown(const cluster::Queue& queue, const replication::SessionHost& host) {
  return !queue.is_replicated() && !host.Trusts(queue.members.front());
}

// Returns whether most members of the queue are reachable. Such a queue that does not answer is
// probably only slow.
inline bool HasReachableMajority(const cluster::Queue& queue,
                                 const replication::SessionHost& host) {
  size_t reachable = 0;
  for (const cluster::NodeId member : queue.members) {
    reachable += member == host.self() || host.Trusts(member) ? 1 : 0;
  }
  return 2 * reachable > queue.members.size();
}

// `kind` is "queue" or "exchange".
inline amqp::ReplyError NoSuch(const char* kind, std::string_view name, std::string_view vhost) {
  return amqp::Refuse(
      amqp::ReplyCode::kNotFound,
      absl::StrCat("no ", kind, " '", base::Text(name), "' in vhost '", base::Text(vhost), "'"));
}

inline amqp::ReplyError VhostIsDown(const std::string& vhost) {
  return amqp::Refuse(amqp::ReplyCode::kInternalError, absl::StrCat("vhost '", vhost, "' is down"));
}

inline amqp::ReplyError HomeIsDown(const cluster::Queue& queue) {
  return amqp::Refuse(
      amqp::ReplyCode::kNotFound,
      absl::StrCat("home node of ", queue.durable ? "durable " : "", "queue '", queue.name,
                   "' in vhost '", queue.vhost, "' is down or inaccessible"));
}

}  // namespace warren::broker
