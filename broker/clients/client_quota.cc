// ClientContext: charges a client to its vhost, and makes it wait for the vhost's quotas.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "broker/clients/client_channel.h"
#include "broker/clients/client_context.h"
#include "broker/limits/vhost_quotas.h"

namespace warren::broker {
namespace {

// A short wait lets tokens collect for many messages. A long one must notice changed quotas.
constexpr absl::Duration kQuotaRetryMin = absl::Milliseconds(5);
constexpr absl::Duration kQuotaRetryMax = absl::Milliseconds(250);
// A client is not told about shorter waits, because some libraries then stop or disconnect.
constexpr absl::Duration kUntoldWaitMax = absl::Seconds(2);
// A connection is delayed by its vhost's rate, but not until its client gives up.
constexpr absl::Duration kConnectionDelayMax = absl::Seconds(3);

}  // namespace

bool ClientContext::Consumes() const {
  return std::ranges::any_of(channels_, [](const auto& each) { return each.second->Consumes(); });
}

Refusal ClientContext::AdmitMemory(uint64_t bytes, amqp::ReplyCode code) const {
  constexpr uint64_t kBytesDuringAlarmMax = 64 << 10;  // Ordinary consumers need far less.
  if (quota_ == nullptr || protocol_.is_request) return std::nullopt;
  if (bytes > kBytesDuringAlarmMax && platform_.quotas->context().has_memory_alarm)
    return amqp::Refuse(code, "the node is low on memory; use smaller arguments, or try later");
  if (quota_->AdmitsMemory(bytes)) return std::nullopt;
  return amqp::Refuse(code, quota_->WhyStopped(Quota::kMemoryBytes));
}

uint64_t ClientContext::MemoryOfConnection() const {
  constexpr uint64_t kPlainBytes = 3 << 10;
  constexpr uint64_t kTlsBytes = 32 << 10;
  return (peer_.tls ? kTlsBytes : kPlainBytes) + Describe().client_properties.bytes().size();
}

// ---- Waiting ------------------------------------------------------------------------------------

void ClientContext::RetryAfter(const QuotaWait& wait, base::Callback<void()> retry) {
  if (is_leaving_) return;
  ++quota_waits_;
  platform_.post_after(std::clamp(wait.time, kQuotaRetryMin, kQuotaRetryMax),
                       lifetime_.Guard([this, retry = std::move(retry)]() mutable {
                         --quota_waits_;
                         retry();
                       }));
}

void ClientContext::AwaitQuota(const QuotaWait& wait, base::Callback<void()> retry) {
  if (wait.time > kUntoldWaitMax) NoteAtQuota(wait);
  RetryAfter(wait, std::move(retry));
}

void ClientContext::AwaitRate(const RateDemand& demand, absl::Duration wait_max,
                              base::Callback<void(Refusal)> done, RateTurn turn) {
  if (quota_ == nullptr) return done(std::nullopt);
  QuotaWait wait = turn.version == 0 ? quota_->DelayOf(demand) : QuotaWait();
  const bool is_too_long = wait.time > wait_max;
  if (!is_too_long) wait = quota_->Await(demand, &turn);
  if (is_too_long || wait.is_endless())
    return done(amqp::Refuse(amqp::ReplyCode::kPreconditionFailed, quota_->WhyStopped(wait.cause)));
  if (!wait) return done(std::nullopt);
  RetryAfter(wait, [this, demand, wait_max, done = std::move(done), turn]() mutable {
    AwaitRate(demand, wait_max, std::move(done), turn);
  });
}

void ClientContext::AwaitConnectionRate(const std::string& vhost,
                                        base::Callback<void(Refusal)> done) {
  if (platform_.quotas == nullptr || protocol_.is_request) return done(std::nullopt);
  quota_ = platform_.quotas->Find(vhost);
  is_logging_in_ = true;
  AwaitRate(ConnectionDemand(), kConnectionDelayMax,
            [this, vhost, done = std::move(done)](const Refusal& refusal) mutable {
              is_logging_in_ = false;
              Wake();
              done(refusal ? RefuseForLimit(vhost, quota_->WhyStopped(Quota::kConnectionRate))
                           : std::nullopt);
            });
}

void ClientContext::NoteAtQuota(const QuotaWait& wait) {
  if (is_leaving_) return;
  const bool is_new = !at_quota_;
  at_quota_ = AtQuota{.until = platform_.now() + 2 * kQuotaRetryMax, .demand = wait.demand};
  if (!is_new) return;
  Announce(quota_->WhyStopped(wait.cause));
  CheckQuota();
}

void ClientContext::CheckQuota() {
  const Overdraft overdraft = Consumes() ? Overdraft::kConsumer : Overdraft::kNone;
  if (platform_.now() < at_quota_->until || !quota_->HasRoomFor(at_quota_->demand, overdraft))
    return platform_.post_after(kQuotaRetryMax, lifetime_.Guard([this] { CheckQuota(); }));
  at_quota_.reset();
  MaybeUnblock();
}

}  // namespace warren::broker
