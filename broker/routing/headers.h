// headers exchanges: the message's headers must match the binding's arguments.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "amqp/packed_table.h"
#include "base/containers/persistent_map.h"
#include "broker/routing/destination_set.h"
#include "broker/routing/header_fields.h"
#include "broker/routing/route_input.h"
#include "broker/routing/route_scratch.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// The binding's argument x-match selects the rule: "all" (the default) or "any" of its other
// arguments must be among the headers, with equal values. Void matches any value. Names that start
// with "x-" are ignored, unless x-match is "all-with-x" or "any-with-x".
//
// An index maps each field to the patterns that a message with this field can match. Patterns with
// "any" are listed under all their fields, patterns with "all" under the field with the fewest
// patterns. So a message is compared only with bindings that have a field in common with it.
//
// A binding takes about twice the size of its arguments, plus less than 100 bytes per argument.
class HeadersRouter {
 public:
  void Add(const cluster::Binding& binding, Destination destination);
  void Remove(const cluster::Binding& binding, Destination destination);
  void Route(const RouteInput& input, RouteScratch* scratch) const;

 private:
  struct Pattern {
    Destination destination;
    std::string key;              // Bindings may differ only in their keys.
    amqp::PackedTable arguments;  // Shared with the binding.
    bool any = false;
    HeaderFields fields;  // The relevant arguments.
  };
  // A pattern; two are equal if their bindings are.
  struct PatternRef {
    std::shared_ptr<const Pattern> pattern;
    uint64_t hash = 0;
    bool operator==(const PatternRef& other) const;
  };
  struct PatternRefHash {
    uint64_t operator()(const PatternRef& ref) const { return ref.hash; }
  };
  struct Nothing {};
  using Patterns = base::PersistentMap<PatternRef, Nothing, PatternRefHash>;

  static PatternRef PatternOf(const cluster::Binding& binding, Destination destination);
  // Returns the hash of a field; only of its name if the pattern matches any value.
  static uint64_t FieldHash(const Pattern& pattern, size_t place);
  // Compares a message with the patterns that the index lists under one of its headers.
  void Compare(const Patterns& patterns, const HeaderFields& headers, size_t place,
               RouteScratch* scratch) const;

  // By FieldHash(). Different fields may have the same hash, so the patterns are always compared.
  base::PersistentMap<uint64_t, Patterns> by_field_;
  DestinationSet always_;  // Destinations of bindings with "all" and no fields.
};

}  // namespace warren::broker
