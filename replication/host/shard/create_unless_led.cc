#include "replication/host/shard/create_unless_led.h"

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
  base::MonotonicTime until{};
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

void OnProbed(Creation& creation, NodeId node, const Reply& reply) {
  if (creation.done == nullptr) return;
  Shard& shard = *creation.shard;
  const auto* const detail = std::get_if<GroupMembers>(&reply.answer);
  if (reply.code == absl::StatusCode::kOk) {
    if (detail == nullptr) return creation.End()(JoinExisting(creation));
  } else if (reply.code != absl::StatusCode::kNotFound) {
    return creation.Fail(
        absl::StatusCode::kDeadlineExceeded,
        absl::StrCat(" was not created, because node ", node.value(),
                     " has not said whether it exists already; start that node and try again"));
  } else if (detail != nullptr && detail->settled) {
    return creation.Fail(absl::StatusCode::kFailedPrecondition,
                         " was deleted; its number cannot be reused");
  } else if (node == shard.self()) {
    creation.knows_of_own_loss = detail != nullptr;
  }
  if (--creation.answers_missing == 0)
    shard.CreateOnAll(std::move(creation.spec), creation.until - shard.Now(), creation.End());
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
  const auto creation = std::make_shared<Creation>(Creation{.shard = shard,
                                                            .spec = std::move(spec),
                                                            .until = shard->Now() + timeout,
                                                            .done = std::move(done),
                                                            .answers_missing = nodes.size()});
  for (const NodeId node : nodes) {
    creation->probes.push_back(
        shard->Ask(group, {node}, GetMembers{.is_probe = true}, timeout,
                   [creation, node](const Reply& reply) { OnProbed(*creation, node, reply); }));
  }
}

}  // namespace warren::replication
