#include "broker/clients/queue_access.h"

#include <string>
#include <utility>

#include "broker/clients/room_for_lists.h"
#include "broker/ports/availability.h"
#include "broker/ports/stream_handle.h"
#include "broker/publishing/reply_to.h"

namespace warren::broker {
namespace {

Right RightFor(QueueUse::Kind use) {
  return use == QueueUse::Kind::kReading ? Right::kRead : Right::kWrite;
}

}  // namespace

QueueAccess::QueueAccess(ClientContext* client, uint16_t channel, Listener* listener)
    : client_(*client),
      listener_(*listener),
      cache_(&client->platform(), client->principal(), client->vhost(), client->client_id()),
      declarer_(client, &cache_),
      channel_(channel) {}

void QueueAccess::Stop() {
  lifetime_.End();
  cache_.Stop();
}

void QueueAccess::Report(const amqp::ReplyError& error) const {
  client_.platform().registry->OnChannelError(client_, channel_, error);
}

// ---- Permissions

bool QueueAccess::IsDecided(base::Callback<void()> retry) {
  if (!cache_.IsPending()) return true;
  cache_.WhenAnswered(std::move(retry));
  return false;
}

bool QueueAccess::Allows(const Topology& topology, QueueUse::Kind use, AccessCache::Kind kind,
                         std::string_view name) {
  return cache_.Allows(topology, RightFor(use), kind, name);
}

bool QueueAccess::MayDescribeQueue(const Topology& topology, std::string_view name) {
  return Allows(topology, QueueUse::Kind::kReading, AccessCache::Kind::kQueue, name) ||
         MayWriteQueue(topology, name);
}

bool QueueAccess::MayDescribeExchange(const Topology& topology, std::string_view name) {
  return Allows(topology, QueueUse::Kind::kReading, AccessCache::Kind::kExchange, name) ||
         MayWriteExchange(topology, name);
}

bool QueueAccess::MayWriteQueue(const Topology& topology, std::string_view name) {
  return Allows(topology, QueueUse::Kind::kWriting, AccessCache::Kind::kQueue, name);
}

bool QueueAccess::MayWriteExchange(const Topology& topology, std::string_view name) {
  return Allows(topology, QueueUse::Kind::kWriting, AccessCache::Kind::kExchange, name);
}

bool QueueAccess::MayDeleteQueue(const Topology& topology, std::string_view name) {
  return cache_.Allows(topology, Right::kConfigure, AccessCache::Kind::kQueue, name);
}

void QueueAccess::Require(Needs needs, base::Callback<void(Refusal)> done) {
  cache_.WhenDecided(
      [this, needs = std::move(needs)](const Topology& topology) { return Check(topology, needs); },
      std::move(done));
}

Refusal QueueAccess::Check(const Topology& topology, const Needs& needs) {
  for (const auto& [right, keys] : {std::pair(Right::kWrite, &needs.published_keys),
                                    std::pair(Right::kRead, &needs.bound_keys)}) {
    for (const std::string& key : *keys) {
      if (Refusal refusal = cache_.CheckRoute(topology, right, needs.exchange, key)) return refusal;
    }
  }
  for (const auto& [right, names] : {std::pair(Right::kRead, &needs.read_queues),
                                     std::pair(Right::kConfigure, &needs.deleted_queues)}) {
    for (const std::string& name : *names) {
      if (Refusal refusal = cache_.Check(topology, right, AccessCache::Kind::kQueue, name))
        return refusal;
    }
  }
  return std::nullopt;
}

// ---- Opening

Publisher::Sender QueueAccess::SenderFor(Counters* counters) {
  return {.platform = &client_.platform(),
          .client = &client_,
          .channel = channel_,
          .access = &cache_,
          .counters = counters,
          .route_steps = client_.route_steps(),
          .quota = client_.quota()};
}

void QueueAccess::FindTarget(std::string exchange, std::string queue, ResultFn<QueuePointer> done) {
  cache_.WhenDecided(
      [this, exchange = std::move(exchange),
       name = std::move(queue)](const Topology& topology) -> DirectoryResult<QueuePointer> {
        const std::string& vhost = client_.vhost();
        if (Refusal refusal = RefusalOf(FindExchangeToPublish(topology, vhost, exchange, &cache_)))
          return *std::move(refusal);
        if (name.empty() || IsReplyQueue(name)) return QueuePointer();
        const QueuePointer* const found = topology.FindVhost(vhost)->FindQueue(name);
        if (found == nullptr) return NoSuch("queue", name, vhost);
        return *found;
      },
      std::move(done));
}

const QueuePointer* QueueAccess::FindStream(const Topology& topology, std::string_view name) const {
  const VhostView* const vhost = topology.FindVhost(client_.vhost());
  return vhost == nullptr ? nullptr : vhost->FindStream(name);
}

std::optional<QueueAccess::OpenedStream> QueueAccess::OpenStream(std::string_view name,
                                                                 QueueUse::Kind kind,
                                                                 base::Callback<void()> retry) {
  const std::shared_ptr<const Topology> topology = client_.platform().topology();
  const Refusal refusal = cache_.Check(*topology, RightFor(kind), AccessCache::Kind::kQueue, name);
  if (!IsDecided(std::move(retry))) return std::nullopt;
  if (refusal) {
    Report(*refusal);
    return OpenedStream{.is_refused = true};
  }
  const QueuePointer* const stream = FindStream(*topology, name);
  if (stream == nullptr) return OpenedStream{};
  OnOpened();  // The check is posted, so it finds the use that the caller adds now.
  return OpenedStream{.handle = client_.platform().handles->Open(*stream)};
}

bool QueueAccess::MayStoreOffset(std::string_view reference) const {
  if (!IsLinkPosition(reference)) return true;
  Report(amqp::Refuse(amqp::ReplyCode::kAccessRefused,
                      "offset '" + std::string(reference) +
                          "' is the position of a link, and clients cannot change it"));
  return false;
}

Refusal QueueAccess::CheckRoomForOffset() const {
  const VhostQuota* const quota = client_.quota().get();
  if (quota == nullptr || quota->HasRoomForStreamName()) return std::nullopt;
  return amqp::Refuse(amqp::ReplyCode::kPreconditionFailed, quota->WhyStopped(Quota::kMemoryBytes));
}

// The node keeps the arguments as they were sent and decoded, and sends filters with each read.
DirectoryResult<QuotaCharge> QueueAccess::AdmitConsumer(const ConsumerSize& size) {
  constexpr uint64_t kConsumerBytes = 1024;
  constexpr uint64_t kCopies = 5;
  const uint64_t bytes = WithRoomForLists(
      client_,
      kConsumerBytes + kCopies * (size.argument_bytes + size.filters * sizeof(std::string)));
  Refusal refusal = client_.AdmitMemory(bytes, amqp::ReplyCode::kPreconditionFailed);
  if (!refusal && size.stores_offset) refusal = CheckRoomForOffset();
  if (refusal) return *std::move(refusal);
  return ChargeMemory(client_.quota(), bytes);
}

DirectoryResult<QuotaCharge> QueueAccess::AdmitUse(uint64_t bytes) {
  bytes = WithRoomForLists(client_, bytes);
  if (Refusal refusal = client_.AdmitMemory(bytes, amqp::ReplyCode::kPreconditionFailed))
    return *std::move(refusal);
  return ChargeMemory(client_.quota(), bytes);
}

// ---- Revoking

void QueueAccess::CheckUses() {
  has_missed_check_ = listener_.IsOpening() || cache_.IsPending();
  if (listener_.ListUses().empty()) return;
  // Answers that are on their way may be older than the change.
  if (cache_.IsPending()) return CheckUsesLater();
  cache_.WhenDecided(
      [this](const Topology& topology) {
        std::vector<QueueUse> uses = listener_.ListUses();
        std::erase_if(uses, [&](const QueueUse& use) {
          return Allows(topology, use.kind, AccessCache::Kind::kQueue, use.queue->name);
        });
        return uses;
      },
      [this](const std::vector<QueueUse>& revoked) { listener_.OnRevoked(revoked); });
}

void QueueAccess::OnOpened() {
  if (std::exchange(has_missed_check_, false)) CheckUsesLater();
}

void QueueAccess::CheckUsesLater() {
  if (std::exchange(checks_later_, true)) return;
  auto check = lifetime_.Guard([this] {
    checks_later_ = false;
    CheckUses();
  });
  if (!cache_.IsPending()) return client_.platform().post(std::move(check));
  cache_.WhenAnswered([this, check]() mutable { client_.platform().post(std::move(check)); });
}

}  // namespace warren::broker
