#include "broker/settings/ineffective_settings.h"

#include <string>
#include <variant>

#include "cluster/catalog/arguments.h"
#include "cluster/catalog/without_effect.h"

namespace warren::broker {
namespace {

bool IsNew(const cluster::Queue& queue, const Topology& before) {
  const VhostView* const vhost = before.FindVhost(queue.vhost);
  const QueuePointer* const old = vhost == nullptr ? nullptr : vhost->FindQueue(queue.name);
  return old == nullptr || (*old)->group != queue.group;
}

}  // namespace

void WarnOfIneffectiveSettings(const Topology& before, std::span<const cluster::Change> changes,
                               const base::Logger& logger) {
  for (const cluster::Change& change : changes) {
    if (const auto* const put = std::get_if<cluster::QueuePut>(&change)) {
      const cluster::Queue& queue = *put->queue;
      if (put->config_changed || !IsNew(queue, before)) continue;
      const amqp::Table arguments = queue.arguments.Unpack();
      std::string names = cluster::NamesWithoutEffect(arguments);
      if (const std::string more = cluster::IgnoredQueueArguments(queue.type, arguments);
          !more.empty())
        names += (names.empty() ? "" : ", ") + more;
      if (names.empty()) continue;
      logger.Warning("queue.arguments_without_effect",
                     {{"queue", queue.name}, {"vhost", queue.vhost}, {"arguments", names}});
    } else if (const auto* const policy = std::get_if<cluster::PolicyPut>(&change)) {
      const std::string names = cluster::NamesWithoutEffect(policy->policy->definition);
      if (names.empty()) continue;
      logger.Warning(
          "policy.keys_without_effect",
          {{"policy", policy->policy->name}, {"vhost", policy->policy->vhost}, {"keys", names}});
    }
  }
}

}  // namespace warren::broker
