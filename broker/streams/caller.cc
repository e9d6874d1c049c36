#include "broker/streams/caller.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace warren::broker::streams {

replication::RequestId Caller::AskFor(const Call& call, absl::Duration timeout,
                                      base::Callback<void(StatusOrAnswer)> done) {
  if (is_detached_) return {};
  std::vector<NodeId> members = queue_->members;
  std::stable_partition(members.begin(), members.end(),
                        [this](NodeId node) { return node == leader_; });
  auto on_reply = [this, done = std::move(done)](replication::Reply reply) mutable {
    asked_.erase(reply.id);
    if (reply.code == absl::StatusCode::kOk) {
      leader_ = reply.leader;
      return done(std::move(reply.answer));
    }
    const std::string name =
        absl::StrCat("stream '", queue_->name, "' in vhost '", queue_->vhost, "'");
    if (reply.code == absl::StatusCode::kDeadlineExceeded) {
      return done(absl::UnavailableError(name + " does not answer: it has no leader"));
    }
    if (reply.code == absl::StatusCode::kNotFound) on_gone_();
    done(absl::Status(reply.code, absl::StrCat(name, ": ", reply.text)));
  };
  const replication::RequestId id =
      context_.shard->Ask(queue_->group, std::move(members), replication::MachineCall{Encode(call)},
                          timeout, lifetime_.Guard(std::move(on_reply)));
  asked_.insert(id);
  return id;
}

void Caller::GiveUp(replication::RequestId id) {
  if (asked_.erase(id) > 0 && !is_detached_) context_.shard->GiveUp(id);
}

void Caller::Defer(absl::AnyInvocable<void()> task) {
  if (is_detached_) return;
  ++deferred_;
  context_.defer(lifetime_.Guard([this, task = std::move(task)]() mutable {
    --deferred_;
    task();
  }));
}

}  // namespace warren::broker::streams
