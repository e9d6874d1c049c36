#include "chaos/cluster/requester.h"

#include <variant>

#include "chaos/cluster/world.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"
#include "replication/session/queue_entry.h"

namespace warren::cluster_sim {
namespace {

constexpr uint64_t kRequestLabel = 110;
constexpr Duration kRequestEvery = Milliseconds(250);
constexpr uint64_t kNeverReached = uint64_t{1} << 50;  // As a limit, and as a key.

std::string BytesOfCommand(const queue::Command& command) {
  return std::string(replication::PackCommand(command).bytes.view());
}

}  // namespace

Requester::Requester(World* world)
    : world_(world), rng_(world->timeline().MakeRng(node_sim::RngUse::kWorkload, 2)) {}

void Requester::Start() {
  is_running_ = true;
  SendForEver();
}

void Requester::SendForEver() {
  if (!is_running_) return;
  const Duration pause = seed_runs::DrawAround(rng_, kRequestEvery * world_->setup().slowness);
  world_->timeline().In(pause, kRequestLabel, [this] { SendForEver(); });
  for (const auto& [id, info] : world_->groups()) {
    const Queue& queue = queues_[id];
    const bool waits = queue.sender != nullptr && queue.sender->IsUp() &&
                       queue.sender->life() == queue.sender_life;
    Node* const node = world_->AnyUp(rng_);
    if (!waits && node != nullptr && info.is_ready && !info.is_being_removed) Send(id, *node);
  }
}

std::pair<replication::Question, queue::Command> Requester::Draw(const GroupPlan& plan) {
  const auto both = [](const auto& command) {
    return std::pair<replication::Question, queue::Command>(command, command);
  };
  const uint64_t number = kNeverReached + ++last_number_;
  switch (rng_.Below(plan.is_strict ? 3 : 4)) {
    case 0:
      return both(queue::Touch());
    case 1:
      return both(queue::CancelDelayed{.keys = {queue::DelayKey(number)}});
    case 2: {
      queue::Configure configure{.config = plan.queue};
      configure.config.max_length_bytes = number;
      return both(configure);
    }
    default:
      return both(queue::Purge());
  }
}

// Some requests time out while their copies are on the way.
void Requester::Send(GroupId group, Node& node) {
  const GroupInfo& info = world_->groups().at(group);
  auto drawn = Draw(info.plan);
  const std::string command = BytesOfCommand(drawn.second);
  Queue& queue = queues_[group];
  queue.sender = &node;
  queue.sender_life = node.life();
  ++queue.commands[command].requested;
  const absl::Duration timeout =
      (rng_.OneIn(3) ? absl::Milliseconds(300) : absl::Seconds(8)) * world_->setup().slowness;
  node.Do(static_cast<ShardNo>(rng_.Below(node.shards())),
          [this, group, command, timeout, members = world_->MembersOf(info),
           question = std::move(drawn.first)](replication::Shard& shard) {
            shard.AskOnce(group, members, question, timeout,
                          [this, group, command](const replication::Reply& reply) {
                            OnReply(group, command, reply);
                          });
          });
}

void Requester::OnReply(GroupId group, const std::string& command,
                        const replication::Reply& reply) {
  Queue& queue = queues_.at(group);
  queue.sender = nullptr;
  if (reply.code != absl::StatusCode::kOk) return;
  ++world_->timeline().stats().requests;
  Counts& counts = queue.commands.at(command);
  if (++counts.done <= counts.applied) return;
  world_->timeline().Violated(
      "RequestsAreExecuted",
      fmt::format("group {}: a request was answered as done, but not applied", group.value()));
}

void Requester::OnApplied(GroupId group, const queue::Command& command) {
  if (replication::StampOf(command) != nullptr) return;
  Queue& queue = queues_[group];
  const auto found = queue.commands.find(BytesOfCommand(command));
  if (found == queue.commands.end()) return;
  if (++found->second.applied > found->second.requested) {
    return world_->timeline().Violated(
        "RequestsRunOnce",
        fmt::format("group {}: a command of kind {} was requested {} times, and applied more often",
                    group.value(), command.index(), found->second.requested));
  }
  const auto* const configure = std::get_if<queue::Configure>(&command);
  if (configure == nullptr) return;
  const uint64_t limit = configure->config.max_length_bytes.value_or(0);
  if (std::exchange(queue.byte_limit, limit) < limit) return;
  world_->timeline().Violated(
      "ConfigurationsInOrder",
      fmt::format("group {}: an old configuration has replaced a newer one", group.value()));
}

}  // namespace warren::cluster_sim
