// The messages between nodes and the catalog's members. Sent within a replication::MachineCall.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"

#include "amqp/reply.h"
#include "base/bytes.h"
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/records/outcome.h"
#include "cluster/partitions/healing_entry.h"
#include "replication/protocol/types.h"

namespace warren::broker {

// Asks the catalog's leader to execute a command, which is encoded as a log entry.
struct CatalogProposal {
  base::Bytes command;
};
// Tells the catalog's leader that the sender has applied all entries up to `index`, and that the
// sender's shards can see the result.
struct CatalogSeen {
  raft::Index index;
};
// Asks the catalog's leader to keep the sender on its LinkRoster. The answer is a RosterReply.
struct RosterRequest {};
using CatalogCall = std::variant<CatalogProposal, CatalogSeen, RosterRequest>;

base::Bytes EncodeProposal(const cluster::Command& command, std::string_view acting_user = {},
                           std::optional<uint64_t> default_quota = {});
base::Bytes EncodeProposal(const cluster::HealingEntry& entry);
base::Bytes EncodeSeen(raft::Index index);
base::Bytes EncodeRosterRequest();
absl::StatusOr<CatalogCall> DecodeCatalogCall(const base::Bytes& bytes);

// The result of a command: a cluster::Outcome that contains the id of the queue's group instead of
// the queue's record. The receiver finds the record in its own catalog after it has applied
// `index`.
struct CatalogReply {
  raft::Index index;
  std::optional<amqp::ReplyError> error = {};
  size_t step = 0;
  bool made = false;
  cluster::GroupId queue = {};
  bool is_redundant = false;
  friend bool operator==(const CatalogReply&, const CatalogReply&) = default;
};

CatalogReply ReplyOf(raft::Index index, cluster::Outcome outcome);
base::Bytes EncodeCatalogReply(const CatalogReply& reply);
absl::StatusOr<CatalogReply> DecodeCatalogReply(std::string_view bytes);

struct RosterReply {
  raft::Index index;  // The last entry that the leader has applied.
  std::vector<replication::NodeId> nodes;
  friend bool operator==(const RosterReply&, const RosterReply&) = default;
};

base::Bytes EncodeRosterReply(const RosterReply& reply);
absl::StatusOr<RosterReply> DecodeRosterReply(std::string_view bytes);

}  // namespace warren::broker
