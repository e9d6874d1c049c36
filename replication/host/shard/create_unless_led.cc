#include "replication/host/shard/create_unless_led.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"

#include "replication/protocol/message.h"

namespace warren::replication {
namespace {

struct Creation {
  Shard* shard = nullptr;
  GroupSpec spec{};
  std::vector<NodeId> nodes{};
  base::MonotonicTime until{};
  absl::Duration attempt_timeout = absl::Seconds(1);
  base::MonotonicTime probed_at{};
  GroupRequestClient::DoneFn done{};  // Null once the caller has its answer.
  std::vector<RequestId> probes{};
  size_t answers_missing = 0;
  bool knows_of_own_loss = false;

  GroupRequestClient::DoneFn End() {
    for (const RequestId probe : probes) shard->GiveUp(probe);
    return std::exchange(done, nullptr);
  }
  void Fail(absl::StatusCode code, const std::string& why) {
    End()(absl::Status(code, absl::StrCat("group ", spec.group.value(), why)));
  }
};

// Returns an error if this node has the group with another kind or durability. If it knows that it
// has lost its replica, it creates an amnesiac, so that an operator can resume the group.
absl::Status JoinExisting(const Creation& creation) {
  Shard& shard = *creation.shard;
  if (shard.Find(creation.spec.group) == nullptr) {
    if (creation.knows_of_own_loss) shard.CreateGroup(creation.spec).IgnoreError();
    return absl::OkStatus();
  }
  const absl::Status refusal = shard.CreateGroup(creation.spec);
  return absl::IsAlreadyExists(refusal) ? absl::OkStatus() : refusal;
}

void Probe(Creation next);

// Another node may create the group at any time, and a member may be wiped after that. So each
// repetition needs new answers, and so does a creation whose first answers have become old.
void CreateOnce(Creation& creation) {
  Shard& shard = *creation.shard;
  const absl::Duration limit = std::min(creation.attempt_timeout, creation.until - shard.Now());
  Creation next{.shard = &shard,
                .spec = creation.spec,
                .nodes = creation.nodes,
                .until = creation.until,
                .attempt_timeout = 2 * creation.attempt_timeout,
                .done = creation.End()};
  if (shard.Now() - creation.probed_at > creation.attempt_timeout) return Probe(std::move(next));
  auto created = [next = std::move(next)](const absl::Status& status) mutable {
    if (!absl::IsDeadlineExceeded(status) || next.shard->Now() >= next.until)
      return next.done(status);
    Probe(std::move(next));
  };
  shard.CreateOnAll(creation.spec, limit, std::move(created), GroupRequestClient::Sends::kOnce);
}

void OnProbed(Creation& creation, NodeId node, const Reply& reply) {
  if (creation.done == nullptr) return;
  Shard& shard = *creation.shard;
  const auto* const detail = std::get_if<GroupMembers>(&reply.answer);
  if (reply.code == absl::StatusCode::kOk) {
    if (detail == nullptr) return creation.End()(JoinExisting(creation));
  } else if (reply.code != absl::StatusCode::kNotFound) {
    return creation.Fail(
        absl::StatusCode::kDeadlineExceeded,
        absl::StrCat(" is not ready, because node ", node.value(),
                     " has not said whether it exists already; start that node and try again"));
  } else if (detail != nullptr && detail->settled) {
    return creation.Fail(absl::StatusCode::kFailedPrecondition,
                         " was deleted; its number cannot be reused");
  } else if (node == shard.self()) {
    creation.knows_of_own_loss = detail != nullptr;
  }
  if (--creation.answers_missing == 0) CreateOnce(creation);
}

void Probe(Creation next) {
  const auto creation = std::make_shared<Creation>(std::move(next));
  Shard& shard = *creation->shard;
  creation->probed_at = shard.Now();
  creation->answers_missing = creation->nodes.size();
  for (const NodeId node : creation->nodes) {
    creation->probes.push_back(shard.Ask(
        creation->spec.group, {node}, GetMembers{.is_probe = true}, creation->until - shard.Now(),
        [creation, node](const Reply& reply) { OnProbed(*creation, node, reply); }));
  }
}

}  // namespace

void CreateUnlessLed(Shard* shard, GroupSpec spec, const Matrix& cluster, absl::Duration timeout,
                     GroupRequestClient::DoneFn done) {
  const GroupId group = spec.group;
  if (spec.durability == Durability::kInMemory || shard->WasRemoved(group))
    return shard->CreateOnAll(std::move(spec), timeout, std::move(done));
  std::vector<NodeId> nodes(spec.voters.begin(), spec.voters.end());
  for (const MatrixRow& row : cluster) {
    if (!spec.voters.Contains(row.observer)) nodes.push_back(row.observer);
  }
  Probe({.shard = shard,
         .spec = std::move(spec),
         .nodes = std::move(nodes),
         .until = shard->Now() + timeout,
         .done = std::move(done)});
}

}  // namespace warren::replication
