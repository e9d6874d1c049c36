// Classic queues have one replica, so they are unavailable while its node is down.
#pragma once

#include "absl/strings/str_cat.h"

#include "amqp/reply.h"
#include "cluster/catalog/records.h"
#include "replication/session/session_host.h"

namespace warren::broker {

// `host` is the shard, which knows the reachable nodes.
inline bool IsDown(const cluster::Queue& queue, const replication::SessionHost& host) {
  return queue.type == cluster::QueueType::kClassic && !host.Trusts(queue.members.front());
}

inline amqp::ReplyError HomeIsDown(const cluster::Queue& queue) {
  return amqp::Refuse(amqp::ReplyCode::kNotFound,
                      absl::StrCat("home node of durable queue '", queue.name, "' in vhost '",
                                   queue.vhost, "' is down or inaccessible"));
}

}  // namespace warren::broker
