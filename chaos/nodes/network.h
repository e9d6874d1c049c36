// Network: simulates the streams between nodes, with delays and failures.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include "absl/status/status.h"

#include "base/bytes.h"
#include "base/rng.h"
#include "chaos/nodes/setup.h"
#include "chaos/nodes/timeline.h"
#include "replication/transport/transport.h"

namespace warren::node_sim {

using replication::StreamClass;

// Endpoint: receives the events of a node's streams.
class Endpoint {
 public:
  virtual ~Endpoint() = default;
  virtual void OnFrame(NodeId from, StreamClass stream, std::vector<base::Bytes> messages) = 0;
  virtual void OnStreamLost(NodeId from, StreamClass stream) = 0;
  virtual void OnConnected(NodeId peer, StreamClass stream) = 0;
  virtual void OnDisconnected(NodeId peer, StreamClass stream, const absl::Status& why) = 0;
};

// Has one stream for each sender, receiver and class, with the guarantees of
// replication/transport/transport.h. Messages arrive completely and in order until the stream
// breaks; then pending ones are lost. (Exception: NetworkSetup::stragglers_one_in.) A cut link
// delays its messages until the link is repaired or the stream breaks. The transport's
// ConnectSchedule decides when a stream is opened, and how long that may take.
class Network {
 public:
  Network(const NetworkSetup& setup, Timeline* timeline);

  void OnUp(NodeId node, Endpoint* endpoint);
  // kReset: the peers learn immediately that the process has ended. kSilence: they must detect it,
  // as after a power failure. kNoProcess: no process is left at this end of the stream.
  enum class EndNotice : uint8_t { kReset, kSilence, kNoProcess };
  void OnDown(NodeId node, EndNotice notice);
  // A paused process opens no connections.
  void SetPaused(NodeId node, bool paused);
  // Sets the nodes that may communicate, and closes the streams of all others.
  void SetMembers(const std::set<NodeId>& members);

  bool Send(NodeId from, NodeId to, StreamClass stream, base::Bytes message);

  // For one direction. A cut that lasts breaks the streams of both directions. Heal() ends it.
  void Cut(NodeId from, NodeId to);
  void Heal(NodeId from, NodeId to);
  void HealAll();
  void SetSlow(NodeId from, NodeId to, Duration extra);
  // Delays one stream, while the others between the two nodes work.
  void Stall(NodeId from, NodeId to, StreamClass stream) { stalled_.insert({from, to, stream}); }
  void EndStall(NodeId from, NodeId to, StreamClass stream);
  // For this time, requests to groups, creations of groups and their answers often arrive again
  // seconds later, or only then. Relays and the senders' repetitions cause this in a real cluster.
  void DisturbRequests(Duration lasts) { requests_disturbed_until_ = timeline_->now() + lasts; }
  void Break(NodeId from, NodeId to, StreamClass stream);  // No effect if the stream is closed.
  bool IsCut(NodeId from, NodeId to) const { return cuts_.contains({from, to}); }
  // Until EndCalm(), Cut() has no effect, and the messages of a broken stream never arrive.
  void Calm() { calm_ = true; }
  void EndCalm() { calm_ = false; }

 private:
  using Key = std::tuple<NodeId, NodeId, StreamClass>;  // From, to.
  struct Frame {
    Time sent;
    Time arrives;
    std::vector<base::Bytes> messages;
    size_t bytes = 0;
  };
  struct Stream {
    bool open = false;
    bool refused = false;    // The sender knows that the receiver does not answer.
    bool half_open = false;  // The receiver does not know yet that the stream is broken.
    uint64_t life = 0;       // Changes whenever the stream opens or breaks.
    uint64_t tries = 0;      // Only the last attempt to open it counts.
    std::optional<replication::ConnectSchedule> schedule;  // Lost when the sender ends.
    Time opened;
    Time last_arrival;
    size_t queued_bytes = 0;
    std::deque<Frame> frames;
  };

  Stream& At(const Key& key) { return streams_[key]; }
  void TryOpenIn(Duration delay, const Key& key);
  void TryOpen(const Key& key);
  void InThisTry(Duration delay, const Key& key, std::function<void()> step);
  void Open(const Key& key, Duration took);
  void FailTry(const Key& key, absl::Duration retry_delay);
  bool Answers(const Key& key) const;
  replication::ConnectSchedule& ScheduleOf(const Key& key);
  void DeliverDue(const Key& key);
  void Schedule(const Key& key, Time at);
  void DeliverLate(const Key& key);
  void BreakStream(const Key& key, EndNotice to_sender, EndNotice to_receiver);
  void TellLost(const Key& key);
  void LetStraggle(const Key& key, Frame frame);
  void DeliverAgain(const Key& key, base::Bytes message);
  Endpoint* Find(NodeId node) const;
  bool Reaches(NodeId from, NodeId to) const;
  Duration DrawDelay(const Key& key);
  uint64_t Label(uint64_t what, const Key& key) const;

  const NetworkSetup setup_;
  Timeline* const timeline_;
  base::Rng rng_;
  std::map<NodeId, Endpoint*> up_;
  std::set<NodeId> members_;
  std::set<NodeId> paused_;
  std::map<Key, Stream> streams_;
  std::map<std::pair<NodeId, NodeId>, uint64_t> cuts_;  // By a unique number.
  std::map<std::pair<NodeId, NodeId>, Duration> slow_;
  std::set<Key> stalled_;
  Time requests_disturbed_until_;
  uint64_t last_cut_ = 0;
  bool calm_ = false;
};

}  // namespace warren::node_sim
