// Asker: the sender of a request to a replica.

#pragma once

#include <string>
#include <utility>

#include "broker/streams/formats.h"
#include "replication/protocol/state_machine.h"

namespace warren::broker::streams {

struct Asker {
  NodeId node;
  replication::ShardNo shard = 0;
  replication::RequestId id;
  replication::Ticket ticket = {};
  friend auto operator<=>(const Asker&, const Asker&) = default;

  // `leader` tells the sender where to send its next request.
  void Answer(replication::GroupHandle* group, replication::Answer answer, NodeId leader) const {
    group->Send(node, shard,
                replication::Reply{id, absl::StatusCode::kOk, {}, leader, std::move(answer)});
  }

  // After UNAVAILABLE and RESOURCE_EXHAUSTED, the sender repeats the request.
  void Refuse(replication::GroupHandle* group, absl::StatusCode code, std::string why,
              NodeId leader = {}) const {
    group->Send(node, shard, replication::Reply{id, code, std::move(why), leader, {}});
  }
};

template <typename Result>
replication::Answer AnswerOf(const Result& result) {
  return replication::MachineAnswer{Encode(result)};
}

}  // namespace warren::broker::streams
