// Catalog: vhosts, users, permissions, exchanges, queues, bindings, policies, parameters and limits
// of the cluster, as a deterministic state machine.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/catalog/records/change.h"
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/records/outcome.h"
#include "cluster/catalog/records/records.h"
#include "cluster/catalog/state.h"

namespace warren::cluster {

// The replicated metadata of a cluster. The same commands in the same order produce the same
// records, group ids, changes and snapshots.
//
// The catalog decides everything that requires a consistent view: whether an object exists and is
// equivalent to a declaration, who owns it, whether limits allow another one, which policy applies,
// and the resulting configuration of queues. It does not check permissions (see cluster/access/),
// and it does not know whether a queue is empty or in use, or where queues should be placed:
// commands contain this information.
//
// A new catalog contains the vhost "/" with the exchanges that AMQP requires, and no user.
//
// Commands contain input from clients. An invalid command is refused and never stops the process.
//
// Thread safety: use it on one thread at a time. The records that it returns are immutable and may
// be used on any thread.
class Catalog {
 public:
  Catalog();
  // Restores the state of a snapshot: see cluster/catalog/codec/codec.h.
  explicit Catalog(std::unique_ptr<State> state);
  Catalog(Catalog&&) noexcept;
  Catalog& operator=(Catalog&&) noexcept;
  ~Catalog();

  // Executes a command and appends the resulting changes to `changes`, ordered so that each record
  // comes after the records that it refers to. Appends nothing if the command is refused or has no
  // effect.
  Outcome Apply(const Command& command, std::vector<Change>* changes);
  // Like Apply(), but refuses a command after which the definitions of ChargedVhost() would be
  // larger than before, and larger than DefinitionQuota().
  Outcome ApplyWithinQuota(const Command& command, uint64_t default_bytes,
                           std::vector<Change>* changes);

  // Returns the outcome of a command that would change nothing because its result already exists.
  // Returns nullopt if the command would change something or be refused, and for a Batch.
  std::optional<Outcome> Confirm(const Command& command);

  // Appends changes that create the current state from an empty one.
  void Describe(std::vector<Change>* changes) const;
  // The same for one vhost, with the settings, the site and the members, but without users.
  void DescribeOnly(const std::string& vhost, std::vector<Change>* changes) const;

  const State& state() const { return *state_; }

 private:
  std::unique_ptr<State> state_;
};

// Returns the vhost whose quota for definitions limits the command, or null. No quota limits
// deletions, imports, restores and the definitions of another site.
const std::string* ChargedVhost(const Command& command);

}  // namespace warren::cluster
