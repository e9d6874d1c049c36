// FlowSource: answers the polls and reads of FlowGateways, for the groups of one shard.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_set.h"

#include "broker/queues/session_handles.h"
#include "broker/standby/standby_lag.h"
#include "replication/sharded_node.h"
#include "standby/formats.h"
#include "standby/source.h"

namespace warren::broker {

// Costs nothing until the first poll, and again some minutes after the last one. Keeps nothing for
// a particular reader: each poll says which reports are known, and each read has its position.
//
// Notes between nodes may be lost. Thread safety: its shard only.
class FlowSource final : private replication::GroupWatcher {
 public:
  struct Platform {
    replication::ShardedNode* node = nullptr;
    replication::Shard* shard = nullptr;
    SessionHandles* handles = nullptr;
    std::function<FlowSource*(replication::ShardNo)> source_of;  // Called on that shard.
    std::function<uint64_t()> random;
    std::function<bool()> serves_clients;
    // Receives the answers for the gateways of this shard.
    std::function<void(replication::NodeId from, standby::Note note)> on_answer;
    size_t recent_bytes_max = 0;
    std::atomic<uint64_t>* recent_total = nullptr;  // Of the node; see RecentEntries::AdvanceTo().
    standby::PlantedBug bug = standby::PlantedBug::kNone;
  };
  explicit FlowSource(Platform platform) : platform_(std::move(platform)) {}

  // Sends a poll or a read to any node, also to this one.
  void Ask(replication::NodeId to, standby::Note note) { Send(to, /*shard=*/0, std::move(note)); }
  bool TakeNote(replication::NodeId from, const base::Bytes& note);  // False: it is for others.
  void Tick();

  // The latest news from any gateway of a standby.
  struct News {
    standby::Cut cut;
    base::MonotonicTime cut_at;
    uint64_t bytes_behind = 0;
  };
  const std::optional<News>& news() const { return news_; }
  void ForgetNews() { news_.reset(); }
  StandbyLag& lag() { return lag_; }

 private:
  using GroupId = replication::GroupId;
  struct Known {
    std::optional<standby::ReplicaState> state;
    uint64_t version = 0;
  };
  // A state from which a backlog is copied, in many pieces.
  struct Image {
    standby::ReplicaImage replica;
    base::MonotonicTime used_at{};
  };
  struct Watch {  // Exists while there are readers.
    uint64_t table = 0;
    base::MonotonicTime polled_at;
    standby::RecentEntries recent;
    absl::flat_hash_set<GroupId> changed{};  // Since the last poll.
    absl::btree_map<GroupId, Known> known{};
    absl::btree_map<uint64_t, GroupId> by_version{};
    uint64_t version = 0;
    std::map<GroupId, std::shared_ptr<Image>> images{};
    bool has_read_copies = false;  // Until then, a restore does not displace recent entries.
  };
  struct CatchUp;

  void OnApplied(const replication::Group& group, raft::Index previous,
                 const raft::Entry& entry) override;
  void OnChanged(GroupId group) override { watch_->changed.insert(group); }

  void Send(replication::NodeId to, replication::ShardNo shard, standby::Note note);
  void On(replication::NodeId from, standby::Note note);
  void OnPoll(replication::NodeId from, standby::Poll poll);
  standby::ShardReport Report(const standby::Poll& poll);
  void TakeNews(const standby::StandbyNews& news, uint64_t mark);
  void TakeCoverage(const standby::CoverageNews& news, bool has_own_marks);
  void UpdateKnown();
  void OnRead(replication::NodeId from, const standby::Read& read);
  std::optional<standby::Piece> ReadForPredecessor(replication::Group& group,
                                                   standby::Position from);
  std::shared_ptr<Image> ImageFor(replication::Group& group, standby::Position from);
  void ReadForFullCopy(replication::NodeId from, const standby::Read& read,
                       replication::Group& group);
  void ReadMore(std::unique_ptr<CatchUp> work);
  void Finish(CatchUp& work);

  const Platform platform_;
  std::unique_ptr<Watch> watch_;
  std::optional<News> news_;
  StandbyLag lag_;
  // By gateway and poll: a coverage up to that poll includes the confirms up to the mark.
  std::map<std::pair<uint64_t, raft::LogTime>, uint64_t> marks_;
};

}  // namespace warren::broker
