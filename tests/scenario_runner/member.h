// Member: one member of a scenario's group, with its core, storage and state machine.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "raft/core/core.h"
#include "tests/scenario_runner/appender.h"
#include "tests/scenario_runner/envelope.h"
#include "tests/scenario_runner/stored_log.h"
#include "tests/scenario_runner/transcript.h"

namespace warren::scenario_runner {

// Determines when writes and applied entries are finished.
enum class Storage {
  kSynchronous,   // While the output of the core is processed.
  kAsynchronous,  // When the script finishes them. The results are delivered like messages.
};

struct MemberSetup {
  raft::Config config;
  Storage storage = Storage::kSynchronous;
  raft::SnapshotRef start;  // Null if the member starts without data.
};

// Does the work of a host (raft/output.h), one step for each command of the script. Writes all
// actions and the notes of the core to the transcript.
//
// Errors: returns an error if a command is impossible, with the text that scripts expect. The
// member remains usable.
class Member {
 public:
  static absl::StatusOr<std::unique_ptr<Member>> Start(MemberSetup setup, Transcript& transcript);

  raft::NodeId id() const { return core_.id(); }
  const raft::Core& core() const { return core_; }
  const StoredLog& log() const { return log_; }
  const Appender& appender() const { return appender_; }

  raft::Outcome Step(const raft::Event& event);
  void SetElectionTimeout(uint32_t ticks) { core_.SetElectionTimeoutForTest(ticks); }
  absl::Status Propose(std::string_view payload);
  absl::Status Propose(const raft::ConfigChange& change);
  // Asks the core to transfer the leadership. If this member is a follower, forwards the request to
  // the leader.
  void Transfer(raft::NodeId target);
  absl::Status Compact(raft::Index index);
  absl::Status Deliver(const Envelope& envelope);

  // True if ProcessReady() has something to do. The output of a core is called Ready in etcd.
  bool HasReady() const { return core_.HasOutput() || !wishes_.empty(); }
  absl::Status ProcessReady(Network& network);

  // Only for asynchronous storage. Each call finishes the oldest unfinished write, or applies the
  // oldest batch of entries.
  bool HasAppendWork() const { return !append_work_.empty(); }
  bool HasApplyWork() const { return !apply_work_.empty(); }
  absl::Status ProcessAppendThread(Network& network);
  absl::Status ProcessApplyThread(Network& network);

 private:
  struct AppendWork {
    std::optional<raft::HardState> hard_state;
    std::vector<raft::Entry> entries;
    raft::SnapshotRef snapshot;
    std::vector<Envelope> responses;
    std::optional<raft::WriteTicket> unseen_ticket;  // For a write without StoreDone.
  };

  Member(raft::Core core, MemberSetup setup, Transcript& transcript);

  absl::Status Accept(const TransferWish& wish);
  absl::Status AcceptMessage(const raft::Message& message);

  std::vector<Envelope> TakeOutgoing();
  AppendWork TakeAppendWork();
  bool NeedsAppendWork() const;
  bool MustSync() const;
  std::string DescribeReady(const std::vector<WireMessage>& messages) const;
  WireMessage ToWire(const AppendWork& work) const;
  WireMessage ApplyToWire(const std::vector<raft::Entry>& entries) const;

  absl::Status RunSynchronously(Network& network, std::vector<Envelope> outgoing);

  absl::Status Write(const std::vector<raft::Entry>& entries, const raft::SnapshotRef& snapshot);
  void Apply(const std::vector<raft::Entry>& entries);
  void FinishStore(const raft::WriteTicket& ticket);
  void WriteNotes(const std::vector<raft::Note>& notes);
  // `membership` is used in the text of the note.
  void WriteNote(const raft::Note& note, const raft::Membership& membership);
  void WriteResponses(const std::vector<Envelope>& responses);

  raft::Core core_;
  Storage storage_;
  Transcript& transcript_;
  StoredLog log_;
  Appender appender_;
  raft::HardState stored_state_;  // The last hard state in an output.
  raft::Output output_;
  std::vector<TransferWish> wishes_;  // Forwarded with the next output.
  std::deque<AppendWork> append_work_;
  std::deque<std::vector<raft::Entry>> apply_work_;
};

}  // namespace warren::scenario_runner
