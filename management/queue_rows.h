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

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"

#include "broker/topology/topology.h"
#include "management/cluster_reports.h"
#include "management/columns.h"
#include "management/context.h"
#include "management/request.h"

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

// Lengths and message counters of queues. A queue's leader knows its length, and the nodes of its
// clients have the counters. This class fetches the data from all nodes on first use. So listing
// only the names of queues contacts no other node. `only`: limits the data to one queue. Borrows
// the arguments of the constructor.
class QueueReports {
 public:
  QueueReports(const Context& context, const Request& request, const cluster::Queue* only = nullptr)
      : context_(context), request_(request), only_(only) {}
  QueueReports(const QueueReports&) = delete;
  QueueReports& operator=(const QueueReports&) = delete;
  // Returns the report of the queue's leader. Null: the queue has no leader, or the leader's node
  // did not answer.
  const json::object* Find(const cluster::Queue& queue) const;
  // Returns the queue's message counters, summed over the nodes; empty if no client has used the
  // queue.
  json::object Messages(const cluster::Queue& queue) const;

 private:
  // Rows by the queue's group id. The traffic report has a row from each node whose clients have
  // used the queue.
  struct Report {
    ClusterReport report;
    absl::flat_hash_map<cluster::GroupId, absl::InlinedVector<const json::object*, 1>> by_group;
  };
  const Report& Get(std::string_view kind, std::optional<Report>* report) const;

  const Context& context_;
  const Request& request_;
  const cluster::Queue* const only_;
  mutable std::optional<Report> lengths_;
  mutable std::optional<Report> traffic_;
};

// The message counters of exchanges, summed over all nodes.
class ExchangeMessages {
 public:
  ExchangeMessages(const Context& context, const Request& request);
  // Returns null if nothing was published to the exchange.
  const json::object* Find(const cluster::Exchange& exchange) const;

 private:
  std::map<std::pair<std::string, std::string>, json::object> exchanges_;  // By vhost and name.
};

// Returns the message counters of a vhost. Those of publishers come from its exchanges, because its
// queues count each copy.
json::object VhostMessages(const broker::VhostView& vhost, const QueueReports& queues,
                           const ExchangeMessages& exchanges);

// Creates the JSON object that describes a queue in responses. Borrows the arguments of the
// constructor. If `only` is set, Make() must not be called for other queues.
class QueueRows {
 public:
  QueueRows(const Context& context, const Request& request, const cluster::Queue* only = nullptr)
      : context_(context),
        nodes_(context.Nodes()),
        topology_(context.broker.topology()),
        reports_(context, request, only) {}

  json::object Make(const cluster::Queue& queue, const Columns& columns) const;

 private:
  void PutMembers(const cluster::Queue& queue, const json::object* report, Fields* fields) const;
  // Returns the tag of the queue's only active consumer, an exclusive or a single active one.
  json::value SoleConsumerTag(const cluster::Queue& queue, bool is_exclusive) const;

  const Context& context_;
  const broker::MemberList nodes_;
  const std::shared_ptr<const broker::Topology> topology_;
  const QueueReports reports_;
  // By vhost, queue, and whether the consumer is exclusive. Fetched on first use.
  mutable std::optional<std::map<std::tuple<std::string, std::string, bool>, std::string>> tags_;
};

// Returns the queue that the request's path names; null if it does not exist.
broker::QueuePointer FindQueue(const Context& context, const Request& request);

// Returns the number of the caller's connections or channels.
int64_t CountOwn(const Context& context, const Request& request, std::string_view report);

}  // namespace warren::management
