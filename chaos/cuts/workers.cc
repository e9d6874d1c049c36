#include "chaos/cuts/workers.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "replication/session/queue_entry.h"

namespace warren::cut_sim {
namespace {

constexpr queue::SessionId kSession(1);
constexpr queue::SessionEpoch kEpoch(1);
constexpr queue::ConsumerNumber kConsumer(1);

}  // namespace

std::optional<size_t> JobIn(const raft::Entry& entry, uint32_t slot) {
  replication::QueueEntry opened;
  size_t job = 0;
  const bool is_valid = opened.Open(entry.payload).ok() && slot < opened.slots() &&
                        absl::SimpleAtoi(std::string(opened.Content(slot).view()), &job);
  return is_valid ? std::optional(job) : std::nullopt;
}

Workers::Workers(Run* run, ActiveSite* site) : run_(*run), site_(*site) {
  third_ = AddStage({}, GroupId());
  queue::QueueConfig config;
  config.overflow = queue::Overflow::kRejectPublish;
  if (run_.setup.has_length_limit) config.max_length = 5;
  if (run_.setup.has_dead_letters) config.dead_letter = queue::DeadLetterStrategy::kAtLeastOnce;
  second_ = AddStage(config, third_);
  first_ = AddStage({}, second_);
  site_.Create({}, 3);  // Stays idle.
  run_.Repeat(Milliseconds(40), [this] { Produce(); });
  run_.Repeat(run_.setup.detour_life, [this] { ReplaceDetour(); });
  run_.Repeat(Seconds(2), [this] {
    const auto id = seed_runs::DrawOneOf<GroupId>(run_.rng, {first_, second_, third_});
    stages_.at(id).paused_until = run_.timeline.now() + run_.UpTo(Seconds(2));
  });
}

GroupId Workers::AddStage(const queue::QueueConfig& config, GroupId next) {
  const GroupId id = site_.Create(config, run_.rng.OneIn(4) ? 1 : 3);
  stages_.emplace(id, Stage{.next = next});
  if (!site_.IsAvailable(id)) {
    site_.Delete(id);  // The declaration has failed.
    return GroupId();
  }
  Commit(id, queue::AttachSession{kSession, kEpoch, {}});
  Commit(id, queue::AttachConsumer{
                 .stamp = NextStamp(id), .consumer = kConsumer, .prefetch = 8, .timeout = 0});
  return id;
}

void Workers::ReplaceDetour() {
  const GroupId old = std::exchange(detour_, AddStage({}, second_));
  if (old != GroupId()) DeleteWhenEmpty(old);
}

void Workers::DeleteWhenEmpty(GroupId id) {
  if (stages_.at(id).jobs == 0) return site_.Delete(id);
  if (!is_stopped_) run_.In(Milliseconds(2), [this, id] { DeleteWhenEmpty(id); });
}

// ---- Jobs ---------------------------------------------------------------------------------------

void Workers::Produce() {
  std::vector<size_t> batch(run_.rng.Between(1, 3));
  for (size_t& job : batch) {
    job = jobs_.size();
    jobs_.emplace_back();
  }
  stages_.at(first_).jobs += batch.size();
  Publish(first_, batch, [this, batch] {
    for (const size_t job : batch) jobs_[job].confirmed = run_.Now();
  });
}

void Workers::Publish(GroupId id, std::vector<size_t> jobs, Run::Action confirmed) {
  WhenAvailable(id, [this, id, jobs = std::move(jobs), done = std::move(confirmed)]() mutable {
    const queue::Publish publish{NextStamp(id), std::vector<queue::NewMessage>(jobs.size())};
    const queue::EntryIndex entry(site_.queues().at(id).last().value() + 1);
    std::vector<base::BytesChain> contents;
    contents.reserve(jobs.size());
    for (const size_t job : jobs) contents.emplace_back(base::Bytes::Adopt(absl::StrCat(job)));
    // Only batches of one message meet a limit.
    const bool is_refused = !Commit(id, publish, contents).refused.empty();
    for (uint32_t slot = 0; slot < jobs.size(); ++slot) {
      stages_.at(id).messages[{entry, slot}].is_refused = is_refused;
      jobs_[jobs[slot]].queues.insert(id);
    }
    if (run_.rng.OneIn(30)) Commit(id, publish, contents);  // As after a change of leader.
    if (!is_refused) return run_.Within(Milliseconds(2), std::move(done));
    run_.Within(Milliseconds(200), [this, id, jobs, done = std::move(done)]() mutable {
      Publish(id, jobs, std::move(done));
    });
  });
}

void Workers::OnDelivered(const Task& task) {
  if (!UsesDeadLetters(task.queue)) return Process(task);
  WhenAvailable(task.queue, [this, task] { Settle(task, queue::Verdict::kDeadLetter); });
}

void Workers::Process(const Task& task) {
  const raft::Entry& entry = site_.queues().at(task.queue).At(Index(task.position.entry.value()));
  const size_t job = *JobIn(entry, task.position.slot);
  GroupId next = stages_.at(task.queue).next;
  if (next == GroupId()) return Remove(task, job);
  if (task.queue == first_ && detour_ != GroupId() && run_.rng.OneIn(2)) next = detour_;
  ++stages_.at(next).jobs;
  Publish(next, {job}, [this, task, job] { Remove(task, job); });
}

void Workers::Remove(const Task& task, size_t job) {
  WhenAvailable(task.queue, [this, task, job] {
    if (UsesDeadLetters(task.queue)) {
      Commit(task.queue, queue::ConfirmDeadLetters{{{task.key, task.key}}, {}});
    } else {
      Settle(task, queue::Verdict::kSettle);
    }
    const Index index = site_.queues().at(task.queue).last();
    stages_.at(task.queue).messages.at(task.position).removed = index;
    --stages_.at(task.queue).jobs;
    if (task.queue == third_) jobs_[job].done = index;
  });
}

// ---- Commands -----------------------------------------------------------------------------------

void Workers::Settle(const Task& task, queue::Verdict verdict) {
  Commit(task.queue,
         queue::Settle{NextStamp(task.queue), {{kConsumer, verdict, {task.key, task.key}, {}}}});
}

void Workers::WhenAvailable(GroupId id, Run::Action action) {
  if (is_stopped_) return;
  if (site_.IsAvailable(id)) return action();
  run_.In(Milliseconds(20), [this, id, action = std::move(action)]() mutable {
    WhenAvailable(id, std::move(action));
  });
}

queue::Stamp Workers::NextStamp(GroupId id) {
  queue::SessionNumber& number = stages_.at(id).number;
  number = number + 1;
  return {kSession, kEpoch, number, number - 1};
}

queue::Effects Workers::Commit(GroupId id, const queue::Command& command,
                               std::span<const base::BytesChain> contents) {
  queue::Effects effects = site_.Commit(id, command, contents);
  const Duration pause = std::max(Duration(0), stages_.at(id).paused_until - run_.timeline.now());
  for (const queue::DeliveredRange& range : effects.delivered) {
    for (uint32_t i = 0; i < range.keys.size(); ++i) {
      const Task task{id, range.keys.first + i,
                      range.one_per_entry
                          ? queue::Position{range.first.entry + i, range.first.slot}
                          : queue::Position{range.first.entry, range.first.slot + i}};
      run_.In(pause + run_.Delay(run_.setup.work_time), [this, task] { OnDelivered(task); });
    }
  }
  for (const queue::DeadLetter& letter : effects.dead_letters) {
    const Task task{id, letter.key, letter.position};
    run_.Within(Milliseconds(2), [this, task] { Process(task); });
  }
  return effects;
}

}  // namespace warren::cut_sim
