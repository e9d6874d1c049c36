#include "protocols/mqtt/subscriptions.h"

#include <algorithm>
#include <utility>

#include "base/coding.h"
#include "broker/messages/mqtt_topic.h"
#include "broker/mqtt/records.h"

namespace warren::broker::mqtt {
namespace {

constexpr std::string_view kSharePrefix = "$share/";
constexpr char kFilterArgument[] = "x-mqtt-filter";
constexpr char kOptionsArgument[] = "x-mqtt-subscription-opts";

SubscriptionOptions OptionsFrom(const amqp::Table& table) {
  const auto number = [&table](const char* name, int64_t most) {
    const amqp::Value* const value = table.Find(name);
    return std::clamp<int64_t>(value == nullptr ? 0 : value->AsInteger().value_or(0), 0, most);
  };
  const auto flag = [&table](const char* name) {
    const amqp::Value* const value = table.Find(name);
    return value != nullptr && value->AsBool().value_or(false);
  };
  return {.qos = static_cast<uint8_t>(number("qos", 2)),
          .no_local = flag("no-local"),
          .keeps_retain_flag = flag("retain-as-published"),
          .retained = static_cast<SubscriptionOptions::Retained>(number("retain-handling", 2)),
          .id = static_cast<uint32_t>(number("id", kSubscriptionIdMax))};
}

// A comparison ends at the last level of the filter, but searches long levels of the key.
uint64_t StepsPerFilter(const std::vector<std::string>& keys) {
  constexpr ptrdiff_t kLevelsMax = 255;
  constexpr size_t kBytesPerStep = 256;
  const std::string& key = keys.front();
  const auto levels = static_cast<uint64_t>(std::min(std::ranges::count(key, '.'), kLevelsMax)) + 1;
  return keys.size() * (levels + key.size() / kBytesPerStep);
}

}  // namespace

std::optional<Subscription> Subscription::Of(std::string_view name, SubscriptionOptions options,
                                             std::string_view client_id) {
  Subscription subscription{.name = std::string(name), .options = options};
  if (name.starts_with(kSharePrefix)) {
    const size_t slash = name.find('/', kSharePrefix.size());
    if (slash == std::string_view::npos ||
        !IsValidTopic(name.substr(kSharePrefix.size(), slash - kSharePrefix.size())))
      return std::nullopt;
    subscription.filter_at = slash + 1;
    // Another member gets the messages of one that has gone, so they may arrive twice.
    subscription.options.qos = std::min<uint8_t>(options.qos, 1);
  }
  std::optional<std::string> key = BindingKeyOf(subscription.filter());
  if (!key || !IsValidFilter(subscription.filter()) || !IsValidText(name)) return std::nullopt;
  subscription.binding_key = *std::move(key);
  subscription.queue =
      subscription.is_shared() ? QueueOfShare(name) : QueueOfSession(client_id, options.qos);
  return subscription;
}

std::optional<Subscription> Subscription::FromBinding(const cluster::Binding& binding,
                                                      std::string_view client_id) {
  const std::optional<amqp::Value> stored = binding.arguments.Find(kOptionsArgument);
  SubscriptionOptions options = stored && stored->AsTable() != nullptr
                                    ? OptionsFrom(*stored->AsTable())
                                    : SubscriptionOptions();
  options.qos = binding.destination.ends_with('0') ? 0 : std::max<uint8_t>(options.qos, 1);
  const std::optional<std::string_view> filter = binding.arguments.FindText(kFilterArgument);
  std::optional<Subscription> subscription =
      Of(filter ? std::string(*filter) : FilterOfKey(binding.key), options, client_id);
  if (!subscription || subscription->is_shared() || subscription->binding_key != binding.key)
    return std::nullopt;
  subscription->is_imported = !filter;
  subscription->bindings = {binding};
  return subscription;
}

cluster::Binding Subscription::ToBinding(const std::string& exchange) const {
  cluster::Binding binding;
  binding.source = exchange;
  binding.destination = queue;
  binding.key = binding_key;
  amqp::Table arguments = {{"x-binding-key", binding_key}, {kFilterArgument, filter()}};
  amqp::Table stored = {{"no-local", options.no_local},
                        {"qos", options.qos},
                        {"retain-as-published", options.keeps_retain_flag},
                        {"retain-handling", static_cast<uint8_t>(options.retained)}};
  if (options.id != 0) stored.Set("id", options.id);
  if (!is_shared()) arguments.Set(kOptionsArgument, std::move(stored));
  binding.arguments = arguments;
  return binding;
}

std::string Subscription::ToPart() const {
  std::string value;
  base::PutFixed8(&value, options.qos);
  base::PutFixed8(&value, options.keeps_retain_flag ? 1 : 0);
  base::PutFixed32(&value, options.id);
  return value + name;
}

std::optional<Subscription> Subscription::FromPart(std::string_view value) {
  base::Reader reader(value);
  const SubscriptionOptions options{
      .qos = reader.Fixed8().value_or(0),
      .keeps_retain_flag = reader.Fixed8() == 1,
      .id = std::min(reader.Fixed32().value_or(0), kSubscriptionIdMax)};
  return reader.rest().starts_with(kSharePrefix) ? Of(reader.rest(), options, {}) : std::nullopt;
}

std::string_view Subscriptions::IndexKeyOf(const Subscription& subscription) {
  const std::string_view key = subscription.binding_key;
  return key.find_first_of("*#") == std::string_view::npos ? key : "";
}

const Subscription* Subscriptions::Find(std::string_view name) const {
  const auto found = all_.find(name);
  return found == all_.end() ? nullptr : &found->second;
}

bool Subscriptions::HasRoomFor(const Subscription& added) const {
  return all_.contains(added.name) || (by_key_.count(IndexKeyOf(added)) < kWithWildcardsMax &&
                                       bytes() + kBytesOfEach + added.name.size() <= kBytesMax);
}

void Subscriptions::Put(Subscription subscription) {
  Erase(subscription.name);
  std::string name = subscription.name;
  const Subscription& added = all_.emplace(std::move(name), std::move(subscription)).first->second;
  by_key_.emplace(IndexKeyOf(added), &added);
  name_bytes_ += added.name.size();
}

void Subscriptions::Load(const cluster::Binding& binding, std::string_view client_id) {
  constexpr size_t kTwinsMax = 4;  // Only a client of another protocol can cause more.
  std::optional<Subscription> loaded = Subscription::FromBinding(binding, client_id);
  if (!loaded || !HasRoomFor(*loaded)) return;
  if (const Subscription* const twin = Find(loaded->name)) {
    if (twin->bindings.size() >= kTwinsMax) return;
    loaded->bindings.insert(loaded->bindings.end(), twin->bindings.begin(), twin->bindings.end());
  }
  Put(*std::move(loaded));
}

void Subscriptions::Erase(std::string_view name) {
  const auto found = all_.find(name);
  if (found == all_.end()) return;
  auto entry = by_key_.lower_bound(IndexKeyOf(found->second));
  while (entry->second != &found->second) ++entry;
  by_key_.erase(entry);
  name_bytes_ -= found->first.size();
  all_.erase(found);
}

std::optional<Selection> Subscriptions::Select(std::string_view queue, const Received& message,
                                               uint64_t self, uint64_t* steps) const {
  const std::vector<std::string> keys = KeysOf(message.topic);
  std::optional<Selection> selection;
  bool is_explained = false;
  // A message that comes from both the relay and the queue for QoS 0 is sent for the relay.
  const bool is_for_qos_0 = queue.empty() || queue.ends_with("qos0");
  bool is_also_relayed = false;
  uint64_t compared = 0;
  const auto compare_with = [&](std::string_view index_key) {
    for (auto [entry, end] = by_key_.equal_range(index_key); entry != end; ++entry, ++compared) {
      const Subscription& each = *entry->second;
      const auto is_routed = [&each](const std::string& key) {
        return KeyMatches(each.binding_key, key);
      };
      const bool is_source =
          is_for_qos_0 ? !each.is_shared() && each.options.qos == 0 : each.queue == queue;
      if (!is_source || std::ranges::none_of(keys, is_routed)) continue;
      is_explained = true;
      is_also_relayed = is_also_relayed || (each.is_relayed() && !queue.empty());
      const bool matches =
          Matches(each.filter(), message.topic) || (each.is_imported && is_routed(keys.front()));
      if (!matches || (each.options.no_local && message.publisher == self)) continue;
      if (!selection) selection.emplace();
      selection->qos = std::max(selection->qos, std::min(each.options.qos, message.qos));
      selection->retains =
          selection->retains || (each.options.keeps_retain_flag && message.retains);
      if (each.options.id != 0) selection->ids.push_back(each.options.id);
    }
  };
  compare_with("");
  for (const std::string& key : keys) compare_with(key);
  *steps += compared * StepsPerFilter(keys);
  if (is_also_relayed) return std::nullopt;
  return is_explained ? selection
                      : Selection{.qos = std::min<uint8_t>(message.qos, 1), .is_explained = false};
}

}  // namespace warren::broker::mqtt
