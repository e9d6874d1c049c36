#include "federation/move_ledger.h"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

#include "base/crc32c.h"
#include "base/text/percent_encoding.h"
#include "broker/routing/stable_hash.h"
#include "cluster/parameters/json_text.h"

namespace warren::federation {
namespace {

constexpr absl::Duration kRecordInterval = absl::Seconds(2);
constexpr size_t kDeclaredQueuesMax = 4096;

std::map<std::string, uint64_t> ParseCounts(const boost::json::value* stored) {
  std::map<std::string, uint64_t> counts;
  if (stored == nullptr || !stored->is_object()) return counts;
  for (const auto& each : stored->get_object()) {
    const int64_t* const count = each.value().if_int64();
    if (count == nullptr || *count < 0) continue;
    counts[std::string(each.key())] = static_cast<uint64_t>(*count);
  }
  return counts;
}

boost::json::object CountsToJson(const std::map<std::string, uint64_t>& counts) {
  boost::json::object object;
  for (const auto& [queue, count] : counts) {
    if (count > 0) object[queue] = count;
  }
  return object;
}

}  // namespace

std::string MoveLedger::NameOf(const std::string& vhost) const {
  return absl::StrCat("warren-migration-moved-", node_, "-", absl::Hex(broker::StableHash(vhost)));
}

std::shared_ptr<MoveTally> MoveLedger::Open(const std::string& vhost, const std::string& queue,
                                            cluster::Move move) {
  const absl::MutexLock lock(&mutex_);
  const auto [entry, is_new] = records_.try_emplace(vhost);
  Record& record = entry->second;
  record.vhost = vhost;
  const boost::json::value stored =
      cluster::ParseStoredJson(is_new ? store_.read(NameOf(vhost)) : "");
  if (const boost::json::object* const fields = stored.if_object()) {
    record.in = ParseCounts(fields->if_contains("in"));
    record.out = ParseCounts(fields->if_contains("out"));
    record.declared = ParseCounts(fields->if_contains("declared"));
    const boost::json::value* const state = fields->if_contains("state");
    record.has_gaps = state == nullptr || !state->is_string() || state->get_string() != "closed";
  }
  ++record.tallies;
  Counts& counts = move == cluster::Move::kIn ? record.in : record.out;
  const std::string name = base::EncodePercent(queue);
  return std::make_shared<MoveTally>(shared_from_this(), &record, &counts[name], name);
}

void MoveLedger::Write(Record* record) {
  const bool is_open = record->tallies > 0;
  const char* const closed = record->has_gaps ? "incomplete" : "closed";
  boost::json::object value{{"vhost", base::EncodePercent(record->vhost)},
                            {"state", is_open ? "open" : closed},
                            {"in", CountsToJson(record->in)},
                            {"out", CountsToJson(record->out)}};
  if (boost::json::object declared = CountsToJson(record->declared); !declared.empty())
    value["declared"] = std::move(declared);
  record->is_writing = true;
  record->has_news = false;
  if (!is_open) record->is_stored_as_open = false;
  store_.write({.name = NameOf(record->vhost), .value_json = boost::json::serialize(value)},
               [self = shared_from_this(), record, is_open](bool is_stored) {
                 self->OnWritten(record, is_open, is_stored);
               });
}

// Only tallies repeat a failed write. Without any, the record stays open, which is true.
void MoveLedger::OnWritten(Record* record, bool is_open, bool is_stored) {
  const absl::MutexLock lock(&mutex_);
  record->is_writing = false;
  if (is_open && is_stored) record->is_stored_as_open = true;
  if (!is_stored) record->has_news = true;
  if (record->tallies > 0) return;
  if (is_stored && (is_open || record->has_news)) return Write(record);
  records_.erase(std::string(record->vhost));
}

// NOLINTNEXTLINE(bugprone-exception-escape): shared_from_this() succeeds, as `ledger_` owns it.
MoveTally::~MoveTally() {
  const absl::MutexLock lock(&ledger_->mutex_);
  if (--record_.tallies == 0 && !record_.is_writing) ledger_->Write(&record_);
}

void MoveTally::Refresh(base::MonotonicTime now) {
  const absl::MutexLock lock(&ledger_->mutex_);
  if (record_.is_writing) return;
  if (record_.is_stored_as_open && (!record_.has_news || now < record_.next_write)) return;
  record_.next_write = now + kRecordInterval;
  ledger_->Write(&record_);
}

bool MoveTally::is_recorded() const {
  const absl::MutexLock lock(&ledger_->mutex_);
  return record_.is_stored_as_open;
}

void MoveTally::AddDeclaration() {
  const absl::MutexLock lock(&ledger_->mutex_);
  has_declared_ = record_.declared.size() < kDeclaredQueuesMax || record_.declared.contains(name_);
  if (has_declared_) ++record_.declared[name_];
  record_.has_gaps = record_.has_gaps || !has_declared_;
  record_.has_news = true;
}

void MoveTally::ForgetDeclaration() {
  if (!std::exchange(has_declared_, false)) return;
  const absl::MutexLock lock(&ledger_->mutex_);
  if (--record_.declared[name_] == 0) record_.declared.erase(name_);
  record_.has_news = true;
}

void MoveTally::UseCopiedLimits(base::MonotonicTime now, queue::QueueConfig* config) {
  const absl::MutexLock lock(&ledger_->mutex_);
  if (now >= record_.next_read_of_limits) {
    record_.next_read_of_limits = now + kRecordInterval;
    const boost::json::value stored = cluster::ParseStoredJson(ledger_->store_.read(
        absl::StrCat("warren-migration-moved-limits-", absl::Hex(base::Crc32c(record_.vhost)))));
    const boost::json::object* const fields = stored.if_object();
    record_.copied_lengths = ParseCounts(fields ? fields->if_contains("max-length") : nullptr);
    record_.copied_bytes = ParseCounts(fields ? fields->if_contains("max-length-bytes") : nullptr);
  }
  const auto use = [&](const MoveLedger::Counts& copied, std::optional<uint64_t>* limit) {
    const auto found = copied.find(name_);
    if (found == copied.end() || found->second >= limit->value_or(UINT64_MAX)) return;
    *limit = found->second;
    config->overflow = queue::Overflow::kDropHead;
  };
  use(record_.copied_lengths, &config->max_length);
  use(record_.copied_bytes, &config->max_length_bytes);
}

uint64_t MoveTally::CountLinks() const {
  const absl::MutexLock lock(&ledger_->mutex_);
  return record_.tallies;
}

void MoveTally::Add() {
  const absl::MutexLock lock(&ledger_->mutex_);
  ++count_;
  record_.has_news = true;
}

}  // namespace warren::federation
