#include "broker/catalog/catalog_call.h"

#include <string>
#include <utility>

#include "absl/status/status.h"

#include "base/coding.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/partitions/healing_codec.h"

namespace warren::broker {
namespace {

// Values of the first byte of a call.
constexpr char kProposal = 1;
constexpr char kSeen = 2;
constexpr char kRoster = 3;

constexpr uint64_t kTextBytesMax = 64 * 1024;

absl::Status Malformed() { return absl::InvalidArgumentError("invalid call of the catalog"); }

}  // namespace

base::Bytes EncodeProposal(const cluster::Command& command, std::string_view acting_user,
                           std::optional<uint64_t> default_quota) {
  return base::Bytes::Adopt(std::string(1, kProposal) +
                            cluster::EncodeCommand(command, acting_user, default_quota));
}

base::Bytes EncodeProposal(const cluster::HealingEntry& entry) {
  return base::Bytes::Adopt(std::string(1, kProposal) + cluster::EncodeHealingEntry(entry));
}

base::Bytes EncodeSeen(raft::Index index) {
  std::string bytes(1, kSeen);
  base::PutVarint64(&bytes, index.value());
  return base::Bytes::Adopt(std::move(bytes));
}

base::Bytes EncodeRosterRequest() { return base::Bytes::Adopt(std::string(1, kRoster)); }

absl::StatusOr<CatalogCall> DecodeCatalogCall(const base::Bytes& bytes) {
  if (bytes.empty()) return Malformed();
  if (bytes.data()[0] == kProposal) return CatalogProposal{bytes.Slice(1, bytes.size() - 1)};
  if (bytes.size() == 1 && bytes.data()[0] == kRoster) return RosterRequest{};
  base::Reader reader(bytes.view().substr(1));
  const std::optional<uint64_t> index = reader.Varint64();
  if (bytes.data()[0] != kSeen || !index || !reader.AtEnd()) return Malformed();
  return CatalogSeen{raft::Index(*index)};
}

CatalogReply ReplyOf(raft::Index index, cluster::Outcome outcome) {
  return {.index = index,
          .error = std::move(outcome.error),
          .step = outcome.step,
          .made = outcome.made,
          .queue = outcome.queue == nullptr ? cluster::GroupId() : outcome.queue->group,
          .is_redundant = outcome.is_redundant};
}

// Varints for index, queue, step and flags (1: created, 2: error, 4: redundant), followed by the
// code and text of an error.
base::Bytes EncodeCatalogReply(const CatalogReply& reply) {
  std::string bytes;
  base::PutVarint64(&bytes, reply.index.value());
  base::PutVarint64(&bytes, reply.queue.value());
  base::PutVarint64(&bytes, reply.step);
  base::PutVarint64(
      &bytes, (reply.made ? 1U : 0U) | (reply.error ? 2U : 0U) | (reply.is_redundant ? 4U : 0U));
  if (reply.error) {
    base::PutVarint64(&bytes, static_cast<uint64_t>(reply.error->code));
    base::PutVarint64(&bytes, reply.error->text.size());
    bytes += reply.error->text;
  }
  return base::Bytes::Adopt(std::move(bytes));
}

absl::StatusOr<CatalogReply> DecodeCatalogReply(std::string_view bytes) {
  base::Reader reader(bytes);
  CatalogReply reply;
  reply.index = raft::Index(reader.Varint64().value_or(0));
  reply.queue = cluster::GroupId(reader.Varint64().value_or(0));
  reply.step = reader.Varint64().value_or(0);
  const uint64_t flags = reader.Varint64().value_or(0);
  reply.made = (flags & 1) != 0;
  reply.is_redundant = (flags & 4) != 0;
  if ((flags & 2) != 0) {
    amqp::ReplyError& error = reply.error.emplace();
    error.code = static_cast<amqp::ReplyCode>(reader.Varint64().value_or(0));
    error.scope = amqp::ScopeOf(error.code);
    error.text = std::string(reader.LengthPrefixed(kTextBytesMax).value_or(std::string_view()));
  }
  if (!reader.AtEnd()) return Malformed();
  return reply;
}

// Varints for the index and for each node.
base::Bytes EncodeRosterReply(const RosterReply& reply) {
  std::string bytes;
  base::PutVarint64(&bytes, reply.index.value());
  for (const replication::NodeId node : reply.nodes) base::PutVarint64(&bytes, node.value());
  return base::Bytes::Adopt(std::move(bytes));
}

absl::StatusOr<RosterReply> DecodeRosterReply(std::string_view bytes) {
  base::Reader reader(bytes);
  const std::optional<uint64_t> index = reader.Varint64();
  if (!index) return Malformed();
  RosterReply reply{.index = raft::Index(*index), .nodes = {}};
  while (!reader.AtEnd()) {
    const std::optional<uint64_t> node = reader.Varint64();
    if (!node) return Malformed();
    reply.nodes.emplace_back(*node);
  }
  return reply;
}

}  // namespace warren::broker
