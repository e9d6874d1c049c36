#include "broker/accounting/loss_ledger.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "base/crc32c.h"
#include "broker/messages/message.h"

namespace warren::broker {
namespace {

constexpr size_t kLanes = 32;

std::string CutText(std::string_view text) {
  return std::string(text.substr(0, Recurrences::kTextBytesMax));
}

size_t BytesOf(const Loss& loss) {
  constexpr size_t kAllocationBytes = 64;
  return sizeof(Loss) + kAllocationBytes + loss.queue.value_or("").size() +
         loss.exchange.value_or("").size() + loss.routing_key.size() +
         loss.message_id.value_or("").size() + loss.user.size() + loss.client.size() +
         loss.detail.size();
}

Recurrences::Topic TopicOf(const LossSite& site) {
  return {.vhost = site.vhost,
          .kind = NameOf(site.reason),
          .subject = site.queue.value_or(site.exchange),
          // The texts of errors differ too much, and their clients have topics of their own.
          .detail = site.reason == LossReason::kRefused ? "" : site.detail};
}

std::string ExampleOf(const Loss& loss) {
  std::string text;
  const auto add = [&text](const char* what, const std::string& value) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", what, " '", value, "'");
  };
  if (loss.exchange) add("routing key", loss.routing_key);
  if (!loss.client.empty()) add("connection", loss.client);
  if (!loss.user.empty()) add("user", loss.user);
  return text;
}

void AddEventTo(LossAccount* account, Loss loss) {
  std::vector<Loss>& events = account->events;
  const auto known = std::ranges::find(events, loss.event, &Loss::event);
  if (known != events.end()) {
    known->time = std::min(known->time, loss.time);
  } else {
    events.push_back(std::move(loss));
  }
  std::ranges::stable_sort(events, {}, &Loss::time);
  if (events.size() <= LossLedger::kEventsMax) return;
  const auto minor = std::ranges::find_if(
      events, [](const Loss& each) { return each.event.starts_with(LossLedger::kMinorEvent); });
  events.erase(minor == events.end() ? events.begin() : minor);
}

void AddMissed(LossAccount* account, const std::string& stream, uint64_t messages) {
  if (account->missed.size() < LossLedger::kStreamsMax || account->missed.contains(stream))
    account->missed[stream] += messages;
}

}  // namespace

std::string NameOfClient(const Client& client) {
  const ConnectionRow row = client.Describe();
  const std::optional<std::string_view> name = row.client_properties.FindText("connection_name");
  return name && !name->empty() ? CutText(*name) : client.peer().address;
}

uint64_t LossLedger::Budget::Left(uint64_t limit, int64_t second) {
  // Threads read the clock before they take the lock, so their seconds may be out of order.
  if (second > second_) {
    const auto passed = static_cast<uint64_t>(second - second_);
    second_ = second;
    used_ = passed > used_ / limit ? 0 : used_ - passed * limit;
  }
  return limit - std::min(limit, used_);
}

int64_t LossLedger::Second() const {
  return absl::ToInt64Seconds(clock_->Now() - base::MonotonicTime());
}

LossLedger::Vhost* LossLedger::Find(std::string_view vhost) {
  const auto found = vhosts_.find(vhost);
  return found == vhosts_.end() ? nullptr : &found->second;
}

LossLedger::Lane& LossLedger::LaneOf(const LossSite& site, Vhost* vhost) {
  vhost->lanes.resize(kLanes);
  const size_t hash = base::Crc32c(site.queue.value_or(site.exchange));
  return vhost->lanes[(hash + static_cast<size_t>(site.reason)) % kLanes];
}

void LossLedger::Open(const std::string& vhost) {
  const absl::MutexLock lock(&mutex_);
  vhosts_.try_emplace(vhost);
}

void LossLedger::Close(const std::string& vhost) {
  const absl::MutexLock lock(&mutex_);
  if (const auto closed = vhosts_.extract(vhost); !closed.empty()) bytes_ -= closed.mapped().bytes;
  recurrences_.Forget(vhost);
  ++version_;
}

// ---- Recording ----------------------------------------------------------------------------------

uint64_t LossLedger::Count(const LossSite& site, uint64_t messages) {
  const base::MonotonicTime now = clock_->Now();
  const int64_t second = absl::ToInt64Seconds(now - base::MonotonicTime());
  const absl::MutexLock lock(&mutex_);
  Vhost* const vhost = Find(site.vhost);
  if (vhost == nullptr) return 0;
  ++version_;
  vhost->account.counts[site.reason] += messages;
  vhost->unnamed += messages;
  if (site.reason <= LossReason::kDeliveryLimit || site.reason == LossReason::kUnroutable)
    discarded_ += messages;
  if (site.reason == LossReason::kMissed)
    AddMissed(&vhost->account, std::string(site.queue.value_or("")), messages);
  recurrences_.Count(TopicOf(site), messages, now);
  // These get one entry for all their messages.
  const bool is_bulk =
      site.reason == LossReason::kPurged || site.reason >= LossReason::kQueueDeleted;
  Budget& lane = LaneOf(site, vhost).budget;
  const uint64_t names = std::min({is_bulk ? 1 : messages, lane.Left(kLaneNamesPerSecond, second),
                                   vhost->names.Left(kVhostNamesPerSecond, second),
                                   names_.Left(kNamesPerSecond, second)});
  for (Budget* const budget : {&lane, &vhost->names, &names_}) budget->Use(names);
  return names;
}

void LossLedger::Name(const LossSite& site, const LossName& name) {
  Loss loss{.time = clock_->WallNow(),
            .reason = site.reason,
            .messages = name.messages,
            .routing_key = CutText(name.routing_key),
            .user = CutText(name.client == nullptr ? name.user : name.client->user()),
            .client = name.client == nullptr ? "" : NameOfClient(*name.client),
            .detail = CutText(site.detail)};
  if (site.queue) loss.queue = CutText(*site.queue);
  if (name.exchange) loss.exchange = CutText(*name.exchange);
  if (const auto properties = amqp::PropertiesView::Parse(name.properties); properties.ok()) {
    if (const auto id = properties->message_id()) loss.message_id = CutText(*id);
    // The broker has checked this property.
    if (loss.user.empty()) loss.user = CutText(properties->user_id().value_or(""));
  }
  const std::string example = ExampleOf(loss);
  const size_t bytes = BytesOf(loss);
  const absl::MutexLock lock(&mutex_);
  Vhost* const vhost = Find(site.vhost);
  if (vhost == nullptr) return;
  recurrences_.SetExample(TopicOf(site), example);
  vhost->unnamed -= std::min(vhost->unnamed, name.messages);
  Lane& lane = LaneOf(site, vhost);
  lane.names.push_back(std::move(loss));
  for (size_t* const sum : {&lane.bytes, &vhost->bytes, &bytes_}) *sum += bytes;
  while (vhost->bytes > kVhostBytesMax) DropOldest(vhost);
  if (bytes_ <= kBytesMax) return;
  // Makes room for many names, because the search visits all vhosts.
  const auto size = [](const auto& each) { return each.second.bytes; };
  Vhost& largest = std::ranges::max_element(vhosts_, {}, size)->second;
  for (const size_t kept = largest.bytes - std::min(largest.bytes, bytes + largest.bytes / 16);
       largest.bytes > kept;)
    DropOldest(&largest);
}

void LossLedger::DropOldest(Vhost* vhost) {
  Lane& lane = *std::ranges::max_element(vhost->lanes, {}, &Lane::bytes);
  const size_t bytes = BytesOf(lane.names.front());
  vhost->unnamed += lane.names.front().messages.value_or(0);
  lane.names.pop_front();
  for (size_t* const sum : {&lane.bytes, &vhost->bytes, &bytes_}) *sum -= bytes;
}

void LossLedger::NameStored(const LossSite& site, const base::Bytes& content) {
  const absl::StatusOr<Message> message = Message::Parse(content);
  if (!message.ok()) return;
  Name(site, {.exchange = message->exchange(),
              .routing_key = message->routing_key(),
              .properties = message->properties()});
}

// A large entry may exceed the limit, so that its messages get names too. Its vhost then waits
// longer.
bool LossLedger::MayRead(std::string_view vhost, uint64_t bytes) {
  const int64_t second = Second();
  const absl::MutexLock lock(&mutex_);
  Vhost* const found = Find(vhost);
  if (found == nullptr || found->reads.Left(kVhostReadBytesPerSecond, second) == 0 ||
      reads_.Left(kReadBytesPerSecond, second) == 0)
    return false;
  found->reads.Use(bytes);
  reads_.Use(std::min(bytes, kVhostReadBytesPerSecond));
  return true;
}

void LossLedger::AddEvent(std::string_view vhost, Loss loss) {
  loss.time = clock_->WallNow();
  const absl::MutexLock lock(&mutex_);
  if (Vhost* const found = Find(vhost)) AddEventTo(&found->account, std::move(loss));
  ++version_;
}

void LossLedger::OnQueueDeleted(const cluster::Queue& queue, std::string_view user) {
  constexpr absl::Duration kRecent = absl::Minutes(1);
  const absl::MutexLock lock(&mutex_);
  Vhost* const vhost = Find(queue.vhost);
  if (vhost == nullptr) return;
  version_ += vhost->account.missed.erase(queue.name);
  if (user.empty() || vhost->lanes.empty()) return;
  const LossSite site{
      .vhost = queue.vhost, .reason = LossReason::kQueueDeleted, .queue = queue.name};
  Lane& lane = LaneOf(site, vhost);
  constexpr size_t kSearchedMax = 16;
  auto each = lane.names.rbegin();
  for (size_t left = std::min(lane.names.size(), kSearchedMax); left > 0; --left, ++each) {
    if (each->reason != site.reason || each->queue != queue.name) continue;
    if (!each->user.empty() || clock_->WallNow() - each->time > kRecent) return;
    each->user = CutText(user);
    for (size_t* const sum : {&lane.bytes, &vhost->bytes, &bytes_}) *sum += each->user.size();
    return;
  }
}

void LossLedger::CountDeaths(const cluster::Queue& queue, queue::DeadLetterStrategy strategy,
                             queue::DeathReason reason, uint64_t messages) {
  const absl::MutexLock lock(&mutex_);
  auto& counts = queue.type == cluster::QueueType::kQuorum ? deaths_.quorum : deaths_.classic;
  counts.at(static_cast<size_t>(strategy))[reason] += messages;
}

void LossLedger::Note(const Recurrences::Topic& topic, uint64_t times, std::string_view example) {
  const base::MonotonicTime now = clock_->Now();
  const absl::MutexLock lock(&mutex_);
  if (!topic.vhost.empty() && Find(topic.vhost) == nullptr) return;
  recurrences_.Count(topic, times, now);
  if (!example.empty()) recurrences_.SetExample(topic, example);
}

// ---- Reading ------------------------------------------------------------------------------------

LossLedger::Accounts LossLedger::accounts() const {
  const absl::MutexLock lock(&mutex_);
  Accounts all;
  for (const auto& [name, vhost] : vhosts_) all.emplace_hint(all.end(), name, vhost.account);
  return all;
}

LossAccount LossLedger::AccountOf(std::string_view vhost) const {
  const absl::MutexLock lock(&mutex_);
  const auto found = vhosts_.find(vhost);
  return found == vhosts_.end() ? LossAccount() : found->second.account;
}

void LossLedger::Add(const Accounts& earlier) {
  const absl::MutexLock lock(&mutex_);
  for (const auto& [name, more] : earlier) {
    Vhost* const vhost = Find(name);
    if (vhost == nullptr) continue;
    for (size_t i = 0; i < more.counts.values.size(); ++i)
      vhost->account.counts.values[i] += more.counts.values[i];
    for (const auto& [stream, messages] : more.missed) AddMissed(&vhost->account, stream, messages);
    for (const Loss& event : more.events) AddEventTo(&vhost->account, event);
  }
}

uint64_t LossLedger::version() const {
  const absl::MutexLock lock(&mutex_);
  return version_;
}

LossLedger::Names LossLedger::FindNames(std::string_view vhost,
                                        absl::FunctionRef<bool(const Loss&)> is_wanted,
                                        size_t count_max) const {
  const absl::MutexLock lock(&mutex_);
  const auto found = vhosts_.find(vhost);
  if (found == vhosts_.end()) return {};
  std::vector<const Loss*> wanted;
  for (const Lane& lane : found->second.lanes) {
    size_t left = count_max;
    for (auto each = lane.names.rbegin(); each != lane.names.rend() && left > 0; ++each) {
      if (!is_wanted(*each)) continue;
      wanted.push_back(&*each);
      --left;
    }
  }
  std::ranges::stable_sort(wanted, std::greater<>(), &Loss::time);
  wanted.resize(std::min(wanted.size(), count_max));
  Names names{.unnamed = found->second.unnamed};
  for (const Loss* const each : wanted) names.newest_first.push_back(*each);
  return names;
}

uint64_t LossLedger::discarded() const {
  const absl::MutexLock lock(&mutex_);
  return discarded_;
}

DeathCounts LossLedger::deaths() const {
  const absl::MutexLock lock(&mutex_);
  return deaths_;
}

std::vector<Recurrences::Row> LossLedger::ListRecurrences() {
  const base::MonotonicTime now = clock_->Now();
  const absl::MutexLock lock(&mutex_);
  return recurrences_.List(now);
}

}  // namespace warren::broker
