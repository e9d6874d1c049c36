// Router: the bindings of an exchange.
#pragma once

#include <cstddef>
#include <variant>

#include "absl/functional/function_ref.h"

#include "broker/routing/consistent_hash.h"
#include "broker/routing/destination.h"
#include "broker/routing/direct.h"
#include "broker/routing/exchange_kind.h"
#include "broker/routing/fanout.h"
#include "broker/routing/headers.h"
#include "broker/routing/modulus_hash.h"
#include "broker/routing/random.h"
#include "broker/routing/route_input.h"
#include "broker/routing/route_scratch.h"
#include "broker/routing/topic.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// Contains all bindings of one exchange, in the form that is fastest for its kind. A value: copies
// share memory, and a change rebuilds only the affected parts.
//
// Thread safety: like shared_ptr; see base::PersistentMap.
class Router {
 public:
  Router() = default;  // Routes nothing.
  Router(ExchangeKind kind, const amqp::PackedTable& exchange_arguments);

  // Add each binding once, and remove it at most once, with the same destination.
  void Add(const cluster::Binding& binding, Destination destination);
  void Remove(const cluster::Binding& binding, Destination destination);
  void Seal();                           // Call after changes, before Route().
  size_t size() const { return size_; }  // Number of bindings.

  // Adds the destinations to scratch->destinations. `is_local` is used only by kLocalRandom.
  void Route(const RouteInput& input, absl::FunctionRef<bool(Destination)> is_local,
             RouteScratch* scratch) const;

 private:
  struct None {};
  struct LocalRandom : RandomRouter {};
  using Kind = std::variant<None, DirectRouter, FanoutRouter, TopicRouter, HeadersRouter,
                            ConsistentHashRouter, ModulusHashRouter, RandomRouter, LocalRandom>;

  static Kind Make(ExchangeKind kind, const amqp::PackedTable& exchange_arguments);

  Kind kind_;
  size_t size_ = 0;
};

}  // namespace warren::broker
