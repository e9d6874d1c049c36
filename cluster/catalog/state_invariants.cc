#include "absl/container/btree_set.h"

#include "base/check.h"
#include "cluster/catalog/state.h"

namespace warren::cluster {
namespace {

void CheckBindings(const VhostContent& content) {
  size_t seen = 0;
  content.bindings.ForEach([&](const Shared<Binding>& binding) {
    WARREN_CHECK(binding->vhost == content.vhost->name);
    WARREN_CHECK_MSG(content.exchanges.contains(binding->source), "a binding comes from something");
    WARREN_CHECK_MSG(binding->kind == DestinationKind::kQueue
                         ? content.queues.contains(binding->destination)
                         : content.exchanges.contains(binding->destination),
                     "a binding leads somewhere");
    WARREN_CHECK(!binding->source.empty() && binding->arguments == binding->arguments.Sorted());
    WARREN_CHECK(content.bindings.HasDestination(binding->kind, binding->destination));
    ++seen;
  });
  WARREN_CHECK(seen == content.bindings.size());
}

void CheckNames(const VhostContent& content) {
  for (const auto& [name, queue] : content.queues) {
    WARREN_CHECK(queue->name == name && queue->vhost == content.vhost->name);
    WARREN_CHECK_MSG(!queue->members.empty(), "a queue is somewhere");
    WARREN_CHECK_MSG(queue->config.Validate().ok(), "a queue can be made");
  }
  for (const auto& [name, exchange] : content.exchanges) {
    WARREN_CHECK(exchange->name == name && exchange->vhost == content.vhost->name);
  }
  WARREN_CHECK_MSG(content.exchanges.contains(""), "every vhost has the default exchange");
}

}  // namespace

void State::CheckInvariants() const {
  WARREN_CHECK(marks_.empty());
  size_t queues = 0;
  size_t owned = 0;
  size_t exchanges = 0;
  for (const auto& [name, content] : vhosts_) {
    WARREN_CHECK(content.vhost->name == name);
    CheckNames(content);
    CheckBindings(content);
    for (const auto& [queue_name, queue] : content.queues) {
      const Shared<Queue>* by_group = FindQueue(queue->group);
      WARREN_CHECK_MSG(by_group != nullptr && *by_group == queue, "group ids are unique");
      WARREN_CHECK(IsGiven(queue->group));
      WARREN_CHECK_MSG(!tombstones_.contains(queue->group), "who is dead does not live");
      if (queue->owner) {
        ++owned;
        WARREN_CHECK(owned_.contains({*queue->owner, queue->group}));
      }
      ++queues;
    }
    for (const auto& [exchange_name, exchange] : content.exchanges) {
      if (!exchange_name.empty() && !exchange_name.starts_with("amq.")) ++exchanges;
    }
    for (const auto& [user, permission] : content.permissions) WARREN_CHECK(users_.contains(user));
    for (const auto& [key, topic] : content.topics) WARREN_CHECK(users_.contains(key.first));
  }
  WARREN_CHECK(queues == groups_.size() && owned == owned_.size() && exchanges == exchanges_);
  for (const auto& [group, tombstone] : tombstones_) {
    WARREN_CHECK(group == tombstone.group && IsGiven(group));
  }
}

}  // namespace warren::cluster
