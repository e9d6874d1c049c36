// RaftMember: a Core with a host that completes all work immediately.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/core/core.h"
#include "raft/testing/builders.h"

namespace warren::raft::testing {

// A short description of the state from which a member starts. Entries have the payload "x".
struct RaftStart {
  Membership membership = VotersOnly({1, 2, 3});
  uint64_t term = 0;
  uint64_t vote = 0;
  std::vector<uint64_t> log = {};  // The terms of entries 1, 2, ...
  uint64_t commit = 0;
  bool amnesiac = false;
  uint64_t incarnation = 1;
};
Recovered MakeRecovered(const RaftStart& start);

// True if the output requires nothing from the host. Notes and traces do not count.
bool IsEmpty(const Output& output);

// The disk and the state machine complete each request immediately.
//
// Tests of the protocol call Run(), which performs all duties of a host (raft/output.h). Tests of
// the output call Take() and inspect the result.
class RaftMember {
 public:
  explicit RaftMember(const Config& config, const RaftStart& start = {})
      : RaftMember(MakeRecovered(start), config) {}
  // Starts from any recovered state that Core::Create() accepts.
  RaftMember(Recovered disk, const Config& config);

  Core& core() { return *core_; }
  const Core& core() const { return *core_; }
  StepResult Step(const Event& event) { return core_->Step(event); }
  StepResult Receive(const Message& message) { return core_->Step(Received{message}); }
  StepResult Propose(std::string_view payload, uint64_t clock = 0);
  StepResult ProposeChange(const ConfigChange& change);
  void Tick(uint32_t ticks = 1);

  // Returns the core's output without acting on it. Stops the process if HasOutput() was wrong, or
  // if send_now contains a vote or an acknowledgement.
  const Output& Take();
  // Performs the host's duties for the last output, except sending: stores, delivers the messages
  // that the member sent to itself, and applies.
  void Finish();
  // Repeats Take() and Finish() until there is no output. Messages to other members are appended to
  // `outbox`.
  void Run(std::vector<Message>& outbox);
  // The same, but messages to other members are dropped.
  void Run();

  // Campaigns and lets the other members grant their votes. Requires: the member can win.
  void BecomeLeader();

  // Takes a snapshot of the applied state, with `live` entries below it, and passes it to the core.
  SnapshotRef TakeSnapshot(const base::IntervalSet& live = {});
  // Removes the entries up to `index` from memory and disk. Requires: the latest snapshot
  // ends at `index`.
  void Compact(uint64_t index);

  // Restarts the process with the state on disk.
  void Restart();
  Recovered& disk() { return disk_; }

  // All entries applied since the last start or installed snapshot.
  const std::vector<Entry>& applied() const { return applied_; }
  std::vector<std::string> AppliedPayloads() const;  // Without the empty payloads.
  const std::vector<ReadReady>& reads() const { return reads_; }
  const std::vector<SnapshotRef>& installed() const { return installed_; }

 private:
  void Start();
  void Write();
  void Apply();
  void Load();
  void RemoveEntriesUpTo(Index base);

  Config config_;
  Recovered disk_;
  std::optional<Core> core_;
  Output output_;
  std::vector<Entry> applied_;
  std::vector<ReadReady> reads_;
  std::vector<SnapshotRef> installed_;
};

}  // namespace warren::raft::testing
