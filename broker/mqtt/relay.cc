#include "broker/mqtt/relay.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/text/text.h"
#include "broker/consuming/subscriber.h"
#include "broker/limits/fan_out.h"
#include "broker/limits/vhost_quotas.h"
#include "broker/messages/message.h"
#include "broker/messages/mqtt_envelope.h"
#include "broker/messages/mqtt_topic.h"
#include "broker/mqtt/records.h"
#include "broker/publishing/message_headers.h"
#include "broker/routing/topic.h"
#include "cluster/catalog/records/mqtt_names.h"

namespace warren::broker::mqtt {
namespace {

// The limits for a reader's backlog while its vhost is short of memory, and far beyond its quota.
constexpr uint64_t kShortBacklogBytes = 2 << 20;
constexpr uint64_t kLeastBacklogBytes = 64 << 10;
constexpr size_t kCopiedBytesMax = 64 << 10;
constexpr uint64_t kStepsPerRelayed = 2;  // For each feed of a message, and each woken reader.
constexpr uint64_t kRelayStepsPerTurn = 4 * kRouteStepsMax;
constexpr size_t kShapesMax = 32;
constexpr size_t kKeysPerReaderMax = 64;
constexpr size_t kRemovalsPerBatch = 32;

// Returns the pattern without its words; empty if it has no wildcard. Of the patterns with one
// shape, at most one matches a key.
std::string ShapeOf(std::string_view key) {
  std::string shape;
  for (const absl::string_view word : absl::StrSplit(base::Text(key), '.'))
    shape += word == "*" || word == "#" ? word.front() : 'w';
  return shape.find_first_not_of('w') == std::string::npos ? "" : shape;
}

// Returns whether some key matches both patterns. Only their last word can be "#".
bool PatternsOverlap(std::string_view a, std::string_view b) {
  using Words = std::vector<absl::string_view>;
  const Words left = absl::StrSplit(base::Text(a), '.');
  const Words right = absl::StrSplit(base::Text(b), '.');
  const auto [x, y] = std::ranges::mismatch(left, right, [](auto one, auto other) {
    return one != "#" && other != "#" && (one == other || one == "*" || other == "*");
  });
  return (x != left.end() && *x == "#") || (y != right.end() && *y == "#") ||
         (x == left.end() && y == right.end());
}

// Returns the keys by which the message was routed.
std::vector<std::string> RoutedKeysOf(const Message& message,
                                      const amqp::PropertiesView& properties) {
  const std::optional<Envelope> envelope = Envelope::Of(message.head());
  if (envelope && envelope->HasTopicOf(message.head())) return KeysOf(envelope->topic);
  std::vector<std::string> keys = message.BlindKeys();
  keys.emplace_back(message.routing_key());
  if (const auto headers = properties.headers(); headers && headers->Has("CC"))
    TakeKeys(*message.DecodeProperties().headers, "CC", &keys).IgnoreError();
  return keys;
}

}  // namespace

class Relay final : private Subscriber::Listener {
 public:
  using Step = RelayReader::Step;
  struct Key : Feed {
    using Feed::Feed;
    std::string_view text;
    uint32_t slot = 0;
    uint64_t serial = 0;  // In its binding, so that a late removal cannot hit a later one.
    std::shared_ptr<const cluster::Exchange> bound_to;  // Null until the catalog has answered.
    std::vector<Step> waiting;
    bool is_binding = false;
  };

  Relay(const ClientPlatform* platform, std::string vhost, uint64_t id,
        RelayReader::Settings settings)
      : platform_(*platform),
        vhost_(std::move(vhost)),
        owner_{platform->node, platform->incarnation, id},
        name_(absl::StrCat(cluster::kMqttRelayPrefix, owner_.node.value(), "-",
                           absl::Hex(platform->random()))),
        settings_(std::move(settings)),
        memory_(ChargeMemory(platform->quotas ? platform->quotas->Open(vhost_) : nullptr)) {
    Declare();
  }
  ~Relay() override {
    subscriber_.Stop();
    platform_.directory->Submit(
        cluster::DropOwner{
            .node = owner_.node, .incarnation = owner_.incarnation, .connection = id()},
        nullptr);
  }

  const ClientPlatform& platform() const { return platform_; }
  uint64_t id() const { return owner_.connection; }
  bool has_ended() const { return has_ended_; }
  const QueuePointer& queue() const { return queue_; }
  void Charge() { memory_.Set(kept_bytes_); }

  void Add(RelayReader* reader) {
    reader->place_ = readers_.size();
    readers_.push_back(reader);
  }
  void Remove(const RelayReader& reader) {
    readers_[reader.place_] = readers_.back();
    static_cast<RelayReader*>(readers_.back())->place_ = reader.place_;
    readers_.pop_back();
  }

  bool HasRoomFor(std::string_view key) const {
    const std::string shape = ShapeOf(key);
    return shape.empty() || shapes_.size() < kShapesMax || shapes_.contains(shape);
  }

  size_t ShareOfTurn() {
    constexpr size_t kOfAll = 32'768, kLeast = 8, kMost = 1024;
    if (readers_in_turn_++ == 0) {
      platform_.post(
          lifetime_.Guard([this] { readers_before_ = std::exchange(readers_in_turn_, 0); }));
    }
    return std::clamp(kOfAll / std::max(readers_before_, readers_in_turn_), kLeast, kMost);
  }

  Key* Open(const std::string& text) {
    const auto [entry, is_new] = keys_.try_emplace(text, &kept_bytes_);
    Key& key = entry->second;
    if (!is_new) return &key;
    key.text = entry->first;
    key.serial = ++last_serial_;
    if (const std::string shape = ShapeOf(text); !shape.empty()) ++shapes_[shape];
    if (free_slots_.empty()) {
      free_slots_.push_back(static_cast<uint32_t>(slots_.size()));
      slots_.emplace_back();
    }
    key.slot = free_slots_.back();
    free_slots_.pop_back();
    slots_[key.slot] = &key;
    router_.Add(BindingOf(key), Destination::Queue(key.slot));
    return &key;
  }

  void WhenBound(Key* key, Step done) {
    key->waiting.push_back(std::move(done));
    if (is_started_ && !key->is_binding) Bind(key);
  }

  void CloseIfUnused(Key* key, Step done) {
    Charge();
    if (key->readers() > 0) return done(std::nullopt);
    cluster::Binding binding = BindingOf(*key);
    router_.Remove(binding, Destination::Queue(key->slot));
    free_slots_.push_back(key->slot);
    if (const auto shape = shapes_.find(ShapeOf(key->text));
        shape != shapes_.end() && --shape->second == 0)
      shapes_.erase(shape);
    // Otherwise it has no binding, or that ends with the answer to Bind(), or with the queue.
    const bool unbinds = is_started_ && !key->is_binding && !has_ended_ && !readers_.empty();
    keys_.erase(binding.key);
    unbinds ? Unbind(std::move(binding), std::move(done)) : done(std::nullopt);
  }

 private:
  // It has no length limit, which would drop the messages of one user for those of another.
  void Declare() {
    cluster::DeclareQueue command;
    command.vhost = vhost_;
    command.name = name_;
    command.durable = false;
    command.exclusive = owner_;
    command.if_exists = cluster::IfExists::kKeep;
    command.arguments = {{"x-queue-type", "classic"}, {"x-internal-purpose", "mqtt"}};
    command.members = {owner_.node};
    command.home_incarnation = owner_.incarnation;
    platform_.directory->DeclareQueue(
        std::move(command), lifetime_.Guard([this](const DirectoryResult<QueueDeclared>& result) {
          if (const auto refusal = RefusalOf(result)) return End(*refusal);
          queue_ = std::get<QueueDeclared>(result).queue;
          Consumer::Options options;
          options.no_ack = true;
          subscriber_.Add(platform_.handles->Open(queue_), std::move(options));
        }));
  }

  void End(const amqp::ReplyError& why) {
    has_ended_ = true;
    for (FeedReader* const each : readers_) {
      auto* const reader = static_cast<RelayReader*>(each);
      reader->Later([reader](const auto& error) { reader->listener_.OnRelayEnded(*error); })(why);
    }
  }

  // ---- Bindings

  cluster::Binding BindingOf(const Key& key) const {
    cluster::Binding binding;
    binding.vhost = vhost_;
    binding.source = settings_.exchange;
    binding.destination = name_;
    binding.key = key.text;
    binding.arguments = amqp::Table{{"x-serial", static_cast<int64_t>(key.serial)}};
    return binding;
  }

  // An exchange that was declared again has lost its bindings.
  void Bind(Key* key) {
    const VhostView* const vhost = platform_.topology()->FindVhost(vhost_);
    const ExchangeView* const view =
        vhost == nullptr ? nullptr : vhost->FindExchange(settings_.exchange);
    auto exchange = view == nullptr ? nullptr : view->record_pointer();
    if (exchange != nullptr && exchange == key->bound_to) return Answer(key, std::nullopt);
    key->is_binding = true;
    const cluster::Binding binding = BindingOf(*key);
    platform_.directory->Submit(cluster::AddBinding{binding},
                                lifetime_.Guard([this, binding, serial = key->serial,
                                                 exchange](const DirectoryResult<Changed>& result) {
                                  const auto found = keys_.find(binding.key);
                                  if (found == keys_.end() || found->second.serial != serial)
                                    return Unbind(binding, nullptr);
                                  const auto refusal = RefusalOf(result);
                                  found->second.is_binding = false;
                                  found->second.bound_to = refusal ? nullptr : exchange;
                                  Answer(&found->second, refusal);
                                }));
  }

  // The earlier messages of this shard pass the queue first, so that a new reader skips them.
  void Answer(Key* key, const std::optional<amqp::ReplyError>& refusal) {
    platform_.handles->CatchUp(
        queue_->group, [waiting = std::exchange(key->waiting, {}), refusal](CaughtUp) mutable {
          for (Step& done : waiting) done(refusal);
        });
  }

  // A binding that stays makes messages count as routed, and has no other effect.
  void Unbind(cluster::Binding binding, Step done) {
    if (done == nullptr) {
      unused_.PushBack(std::move(binding));
      return RemoveUnused();
    }
    cluster::RemoveBinding command{binding};
    platform_.directory->Submit(
        std::move(command), lifetime_.Guard([this, binding, done = std::move(done)](
                                                const DirectoryResult<Changed>& result) mutable {
          done(std::nullopt);
          if (RefusalOf(result)) Unbind(binding, nullptr);
        }));
  }

  // Thousands of clients can leave at once, and other vhosts need the catalog too.
  void RemoveUnused() {
    if (unused_.empty() || has_ended_ || std::exchange(is_removing_, true)) return;
    const size_t count = std::min(unused_.size(), kRemovalsPerBatch);
    cluster::Batch batch;
    for (size_t i = 0; i < count; ++i) batch.steps.emplace_back(cluster::RemoveBinding{unused_[i]});
    auto go_on = lifetime_.Guard([this] {
      is_removing_ = false;
      RemoveUnused();
    });
    platform_.directory->Submit(
        std::move(batch),
        lifetime_.Guard([this, count, go_on](const DirectoryResult<Changed>& result) mutable {
          if (RefusalOf(result) && platform_.post_after)
            return platform_.post_after(absl::Seconds(1), go_on);
          unused_.PopFront(count);
          go_on();
        }));
  }

  // ---- Messages

  void Distribute() {
    LimitBacklogs();
    uint64_t steps = 0;
    for (; !arrived_.empty() && steps < kRelayStepsPerTurn; arrived_.PopFront())
      steps += AddToFeeds(arrived_.front());
    Charge();
  }

  // Returns its steps.
  uint64_t AddToFeeds(const base::Bytes& content) {
    const absl::StatusOr<Message> message = Message::Parse(content);
    if (!message.ok()) return 0;
    const auto properties =
        amqp::PropertiesView::Parse(message->properties()).value_or(amqp::PropertiesView());
    const std::vector<std::string> keys = RoutedKeysOf(*message, properties);
    views_.assign(keys.begin(), keys.end());
    scratch_.Begin(keys.size() * kRouteStepsMax);
    router_.Route({.keys = views_}, &scratch_);
    // A slice would keep the messages of other keys in memory.
    FedMessage fed{
        .number = ++last_number_,
        .content = content.size() > kCopiedBytesMax ? content : base::Bytes::Copy(content.view())};
    // A subscriber that keeps up gets a message even if it has no time to live.
    if (uint32_t ms = 0; absl::SimpleAtoi(base::Text(properties.expiration().value_or("")), &ms))
      fed.expires = platform_.now() + std::max(absl::Milliseconds(ms), absl::Seconds(1));
    const FedPointer kept = KeepForFeeds(std::move(fed), &kept_bytes_);
    uint64_t work = 0;
    size_t copies = 0;
    for (const Destination each : scratch_.destinations.list()) {
      work += 1 + slots_[each.slot()]->Add(kept);
      copies += slots_[each.slot()]->readers();
    }
    // Its publisher has paid for one queue.
    if (VhostQuota* const quota = memory_.quota();
        quota && copies > kCopiesPerMessage && quota->limits_publishers()) {
      const uint64_t more = CountAsMessages(copies, 0) - 1;
      quota->Charge(MessageDemand(more, more * content.size()));
    }
    return scratch_.steps() + kStepsPerRelayed * work;
  }

  // Visits all readers, so only after the feeds have grown by a part of the limit.
  void LimitBacklogs() {
    limited_bytes_ = std::min(limited_bytes_, kept_bytes_);
    uint64_t bytes_max = settings_.backlog_bytes_max;
    if (kept_bytes_ - limited_bytes_ < std::max(bytes_max / 16, kLeastBacklogBytes)) return;
    if (const VhostQuota* const quota = memory_.quota(); quota && !quota->HasSpareMemory())
      bytes_max =
          std::min(bytes_max, quota->IsFarBeyondMemory() ? kLeastBacklogBytes : kShortBacklogBytes);
    for (FeedReader* const reader : readers_) {
      static_cast<RelayReader*>(reader)->RecordLoss(
          LossReason::kMaxLength, cluster::kMqttSlowSubscriber, reader->Shed(bytes_max));
    }
    Feed::Trim(readers_);
    limited_bytes_ = kept_bytes_;
  }

  // ---- Subscriber::Listener

  bool TakesMessages() const override { return arrived_.empty(); }
  void OnStarted(const Consumer& /*consumer*/) override {
    is_started_ = true;
    for (auto& [text, key] : keys_) Bind(&key);
  }
  void OnDelivered(const Consumer& /*consumer*/, amqp::DeliveryTag /*first*/,
                   std::span<const replication::DeliveredMessage> messages) override {
    const bool is_next = arrived_.empty();
    for (const replication::DeliveredMessage& each : messages) arrived_.PushBack(each.content);
    if (is_next) Distribute();
    FlushLater();
  }
  void OnEnded(const Consumer& /*consumer*/, ConsumerEnd /*why*/) override {
    End(amqp::Refuse(amqp::ReplyCode::kNotFound,
                     absl::StrCat("the queue '", name_, "' was deleted, or is unreachable")));
  }
  void OnSettledTooLate(const cluster::Queue& /*queue*/) override {}
  void FlushLater() override {
    if (std::exchange(flushes_later_, true)) return;
    platform_.post(lifetime_.Guard([this] {
      flushes_later_ = false;
      if (!arrived_.empty()) Distribute();
      subscriber_.ForgetEnded();
      subscriber_.GrantCredit();
      if (!arrived_.empty()) FlushLater();
    }));
  }
  base::MonotonicTime Now() const override { return platform_.now(); }

  const ClientPlatform& platform_;
  const std::string vhost_;
  const cluster::ExclusiveOwner owner_;
  const std::string name_;
  const RelayReader::Settings settings_;
  QueuePointer queue_;
  Counters unreported_;  // Each reader counts its own deliveries.
  Subscriber subscriber_{this, &unreported_};
  std::vector<FeedReader*> readers_;

  std::map<std::string, Key> keys_;
  TopicRouter router_;
  std::vector<Key*> slots_;
  std::vector<uint32_t> free_slots_;
  RouteScratch scratch_;
  std::vector<std::string_view> views_;
  uint64_t last_serial_ = 0;
  std::map<std::string, size_t> shapes_;  // The number of keys by ShapeOf().
  base::Ring<cluster::Binding> unused_;

  base::Ring<base::Bytes> arrived_;  // They wait for the next turn.
  uint64_t last_number_ = 0;
  uint64_t kept_bytes_ = 0;
  uint64_t limited_bytes_ = 0;  // The least of kept_bytes_ since the readers were visited.
  QuotaCharge memory_;
  size_t readers_in_turn_ = 0;
  size_t readers_before_ = 0;
  bool is_removing_ = false;
  bool is_started_ = false;
  bool has_ended_ = false;
  bool flushes_later_ = false;
  Lifetime lifetime_;
};

void Relays::Begin(const ClientPlatform* platform, std::function<uint64_t()> new_id) {
  platform_ = platform;
  new_id_ = std::move(new_id);
}

bool Relays::Has(uint64_t owner) const {
  return std::ranges::any_of(by_vhost_, [owner](const auto& each) {
    const std::shared_ptr<Relay> relay = each.second.lock();
    return relay != nullptr && relay->id() == owner;
  });
}

// ---- RelayReader

RelayReader::RelayReader(Relays* relays, const Client* client, std::string_view client_id,
                         const Settings& settings, Listener* listener)
    : client_(*client),
      client_id_(client_id),
      listener_(*listener),
      relay_(relays->by_vhost_[client->vhost()].lock()) {
  if (relay_ == nullptr || relay_->has_ended()) {
    std::erase_if(relays->by_vhost_, [](const auto& each) { return each.second.expired(); });
    relay_ =
        std::make_shared<Relay>(relays->platform_, client->vhost(), relays->new_id_(), settings);
    relays->by_vhost_[client->vhost()] = relay_;
  }
  relay_->Add(this);
}

RelayReader::~RelayReader() {
  std::vector<Feed*> left = feeds();
  RecordLoss(LossReason::kQueueDeleted, "exclusive", LeaveAll());
  relay_->Remove(*this);
  // The order of addresses must not reach the catalog.
  std::ranges::sort(left, {}, [](Feed* feed) { return static_cast<Relay::Key*>(feed)->serial; });
  for (Feed* const feed : left) relay_->CloseIfUnused(static_cast<Relay::Key*>(feed), nullptr);
}

RelayReader::Step RelayReader::Later(Step done) {
  return OnShard<std::optional<amqp::ReplyError>>(relay_->platform(),
                                                  lifetime_.Guard(std::move(done)));
}

bool RelayReader::Admits(const std::string& key) const {
  const std::vector<Feed*> own = feeds();
  const auto text_of = [](Feed* feed) { return static_cast<Relay::Key*>(feed)->text; };
  if (std::ranges::count(own, key, text_of) > 0) return true;
  return own.size() < kKeysPerReaderMax && relay_->HasRoomFor(key) &&
         std::ranges::none_of(own, [&](Feed* feed) { return PatternsOverlap(key, text_of(feed)); });
}

void RelayReader::Bind(const std::string& key, Step done) {
  Relay::Key* const feed = relay_->Open(key);
  const bool is_new = Join(feed);
  relay_->WhenBound(feed, Later([this, feed, is_new, done = std::move(done)](
                                    std::optional<amqp::ReplyError> refusal) mutable {
                      if (is_new) Skip(feed);
                      if (refusal) Leave(feed);
                      relay_->CloseIfUnused(feed, nullptr);
                      done(std::move(refusal));
                    }));
}

void RelayReader::Unbind(const std::string& key, Step done) {
  Relay::Key* const feed = relay_->Open(key);
  RecordLoss(LossReason::kPurged, "unsubscribed", Leave(feed));
  relay_->CloseIfUnused(feed, Later(std::move(done)));
}

size_t RelayReader::BeginTurn() { return has_unread() ? relay_->ShareOfTurn() : 0; }

std::optional<base::Bytes> RelayReader::Read() {
  uint64_t expired = 0;
  FedPointer next = Next();
  for (; next && next->expires && *next->expires < relay_->platform().now(); next = Next())
    ++expired;
  RecordLoss(LossReason::kExpired, cluster::kMqttSlowSubscriber, expired);
  std::optional<base::Bytes> content = next ? std::optional(next->content) : std::nullopt;
  next.reset();
  relay_->Charge();
  return content;
}

const QueuePointer& RelayReader::queue() const { return relay_->queue(); }

// Operators know the subscriber by the name that its queue has in RabbitMQ.
void RelayReader::RecordLoss(LossReason reason, std::string_view detail, uint64_t messages) const {
  LossSink* const losses = relay_->platform().losses;
  if (messages == 0 || losses == nullptr) return;
  const std::string name = QueueOfSession(client_id_, 0);
  losses->Record({.vhost = client_.vhost(), .reason = reason, .queue = name, .detail = detail},
                 {.client = &client_, .messages = messages});
}

}  // namespace warren::broker::mqtt
