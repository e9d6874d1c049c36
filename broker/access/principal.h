// Principal: a logged-in user, who answers questions about permissions.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"

#include "amqp/reply.h"
#include "base/callback.h"
#include "broker/ports/user_identity.h"
#include "broker/topology/topology.h"
#include "cluster/access/permissions.h"

namespace warren::broker {

using cluster::Right;
using Refusal = std::optional<amqp::ReplyError>;  // nullopt: not refused.

// What a user wants to do. The strings are borrowed.
struct AccessRequest {
  enum class Kind : uint8_t {
    kVhost,     // Enter the vhost.
    kExchange,  // Use the exchange `name`. The default exchange has the name "amq.default".
    kQueue,     // Use the queue `name`.
    kKey,       // Use the routing key `key` with the topic exchange `name`.
    kEveryKey,  // Use any routing key with it. If this is refused, single keys may be allowed.
  };
  Kind kind = Kind::kVhost;
  Right right = Right::kRead;
  std::string_view vhost = {};
  std::string_view name = {};
  std::string_view key = {};
  std::string_view client_id = {};  // Of an MQTT client.
};

enum class Decision : uint8_t { kAllowed, kRefused, kPending };

// The result of Principal::Ask().
struct Answer {
  bool is_allowed = false;
  bool is_error = false;    // The backend could not decide. `is_allowed` is then false.
  std::string reason = {};  // For operators: the rule that decided, or the error. Has no secrets.
};

// Each backend has its own kind of principal. Code outside this folder knows nothing else about the
// rights of a client.
//
// Thread safety: any thread. No function may block.
class Principal {
 public:
  virtual ~Principal() = default;

  virtual const std::string& name() const = 0;  // For people. Only identity() is unique.
  // The spelling of the name with which the user has logged in, and can be looked up again.
  virtual const std::string& login_name() const { return name(); }
  // The name of the backend that has checked the credentials.
  virtual std::string_view backend() const { return kInternalBackend; }
  // Equal for all logins of one user, and different for all other users.
  virtual UserIdentity identity() const { return {std::string(backend()), name()}; }
  virtual std::vector<std::string> Tags(const Topology& topology) const = 0;
  bool HasTag(const Topology& topology, std::string_view tag) const;
  // The clients of the principal are disconnected at this time.
  virtual std::optional<absl::Time> expiry() const { return std::nullopt; }
  // Returns whether the user was deleted from the catalog.
  virtual bool IsDeleted(const Topology& /*topology*/) const { return false; }
  // Must change whenever decisions may change although the topology has not. Called for each
  // published message.
  virtual uint64_t version() const { return 0; }

  // How often the permissions of idle consumers must be checked. nullopt: when the catalog changes.
  virtual std::optional<absl::Duration> check_interval() const { return std::nullopt; }

  // Returns kPending if only Ask() can decide. `rules` belongs to the calling thread.
  virtual Decision Decide(const AccessRequest& request, const Topology& topology,
                          cluster::AccessRules* rules) const = 0;
  // For operators: returns the rule that decides a request which is not pending.
  virtual std::string Explain(const AccessRequest& /*request*/, const Topology&) const {
    return {};
  }
  // Calls `done` once, on any thread. The strings of `request` are valid only during this call.
  using AnswerFn = base::Callback<void(Answer)>;
  virtual void Ask(const AccessRequest& /*request*/, AnswerFn done) const { done({}); }
};
using PrincipalPointer = std::shared_ptr<const Principal>;

// Returns the principal of the node itself, which may do everything and has an empty name. No login
// returns it. It acts for operators who have access to the node, such as in their shovels.
PrincipalPointer NodePrincipal();

// Returns Principal::Decide(), except that no user may use the broker's own state.
Decision DecideFor(const Principal& principal, const AccessRequest& request,
                   const Topology& topology, cluster::AccessRules* rules);

}  // namespace warren::broker
