// StreamBook: the observations of clients and operators about one stream, and their rules.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "broker/ports/stream_handle.h"
#include "chaos/broker/world.h"

namespace warren::stream_sim {

using broker::StreamSelection;
using broker_sim::Duration;
using broker_sim::Milliseconds;
using broker_sim::Node;
using broker_sim::NodeId;
using broker_sim::Seconds;
using broker_sim::Time;
using broker_sim::World;
using stream::Offset;

using MessageId = uint64_t;

// A stream has at most one of the two limits.
struct StreamSetup {
  std::string name;
  std::optional<uint64_t> max_bytes = {};
  std::optional<Duration> max_age = {};  // Whole seconds.
  uint64_t segment_bytes = 0;
};

// Learns the messages from readers, and the first and the next offset from the status that replicas
// show to operators. docs/simulator.md lists the rules.
class StreamBook {
 public:
  // Requires: the catalog of the first node has the stream. `world` must outlive all calls.
  StreamBook(World* world, StreamSetup setup);

  const StreamSetup& setup() const { return setup_; }
  replication::GroupId group() const { return group_; }
  void Violated(std::string rule, std::string_view details) const;

  // ---- Publishers

  // The stream must store the messages of one sender in the order of their ids.
  uint64_t NewSender() { return ++senders_; }
  MessageId Publish(uint64_t sender, std::optional<std::string> filter_value);
  void Confirm(MessageId message) { messages_[message].is_confirmed = true; }

  // ---- Readers

  StreamSelection DrawSelection(base::Rng& rng) const;
  void OnChunk(const stream::ChunkHeader& header);

  // ---- The group of consumers

  // `joined` is the time at which the member has subscribed.
  void OnActive(uint64_t member, NodeId node, Time joined);
  void OnInactive(uint64_t member) { active_.erase(member); }
  // Another node considers this one unreachable. So its members may have been replaced.
  void OnCutOff(NodeId node) { cut_off_at_[node] = world_->timeline().now(); }
  size_t active() const { return active_.size(); }

  // ---- Replicas

  void LookAt(Node& node);  // Call after each pass.
  // Returns nullopt if the node has no working replica.
  std::optional<broker::StreamStatus> StatusOn(Node& node) const;

  // ---- The end of a run

  size_t cursors() const { return cursors_; }
  // Call when a reader without a filter has read the whole stream.
  void CheckHistory() const;
  void AddTo(seed_runs::Tally& tally) const;

 private:
  friend class Cursor;

  struct Message {
    uint64_t sender = 0;
    std::optional<std::string> filter_value = {};
    bool is_confirmed = false;
    std::optional<Offset> offset = {};
    Time published = {};
  };
  struct Growth {  // A replica has applied new chunks.
    Time at;
    raft::LogTime after;  // Their log times are not earlier.
  };
  struct Skip {  // A reader has not received these offsets, although the stream had them.
    Offset first;
    Offset end;
    StreamSelection selection;
  };
  struct ActiveMember {
    NodeId node;
    Time joined;
  };

  void LookAtAll();
  void OnRead(Offset offset, std::string_view body);
  // Returns an offset in the range whose message the selection is known to include.
  std::optional<Offset> FindWanted(const Skip& skip) const;
  void CheckLosses() const;
  void CheckAges() const;
  void LookAtClocks(const replication::Group& replica);
  void CheckChunkTimes() const;

  World* const world_;
  const StreamSetup setup_;
  const replication::GroupId group_;
  uint64_t senders_ = 0;
  std::vector<Message> messages_;
  std::map<Offset, MessageId> stored_;
  std::map<Offset, stream::ChunkHeader> chunks_;
  std::vector<Skip> skips_;
  size_t cursors_ = 0;
  uint64_t reads_ = 0;

  Offset first_;  // The highest first offset and the highest next offset of all replicas so far.
  Offset end_;
  std::map<Offset, raft::LogTime> deleted_by_;  // The earlier offsets were deleted by this time.
  std::map<Offset, Growth> growths_;            // By the offset after their chunks.
  raft::LogTime log_time_;                      // Of the latest entry that any replica has applied.
  std::optional<Duration> log_zero_;            // Log time minus simulated time.
  // The median of the wall clocks minus simulated time, from each of its steps on.
  std::map<Time, Duration> wall_zeros_;
  std::map<NodeId, raft::Index> applied_;
  std::map<raft::Index, uint64_t> digests_;

  std::map<uint64_t, ActiveMember> active_;
  std::map<NodeId, Time> cut_off_at_;
  uint64_t turns_ = 0;
};

// Returns the body of a message, with a random size.
std::string DrawBody(base::Rng& rng, MessageId message);
std::optional<std::string> DrawFilterValue(base::Rng& rng);

}  // namespace warren::stream_sim
