// Copies the definitions of one cluster to another one, or into a backup.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

#include "base/bytes.h"
#include "cluster/catalog/catalog.h"

namespace warren::cluster {

// ---- In the source

// kCopies: for a backup of a standby, which gets the own logs of the copies.
enum class CopiedQueues : uint8_t { kAll, kForStandby, kCopies };
inline constexpr uint64_t kOriginOfCopiedCopy = 1;
// Returns whether a reader gets the queue's messages. It gets the definitions of all queues
// on disk.
bool IsCopied(const Queue& queue, CopiedQueues which);

// Appends the steps that repeat a change of the source in a CopiedDefinitions. Leaves out nodes,
// placement, settings, local parameters and queues in memory. `is_durable` must know whether the
// destination of a binding is a queue on disk.
void AppendSteps(const Change& change, CopiedQueues which,
                 absl::FunctionRef<bool(const Binding&)> is_durable, std::vector<Step>* steps);

// ---- In the reader

// The definitions of the source, as the reader knows them. A queue whose messages are copied has
// Queue::copy_of with the origin 0, or kOriginOfCopiedCopy. Members and groups mean nothing.
//
// Thread safety: a plain value.
class CopiedDefinitions {
 public:
  CopiedDefinitions();  // Has no vhost.
  // `steps` is a Batch of the results of AppendSteps(), encoded by EncodeCommand().
  absl::Status Apply(const base::Bytes& steps);
  const State& state() const { return catalog_.state(); }

 private:
  Catalog catalog_;
};

// Returns the declaration of the same queue, without members and without `copy_of`.
DeclareQueue DeclarationOf(const Queue& queue);

// Returns whether `copy`, in a standby, is the copy of a queue in `wanted`.
bool IsWanted(const Queue& copy, const State& wanted);

// Returns whether a queue of a standby is from the time before it became one.
bool IsOwnQueue(const Queue& queue, const Site& site);

// Returns whether a standby has declared the queue without messages, because it got none to copy.
bool WasDeclaredEmpty(const Queue& queue);

// Returns whether the source of these definitions had an unfinished restore, and so may lack
// queues.
bool HasUnfinishedRestore(const State& copied);

// Returns the next steps that make the catalog of a standby equal to `wanted`; none if it is equal.
// Call it again when they have been executed. Declarations of queues lack their members.
//
// A copy that the source has deleted stays while `is_needed` says so, and so does its vhost. It is
// deleted anyway if another queue needs its name. Copies that were set aside always stay.
std::vector<Step> StepsTowards(const State& wanted, const State& own,
                               absl::FunctionRef<bool(GroupId source)> is_needed);

// If `command` changes the password of the site's kept user, returns it with one more step. After a
// change at the active site, the other site copies that user. After a change at a standby it does
// not, even after a promotion; there, a change of the tags counts too. `kept` is the user's current
// record, or null.
Command WithOwnUserMark(Command command, const Site& site, const User* kept);

}  // namespace warren::cluster
