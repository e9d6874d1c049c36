// Interaction: runs scripts that control a group of members.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "tests/scenario_runner/envelope.h"
#include "tests/scenario_runner/member.h"
#include "tests/scenario_runner/script.h"
#include "tests/scenario_runner/transcript.h"

namespace warren::scenario_runner {

// Runs the commands of one script in order. Only commands change the state: a message waits in the
// network until it is delivered or dropped, the output of a core waits until it is processed, and
// time advances only with tick-election and tick-heartbeat.
//
// README.md lists the commands. An error is returned as the answer, because a script may expect it.
class Interaction {
 public:
  // Runs one command and returns its answer.
  std::string Run(const Block& block);

 private:
  using Handler = absl::Status (Interaction::*)(const Block&);
  static Handler HandlerFor(std::string_view command);

  absl::Status AddNodes(const Block& block);
  absl::Status Campaign(const Block& block);
  absl::Status Compact(const Block& block);
  absl::Status DeliverMessages(const Block& block);
  absl::Status ForgetLeader(const Block& block);
  absl::Status ProcessAppendThread(const Block& block);
  absl::Status ProcessApplyThread(const Block& block);
  absl::Status ProcessReady(const Block& block);
  absl::Status Propose(const Block& block);
  absl::Status ProposeConfigChange(const Block& block);
  absl::Status RaftLog(const Block& block);
  absl::Status RaftState(const Block& block);
  absl::Status ReportUnreachable(const Block& block);
  absl::Status SendSnapshot(const Block& block);
  absl::Status SetElectionTimeout(const Block& block);
  absl::Status SetLogLevel(const Block& block);
  absl::Status Stabilize(const Block& block);
  absl::Status Status(const Block& block);
  absl::Status TickElection(const Block& block);
  absl::Status TickHeartbeat(const Block& block);
  absl::Status TransferLeadership(const Block& block);

  // The members named by the arguments that have no values.
  absl::StatusOr<std::vector<Member*>> MembersNamed(const Block& block);
  absl::StatusOr<Member*> FirstMemberNamed(const Block& block);
  absl::StatusOr<Member*> MemberNamed(std::string_view number);
  // The member named by the value of the argument `key`.
  absl::StatusOr<Member*> MemberAt(const Block& block, std::string_view key);

  absl::Status SetLogLevel(std::string_view name);
  void Tick(Member& member, uint32_t times);
  void WriteLog(const Member& member);
  // Delivers the waiting envelopes of `member`. Returns their number.
  size_t Deliver(Member& member, Network::TypeFilter type);
  size_t Drop(raft::NodeId to, Network::TypeFilter type);

  using Work = absl::Status (Member::*)(Network&);
  // Calls `work` for each member named by the block. If there are several, writes a heading before
  // each.
  absl::Status ForEach(const Block& block, std::string_view heading, Work work);
  absl::Status RunIndented(Member& member, Work work);
  // These functions process all `members` once. They return false if there was nothing to do.
  absl::StatusOr<bool> ProcessReadyOnce(const std::vector<Member*>& members);
  bool DeliverOnce(const std::vector<Member*>& members);
  absl::StatusOr<bool> AppendOnce(const std::vector<Member*>& members);
  absl::StatusOr<bool> ApplyOnce(const std::vector<Member*>& members);
  absl::Status DrainAppendWork(Member& member);
  absl::Status DrainApplyWork(Member& member);
  absl::Status StabilizeMembers(const std::vector<Member*>& members);

  Transcript transcript_;
  Network network_;
  std::vector<std::unique_ptr<Member>> members_;  // The ids start at 1.
};

}  // namespace warren::scenario_runner
