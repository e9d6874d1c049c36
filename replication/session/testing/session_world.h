// SessionWorld: simulates sessions and a replicated queue with faults, from one seed.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "replication/session/queue_replica.h"
#include "replication/session/session.h"
#include "replication/session/testing/session_model.h"

namespace warren::replication {

struct WorldConfig {
  uint64_t seed = 1;
  SessionPlantedBug planted_bug = SessionPlantedBug::kNone;
  uint32_t sessions = 4;
  uint32_t steps = 600;  // Steps with faults, followed by steps without.
};

// Three members of one group (nodes 1 to 3), and two nodes that only open sessions (4 and 5). The
// log is one list: a leader appends to it, the simulation commits any part, and a change of leader
// keeps all committed entries and some of the others. A replaced leader may continue to act as
// leader for a while. Messages between two nodes keep their order until their link breaks. Messages
// on the way are then lost, or arrive much later, after those on the new link. Each loss is
// eventually followed by an event that reports it.
//
// The replicas and sessions are the real ones. SessionModel checks the results.
class SessionWorld {
 public:
  explicit SessionWorld(const WorldConfig& config);
  ~SessionWorld();

  // Returns the violated guarantee, or an empty string.
  std::string Run();
  const SessionModel& model() const { return model_; }

 private:
  class Member;  // A member of the group: the GroupHandle and the replica.
  class User;    // A session with its host, its listener and its client.

  struct Packet {
    NodeId from;
    NodeId to;
    ShardNo shard = 0;  // The receiving session's shard, or 0 for the member.
    SessionMessage message;
  };
  struct News {  // News about `of` for the sessions on the node `at`.
    NodeId at;
    NodeId of;
    NodeNews news = NodeNews::kBroken;
  };

  // Simulation steps.
  void Step();
  void Deliver();
  void Commit();
  void ChangeLeader();
  void StopLeading(Member& member);
  void BreakLink();
  void Suspect();
  void Trust(NodeId node);
  void Pass(uint64_t microseconds);
  void Catch(Member& member);  // Applies the missing entries.
  void RestartReplica(Member& member);

  // End of the run.
  void Heal();
  bool RunUntil(const std::function<bool()>& done);
  void Finish();
  void CompareReplicas();

  void Send(Packet packet);
  void Receive(Packet packet);
  void Notify(NodeId of, NodeNews news);  // Tells all nodes.
  User& Open(NodeId node);
  bool Chance(uint64_t of_thousand) { return rng_.Below(1000) < of_thousand; }

  const WorldConfig config_;
  base::Rng rng_;
  SessionModel model_;
  uint64_t now_ = 1'000'000'000;  // Microseconds.
  bool calm_ = false;

  std::map<NodeId, std::unique_ptr<Member>> members_;
  std::vector<std::unique_ptr<User>> users_;  // The client with index i has shard i + 1.
  std::map<NodeId, SessionIds> ids_;
  std::map<std::pair<NodeId, NodeId>, std::deque<Packet>> links_;
  std::vector<Packet> late_;
  std::deque<News> news_;
  std::set<NodeId> suspected_;

  std::vector<raft::Entry> log_;  // The entry with index i + 1 is at position i.
  size_t committed_ = 0;
  NodeId leader_;
  raft::Term term_;
};

}  // namespace warren::replication
