#include "server/node/planted_bug.h"

#include <mutex>
#include <thread>
#include <utility>

#include "base/planted_bug.h"
#include "base/threads/notification.h"
#include "broker/access/late_backend.h"
#include "broker/settings/config.h"
#include "replication/node.h"

namespace warren::server {
namespace {

// The backend answers on a thread of its own, after a few milliseconds.
std::shared_ptr<broker::AuthBackend> StartLateBackend(broker::TopologyFn topology) {
  struct Answers {
    std::mutex mutex;
    std::vector<absl::AnyInvocable<void()>> tasks;
    base::Notification stopped;
    std::thread thread;
  };
  const auto answers = std::make_shared<Answers>();
  answers->thread = std::thread([&shared = *answers] {
    while (!shared.stopped.WaitFor(absl::Milliseconds(2))) {
      std::unique_lock lock(shared.mutex);
      auto tasks = std::exchange(shared.tasks, {});
      lock.unlock();
      for (auto& task : tasks) task();
    }
  });
  const auto later = [answers](absl::AnyInvocable<void()> task) {
    const std::lock_guard lock(answers->mutex);
    answers->tasks.push_back(std::move(task));
  };
  return broker::MakeLateBackend(std::move(topology), later, [answers] {
    answers->stopped.Notify();
    answers->thread.join();
  });
}

}  // namespace

void PlantBug(std::string_view name, broker::BrokerConfig* broker, replication::NodeConfig* node) {
  using replication::SessionPlantedBug;
  SessionPlantedBug& session = broker->handles.session.planted_bug;
  if (name == "confirm-before-quorum") session = SessionPlantedBug::kConfirmBeforeQuorum;
  if (name == "lease-lost-on-attach") session = SessionPlantedBug::kLeaseLostOnAttach;
  if (name == "publish-applied-twice") session = SessionPlantedBug::kPublishAppliedTwice;
  node->queues.planted_bug = session;
  if (name == "stalled-leader-stays") node->host_bug = replication::HostBug::kStalledLeaderStays;
  if (name == "request-without-ticket")
    node->host_bug = replication::HostBug::kRequestWithoutTicket;
  replication::ClockBug& clock = node->liveness.clock_bug;
  if (name == "clock-step-ignored") clock = replication::ClockBug::kStepIgnored;
  if (name == "clock-correction-forgotten") clock = replication::ClockBug::kCorrectionForgotten;
  if (base::kHasPlantedBugs && name == "late-backend") {
    broker->auth_chains = [make = broker->auth_chains](const broker::TopologyFn& topology) {
      broker::AuthChains chains = make(topology);
      chains.clients.insert(chains.clients.begin(), StartLateBackend(topology));
      return chains;
    };
  }
  if (name == "unfinished-unlimited")
    broker->planted_bug = broker::PlantedBug::kUnfinishedUnlimited;
  if (name != "descriptor-leaked" && name != "slower-with-age") return;
  broker->planted_bug = name == "descriptor-leaked" ? broker::PlantedBug::kDescriptorLeaked
                                                    : broker::PlantedBug::kSlowerWithAge;
  broker->alarms.interval = absl::Milliseconds(500);  // Makes the bug visible within a minute.
}

cluster::PartitionPlantedBug PartitionBugOf(std::string_view name) {
  using cluster::PartitionPlantedBug;
  return name == "fenced-late" ? PartitionPlantedBug::kFencedLate : PartitionPlantedBug::kNone;
}

}  // namespace warren::server
