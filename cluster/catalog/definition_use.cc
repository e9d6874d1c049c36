#include "cluster/catalog/definition_use.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string_view>

#include "absl/strings/numbers.h"

#include "base/text/text.h"
#include "cluster/catalog/state.h"

namespace warren::cluster {
namespace {

constexpr size_t kCopiesOfRecord = 4;  // Also in routers, in the log, and in a snapshot.
constexpr size_t kParsedJsonFactor = 32;
constexpr size_t kQueueCharge = 8 << 10;
constexpr size_t kExchangeCharge = 1 << 10;
constexpr size_t kHashTableCharge = 32 << 10;
constexpr size_t kBindingCharge = 256;
constexpr size_t kIndexEntryCharge = 128;  // For each word of a key, and each argument.
constexpr size_t kPolicyCharge = 8 << 10;
constexpr size_t kCompiledPatternFactor = 128;
constexpr size_t kLinkCharge = 32 << 10;

int64_t WithSign(DefinitionUse::Sign sign, size_t amount) {
  return sign == DefinitionUse::Sign::kAdded ? static_cast<int64_t>(amount)
                                             : -static_cast<int64_t>(amount);
}

// Returns at least the value of the key `workers`. Parsing the JSON would take too long.
size_t WorkersIn(std::string_view json) {
  constexpr std::string_view kKey = "\"workers\"";
  constexpr double kMost = 64;
  double workers = 1;
  for (size_t at = json.find(kKey); at != std::string_view::npos; at = json.find(kKey)) {
    json.remove_prefix(std::min(json.find_first_not_of(": \t\r\n", at + kKey.size()), json.size()));
    const std::string_view number = json.substr(0, json.find_first_not_of("0123456789.eE+-"));
    if (double value = 0; absl::SimpleAtod(base::Text(number), &value))
      workers = std::clamp(value, workers, kMost);
  }
  return static_cast<size_t>(workers);
}

// A slow comparison counts as a match.
bool MayMatch(const CompiledPolicy& compiled, const PolicyMatches::Row& row) {
  constexpr uint64_t kStepsMax = 2000;
  PatternBudget budget(kStepsMax);
  return row.Compare(compiled, &budget) != Pattern::Result::kNoMatch;
}

// Each mirrored queue has a copy of these names.
size_t SizeOfMirrorNames(const amqp::Table& definition) {
  const amqp::Value* const names = definition.Find("ha-params");
  if (names == nullptr || names->AsArray() == nullptr) return 0;
  size_t size = 0;
  for (const amqp::Value& name : *names->AsArray()) {
    if (name.AsString() != nullptr) size += name.AsString()->size();
  }
  return size;
}

}  // namespace

void DefinitionUse::Multiplier::CountQueue(Sign sign, const PolicyMatches::Row& row) {
  if (compiled.policy->apply_to != ApplyTo::kExchanges && MayMatch(compiled, row))
    queues += WithSign(sign, 1);
}

void DefinitionUse::Multiplier::CountExchange(Sign sign, std::string_view name,
                                              const PolicyMatches::Row& row) {
  const ApplyTo apply_to = compiled.policy->apply_to;
  const bool applies = apply_to == ApplyTo::kAll || apply_to == ApplyTo::kExchanges;
  if (applies && !name.empty() && MayMatch(compiled, row)) exchanges += WithSign(sign, 1);
}

void DefinitionUse::Count(Sign sign, const Queue& queue, const PolicyMatches::Row& row) {
  const size_t size = queue.name.size() + queue.arguments.bytes().size();
  bytes_ += WithSign(sign, kQueueCharge + kCopiesOfRecord * size);
  for (auto& [name, multiplier] : multipliers_) multiplier.CountQueue(sign, row);
}

void DefinitionUse::Count(Sign sign, const Exchange& exchange, const PolicyMatches::Row& row) {
  for (auto& [name, multiplier] : multipliers_) multiplier.CountExchange(sign, exchange.name, row);
  if (exchange.name.empty() || exchange.name.starts_with("amq.")) return;
  const bool has_table = exchange.type == "x-consistent-hash" ||
                         exchange.arguments.FindText("x-delayed-type") == "x-consistent-hash";
  const size_t size = exchange.name.size() + exchange.arguments.bytes().size();
  bytes_ +=
      WithSign(sign, kExchangeCharge + (has_table ? kHashTableCharge : 0) + kCopiesOfRecord * size);
}

void DefinitionUse::Count(Sign sign, const Binding& binding) {
  auto entries = static_cast<size_t>(std::ranges::count(binding.key, '.')) + 1;
  binding.arguments.view().ForEach([&entries](const auto&...) { return ++entries > 0; });
  const size_t size = binding.source.size() + binding.destination.size() + binding.key.size() +
                      binding.arguments.bytes().size();
  bytes_ += WithSign(sign, kBindingCharge + entries * kIndexEntryCharge + kCopiesOfRecord * size);
}

void DefinitionUse::Count(Sign sign, const CompiledPolicy& compiled, const VhostContent& vhost) {
  const Policy& policy = *compiled.policy;
  bytes_ += WithSign(sign, kPolicyCharge + kCompiledPatternFactor * policy.pattern.size() +
                               kParsedJsonFactor * amqp::EncodeTable(policy.definition).size());
  multipliers_.erase(policy.name);
  const size_t mirrors = SizeOfMirrorNames(policy.definition);
  const bool federates = std::any_of(policy.definition.begin(), policy.definition.end(),
                                     [](const amqp::Table::Field& field) {
                                       return field.first.starts_with("federation-upstream");
                                     });
  if (sign == Sign::kRemoved || compiled.pattern == nullptr || (mirrors == 0 && !federates)) return;
  Multiplier& added = multipliers_[policy.name];
  added = {.compiled = compiled, .bytes_of_queue = static_cast<int64_t>(kCopiesOfRecord * mirrors)};
  for (const auto& [name, queue] : vhost.queues) added.CountQueue(sign, vhost.matches.Of(name));
  for (const auto& [name, exchange] : vhost.exchanges)
    added.CountExchange(sign, name, vhost.matches.Of(name));
}

void DefinitionUse::Count(Sign sign, const Parameter& parameter) {
  // A migration links all queues, but only for a while. Only administrators can use such names.
  if (parameter.name.starts_with("warren-migration")) return;
  const std::string& json = parameter.value_json;
  const size_t parsed = kParsedJsonFactor * json.size();
  bytes_ +=
      WithSign(sign, parameter.component == "shovel" ? WorkersIn(json) * (kLinkCharge + parsed)
                                                     : kExchangeCharge + parsed);
  if (parameter.component == "federation-upstream") {
    upstreams_ += WithSign(sign, 1);
    if (json.contains("\"all-queues\"")) upstreams_of_all_queues_ += WithSign(sign, 1);
  } else if (parameter.component == "federation-upstream-set") {
    const auto elements = static_cast<size_t>(std::ranges::count(json, '{'));
    if ((set_sizes_[parameter.name] += WithSign(sign, elements)) == 0)
      set_sizes_.erase(parameter.name);
  }
}

// Returns at least the number of upstreams that the policy selects.
int64_t DefinitionUse::UpstreamsOf(const Policy& policy) const {
  if (upstreams_ == 0) return 0;
  if (policy.definition.Find("federation-upstream") != nullptr) return 1;
  if (policy.definition.Find("federation-upstream-pattern") != nullptr) return upstreams_;
  const amqp::Value* const set = policy.definition.Find("federation-upstream-set");
  if (set == nullptr || set->AsString() == nullptr) return 0;
  if (*set->AsString() == "all") return upstreams_;
  const auto size = set_sizes_.find(*set->AsString());
  return size == set_sizes_.end() ? 0 : size->second;
}

uint64_t DefinitionUse::Bytes(const VhostContent& vhost) const {
  int64_t bytes = bytes_;
  int64_t links = upstreams_of_all_queues_ * std::ssize(vhost.queues);
  int64_t most_of_exchange = 0;  // Each link of an exchange follows all its bindings.
  for (const auto& [name, multiplier] : multipliers_) {
    const int64_t upstreams = UpstreamsOf(*multiplier.compiled.policy);
    bytes += multiplier.queues * multiplier.bytes_of_queue;
    links += (multiplier.queues + multiplier.exchanges) * upstreams;
    if (multiplier.exchanges > 0) most_of_exchange = std::max(most_of_exchange, upstreams);
  }
  return static_cast<uint64_t>(bytes) + static_cast<uint64_t>(links) * kLinkCharge +
         static_cast<uint64_t>(most_of_exchange) * vhost.bindings.size() * kBindingCharge;
}

}  // namespace warren::cluster
