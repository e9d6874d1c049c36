#include "server/node/client_gate.h"

namespace warren::server {

std::string ClientGate::Why() const {
  for (const std::string& reason : reasons_) {
    if (!reason.empty()) return reason;
  }
  return {};
}

std::string ClientGate::why_shut() const {
  const absl::MutexLock lock(&mutex_);
  return Why();
}

std::string ClientGate::WhyShutApartFromSite() const {
  const absl::MutexLock lock(&mutex_);
  std::string why = Why();  // The site is the last reason.
  return why == reasons_[static_cast<size_t>(Reason::kNotActiveSite)] ? "" : why;
}

bool ClientGate::IsShutFor(Reason reason) const {
  const absl::MutexLock lock(&mutex_);
  return Has(reason);
}

ClientGate::Position ClientGate::Now() const {
  if (Has(Reason::kSplit) || Has(Reason::kFenced) || Has(Reason::kDrained) ||
      Has(Reason::kNotActiveSite))
    return Position::kShut;
  return Has(Reason::kSuspended) ? Position::kSuspended : Position::kOpen;
}

void ClientGate::IfOpen(const std::function<void()>& move) {
  const absl::MutexLock lock(&moving_);
  if (why_shut().empty()) move();
}

void ClientGate::Set(Reason reason, std::string why) {
  const absl::MutexLock move(&moving_);
  Position before = Position::kOpen;
  Position now = Position::kOpen;
  std::string text;
  {
    const absl::MutexLock lock(&mutex_);
    before = Now();
    reasons_[static_cast<size_t>(reason)] = std::move(why);
    now = Now();
    text = Why();
  }
  if (before == now) return;
  if (now == Position::kOpen) {
    moves_.open();
  } else if (now == Position::kShut) {
    moves_.shut(text);
  } else if (before == Position::kOpen) {
    moves_.suspend();
  }
}

}  // namespace warren::server
