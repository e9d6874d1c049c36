// Context: the objects that an operation uses.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "base/threads/poll.h"
#include "broker/broker.h"
#include "broker/member_list.h"
#include "operations/context/host.h"
#include "operations/context/missing_nodes.h"

namespace warren::operations {

using broker::MemberList;
using reports::Question;
using reports::Report;

class ClusterEvents;
class KnownHeads;
class LastFindings;
class LedgerFile;
class Statistics;
class Tracers;

// The payload of NOT_FOUND for a user or a virtual host: an api::Absent.
inline constexpr char kAbsentPayload[] = "warren.admin.v1.Absent";
// How long a command waits for another node. It ends earlier if that node is suspected.
inline constexpr absl::Duration kCommandTimeout = absl::Minutes(1);

struct ClusterReport {
  Report all;  // The rows of this node are first.
  MissingNodes missing;
};

// One for each request; Reporter::context() makes it. All references are borrowed.
//
// Thread safety: any thread except a shard's; functions wait for the broker and for other nodes.
struct Context {
  broker::Broker& broker;
  const Host& host;
  const base::Clock& clock;
  const base::Logger& log;
  // The records of this node.
  Statistics& statistics;
  const ClusterEvents& events;
  Tracers& tracers;
  LastFindings& last_findings;
  KnownHeads& known_heads;
  LedgerFile& ledger_file;
  // Answers for this node alone. The question may come from another node. Adds nothing to the
  // report if it fails.
  std::function<absl::Status(const Question& question, Report* report)> ask_here;

  // AskAll() calls it with ClusterReport::missing, so that the interface can name these nodes.
  std::function<void(const MissingNodes&)> note_missing = [](const MissingNodes&) {};
  std::optional<absl::Duration> node_timeout{};         // See Host::AskOthers().
  absl::Duration time_left = absl::InfiniteDuration();  // Of the caller, when it called.
  std::function<bool()> is_cancelled = [] { return false; };

  // Returns true as soon as is_done() does; false when the time is over, or the caller has gone.
  bool PollUntil(base::Polling polling, absl::FunctionRef<bool()> is_done) const {
    bool holds = false;
    const auto is_over = [&] {
      holds = is_done();
      return holds || is_cancelled();
    };
    base::PollUntil(polling, is_over, clock);
    return holds;
  }

  // Asks this node and all other running nodes, and logs failures. The absence of a row proves
  // nothing while a node is missing. With Question::node, only that node can be missing.
  ClusterReport AskAll(const Question& question) const;
  ClusterReport AskAll(Question::Topic topic, const reports::SampleRanges& ranges = {}) const;

  cluster::NodeId Self() const { return broker.node().identity().node; }
  const std::string& name() const { return host.facts().name; }
  MemberList Nodes() const { return {Self(), name(), broker.ListMembers()}; }
  std::string ClusterName() const;

  // These return NOT_FOUND if the object does not exist.
  absl::Status FindUser(const std::string& user) const;
  absl::Status FindVhost(const std::string& vhost) const;
  absl::Status FindNode(const std::string& node_name, MemberList::Node* node) const;
  absl::Status FindQueue(const std::string& vhost, const std::string& queue_name,
                         broker::QueuePointer* queue) const;

  // The catalog is locked during look(): only copy pointers.
  void LookAtState(absl::FunctionRef<void(const cluster::State&)> look) const;
  using LookFn = absl::FunctionRef<void(const cluster::VhostContent&)>;
  absl::Status LookAtVhost(const std::string& vhost, LookFn look) const;
};

// For questions that change something.
void AddOutcome(const absl::Status& status, Report* report);
absl::Status ToStatus(const reports::Outcome& outcome);

api::Table ToTable(const amqp::Table& table);

}  // namespace warren::operations
