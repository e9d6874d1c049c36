#include "broker/testing/machine_directory.h"

#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"

namespace warren::broker::testing {
namespace {

amqp::ReplyError Cannot(const cluster::Queue& queue, std::string_view why) {
  return amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                      absl::StrCat("queue '", queue.name, "' in vhost '", queue.vhost, "' ",
                                   absl::string_view(why.data(), why.size())));
}

amqp::ReplyError IsGone(const cluster::Queue& queue) {
  return amqp::Refuse(amqp::ReplyCode::kNotFound,
                      absl::StrCat("no queue '", queue.name, "' in vhost '", queue.vhost, "'"));
}

}  // namespace

MachineDirectory::MachineDirectory(MachineHandles* handles) : handles_(handles) {
  Restore(cluster::Catalog());
}

void MachineDirectory::Restore(cluster::Catalog catalog) {
  catalog_ = std::move(catalog);
  std::vector<cluster::Change> changes;
  catalog_.Describe(&changes);
  topology_ = Topology::Empty();
  Follow(changes);
}

cluster::Outcome MachineDirectory::Apply(cluster::Command command) {
  if (auto* declare = std::get_if<cluster::DeclareQueue>(&command)) {
    declare->members = {cluster::NodeId(1)};
    declare->home_incarnation = cluster::Incarnation(1);
  }
  std::vector<cluster::Change> changes;
  cluster::Outcome outcome = catalog_.Apply(command, &changes);
  if (!changes.empty()) Follow(changes);
  return outcome;
}

void MachineDirectory::Follow(const std::vector<cluster::Change>& changes) {
  topology_ = topology_->With(changes);
  for (const cluster::Change& change : changes) {
    if (const auto* put = std::get_if<cluster::QueuePut>(&change)) {
      handles_->Make(put->queue);
      if (put->config_changed) handles_->Configure(*put->queue);
    } else if (const auto* gone = std::get_if<cluster::QueueGone>(&change)) {
      handles_->Remove(gone->queue->group, false, false);
    }
  }
  if (listener_) listener_(changes);
}

std::shared_ptr<const cluster::Queue> MachineDirectory::Find(std::string_view vhost,
                                                             std::string_view name) const {
  const VhostView* view = topology_->FindVhost(vhost);
  const QueuePointer* queue = view == nullptr ? nullptr : view->FindQueue(name);
  return queue == nullptr ? nullptr : *queue;
}

std::shared_ptr<const cluster::Queue> MachineDirectory::Find(cluster::GroupId group) const {
  const auto* queue = catalog_.state().FindQueue(group);
  return queue == nullptr ? nullptr : *queue;
}

bool MachineDirectory::Pump() {
  if (asked_.empty()) return false;
  absl::AnyInvocable<void()> next = std::move(asked_.front());
  asked_.pop_front();
  next();
  return true;
}

QueueDeclared MachineDirectory::Look(std::shared_ptr<const cluster::Queue> queue) {
  QueueDeclared declared{.queue = std::move(queue)};
  if (const queue::Machine* machine = handles_->Find(declared.queue->group)) {
    declared.messages = machine->GetCounts().ready;
    declared.leader = cluster::NodeId(1);
    declared.retrying = machine->GetCounts().retrying;
    declared.consumers = static_cast<uint32_t>(machine->GetCounts().consumers);
  }
  return declared;
}

void MachineDirectory::DeclareQueue(cluster::DeclareQueue command, ResultFn<QueueDeclared> done) {
  asked_.emplace_back([this, command = std::move(command), done = std::move(done)]() mutable {
    cluster::Outcome outcome = Apply(std::move(command));
    if (outcome.error) return done(*std::move(outcome.error));
    QueueDeclared declared = Look(std::move(outcome.queue));
    declared.is_new = outcome.made;
    done(std::move(declared));
  });
}

void MachineDirectory::CountMessages(std::shared_ptr<const cluster::Queue> queue,
                                     ResultFn<QueueDeclared> done) {
  asked_.emplace_back([this, queue = std::move(queue), done = std::move(done)]() mutable {
    if (handles_->Find(queue->group) == nullptr) return done(IsGone(*queue));
    done(Look(std::move(queue)));
  });
}

void MachineDirectory::DeleteQueueAs(const std::string& /*user*/,
                                     std::shared_ptr<const cluster::Queue> queue,
                                     DeleteConditions conditions, ResultFn<MessagesGone> done) {
  asked_.emplace_back([this, queue, conditions, done = std::move(done)]() mutable {
    const uint64_t messages = Look(queue).messages;
    switch (handles_->Remove(queue->group, conditions.if_unused, conditions.if_empty)) {
      case queue::RemoveResult::kInUse:
        return done(Cannot(*queue, "in use"));
      case queue::RemoveResult::kNotEmpty:
        return done(Cannot(*queue, "not empty"));
      case queue::RemoveResult::kRemoved:
      case queue::RemoveResult::kNotAsked:
        break;
    }
    Apply(cluster::DeleteQueue{.vhost = queue->vhost, .name = queue->name, .group = queue->group});
    done(MessagesGone{.messages = messages});
  });
}

void MachineDirectory::PurgeQueue(std::shared_ptr<const cluster::Queue> queue,
                                  ResultFn<MessagesGone> done) {
  asked_.emplace_back([this, queue = std::move(queue), done = std::move(done)]() mutable {
    if (handles_->Find(queue->group) == nullptr) return done(IsGone(*queue));
    const uint64_t messages = Look(queue).messages;
    handles_->Purge(queue->group);
    done(MessagesGone{.messages = messages});
  });
}

void MachineDirectory::FindBindings(cluster::Binding like, ResultFn<Bindings> done) {
  asked_.emplace_back([this, like = std::move(like), done = std::move(done)]() mutable {
    const cluster::VhostContent* const vhost = catalog_.state().FindVhost(like.vhost);
    done(vhost == nullptr ? Bindings() : vhost->bindings.WithAnyArguments(like));
  });
}

void MachineDirectory::SubmitAs(const std::string& /*user*/, cluster::Command command,
                                ResultFn<Changed> done) {
  asked_.emplace_back([this, command = std::move(command), done = std::move(done)]() mutable {
    cluster::Outcome outcome = Apply(std::move(command));
    if (outcome.error) return done(*std::move(outcome.error));
    done(Changed{});
  });
}

}  // namespace warren::broker::testing
