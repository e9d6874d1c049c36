// QueueRows: queues in the API's format, with data from the catalog and from the queues' leaders.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/topology/topology.h"
#include "management/context.h"
#include "management/http/columns.h"
#include "management/json/row_json.h"
#include "management/request.h"
#include "operations/queues/queues.h"

namespace warren::management {

// The vhosts that the user may see, sorted by name. The pointers are valid while this object
// exists.
class VisibleVhosts {
 public:
  VisibleVhosts(const Context& context, const Request& request);
  const std::vector<const broker::VhostView*>& vhosts() const { return vhosts_; }
  bool Has(std::string_view name) const;

 private:
  std::shared_ptr<const broker::Topology> topology_;
  std::vector<const broker::VhostView*> vhosts_;
};

// Returns the figures for a request; only those of one queue if `only` is set.
operations::QueueFigures FiguresFor(const Context& context, const Request& request,
                                    const cluster::Queue* only = nullptr);

// Returns the message counters of a queue, an exchange or a vhost; empty if it was never used.
template <typename Object>
json::object TrafficOf(const operations::QueueFigures& figures, const Object& object) {
  Counters sums;
  figures.AddTraffic(object, &sums);
  return ToJson(sums);
}

// Creates the JSON object that describes a queue in responses. Borrows the arguments of the
// constructor. If `only` is set, Make() must not be called for other queues.
class QueueRows {
 public:
  QueueRows(const Context& context, const Request& request, const cluster::Queue* only = nullptr)
      : context_(context),
        nodes_(context.Nodes()),
        topology_(context.broker.topology()),
        figures_(FiguresFor(context, request, only)) {}

  json::object Make(const cluster::Queue& queue, const Columns& columns) const;
  const operations::QueueFigures& figures() const { return figures_; }

 private:
  void PutMembers(const cluster::Queue& queue, const reports::QueueState* state,
                  Fields* fields) const;
  // Returns the tag of the queue's only active consumer, an exclusive or a single active one.
  json::value SoleConsumerTag(const cluster::Queue& queue, bool is_exclusive) const;

  const Context& context_;
  const broker::MemberList nodes_;
  const std::shared_ptr<const broker::Topology> topology_;
  const operations::QueueFigures figures_;
  // By vhost, queue, and whether the consumer is exclusive. Fetched on first use.
  mutable std::optional<std::map<std::tuple<std::string, std::string, bool>, std::string>> tags_;
};

// Returns the queue that the request's path names; null if it does not exist.
broker::QueuePointer FindQueue(const Context& context, const Request& request);

}  // namespace warren::management
