// VhostContext: what the parts of a vhost's state share.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"

#include "base/logging/logger.h"
#include "broker/limits/vhost_quota.h"
#include "broker/messages/message_position.h"
#include "broker/messages/restart_salt.h"
#include "broker/mqtt/requests.h"
#include "broker/mqtt/table.h"
#include "broker/ports/platform.h"
#include "broker/routing/stable_hash.h"

namespace warren::broker::mqtt {

struct VhostContext {
  // The version of a row is a position, by which queues recognise a repeated message. A restored
  // stream can repeat versions, and queues refuse a producer that was idle for a week. So positions
  // belong to a series, which changes with each table and every few days.
  uint64_t Series() const {
    return first_series + static_cast<uint64_t>(platform.now().SinceZero() / absl::Hours(5 * 24));
  }
  static queue::ProducerStamp StampOf(uint64_t series, uint64_t version) {
    return StampOfPosition(absl::StrCat("mqtt-", absl::Hex(series)), version, ProducerOwner());
  }

  // Changes when the stream has probably lost its latest records.
  uint64_t History() const { return HashOf({kHistoryParameter, kRestoreSaltParameter}); }
  uint64_t Start() const { return HashOf({kStartSaltParameter}); }
  Doubt DoubtAbout(const SessionRecord& record) const {
    if (record.origin != origin) return follows_switchover ? record.doubt : Doubt::kStrong;
    if (record.history != History()) return Doubt::kStrong;
    return record.start == Start() ? record.doubt : std::max(record.doubt, Doubt::kSlight);
  }
  uint64_t HashOf(std::initializer_list<const char*> parameters) const {
    const std::shared_ptr<const Topology> topology = platform.topology();
    uint64_t hash = 0;
    for (const char* const name : parameters) {
      if (const auto* const found = topology->FindGlobalParameter(name))
        hash = StableHash(found->value_json, hash);
    }
    return hash;
  }

  // Returns why publishers must not store such a message now; empty if they may.
  std::string WhyWillStopped(const Will& will) const {
    if (duties.has_alarm) return "an alarm stops publishers";
    if (quota == nullptr || !quota->limits_publishers()) return "";
    if (const auto full = quota->FindFull({.bytes = will.message.size()}, Overdraft::kNone))
      return quota->WhyStopped(*full);
    return quota->IsFarBeyondRates() ? "the vhost is far beyond its rates" : "";
  }

  // Returns whether this node must do what `node` has left undone. That includes an earlier process
  // or table of this node.
  bool StandsInFor(cluster::NodeId node) const {
    if (node == platform.node) return true;
    return duties.is_in_charge && (std::ranges::count(duties.lost_nodes, node) > 0 ||
                                   platform.topology()->FindMember(node) == nullptr);
  }

  QueuePointer FindQueue(std::string_view name) const {
    const VhostView* const view = platform.topology()->FindVhost(vhost);
    const QueuePointer* const queue = view == nullptr ? nullptr : view->FindQueue(name);
    return queue == nullptr ? nullptr : *queue;
  }

  const ClientPlatform& platform;
  const std::string vhost;
  const base::Logger logger;
  const std::shared_ptr<VhostQuota> quota;  // May be null.
  const uint64_t origin;                    // See SessionRecord.
  const bool follows_switchover;            // The new origin has lost nothing.
  const uint64_t first_series;
  Table& table;
  Duties duties = {};
};

// Returns a callback for Table::Write() that answers a request.
inline Table::WrittenFn Answering(AnswerFn<Done> done) {
  return [done = std::move(done)](const absl::StatusOr<uint64_t>& written) mutable {
    written.ok() ? done(Done()) : done(written.status());
  };
}

}  // namespace warren::broker::mqtt
