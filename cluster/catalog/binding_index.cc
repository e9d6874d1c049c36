#include "cluster/catalog/binding_index.h"

#include <algorithm>
#include <utility>

namespace warren::cluster {
namespace {

int Compare(std::string_view a, std::string_view b) { return a.compare(b); }
int Compare(DestinationKind a, DestinationKind b) {
  return static_cast<int>(a) - static_cast<int>(b);
}

int CompareDestinations(const Binding& a, const Binding& b) {
  if (const int order = Compare(a.kind, b.kind); order != 0) return order;
  return Compare(a.destination, b.destination);
}

// Compares the remaining fields, for both orders.
int CompareKeys(const Binding& a, const Binding& b) {
  if (const int order = Compare(a.key, b.key); order != 0) return order;
  return Compare(a.arguments.bytes(), b.arguments.bytes());
}

int CompareFromDestination(const Binding& a, const Binding& b) {
  if (const int order = CompareDestinations(a, b); order != 0) return order;
  if (const int order = Compare(a.source, b.source); order != 0) return order;
  return CompareKeys(a, b);
}

template <typename Set, typename End>
std::vector<std::shared_ptr<const Binding>> Range(const Set& set, const End& end) {
  return {set.lower_bound(end), set.upper_bound(end)};
}

}  // namespace

int CompareBindings(const Binding& a, const Binding& b) {
  if (const int order = Compare(a.source, b.source); order != 0) return order;
  if (const int order = CompareDestinations(a, b); order != 0) return order;
  return CompareKeys(a, b);
}

// ---- Sort orders ------------------------------------------------------------------------------

int BindingIndex::BySource::Order(const Binding& a, const Binding& b) {
  return CompareBindings(a, b);
}
int BindingIndex::BySource::Order(const Binding& a, const Source& b) {
  return Compare(a.source, b.name);
}
int BindingIndex::ByDestination::Order(const Binding& a, const Binding& b) {
  return CompareFromDestination(a, b);
}
int BindingIndex::ByDestination::Order(const Binding& a, const Destination& b) {
  if (const int order = Compare(a.kind, b.kind); order != 0) return order;
  return Compare(a.destination, b.name);
}

// ---- BindingIndex -----------------------------------------------------------------------------

bool BindingIndex::Add(std::shared_ptr<const Binding> binding) {
  if (!by_source_.insert(binding).second) return false;
  by_destination_.insert(std::move(binding));
  return true;
}

bool BindingIndex::Remove(const Binding& binding) {
  const auto at = by_source_.find(binding);
  if (at == by_source_.end()) return false;
  const std::shared_ptr<const Binding> kept = *at;  // `binding` may refer to this object.
  by_source_.erase(at);
  by_destination_.erase(by_destination_.find(*kept));
  return true;
}

std::shared_ptr<const Binding> BindingIndex::Find(const Binding& binding) const {
  const auto at = by_source_.find(binding);
  return at == by_source_.end() ? nullptr : *at;
}

bool BindingIndex::HasSource(std::string_view source) const {
  const auto at = by_source_.lower_bound(Source{source});
  return at != by_source_.end() && (*at)->source == source;
}

bool BindingIndex::HasDestination(DestinationKind kind, std::string_view destination) const {
  const auto at = by_destination_.lower_bound(Destination{kind, destination});
  return at != by_destination_.end() && (*at)->kind == kind && (*at)->destination == destination;
}

std::vector<std::shared_ptr<const Binding>> BindingIndex::FromSource(
    std::string_view source) const {
  return Range(by_source_, Source{source});
}

std::vector<std::shared_ptr<const Binding>> BindingIndex::ToDestination(
    DestinationKind kind, std::string_view destination) const {
  return Range(by_destination_, Destination{kind, destination});
}

std::vector<std::shared_ptr<const Binding>> BindingIndex::WithAnyArguments(
    const Binding& like) const {
  if (like.source.empty()) return ToDestination(like.kind, like.destination);
  std::vector<std::shared_ptr<const Binding>> found;
  for (auto at = by_source_.lower_bound(like); at != by_source_.end(); ++at) {
    const Binding& each = **at;
    if (each.source != like.source || each.kind != like.kind ||
        each.destination != like.destination || each.key != like.key)
      break;
    found.push_back(*at);
  }
  return found;
}

void BindingIndex::ForEach(
    absl::FunctionRef<void(const std::shared_ptr<const Binding>&)> visit) const {
  for (const auto& binding : by_source_) visit(binding);
}

}  // namespace warren::cluster
