#include "broker/standby/returns/earlier_returns.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/crc32c.h"

namespace warren::broker {
namespace {

standby::History HistoryOfReturn(const cluster::ReturnedLog& log) {
  return standby::History::Decode(log.history).value_or(standby::History());
}

}  // namespace

EarlierReturns::EarlierReturns(std::span<const cluster::ReturnedLog> all, replication::GroupId copy,
                               const cluster::SetAside& record, standby::History history)
    : own_{.copy = copy, .queue = KeyOf(record), .source = record.source},
      history_(std::move(history)) {
  bool has_begun = false;  // Of two unfinished returns, the later one gives way.
  for (const cluster::ReturnedLog& log : all) {
    has_begun = has_begun || log.copy == copy;
    if (log.copy == copy || log.queue != own_.queue || (has_begun && !log.is_complete)) continue;
    logs_.push_back(&log);
  }
}

uint32_t EarlierReturns::KeyOf(const cluster::SetAside& record) {
  return base::Crc32c(record.vhost + '\0' + record.name);
}

// All logs share the first entry.
raft::Index EarlierReturns::SharedWith(const cluster::ReturnedLog& log) const {
  return LastShared(history_, HistoryOfReturn(log)).value_or(raft::Index(1));
}

std::optional<raft::Index> EarlierReturns::Skip(std::optional<raft::Index> shared) const {
  for (const cluster::ReturnedLog* const log : logs_) {
    if (own_.copy > log->last_copy) continue;
    const raft::Index common = SharedWith(*log);
    if (!shared || common <= std::max({*shared, log->after, raft::Index(1)})) continue;
    const bool is_prefix = log->is_complete && log->after <= std::max(*shared, raft::Index(1));
    shared = is_prefix ? std::optional(common) : std::nullopt;
  }
  return shared;
}

std::vector<standby::KnownLog> EarlierReturns::ReturnedLogs() const {
  std::vector<standby::KnownLog> logs;
  logs.reserve(logs_.size());
  for (const cluster::ReturnedLog* const log : logs_)
    logs.push_back({log->source, HistoryOfReturn(*log)});
  return logs;
}

// Entries that the copy has too were back before it began.
bool EarlierReturns::IsAnyBack(std::span<const standby::LogVerdict> verdicts) const {
  for (size_t i = 0; i < std::min(verdicts.size(), logs_.size()); ++i) {
    if (verdicts[i].shared > std::max(logs_[i]->after, SharedWith(*logs_[i]))) return true;
  }
  return false;
}

cluster::ReturnedLog EarlierReturns::RecordOf(raft::Index after) const {
  size_t branches = 1;
  while (branches < standby::History::kBranchesMax &&
         history_.Tail(branches).BranchAt(after + 1).IsNone())
    branches *= 2;
  cluster::ReturnedLog log = own_;
  log.after = after;
  log.history = history_.Tail(branches).Encode();
  return log;
}

}  // namespace warren::broker
