// Workers: clients that move jobs through a chain of queues, and their book.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/functional/any_invocable.h"

#include "chaos/cuts/active_site.h"

namespace warren::cut_sim {

// A worker takes a job from one queue, publishes it to the next, waits for the confirm, and then
// acknowledges it. Some jobs take a detour through a queue that is deleted when it is empty.
//
//     producer -> first -> (detour) -> second -> third -> done
class Workers {
 public:
  struct Job {
    std::optional<raft::LogTime> confirmed{};  // By the first queue.
    std::set<GroupId> queues{};                // That it has been in.
    std::optional<Index> done{};               // Its acknowledgement in the third queue.
  };
  struct Message {
    bool is_refused = false;
    std::optional<Index> removed{};
  };
  using Messages = std::map<queue::Position, Message>;

  Workers(Run* run, ActiveSite* site);

  void Stop() { is_stopped_ = true; }  // Leaves a backlog, and unacknowledged messages.

  const std::vector<Job>& jobs() const { return jobs_; }  // A message's content is the position.
  const Messages& MessagesOf(GroupId id) const { return stages_.at(id).messages; }
  GroupId third() const { return third_; }

 private:
  struct Stage {
    GroupId next;
    queue::SessionNumber number{};
    Messages messages{};
    size_t jobs = 0;  // In the queue, or on their way to it.
    seed_runs::Time paused_until{};
  };
  struct Task {
    GroupId queue;
    queue::OrderKey key;
    queue::Position position;
  };

  GroupId AddStage(const queue::QueueConfig& config, GroupId next);
  void Produce();
  void ReplaceDetour();
  void DeleteWhenEmpty(GroupId id);
  void Publish(GroupId id, std::vector<size_t> jobs, Run::Action confirmed);
  void OnDelivered(const Task& task);
  void Process(const Task& task);
  void Remove(const Task& task, size_t job);
  void Settle(const Task& task, queue::Verdict verdict);
  void WhenAvailable(GroupId id, Run::Action action);
  queue::Effects Commit(GroupId id, const queue::Command& command,
                        std::span<const base::BytesChain> contents = {});
  queue::Stamp NextStamp(GroupId id);
  bool UsesDeadLetters(GroupId id) const { return id == second_ && run_.setup.has_dead_letters; }

  Run& run_;
  ActiveSite& site_;
  std::map<GroupId, Stage> stages_;
  std::vector<Job> jobs_;
  GroupId first_;
  GroupId second_;
  GroupId third_;
  GroupId detour_;
  bool is_stopped_ = false;
};

std::optional<size_t> JobIn(const raft::Entry& entry, uint32_t slot);

}  // namespace warren::cut_sim
