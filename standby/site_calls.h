// The calls of one site to the other. They require kProtocolUpgradingMachines at both.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "queue/command.h"
#include "standby/flow.h"

namespace warren::standby {

// A log of one site, as far as the other site has had it. The group may be the catalog.
struct KnownLog {
  GroupId group;
  History history{};
};

struct CompareLogs {
  std::vector<KnownLog> logs{};
};
struct LogVerdict {
  // The last entry that the current log shares with the known one; 0 if the queue was lost.
  std::optional<Index> shared{};
  // The catalog lacks the queue. Unless the catalog has gone backwards, it was deleted on purpose.
  bool is_gone = false;
};

struct ListTaken {};
// At a take-over, the copy had the messages of `source`. They are in the entries of `own`.
struct TakenLog {
  KnownLog source{};
  KnownLog own{};  // Without a history if the take-over is still to come, or its answer was lost.
};
struct TakenLogs {
  uint64_t from = 0;   // The id of the source's site.
  uint64_t epoch = 0;  // Of the promotion; 0 if there is no list.
  History catalog{};   // Of the source's site.
  std::vector<TakenLog> queues{};
};

struct ReturnedMessage {
  uint64_t sequence = 0;        // Ascending. For a stream, that of the first message.
  queue::NewMessage message{};  // Without a producer. Not for a stream.
  base::Bytes content{};        // In the stored form; for a stream, the entries of a chunk.
  base::Bytes filter{};         // Of that chunk.
};
// Publishes each sequence of the producer once.
struct AppendReturned {
  base::Bytes declaration{};  // An encoded cluster::DeclareQueue; executed if the queue is missing.
  std::string producer{};
  bool stores_chunks = false;
  bool waits_for_standby = false;  // If the queue has the policy standby-confirm.
  std::vector<ReturnedMessage> messages{};
};

using SiteRequest = std::variant<CompareLogs, ListTaken, AppendReturned>;
struct SiteResult {
  std::vector<LogVerdict> verdicts{};  // One for each of CompareLogs::logs.
  TakenLogs taken{};                   // For ListTaken.
};

struct SiteCall {
  uint64_t id = 0;
  SiteRequest request{};
};
struct SiteAnswer {
  uint64_t id = 0;
  uint32_t code = 0;  // An absl::StatusCode.
  std::string why{};
  SiteResult result{};
};

}  // namespace warren::standby
