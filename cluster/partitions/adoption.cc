#include "cluster/partitions/adoption.h"

#include <array>
#include <cstddef>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "cluster/catalog/mirroring.h"

namespace warren::cluster {
namespace {

constexpr size_t kNameBytesMax = 255;  // Maximum length of AMQP short strings.
// Maximum length of a node's name within the name of a queue.
constexpr size_t kNodeNameBytesMax = 100;

// Returns the longest prefix of `text` with at most `bytes_max` bytes that ends with a complete
// character.
std::string_view CutTo(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  size_t end = bytes_max;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U) --end;
  return text.substr(0, end);
}

bool IsSame(const DeclareExchange& declare, const Exchange& exchange) {
  return declare.type == exchange.type && declare.durable == exchange.durable &&
         declare.auto_delete == exchange.auto_delete && declare.internal == exchange.internal &&
         amqp::SameTable(declare.arguments, exchange.arguments.Unpack());
}

bool IsSame(const DeclareExchange& a, const DeclareExchange& b) {
  return a.type == b.type && a.durable == b.durable && a.auto_delete == b.auto_delete &&
         a.internal == b.internal && amqp::SameTable(a.arguments, b.arguments);
}

// Merges one overlay after the other into the catalog's content and the results of the previous
// overlays.
class Adopter {
 public:
  Adopter(const State& catalog, PartitionPlantedBug bug) : catalog_(catalog), bug_(bug) {}

  void Take(const HandedOver& handed) {
    home_ = &handed;
    moved_.clear();
    for (const DeclareExchange& exchange : handed.overlay.exchanges) TakeExchange(exchange);
    for (const ProvisionalQueue& queue : handed.overlay.queues) TakeQueue(queue);
    for (const Binding& binding : handed.overlay.bindings) TakeBinding(binding);
  }

  Adoption Result() { return std::move(result_); }

 private:
  using Name = std::tuple<ObjectKind, std::string, std::string>;  // Kind, vhost, name.

  AdoptionResult& AddResult(ObjectKind kind, std::string vhost, std::string name) {
    return result_.fates.emplace_back(AdoptionResult{.home = home_->home.node,
                                                     .kind = kind,
                                                     .vhost = std::move(vhost),
                                                     .name = std::move(name)});
  }
  void Discard(AdoptionResult& fate, AdoptionReason reason) {
    fate.fate = AdoptionOutcome::kDiscarded;
    fate.reason = reason;
    moved_.insert({fate.kind, fate.vhost, fate.name});
  }

  bool HasQueue(const std::string& vhost, const std::string& name) const {
    return queues_.contains({vhost, name}) || catalog_.FindQueue(vhost, name) != nullptr;
  }
  std::string FreeNameFor(const DeclareQueue& declare) const {
    for (uint64_t number = 1;; ++number) {
      const std::string tail = absl::StrCat(
          ".healed.", base::Text(CutTo(home_->home.name, kNodeNameBytesMax)), ".", number);
      std::string name =
          absl::StrCat(base::Text(CutTo(declare.name, kNameBytesMax - tail.size())), tail);
      if (!HasQueue(declare.vhost, name)) return name;
    }
  }

  void TakeQueue(const ProvisionalQueue& queue) {
    const DeclareQueue& declare = queue.declare;
    const bool is_mirrored =
        !declare.exclusive && MirroringOf(catalog_, declare.vhost, declare.name).has_value();
    const bool is_gone = !home_->has_won && queue.IsTransient() && !is_mirrored;
    if (is_gone && base::IsPlanted<PartitionPlantedBug::kDiscardedSilently>(bug_)) return;
    AdoptionResult& fate = AddResult(ObjectKind::kQueue, declare.vhost, declare.name);
    fate.messages = queue.messages;
    if (catalog_.FindVhost(declare.vhost) == nullptr)
      return Discard(fate, AdoptionReason::kVhostGone);
    if (is_gone) return Discard(fate, AdoptionReason::kTransient);
    DeclareQueue adopted = declare;
    adopted.if_exists = IfExists::kKeep;
    const bool is_checked = !base::IsPlanted<PartitionPlantedBug::kNameNotChecked>(bug_);
    if (is_checked && HasQueue(declare.vhost, declare.name)) {
      const bool is_worth_it = queue.messages > 0 || home_->has_won;
      if (!is_worth_it) return Discard(fate, AdoptionReason::kNameTaken);
      moved_.insert({ObjectKind::kQueue, declare.vhost, declare.name});
      adopted.name = FreeNameFor(declare);
      fate.fate = AdoptionOutcome::kRenamed;
      fate.reason = AdoptionReason::kNameTaken;
      fate.new_name = adopted.name;
    }
    queues_.insert({adopted.vhost, adopted.name});
    result_.steps.emplace_back(std::move(adopted));
  }

  // If an equal exchange already exists, no step is needed.
  void TakeExchange(const DeclareExchange& declare) {
    AdoptionResult& fate = AddResult(ObjectKind::kExchange, declare.vhost, declare.name);
    if (catalog_.FindVhost(declare.vhost) == nullptr)
      return Discard(fate, AdoptionReason::kVhostGone);
    const auto promised = exchanges_.find({declare.vhost, declare.name});
    const Shared<Exchange>* found = catalog_.FindExchange(declare.vhost, declare.name);
    const bool is_new = promised == exchanges_.end() && found == nullptr;
    const bool is_same =
        found != nullptr ? IsSame(declare, **found) : !is_new && IsSame(declare, *promised->second);
    if (!is_new && !is_same) return Discard(fate, AdoptionReason::kNameTaken);
    if (!is_new) return;
    exchanges_.emplace(std::pair(declare.vhost, declare.name), &declare);
    DeclareExchange adopted = declare;
    adopted.if_exists = IfExists::kKeep;
    result_.steps.emplace_back(std::move(adopted));
  }

  bool EndpointExists(ObjectKind kind, const std::string& vhost, const std::string& name) const {
    if (moved_.contains({kind, vhost, name})) return false;
    if (kind == ObjectKind::kQueue) return HasQueue(vhost, name);
    return exchanges_.contains({vhost, name}) || catalog_.FindExchange(vhost, name) != nullptr;
  }

  void TakeBinding(const Binding& binding) {
    const std::string text =
        absl::StrCat(binding.source, " -> ", binding.destination, " (", binding.key, ")");
    AdoptionResult& fate = AddResult(ObjectKind::kBinding, binding.vhost, text);
    if (catalog_.FindVhost(binding.vhost) == nullptr)
      return Discard(fate, AdoptionReason::kVhostGone);
    const ObjectKind kind =
        binding.kind == DestinationKind::kQueue ? ObjectKind::kQueue : ObjectKind::kExchange;
    const bool is_whole = EndpointExists(ObjectKind::kExchange, binding.vhost, binding.source) &&
                          EndpointExists(kind, binding.vhost, binding.destination);
    if (!is_whole) return Discard(fate, AdoptionReason::kEndGone);
    result_.steps.emplace_back(cluster::AddBinding{binding});
  }

  const State& catalog_;
  const PartitionPlantedBug bug_;
  const HandedOver* home_ = nullptr;
  std::set<Name> moved_;  // Names of this overlay that no longer refer to its own objects.
  // Objects added by the previous steps, by vhost and name.
  std::set<std::pair<std::string, std::string>> queues_;
  std::map<std::pair<std::string, std::string>, const DeclareExchange*> exchanges_;
  Adoption result_;
};

}  // namespace

std::string_view AdoptionOutcomeName(AdoptionOutcome fate) {
  constexpr std::array<std::string_view, 3> kNames = {"adopted", "renamed", "discarded"};
  return kNames[static_cast<size_t>(fate)];
}

std::string_view ObjectKindName(ObjectKind kind) {
  constexpr std::array<std::string_view, 3> kNames = {"queue", "exchange", "binding"};
  return kNames[static_cast<size_t>(kind)];
}

std::string_view AdoptionReasonText(AdoptionReason reason) {
  constexpr std::array<std::string_view, 6> kTexts = {
      "",
      "another object has its name",
      "it was transient or exclusive",
      "its source or destination was deleted",
      "its vhost was deleted",
      "it was transient or exclusive, and the majority could not reach its node"};
  return kTexts[static_cast<size_t>(reason)];
}

Adoption Adopt(const std::vector<HandedOver>& overlays, const State& catalog,
               PartitionPlantedBug bug) {
  Adopter adopter(catalog, bug);
  for (const bool winners : {true, false}) {
    for (const HandedOver& handed : overlays) {
      if (handed.has_won == winners) adopter.Take(handed);
    }
  }
  return adopter.Result();
}

}  // namespace warren::cluster
