// FlowGateway: a full copy frees a message only if the standby has its dead letter.
//
// No round waits for a full copy, so nothing else orders its removals behind the messages of the
// other queues. The gateway holds the answer that would shrink the copy. It sends that answer when
// the standby has lacked no message of any dead-letter queue at a later poll.
#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"

#include "broker/standby/gateway/flow_gateway.h"

namespace warren::broker {
namespace {

constexpr size_t kHeldAnswerBytesMax = size_t{64} << 20;

size_t SizeOfAnswer(const std::optional<standby::ReadAnswer>& answer) {
  return answer && answer->piece ? SizeOf(*answer->piece) : 0;
}

// Finds all queues that dead letters can reach, also through further queues. It compares only the
// keys of direct exchanges, so it may find too many.
class DeadLetterSearch {
 public:
  DeadLetterSearch(const cluster::VhostContent* vhost,
                   absl::FunctionRef<bool(const cluster::Queue&)> matches)
      : vhost_(*vhost), matches_(matches) {}

  bool FindsAnyFrom(const cluster::Queue& source) {
    AddRouteOf(source);
    while (!open_.empty()) {
      const Route route = std::move(open_.back());
      open_.pop_back();
      if (route.first.empty() ? SearchDefaultExchange(route) : SearchExchange(route)) return true;
    }
    return false;
  }

 private:
  using Route = std::pair<std::string, std::optional<std::string>>;  // An exchange, and a key.

  void Add(Route route) {
    if (seen_.insert(route).second) open_.push_back(std::move(route));
  }
  void AddRouteOf(const cluster::Queue& queue) {
    if (queue.dead_letter.enabled) Add({queue.dead_letter.exchange, queue.dead_letter.routing_key});
  }
  bool Visit(const std::string& name) {
    const auto found = vhost_.queues.find(name);
    if (found == vhost_.queues.end()) return false;
    AddRouteOf(*found->second);
    return matches_(*found->second);
  }
  bool SearchDefaultExchange(const Route& route) {
    if (route.second) return Visit(*route.second);
    return std::ranges::any_of(vhost_.queues,
                               [this](const auto& each) { return Visit(each.second->name); });
  }
  bool SearchExchange(const Route& route) {
    const auto& [name, key] = route;
    const auto found = vhost_.exchanges.find(name);
    if (found == vhost_.exchanges.end()) return false;
    const cluster::Exchange& exchange = *found->second;
    if (exchange.alternate) Add({*exchange.alternate, key});
    for (const auto& binding : vhost_.bindings.FromSource(name)) {
      if (key && exchange.type == "direct" && binding->key != *key) continue;
      if (binding->kind == cluster::DestinationKind::kExchange) {
        Add({binding->destination, key});
      } else if (Visit(binding->destination)) {
        return true;
      }
    }
    return false;
  }

  const cluster::VhostContent& vhost_;
  const absl::FunctionRef<bool(const cluster::Queue&)> matches_;
  std::set<Route> seen_;
  std::vector<Route> open_;
};

}  // namespace

// Replaces the answer for a full copy by the one that may be sent now, possibly an empty one.
void FlowGateway::HoldRemovals(const PieceReads::Reading& reading, standby::ReadAnswer* answer) {
  const auto found = full_.queues.find(reading.queue);
  const auto* const queue = context_.state().FindQueue(reading.queue);
  if (found == full_.queues.end() || queue == nullptr) return;
  FullQueue& full = found->second;
  if (answer->piece && answer->piece->entries.empty()) full.lacked_nothing_at = reading.polled_at;
  if (!full.held && !(*queue)->dead_letter.enabled) return;
  standby::ReadAnswer latest = std::exchange(*answer, {});
  if (!full.held) {
    if ((!latest.piece && !latest.is_consumed) || full_.held_bytes >= kHeldAnswerBytesMax) return;
    full.held = std::move(latest);
    full.held_at = polled_at_;
    full_.held_bytes += SizeOfAnswer(full.held);
  }
  const auto lacks_messages = [&](const cluster::Queue& target) {
    const auto other = full_.queues.find(target.group);
    return IsCopied(target, which_) && coverage_.confirmed.TimeOf(target.group) <= full.held_at &&
           (other == full_.queues.end() || other->second.lacked_nothing_at <= full.held_at);
  };
  if (DeadLetterSearch(context_.state().FindVhost((*queue)->vhost), lacks_messages)
          .FindsAnyFrom(**queue))
    return;
  full_.held_bytes -= SizeOfAnswer(full.held);
  *answer = *std::exchange(full.held, std::nullopt);
}

void FlowGateway::ForgetFull(GroupId queue) {
  const auto found = full_.queues.extract(queue);
  if (!found.empty()) full_.held_bytes -= SizeOfAnswer(found.mapped().held);
}

}  // namespace warren::broker
