#include "chaos/standby/job_book.h"

#include <algorithm>

#include "absl/strings/numbers.h"

#include "fmt/format.h"

namespace warren::standby_sim {

void JobBook::Promote() {
  active_ = OtherSide(active_);
  done_.clear();
}

void JobBook::OnSwitchover() {
  Promote();
  results_[active_] = results_[OtherSide(active_)];
  has_failed_over_ = false;
  ++switchovers_;
}

void JobBook::OnFailover(raft::LogTime cut, Stages incomplete) {
  for (Job& job : jobs_) {
    const bool is_recent = job.promotions == switchovers_ + failovers_;
    if (is_recent && job.is_in_both) continue;
    const bool is_after_cut = is_recent && job.confirmed.value_or(cut) >= cut;
    job.may_be_lost |= is_after_cut || (job.touched & incomplete).any();
  }
  Promote();
  results_[active_].clear();
  has_failed_over_ = true;
  ++failovers_;
}

void JobBook::OnFalseAlarm() {
  for (Job& job : jobs_) job.may_be_lost = true;
  OnFailover(raft::LogTime(), Stages());
  ++false_alarms_;
}

void JobBook::OnLoss(Side side) {
  for (Job& job : jobs_) job.may_be_lost |= side == active_;
  results_[side].clear();
  ++losses_;
}

void JobBook::OnUnrepairedStandby() {
  for (Job& job : jobs_) job.is_in_both = false;
}

JobId JobBook::NewJob(Side side, bool is_in_both) {
  jobs_.push_back({.promotions = switchovers_ + failovers_,
                   .is_in_both = is_in_both,
                   .may_be_lost = side != active_ && !is_in_both});
  return jobs_.size() - 1;
}

MessageId JobBook::Publish(Side side, JobId job, size_t stage, size_t padding) {
  jobs_[job].touched.set(stage);
  messages_.push_back({job, stage, padding, side != active_ && !has_failed_over_});
  return messages_.size() - 1;
}

std::string JobBook::BodyOf(MessageId id) const {
  return fmt::format("{} of job {} {}", id, JobOf(id), std::string(messages_[id].padding, '.'));
}

void JobBook::Confirm(Side side, MessageId id) {
  const Message& message = messages_[id];
  timeline_.Trace([&] {
    return fmt::format("site {} confirms job {} in stage {} at {}", kSideNames[side], message.job,
                       message.stage, clocks_[side].value());
  });
  if (message.stage == 0) jobs_[message.job].confirmed = clocks_[side];
  if (!message.is_late) return;
  timeline_.Violated("OneSiteServes", fmt::format("site {} has confirmed job {} after a switchover",
                                                  kSideNames[side], message.job));
}

std::optional<MessageId> JobBook::Deliver(size_t stage, std::string_view body) {
  MessageId id = 0;
  if (absl::SimpleAtoi(std::string(body.substr(0, body.find(' '))), &id) && id < messages_.size() &&
      messages_[id].stage == stage && BodyOf(id) == body) {
    return id;
  }
  timeline_.Violated("DeliveredToItsQueue",
                     fmt::format("stage {} has delivered '{}'", stage, body.substr(0, 40)));
  return std::nullopt;
}

void JobBook::ReadResult(Side side, uint64_t offset, MessageId id) {
  if (side == active_) done_.insert(JobOf(id));
  const MessageId before = results_[side].emplace(offset, id).first->second;
  if (before == id) return;
  timeline_.Violated("OffsetsStay", fmt::format("offset {} has message {} on site {}, but had {}",
                                                offset, id, kSideNames[side], before));
}

std::vector<JobId> JobBook::Owed() const {
  std::vector<JobId> owed;
  for (JobId id = 0; id < jobs_.size(); ++id) {
    if (jobs_[id].confirmed && !jobs_[id].may_be_lost && !done_.contains(id)) owed.push_back(id);
  }
  return owed;
}

void JobBook::AddTo(seed_runs::Tally& tally) const {
  tally.Add("switchovers", switchovers_, "times");
  tally.Add("failovers", failovers_, "times");
  tally.Add("false_alarms", false_alarms_, "times");
  for (const Job& job : jobs_) {
    if (job.confirmed) tally.Add(job.may_be_lost ? "jobs.excused" : "jobs.checked", 1, "jobs");
  }
}

}  // namespace warren::standby_sim
