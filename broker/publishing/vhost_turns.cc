#include "broker/publishing/vhost_turns.h"

#include "broker/routing/route_input.h"

namespace warren::broker {

bool VhostTurns::IsUsedUp(const std::string& vhost) const {
  const auto found = busy_.find(vhost);
  return found != busy_.end() && found->second.steps > kRouteStepsPerTurn;
}

void VhostTurns::Wait(const std::string& vhost, Task resume) {
  busy_.at(vhost).waiting.push_back(std::move(resume));
}

void VhostTurns::CountSlow(const std::string& vhost, uint64_t steps) {
  const auto added = busy_.try_emplace(vhost);
  added.first->second.steps += steps;
  if (added.second) post_([this, at = added.first] { BeginTurn(at); });
}

void VhostTurns::BeginTurn(Vhosts::iterator vhost) {
  Vhost& state = vhost->second;
  state.steps = 0;
  while (!state.waiting.empty() && state.steps <= kRouteStepsPerTurn) {
    Task resume = std::move(state.waiting.front());
    state.waiting.pop_front();
    resume();
  }
  if (state.steps > 0) return post_([this, vhost] { BeginTurn(vhost); });
  busy_.erase(vhost);
}

}  // namespace warren::broker
