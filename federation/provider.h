// FederationProvider: computes the links of federation from the catalog.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "federation/exchange_link.h"
#include "federation/former_names.h"
#include "federation/link_data.h"
#include "federation/upstream_objects.h"
#include "links/supervisor/link_supervisor.h"

namespace warren::federation {

// Each federated exchange or queue has one link for each of its upstreams. The default exchange,
// internal exchanges, exclusive queues and the queues of other links are never federated.
//
// Threads: one. Calls may block.
class FederationProvider final : public links::LinkProvider {
 public:
  using Bindings = std::vector<std::shared_ptr<const cluster::Binding>>;
  struct Platform {
    // The name of this cluster. Linked clusters need different names, because links detect loops by
    // name.
    std::function<std::string(const broker::Topology&)> cluster_name;
    // The bindings of an exchange, sorted. May block until the catalog is available.
    std::function<Bindings(const std::string& vhost, const std::string& exchange)> find_bindings;
    // Called on the links' thread.
    std::function<std::unique_ptr<QueueDemand>(const cluster::Queue& queue)> observe_demand;
    // Only needed for moves. The function returns the bindings to a queue, and may block.
    std::shared_ptr<MoveLedger> ledger{};
    std::function<Bindings(const cluster::Queue& queue)> find_queue_bindings{};
    // Returns whether the catalog has a queue with the same name. Called on the links' thread.
    std::function<bool(const cluster::Queue& queue)> has_namesake{};
    std::shared_ptr<FormerNames> former_names{};  // Null if the links are only listed.
  };
  explicit FederationProvider(Platform platform) : platform_(std::move(platform)) {}

  std::vector<links::LinkSpec> List(
      const std::shared_ptr<const broker::Topology>& topology) override;
  bool OnFinished(const links::LinkSpec& link) override;

 private:
  // The state of a link that List() keeps for its next call.
  struct Known {
    std::shared_ptr<const FederationLink> data;
    std::shared_ptr<UpstreamFeatures> features;
    bool was_in_use = false;  // This node has seen the link without a pause.
    bool owns_queue = false;  // A rename must retire its upstream queue.
  };
  struct Listing;

  void ListVhost(const broker::VhostView& vhost, Listing* listing) const;
  void ListExchange(const std::shared_ptr<const cluster::Exchange>& exchange,
                    const std::vector<SelectedUpstream>& selected, Listing* listing) const;
  void ListQueue(const std::shared_ptr<const cluster::Queue>& queue,
                 const std::vector<SelectedUpstream>& selected, Listing* listing) const;
  FormerNames::Entries FindFormerNames(const broker::Topology& topology,
                                       const std::string& name) const;
  links::LinkSpec MakeSpec(const std::shared_ptr<const FederationLink>& data,
                           const FormerNames::Entries& former_names,
                           std::map<links::LinkId, Known>* known);

  const Platform platform_;
  std::map<links::LinkId, Known> known_;
  const std::shared_ptr<CurrentLinks> current_ = std::make_shared<CurrentLinks>();
  std::shared_ptr<const broker::Topology> listed_;  // By the last List().
};

// A short id of a link, for commands: eight hexadecimal digits, as in RabbitMQ.
std::string ShortId(const links::LinkId& id);

}  // namespace warren::federation
