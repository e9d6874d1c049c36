// Sessions: the sessions of the model and the last command of each.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "chaos/queue_model/types.h"

namespace warren::queue_model {

struct ModelSession {
  SessionEpoch epoch;
  SessionNumber last;
  std::optional<Time> suspected_since;
  // The refused messages of each publish whose result the session has not acknowledged yet.
  std::map<SessionNumber, std::vector<queue::RefusedMessage>> refusals;
};

class Sessions {
 public:
  enum class Standing { kNext, kRepeated, kRefused };
  // Checks the stamp of a command. If it is valid, records the command as applied; if it is
  // refused, adds the reason to `effects`.
  Standing Admit(const queue::Stamp& stamp, Effects& effects);

  ModelSession* Find(SessionId id);
  bool IsSuspected(SessionId id) const { return all_.at(id).suspected_since.has_value(); }
  std::map<SessionId, ModelSession>& all() { return all_; }
  const std::map<SessionId, ModelSession>& all() const { return all_; }

 private:
  std::map<SessionId, ModelSession> all_;
};

}  // namespace warren::queue_model
