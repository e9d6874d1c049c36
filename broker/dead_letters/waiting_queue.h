// The queue in which the dead letters of another queue wait for a quota.
//
// Their source may be deleted at any time, or be in memory. So they wait in a quorum queue that has
// the source's name and route in its arguments. A letter is stored once and unchanged, so waiting
// adds no bytes to its vhost. After a policy has changed its route, a source gets a further one.
// The fourth and last one is mixed: it stores each letter with its route.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/bytes_chain.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// No limit refuses this declaration, and clients cannot declare the name. It can name an existing
// queue that does not take the letters of the source. Requires: the vhost exists.
cluster::DeclareQueue WaitingQueueOf(const cluster::Queue& source, const Topology& topology);
bool IsDeleted(const cluster::Queue& source, const Topology& topology);  // Requires the same.

// Returns false if `waiting` belongs to another queue, or lacks its present route or guarantees.
bool TakesLettersOf(const cluster::Queue& waiting, const cluster::Queue& source);

bool IsMixed(const cluster::Queue& queue);
// Returns a letter as a mixed queue stores it; see docs/formats/message.md.
base::BytesChain PackWithRoute(const cluster::Queue& source, const base::BytesChain& content);
// Returns the letter, and gives its route to `mixed`. Returns nullopt for invalid data.
std::optional<base::Bytes> UnpackRoute(const base::Bytes& packed, cluster::Queue* mixed);

// The properties of the queue in which a letter has died.
struct LetterSource {
  std::string_view name;
  std::optional<std::string> routing_key;  // For dead letters.
  bool is_protected = false;               // It has standby-confirm: both.
};
bool IsWaitingQueue(const cluster::Queue& queue);
// Describes `queue` itself, unless it is a waiting queue. Borrows from `queue`.
LetterSource SourceOfLettersIn(const cluster::Queue& queue);

}  // namespace warren::broker
