#include "broker/quotas/count_exchange.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/coding.h"

namespace warren::broker {
namespace {

using replication::NodeNews;

// Format: docs/formats/envelope.md.
constexpr uint64_t kNoNode = 0;  // In messages for direct reply-to, the receiving node is here.
constexpr uint8_t kChanges = 1;
constexpr uint8_t kAll = 2;
constexpr size_t kNameBytesMax = 255;
constexpr uint64_t kConnectionsMax = uint64_t{1} << 32;  // Prevents that sums overflow.

constexpr uint64_t kTicksBetweenAll = 10;

base::BytesChain EncodeNote(uint8_t kind, const std::vector<NamedCount>& counts) {
  std::string note;
  base::PutFixed64(&note, kNoNode);
  base::PutFixed8(&note, kind);
  for (const NamedCount& each : counts) {
    base::PutFixed8(&note, static_cast<uint8_t>(each.kind));
    base::PutLengthPrefixed(&note, each.name);
    base::PutVarint64(&note, each.connections);
  }
  return base::BytesChain(base::Bytes::Copy(note));
}

}  // namespace

void CountExchange::SendChanges() {
  const std::vector<NamedCount> changes = counts_->TakeChanges();
  if (changes.empty() || informed_.empty()) return;
  const base::BytesChain note = EncodeNote(kChanges, changes);
  for (const auto& [node, incarnation] : informed_) Send(node, note);
}

void CountExchange::Tick() {
  SendChanges();
  if (++ticks_ % kTicksBetweenAll == 0) informed_.clear();
  base::BytesChain all;
  shard_->ForEachNode(
      [&](replication::NodeId node, NodeNews news, replication::Incarnation incarnation) {
        if (node == shard_->self()) return;
        if (news != NodeNews::kTrusted) {
          informed_.erase(node);
          counts_->ForgetCountsOf(node);
          return;
        }
        const auto known = informed_.find(node);
        if (known != informed_.end() && known->second == incarnation) return;
        if (all.empty()) all = EncodeNote(kAll, counts_->All());
        informed_[node] = incarnation;
        Send(node, all);
      });
}

// Always uses the same shard, so that messages arrive in order.
void CountExchange::Send(replication::NodeId node, const base::BytesChain& note) {
  shard_->SendNote(node, /*shard=*/0, note);
}

bool TakeCountNote(replication::NodeId from, const base::Bytes& note, ConnectionCounts* counts) {
  base::Reader reader(note.view());
  if (reader.Fixed64() != kNoNode) return false;
  const uint8_t kind = reader.Fixed8().value_or(0);
  if (kind != kChanges && kind != kAll) return false;
  std::vector<NamedCount> told;
  while (reader.ok() && !reader.AtEnd()) {
    const uint8_t of = reader.Fixed8().value_or(0);
    const std::string_view name = reader.LengthPrefixed(kNameBytesMax).value_or("");
    const uint64_t connections = reader.Varint64().value_or(0);
    if (of > static_cast<uint8_t>(NamedCount::Kind::kUser)) return false;
    told.push_back({.kind = static_cast<NamedCount::Kind>(of),
                    .name = std::string(name),
                    .connections = std::min(connections, kConnectionsMax)});
  }
  if (!reader.ok()) return false;
  if (kind == kAll) counts->ForgetCountsOf(from);
  counts->SetCountsOf(from, told);
  return true;
}

}  // namespace warren::broker
