#include "broker/dead_letters/dead_letter_publisher.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "broker/dead_letters/waiting_queue.h"
#include "broker/limits/fan_out.h"
#include "broker/limits/message_memory.h"
#include "replication/protocol/versions.h"

namespace warren::broker {
namespace {

using replication::PublishOutcome;

void Add(std::vector<queue::KeyRange>& ranges, queue::OrderKey key) {
  if (!ranges.empty() && ranges.back().last + 1 == key) {
    ranges.back().last = key;
  } else {
    ranges.push_back({.first = key, .last = key});
  }
}

// Returns whether a restore may still add the dead-letter exchange, which is missing.
bool AwaitsDeadLetterExchange(const Topology& topology, const cluster::Queue& source) {
  using Kind = cluster::UnfinishedRestore::Route::Kind;
  bool awaits = false;
  topology.ForEachRestore([&](const cluster::UnfinishedRestore& each) {
    awaits = awaits || each.routes.contains({source.vhost}) ||
             each.routes.contains({source.vhost, Kind::kExchange, source.dead_letter.exchange});
  });
  return awaits;
}

// `is_incomplete`: the route lacks bindings. Queues that the restore has not added continue to use
// such a route, as publishers do, if it leads anywhere.
bool MustAwaitRestore(const Topology& topology, const cluster::Queue& source,
                      const RoutingResult& routed, bool is_incomplete) {
  if (!topology.HasRestores()) return false;
  bool is_restored = false;
  topology.ForEachRestore([&](const cluster::UnfinishedRestore& each) {
    is_restored = is_restored || each.HasAdded(source);
  });
  if (is_incomplete && (is_restored || routed.queue_count() == 0)) return true;
  return std::ranges::any_of(routed.copies, [&](const RoutedMessage& copy) {
    return std::ranges::any_of(copy.queues, [&](auto to) {
      return (*to)->copy_of.has_value() || topology.IsCatchingUp(**to);
    });
  });
}

bool IsAtMostOnce(const cluster::Queue* queue) {
  return queue != nullptr && queue->config.dead_letter != queue::DeadLetterStrategy::kAtLeastOnce;
}

// The targets may still be copies. This node may not know of the promotion yet, but a copy has no
// letters, unless it is a former queue of this site that still runs as one.
bool IsBeingTakenOver(const cluster::Site& site, const cluster::Queue& source) {
  if (site.role != cluster::SiteRole::kStandby) return site.role == cluster::SiteRole::kTakingOver;
  return source.copy_of && (!source.kept || site.switchover_timeout != 0);
}

// A switchover would have to wait for the copy of each new waiting queue.
bool ShouldTakeLettersBack(const Topology& topology, const cluster::Queue& source) {
  return topology.site().role == cluster::SiteRole::kHandingOver && source.is_on_disk() &&
         !source.owner && !IsDeleted(source, topology);
}

// Requires: `deaths` has the latest death.
bool HasDiedBefore(const queue::Deaths& deaths) {
  return deaths.entries().size() > 1 || deaths.entries().front().count > 1;
}

// Returns whether the message has died twice in a row without the help of a consumer.
bool HasDiedTwiceAlone(const queue::Deaths& deaths) {
  const std::vector<queue::Death>& all = deaths.entries();
  return all.size() > 1 && all[0].reason != queue::DeathReason::kRejected &&
         all[1].reason != queue::DeathReason::kRejected;
}

std::vector<QueuePointer> TargetsOf(const RoutingResult& routed) {
  std::vector<QueuePointer> targets;
  for (const RoutedMessage& copy : routed.copies) {
    for (const QueuePointer* const each : copy.queues) targets.push_back(*each);
  }
  return targets;
}

queue::NewMessage NewMessageOf(const Message& stored, const amqp::PropertiesView& properties) {
  queue::NewMessage message;
  message.size = stored.size();
  message.persistent = properties.delivery_mode() == amqp::kPersistent;
  message.priority = properties.priority();
  return message;
}

void LogTooExpensive(const base::Logger& logger, const cluster::Queue& queue) {
  logger.Warning("dead_letter.too_expensive_to_route", {{"queue", queue.name},
                                                        {"vhost", queue.vhost},
                                                        {"exchange", queue.dead_letter.exchange},
                                                        {"steps_max", kRouteStepsMax}});
}

// Skips cycles. The copy of a standby gets the dead letter from the active site.
void SkipTargets(const queue::Deaths& deaths, queue::DeathReason reason, const Topology& topology,
                 RoutingResult* routed) {
  const auto is_skipped = [&](const QueuePointer* target) {
    return deaths.IsCycle((*target)->name, reason) ||
           ((*target)->copy_of && topology.site().role == cluster::SiteRole::kStandby);
  };
  for (RoutedMessage& copy : routed->copies) {
    copy.queues.erase(std::remove_if(copy.queues.begin(), copy.queues.end(), is_skipped),
                      copy.queues.end());
  }
}

// A fanout finds its targets without any step. In a switchover, an ordinary one must not count as
// slow, because letters that are put aside lose their order.
uint64_t StepsOf(const RoutingResult& routed, const cluster::Site& site) {
  constexpr uint64_t kStepsPerCopy = 100;
  const size_t free_copies = site.role == cluster::SiteRole::kHandingOver ? 100 : 1;
  return routed.steps + kStepsPerCopy * (std::max(routed.queue_count(), free_copies) - free_copies);
}

struct Growth {
  StoreDemand demand;
  bool only_moves = false;
};

Growth GrowthOf(const cluster::Queue& source, size_t bytes, const RoutingResult& routed) {
  StoreDemand demand;
  for (const RoutedMessage& copy : routed.copies) {
    for (const QueuePointer* const each : copy.queues)
      demand += DemandIn(**each, copy.content.size());
  }
  const bool enters_memory = demand.in_memory > 0 && source.is_on_disk();
  const StoreDemand freed = DemandIn(source, bytes);
  demand.bytes -= std::min(demand.bytes, freed.bytes);
  demand.in_memory -= std::min(demand.in_memory, freed.in_memory);
  demand.in_memory += (routed.queue_count() - 1) * kMemoryPerMessage;
  return {.demand = demand, .only_moves = routed.queue_count() == 1 && !enters_memory};
}

// The messages of a node that is down or starting do not count, but they return.
bool IsRoomUnknown(const VhostQuota& quota) {
  const QuotaUse stored = quota.Describe()[static_cast<size_t>(Quota::kStoredBytes)];
  return stored.limit && !stored.used;
}

// `quota` may be null.
bool FitsForIdleConsumer(const std::shared_ptr<VhostQuota>& quota, const cluster::Queue& source,
                         size_t bytes, const RoutingResult& routed) {
  return quota != nullptr && IsWaitingQueue(source) &&
         FitsReserve(*quota, GrowthOf(source, bytes, routed).demand, LetterReserve::kIdleConsumer);
}

}  // namespace

void DeadLetterPublisher::Begin(Platform platform) {
  platform_ = std::move(platform);
  targets_ = TargetPoll(
      {.directory = platform_.directory, .now = platform_.now, .retry = [this](GroupId source) {
         to_retry_.insert(source);
         WakeUp();
       }});
  sender_.Begin({.handles = platform_.handles,
                 .publisher = this,
                 .now = platform_.now,
                 .keep_until_measured = platform_.keep_until_measured});
  begun_ = true;
}

bool DeadLetterPublisher::HasRoom() const {
  if (!begun_ || ExceedsShare(held_bytes_)) return false;
  if (*reserved_bytes_ + sender_.CountSentBytes() >= kMovingBytesMax) return false;
  const size_t bytes = letter_bytes_ + letters_.size() * sizeof(Letter) + sender_.waiting_bytes();
  return bytes < kRoomBytes || bytes - sender_.CountStuckBytes() < kRoomBytes;
}

std::shared_ptr<void> DeadLetterPublisher::Reserve(uint64_t bytes) {
  *reserved_bytes_ += bytes;
  return {reserved_bytes_.get(),
          [reserved = reserved_bytes_, bytes](void*) { *reserved -= bytes; }};
}

bool DeadLetterPublisher::IsBusy() const {
  return !letters_.empty() || !parked_.empty() || sender_.IsBusy();
}

bool DeadLetterPublisher::ExceedsShare(size_t bytes) const {
  if (bytes <= kRoomBytes) return false;
  if (platform_.delayed_bytes_of_shard)
    bytes += platform_.delayed_bytes_of_shard() - delayed_bytes();
  return bytes > kWaitingBytesMax;
}

void DeadLetterPublisher::Take(GroupId group,
                               std::span<const replication::DeadLetterWithContent> letters) {
  const QueuePointer source = platform_.find_queue(group);
  for (const auto& each : letters) {
    letters_.push_back(
        {.group = group, .source = source, .dead = each, .answer_count = targets_.answer_count()});
    letter_bytes_ += each.content.size();
  }
  WakeUp();
}

void DeadLetterPublisher::OnRestoreProgress() {
  if (held_.empty()) return;
  for (const auto& [source, line] : held_) to_retry_.insert(source);
  WakeUp();
}

void DeadLetterPublisher::OnVhostDeleted(const std::string& vhost) {
  const auto forget = [&vhost](Letter& letter) {
    if (letter.source != nullptr && letter.source->vhost == vhost) letter.source = nullptr;
  };
  std::ranges::for_each(letters_, forget);
  for (auto& [source, line] : held_) std::ranges::for_each(line, forget);
}

// Tries only the first letter. The others precede all that have arrived since.
void DeadLetterPublisher::RetryHeld(GroupId source) {
  const auto held = held_.find(source);
  if (held == held_.end() || !Publish(held->second.front())) return;
  std::vector<Letter>& line = held->second;
  size_t bytes = 0;
  for (const Letter& letter : line) bytes += letter.dead.content.size();
  held_bytes_ -= bytes;
  letter_bytes_ += bytes - line.front().dead.content.size();
  letters_.insert(letters_.begin(), std::make_move_iterator(line.begin() + 1),
                  std::make_move_iterator(line.end()));
  held_.erase(held);
}

void DeadLetterPublisher::WakeUp() {
  if (std::exchange(woken_, true)) return;
  platform_.defer([this] {
    woken_ = false;
    Run();
  });
}

// Publishes the letters that have arrived before this turn. New dead letters that result from them
// wait for the next turn. If routing takes long, the remaining letters wait, too, because the shard
// must serve its connections.
void DeadLetterPublisher::Run() {
  route_steps_ = 0;
  while (!to_retry_.empty() && route_steps_ <= kRouteStepsPerTurn)
    RetryHeld(to_retry_.extract(to_retry_.begin()).value());
  // A tenant must not prevent a switchover by letters that are slow to route. If only a few fit
  // into a turn, the others wait as for a quota, and the new site routes them.
  constexpr size_t kSlowLettersPerTurn = 100;
  const bool hands_over = platform_.topology()->site().role == cluster::SiteRole::kHandingOver;
  size_t routed = 0;
  for (size_t left = letters_.size(); left > 0; --left) {
    if (route_steps_ <= kRouteStepsPerTurn) {
      ++routed;
    } else if (const QueuePointer& source = letters_.front().source;
               !hands_over || routed > kSlowLettersPerTurn || !source || !QuotaOf(*source)) {
      break;
    }
    Letter letter = std::move(letters_.front());
    letters_.pop_front();
    letter_bytes_ -= letter.dead.content.size();
    if (!held_.contains(letter.group) && Publish(letter)) continue;
    held_bytes_ += letter.dead.content.size();
    held_[letter.group].push_back(std::move(letter));
  }
  if (letters_.empty() && to_retry_.empty()) {
    targets_.Trim();
  } else {
    WakeUp();
  }
  SendAnswers();
}

// ---- Publishing a letter ----------------------------------------------------------------------

bool DeadLetterPublisher::Publish(const Letter& letter) {
  const bool is_kept = letter.dead.letter.confirm;
  // The new site publishes it. Otherwise that site could get it in both queues. And the source
  // could not become the copy, because it would lack a message that its successor has.
  const cluster::Site& site = platform_.topology()->site();
  QueuePointer queue = platform_.find_queue(letter.group);
  if (queue == nullptr) queue = letter.source;
  if (!is_kept && queue != nullptr && IsBeingTakenOver(site, *queue)) return false;
  const bool hands_over = site.role == cluster::SiteRole::kHandingOver;
  // A held letter would stop the at-most-once letters behind it, for which a switchover waits.
  const bool is_in_the_way = hands_over && IsAtMostOnce(queue.get()) && !IsWaitingQueue(*queue);
  if (is_kept && !is_in_the_way && (hands_over || site.HasHandedOver())) return false;
  if (is_kept && (is_in_the_way || site.role == cluster::SiteRole::kStandby)) {
    Answer(letter.group, letter.dead.letter.key, false);
    return true;
  }
  Routed routed = Routed::kNowhere;
  queue::Fate fate = queue::Fate::kUnroutable;
  if (queue != nullptr && IsMixed(*queue)) {
    cluster::Queue with_route = *queue;
    if (std::optional<base::Bytes> content = UnpackRoute(letter.dead.content, &with_route)) {
      Letter unpacked = letter;
      unpacked.dead.content = *std::move(content);
      routed = Route(unpacked, with_route, &fate);
    }
  } else if (queue != nullptr) {
    routed = Route(letter, *queue, &fate);
  }
  if (routed == Routed::kHeld) return false;
  if (routed == Routed::kPutAside) {
    PutAside(letter, queue);
    if (!is_kept) ReportFate(letter.group, queue::Fate::kDeadLettered);  // To its waiting queue.
    return true;
  }
  // A queue with at-most-once keeps only the letters that wait for a quota. They too stay until
  // their targets have answered, but not if there is no target.
  const bool stays = is_kept && (routed == Routed::kSent || !IsAtMostOnce(queue.get()));
  // With confirms, a letter may be published several times, so it is counted when confirmed.
  const queue::DeathReason reason = letter.dead.letter.reason;
  if (!stays && queue != nullptr) CountDeath(*queue, reason, /*is_kept=*/false);
  if (routed == Routed::kSent) return true;
  ++platform_.counters->dead_letters_unroutable;
  if (is_kept) Answer(letter.group, letter.dead.letter.key, !stays);
  if (stays || queue == nullptr) return true;
  ReportFate(letter.group, fate);
  const LetterSource source = SourceOfLettersIn(*queue);
  const LossSite lost{.vhost = queue->vhost,
                      .reason = LossReasonOf(reason),
                      .queue = source.name,
                      .detail = NameOf(fate)};
  if (platform_.losses->Count(lost, 1) > 0 && !IsMixed(*queue))
    platform_.losses->NameStored(lost, letter.dead.content);
  return true;
}

void DeadLetterPublisher::CountDeath(const cluster::Queue& queue, queue::DeathReason reason,
                                     bool is_kept) const {
  using Strategy = queue::DeadLetterStrategy;
  const bool is_once = !is_kept || IsAtMostOnce(&queue);
  platform_.losses->CountDeaths(queue, is_once ? Strategy::kAtMostOnce : Strategy::kAtLeastOnce,
                                reason, 1);
}

// A retry loop without a limit would otherwise look like work.
void DeadLetterPublisher::NoteRetries(const cluster::Queue& queue, const Dead& dead) const {
  constexpr uint64_t kManyDeaths = 10;
  if (dead.deaths.entries().empty()) return;
  const queue::Death& latest = dead.deaths.entries().front();
  if (latest.reason == queue::DeathReason::kExpired || latest.count < kManyDeaths) return;
  platform_.losses->Note({queue.vhost, Recurrences::kRetryRing, latest.queue}, 1,
                         absl::StrCat(latest.count));
}

DeadLetterPublisher::Routed DeadLetterPublisher::Route(const Letter& letter,
                                                       const cluster::Queue& queue,
                                                       queue::Fate* fate) {
  const std::shared_ptr<const Topology> topology = platform_.topology();
  const VhostView* const vhost = topology->FindVhost(queue.vhost);
  *fate = queue.dead_letter.enabled ? queue::Fate::kMissingExchange : queue::Fate::kNoExchange;
  if (vhost == nullptr || !queue.dead_letter.enabled) return Routed::kNowhere;
  const ExchangeView* const exchange = vhost->FindExchange(queue.dead_letter.exchange);
  if (exchange == nullptr)
    return AwaitsDeadLetterExchange(*topology, queue) ? Routed::kHeld : Routed::kNowhere;
  *fate = queue::Fate::kUnroutable;
  const auto stored = Message::Parse(letter.dead.content);
  if (!stored.ok()) return Routed::kNowhere;
  if (route_steps_ > kRouteStepsPerTurn) return Routed::kPutAside;  // See Run().

  const Dead dead = AddDeath(letter, queue, *stored);
  const std::string encoded = dead.properties.Encode();
  const auto properties = amqp::PropertiesView::Parse(encoded);
  if (!properties.ok()) return Routed::kNowhere;
  const std::vector<std::string_view> keys(dead.keys.begin(), dead.keys.end());
  const std::string blind_keys = JoinKeys(dead.blind_keys);
  const queue::NewMessage message = NewMessageOf(*stored, *properties);
  NoteRetries(queue, dead);
  RoutingResult routed = platform_.router->Route(*topology, *vhost, *exchange,
                                                 {.head = {.exchange = exchange->record().name,
                                                           .routing_key = dead.routing_key,
                                                           .properties = encoded,
                                                           .has_deaths = true,
                                                           .blind_keys = blind_keys,
                                                           .envelope = stored->envelope()},
                                                  .keys = keys,
                                                  .properties = *properties,
                                                  .body = base::BytesChain(stored->body()),
                                                  .message = message,
                                                  .was_routed = IsWaitingQueue(queue)});
  route_steps_ += StepsOf(routed, topology->site());
  // Letters with targets are charged when they are sent.
  if (const uint64_t cost = CountAsMessages(0, routed.steps);
      cost > 1 && routed.queue_count() == 0) {
    if (const std::shared_ptr<VhostQuota> quota = QuotaOf(queue))
      quota->Charge(MessageDemand(cost, 0));
  }
  if (routed.IsTooExpensive()) {
    LogTooExpensive(platform_.logger, queue);
    return Routed::kNowhere;
  }
  if (routed.queue_count() > 0) *fate = queue::Fate::kCycle;
  SkipTargets(dead.deaths, letter.dead.letter.reason, *topology, &routed);
  if (MustAwaitRestore(*topology, queue, routed, topology->AwaitsRestore(*vhost, *exchange, keys)))
    return Routed::kHeld;
  if (routed.queue_count() == 0) return Routed::kNowhere;
  const bool multiplies = routed.queue_count() > 1;
  const bool is_chained = HasDiedTwiceAlone(dead.deaths);
  if ((multiplies || is_chained) && HasDelayedSwitchover(*topology) &&
      topology->settings().protocol >= replication::kProtocolTenants)
    return Routed::kPutAside;
  const bool is_wide = CountAsMessages(routed.queue_count(), routed.steps) > 1 ||
                       (multiplies && HasDiedBefore(dead.deaths));
  return is_wide || is_chained ? SendWithinRates(letter, queue, routed)
                               : SendWithinQuota(letter, queue, routed);
}

// Letters that multiply or die again could prevent a switchover, for all vhosts. After a while,
// they are put aside, and the new site routes them.
bool DeadLetterPublisher::HasDelayedSwitchover(const Topology& topology) {
  constexpr absl::Duration kGrace = absl::Seconds(2);
  const cluster::Site& site = topology.site();
  if (site.role != cluster::SiteRole::kHandingOver) return false;
  if (std::exchange(switchover_version_, site.version) != site.version)
    switchover_seen_at_ = platform_.now();
  return platform_.now() - switchover_seen_at_ > kGrace;
}

// A wide dead-letter exchange, or queues that dead-letter into each other, can make millions of
// copies and store few of them at a time. So these copies count as published.
DeadLetterPublisher::Routed DeadLetterPublisher::SendWithinRates(const Letter& letter,
                                                                 const cluster::Queue& source,
                                                                 const RoutingResult& routed) {
  const std::shared_ptr<VhostQuota> quota = QuotaOf(source);
  if (quota != nullptr && quota->IsFarBeyondRates()) return Routed::kPutAside;
  const uint64_t tickets_before = last_ticket_;
  const Routed result = SendWithinQuota(letter, source, routed);
  if (quota == nullptr || last_ticket_ == tickets_before) return result;
  const uint64_t messages = CountAsMessages(routed.queue_count(), routed.steps);
  quota->Charge(MessageDemand(messages, messages * letter.dead.content.size()));
  return result;
}

DeadLetterPublisher::Routed DeadLetterPublisher::SendWithinQuota(const Letter& letter,
                                                                 const cluster::Queue& source,
                                                                 const RoutingResult& routed) {
  const bool is_kept = letter.dead.letter.confirm;
  const bool fits = FitsQuota(letter, source, routed);
  const bool has_waited = is_kept && IsAtMostOnce(&source) && platform_.quotas != nullptr;
  if (fits && !has_waited) {
    SendAll(letter, routed);
    return Routed::kSent;
  }
  const size_t bytes = letter.dead.content.size();
  if (!fits && !(is_kept && FitsForIdleConsumer(QuotaOf(source), source, bytes, routed)))
    return Routed::kPutAside;
  // While one target is unavailable, the others would get a copy with each attempt.
  const auto targets = targets_.Poll(letter.group, TargetsOf(routed), letter.answer_count);
  // Targets that do not answer must not stop the dead letters of other queues; see HasRoom().
  if (!targets && (held_bytes_ < kWaitingBytesMax / 2 || held_.contains(letter.group)))
    return Routed::kHeld;
  if (targets && targets->are_available && (fits || targets->has_idle_consumer)) {
    SendAll(letter, routed);
  } else {
    Answer(letter.group, letter.dead.letter.key, false);
  }
  return Routed::kSent;
}

// No quota stops a standby.
std::shared_ptr<VhostQuota> DeadLetterPublisher::QuotaOf(const cluster::Queue& queue) const {
  auto quota = platform_.quotas == nullptr ? nullptr : platform_.quotas->Find(queue.vhost);
  if (quota == nullptr || !quota->limits_publishers()) return nullptr;
  const cluster::Site& site = platform_.topology()->site();
  return site.ServesClients() || site.role == cluster::SiteRole::kHandingOver ? quota : nullptr;
}

// Otherwise a client could multiply its messages without end.
bool DeadLetterPublisher::FitsQuota(const Letter& letter, const cluster::Queue& source,
                                    const RoutingResult& routed) const {
  const std::shared_ptr<VhostQuota> quota = QuotaOf(source);
  if (quota == nullptr) return true;
  const auto [demand, only_moves] = GrowthOf(source, letter.dead.content.size(), routed);
  // A chain of queues could make a small message a thousand times as large, by its x-death.
  if (only_moves) {
    return !quota->IsFarBeyondRoom(demand) ||
           (IsWaitingQueue(source) && FitsReserve(*quota, demand, LetterReserve::kMove));
  }
  if (IsWaitingQueue(source) && IsRoomUnknown(*quota)) return false;
  QuotaCharge ignored;  // Send() charges each copy.
  return !quota->Reserve(demand, Overdraft::kDeadLetters, &ignored);
}

// The wait has no limit, so the letter must not be in memory only.
void DeadLetterPublisher::PutAside(const Letter& letter, const QueuePointer& source) {
  const std::shared_ptr<const Topology> topology = platform_.topology();
  if (topology->FindVhost(source->vhost) == nullptr) return;  // It was deleted since Route().
  const queue::DeadLetter& dead = letter.dead.letter;
  const bool has_arrived = IsWaitingQueue(*source);
  if (has_arrived && dead.confirm) return Answer(letter.group, dead.key, false);
  const auto stored = Message::Parse(letter.dead.content);  // Route() has checked it.
  Copy copy{.ticket = PublishTicket(++last_ticket_),
            .message = {},
            .content = base::BytesChain(letter.dead.content)};
  copy.message.size = stored->size();
  copy.message.persistent = stored->DecodeProperties().delivery_mode == amqp::kPersistent;
  copy.message.death = dead.reason;
  if (has_arrived) return Send(source, std::move(copy));
  if (dead.confirm) {
    unconfirmed_[++last_letter_] = {
        .group = letter.group, .key = dead.key, .copies = 1, .is_counted = false};
    letter_of_[last_ticket_] = last_letter_;
  }
  cluster::DeclareQueue declaration = WaitingQueueOf(*source, *topology);
  const QueuePointer* const waiting =
      topology->FindVhost(source->vhost)->FindQueue(declaration.name);
  if (waiting != nullptr && !parked_.contains(letter.group))
    return SendAside(source, waiting, std::move(copy));
  if (!parked_.contains(letter.group) && ShouldTakeLettersBack(*topology, *source)) {
    platform_.logger.Info("dead_letter.returned",
                          {{"queue", source->name}, {"vhost", source->vhost}});
    return Return(source, std::move(copy));
  }
  held_bytes_ += copy.content.size();
  copy.charge =
      ChargeSent(QuotaOf(*source), {.bytes = copy.content.size(), .in_memory = kMemoryPerMessage});
  std::vector<Copy>& parked = parked_[letter.group];
  parked.push_back(std::move(copy));
  if (parked.size() > 1) return;
  platform_.directory->DeclareQueue(std::move(declaration),
                                    [this, source](const DirectoryResult<QueueDeclared>& result) {
                                      OnWaitingQueue(source, result);
                                    });
}

void DeadLetterPublisher::OnWaitingQueue(const QueuePointer& source,
                                         const DirectoryResult<QueueDeclared>& result) {
  // The catalog may have the queue although its leader has not answered in time.
  const std::shared_ptr<const Topology> topology = platform_.topology();
  const VhostView* const vhost = topology->FindVhost(source->vhost);
  const auto* const declared = std::get_if<QueueDeclared>(&result);
  const QueuePointer* waiting = declared == nullptr ? nullptr : &declared->queue;
  if (waiting == nullptr && vhost != nullptr)
    waiting = vhost->FindQueue(WaitingQueueOf(*source, *topology).name);
  auto parked = parked_.extract(source->group);
  for (Copy& copy : parked.mapped()) {
    held_bytes_ -= copy.content.size();
    SendAside(source, waiting, std::move(copy));
  }
}

void DeadLetterPublisher::SendAside(const QueuePointer& source, const QueuePointer* waiting,
                                    Copy copy) {
  if (waiting != nullptr && TakesLettersOf(**waiting, *source)) {
    if (IsMixed(**waiting)) copy.content = PackWithRoute(*source, copy.content);
    return Send(*waiting, std::move(copy));
  }
  platform_.logger.Warning("dead_letter.at_risk",
                           {{"queue", source->name}, {"vhost", source->vhost}});
  Return(source, std::move(copy));
}

void DeadLetterPublisher::Return(const QueuePointer& source, Copy copy) {
  if (!Resolve(copy.ticket, Result::kRefused)) Send(source, std::move(copy));
}

Dead DeadLetterPublisher::AddDeath(const Letter& letter, const cluster::Queue& queue,
                                   const Message& stored) const {
  const LetterSource source = SourceOfLettersIn(queue);
  return Die({.queue = source.name,
              .reason = letter.dead.letter.reason,
              .now = platform_.wall_now(),
              .exchange = stored.exchange(),
              .routing_key = stored.routing_key(),
              .new_routing_key = source.routing_key,
              .blind_keys = stored.BlindKeys(),
              .deaths_are_ours = stored.has_deaths()},
             stored.DecodeProperties());
}

// ---- Copies -------------------------------------------------------------------------------------

void DeadLetterPublisher::SendAll(const Letter& letter, const RoutingResult& routed) {
  Unconfirmed pending{.group = letter.group,
                      .key = letter.dead.letter.key,
                      .reason = letter.dead.letter.reason,
                      .copies = static_cast<uint32_t>(routed.queue_count()),
                      .is_kept = letter.dead.letter.confirm,
                      .first_ticket = last_ticket_ + 1};
  ServedTargets::Targets served;
  if (pending.is_kept && (pending.copies > 1 || served_.Has(pending.group, pending.key))) {
    pending.digest = absl::HashOf(letter.dead.content.view());
    const ServedTargets::Letter id{pending.group, pending.key, pending.digest};
    if (served_.MustWait(id, platform_.now())) return Answer(pending.group, pending.key, false);
    served = served_.Find(id);
    std::ranges::sort(served);
    for (const QueuePointer& target : TargetsOf(routed)) pending.targets.push_back(target->group);
  }
  unconfirmed_[++last_letter_] = std::move(pending);
  const bool marks = platform_.topology()->settings().protocol >= replication::kProtocolBalances;
  for (const RoutedMessage& copy : routed.copies) {
    queue::NewMessage message = copy.message;
    message.is_dead_letter = marks && message.delay == 0;
    for (const QueuePointer* target : copy.queues) {
      const PublishTicket ticket(++last_ticket_);
      letter_of_[last_ticket_] = last_letter_;
      if (std::ranges::binary_search(served, (*target)->group)) {
        Resolve(ticket, Result::kConfirmed);
      } else {
        Send(*target, {.ticket = ticket, .message = message, .content = copy.content});
      }
    }
  }
}

void DeadLetterPublisher::Send(const QueuePointer& target, Copy copy) {
  const bool overflows =
      sender_.IsStuck(target->group) && ExceedsShare(sender_.waiting_bytes() + copy.content.size());
  if (!overflows) return sender_.Send(target, std::move(copy), QuotaOf(*target));
  if (!Resolve(copy.ticket, Result::kRefused)) Drop(*target, 1);
}

bool DeadLetterPublisher::MovesProtected(PublishTicket first, PublishTicket last) const {
  if (letter_of_.empty()) return false;
  for (PublishTicket ticket = first; ticket <= last; ticket = ticket + 1) {
    const auto number = letter_of_.find(ticket.value());
    if (number == letter_of_.end()) continue;
    const auto letter = unconfirmed_.find(number->second);
    if (letter == unconfirmed_.end() || !letter->second.is_kept) continue;
    const auto source = platform_.find_queue(letter->second.group);
    if (source != nullptr && SourceOfLettersIn(*source).is_protected) return true;
  }
  return false;
}

void DeadLetterPublisher::Drop(const cluster::Queue& target, uint64_t letters) {
  platform_.counters->dead_letters_unroutable += letters;
  platform_.logger.Warning(
      "dead_letter.dropped",
      {{"queue", target.name}, {"vhost", target.vhost}, {"messages", letters}});
}

bool DeadLetterPublisher::Resolve(PublishTicket ticket, Result result) {
  const auto letter = letter_of_.extract(ticket.value());
  if (letter.empty()) return false;
  const auto found = unconfirmed_.find(letter.mapped());
  if (found == unconfirmed_.end()) return true;
  Unconfirmed& pending = found->second;
  if (result == Result::kRefused || result == Result::kUnknown) {
    pending.failed = true;
    if (!pending.targets.empty())
      pending.failed_targets.insert(pending.targets[ticket.value() - pending.first_ticket]);
  }
  pending.is_refused |= result == Result::kRefused || result == Result::kDropped;
  pending.is_unknown |= result == Result::kUnknown;
  if (--pending.copies > 0) return pending.is_kept;
  Unconfirmed done = std::move(pending);
  unconfirmed_.erase(found);
  if (!done.targets.empty()) {
    std::erase_if(done.targets, [&done](GroupId each) {
      return !done.failed || done.failed_targets.contains(each);
    });
    served_.Put({done.group, done.key, done.digest}, std::move(done.targets), platform_.now());
  }
  if (done.is_kept) Answer(done.group, done.key, !done.failed);
  if (done.is_kept ? done.failed : done.is_unknown) return done.is_kept;
  const QueuePointer source = platform_.find_queue(done.group);
  if (source == nullptr) return done.is_kept;
  if (done.is_kept && done.is_counted) CountDeath(*source, done.reason, /*is_kept=*/true);
  if (done.is_kept && !IsAtMostOnce(source.get())) return true;  // The confirm tells its fate.
  ReportFate(done.group,
             done.is_refused ? queue::Fate::kTargetRefused : queue::Fate::kDeadLettered);
  if (done.is_refused) {
    const LetterSource origin = SourceOfLettersIn(*source);
    platform_.losses->Record({.vhost = source->vhost,
                              .reason = LossReasonOf(done.reason),
                              .queue = origin.name,
                              .detail = NameOf(queue::Fate::kTargetRefused)},
                             {});
  }
  return done.is_kept;
}

void DeadLetterPublisher::OnOutcome(QueueHandle& handle, PublishTicket first, PublishTicket last,
                                    PublishOutcome::Kind kind, queue::Refusal) {
  sender_.OnOutcome(first, last);
  // With at-most-once, a refusal is final, also for a letter that has waited.
  const auto is_final = [&](PublishTicket ticket) {
    const auto number = letter_of_.find(ticket.value());
    if (number == letter_of_.end()) return true;
    const auto letter = unconfirmed_.find(number->second);
    return letter != unconfirmed_.end() && letter->second.is_counted &&
           (!letter->second.is_kept ||
            IsAtMostOnce(platform_.find_queue(letter->second.group).get()));
  };
  uint64_t dropped = 0;
  for (PublishTicket ticket = first; ticket <= last; ticket = ticket + 1) {
    Result result =
        kind == PublishOutcome::Kind::kConfirmed ? Result::kConfirmed : Result::kUnknown;
    if (kind == PublishOutcome::Kind::kRefused)
      result = is_final(ticket) ? Result::kDropped : Result::kRefused;
    Resolve(ticket, result);
    if (result == Result::kDropped) ++dropped;
  }
  if (dropped > 0) Drop(*handle.queue(), dropped);
}

// ---- Confirms for the source queues -----------------------------------------------------------

void DeadLetterPublisher::Answer(GroupId group, queue::OrderKey key, bool confirmed) {
  queue::ConfirmDeadLetters& answers = answers_[group];
  Add(confirmed ? answers.confirmed : answers.refused, key);
  WakeUp();
}

void DeadLetterPublisher::ReportFate(GroupId group, queue::Fate fate) {
  ++answers_[group].fates[fate];
  WakeUp();
}

void DeadLetterPublisher::SendAnswers() {
  for (auto& [group, answers] : std::exchange(answers_, {})) {
    platform_.answer(group, std::move(answers));
  }
}

}  // namespace warren::broker
