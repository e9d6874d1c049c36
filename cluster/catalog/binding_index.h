// BindingIndex: the bindings of a vhost, indexed by source and by destination.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"

#include "cluster/catalog/records/records.h"

namespace warren::cluster {

// Orders the bindings of a vhost by source, destination, routing key and encoded arguments.
int CompareBindings(const Binding& a, const Binding& b);

// Two sorted sets of the same bindings. Needs two pointers per set in addition to each binding.
// Thread safety: a plain value.
class BindingIndex {
 public:
  // Returns false if the binding already exists.
  bool Add(std::shared_ptr<const Binding> binding);
  bool Remove(const Binding& binding);  // Returns false if it does not exist.
  // Returns the equal binding, or null.
  std::shared_ptr<const Binding> Find(const Binding& binding) const;

  size_t size() const { return by_source_.size(); }
  bool HasSource(std::string_view source) const;
  bool HasDestination(DestinationKind kind, std::string_view destination) const;
  // In sorted order.
  std::vector<std::shared_ptr<const Binding>> FromSource(std::string_view source) const;
  std::vector<std::shared_ptr<const Binding>> ToDestination(DestinationKind kind,
                                                            std::string_view destination) const;
  // Returns the bindings that differ from `like`, which has no arguments, only in these. If it has
  // no source, returns ToDestination().
  std::vector<std::shared_ptr<const Binding>> WithAnyArguments(const Binding& like) const;
  void ForEach(absl::FunctionRef<void(const std::shared_ptr<const Binding>&)> visit) const;

 private:
  struct Source {
    std::string_view name;
  };
  struct Destination {
    DestinationKind kind;
    std::string_view name;
  };
  // Compares stored bindings with each other and with search keys.
  template <typename Orders>
  struct Less {
    using is_transparent = void;
    using Stored = std::shared_ptr<const Binding>;
    bool operator()(const Stored& a, const Stored& b) const { return Orders::Order(*a, *b) < 0; }
    template <typename Key>
    bool operator()(const Stored& a, const Key& b) const {
      return Orders::Order(*a, b) < 0;
    }
    template <typename Key>
    bool operator()(const Key& a, const Stored& b) const {
      return Orders::Order(*b, a) > 0;
    }
  };
  struct BySource {
    static int Order(const Binding& a, const Binding& b);
    static int Order(const Binding& a, const Source& b);
  };
  struct ByDestination {
    static int Order(const Binding& a, const Binding& b);
    static int Order(const Binding& a, const Destination& b);
  };

  absl::btree_set<std::shared_ptr<const Binding>, Less<BySource>> by_source_;
  absl::btree_set<std::shared_ptr<const Binding>, Less<ByDestination>> by_destination_;
};

}  // namespace warren::cluster
