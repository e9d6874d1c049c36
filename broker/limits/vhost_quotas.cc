#include "broker/limits/vhost_quotas.h"

#include <algorithm>
#include <cstdint>

#include "base/coding.h"
#include "cluster/catalog/records/limits.h"

namespace warren::broker {
namespace {

constexpr std::string_view kQuotaNotePrefix("\0\0\0\0\0\0\0\0\4", 9);
constexpr uint64_t kReportedNumberMax = uint64_t{1} << 50;  // Prevents that sums overflow.
enum NoteExtent : uint8_t { kOnlyNews, kWholeUse, kPartOfUse };

}  // namespace

std::shared_ptr<VhostQuota> VhostQuotas::Open(std::string_view vhost) {
  const absl::MutexLock lock(&mutex_);
  std::shared_ptr<VhostQuota>& quota = vhosts_[std::string(vhost)];
  if (quota == nullptr) quota = std::make_shared<VhostQuota>(std::string(vhost), &context_);
  return quota;
}

std::shared_ptr<VhostQuota> VhostQuotas::Find(std::string_view vhost) const {
  const absl::MutexLock lock(&mutex_);
  const auto found = vhosts_.find(vhost);
  return found == vhosts_.end() ? nullptr : found->second;
}

std::vector<std::shared_ptr<VhostQuota>> VhostQuotas::All() const {
  const absl::MutexLock lock(&mutex_);
  std::vector<std::shared_ptr<VhostQuota>> all;
  all.reserve(vhosts_.size());
  for (const auto& [name, quota] : vhosts_) all.push_back(quota);
  return all;
}

void VhostQuotas::Put(const cluster::Vhost& vhost) {
  Open(vhost.name)->SetLimits(vhost.limits);
  const absl::MutexLock lock(&mutex_);
  limited_.erase(vhost.name);
  if (vhost.limits != cluster::WithoutQuotas(vhost.limits)) limited_.insert(vhost.name);
}

void VhostQuotas::Remove(const std::string& vhost) {
  const absl::MutexLock lock(&mutex_);
  vhosts_.erase(vhost);
  limited_.erase(vhost);
}

bool VhostQuotas::HasLimits() const {
  const absl::MutexLock lock(&mutex_);
  return !limited_.empty();
}

// ---- Notes between nodes ------------------------------------------------------------------------

std::string VhostQuotas::TakeNote(const std::vector<std::shared_ptr<VhostQuota>>& vhosts,
                                  bool only_news) const {
  std::string note(kQuotaNotePrefix);
  const NoteExtent extent = only_news ? kOnlyNews : kWholeUse;
  base::PutFixed8(&note, context_.replaying_shards > 0 ? kPartOfUse : extent);
  const size_t head_bytes = note.size();
  for (const std::shared_ptr<VhostQuota>& quota : vhosts) {
    const std::optional<QuotaReport> report = quota->TakeReport(only_news);
    if (!report) continue;
    base::PutLengthPrefixed(&note, quota->vhost());
    base::PutVarint64(&note, report->stored_bytes);
    base::PutVarint64(&note, report->memory_bytes);
    base::PutVarint64(&note, report->stored_in_memory);
    for (const uint64_t amount : report->taken) base::PutVarint64(&note, amount);
  }
  return only_news && note.size() == head_bytes ? "" : note;
}

bool VhostQuotas::OnNote(raft::NodeId from, std::string_view note) {
  if (!note.starts_with(kQuotaNotePrefix)) return false;
  base::Reader reader(note.substr(kQuotaNotePrefix.size()));
  const uint8_t extent = reader.Fixed8().value_or(kOnlyNews);
  if (extent == kPartOfUse) {
    context_.is_complete = false;
    const absl::MutexLock lock(&mutex_);
    last_notes_.erase(from);
  }
  const auto next = [&] { return std::min(reader.Varint64().value_or(0), kReportedNumberMax); };
  while (!reader.AtEnd()) {
    const std::shared_ptr<VhostQuota> quota = Find(reader.LengthPrefixed().value_or(""));
    QuotaReport report{.stored_bytes = next(), .memory_bytes = next(), .stored_in_memory = next()};
    for (uint64_t& amount : report.taken) amount = next();
    if (!reader.ok()) return true;
    if (quota != nullptr) quota->OnReport(from, report);
  }
  const absl::MutexLock lock(&mutex_);
  if (extent == kWholeUse) last_notes_[from] = context_.clock->Now();
  return true;
}

std::optional<base::MonotonicTime> VhostQuotas::LastNoteOf(raft::NodeId node) const {
  const absl::MutexLock lock(&mutex_);
  const auto found = last_notes_.find(node);
  return found == last_notes_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace warren::broker
