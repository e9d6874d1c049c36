// Changes: creates changes of a catalog for tests.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "amqp/table.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/change.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// Collects changes like a catalog. All objects are in the vhost "/", which is the first change,
// followed by its default exchange.
class Changes {
 public:
  Changes() { Vhost("/"); }
  // Starts without the vhost "/". Use it for further changes of an existing topology.
  static Changes Without() { return Changes(Nothing()); }

  void Vhost(std::string name) {
    cluster::Vhost vhost;
    vhost.name = name;
    Add(cluster::VhostPut{.vhost = std::make_shared<const cluster::Vhost>(std::move(vhost))});
    cluster::Exchange exchange;
    exchange.vhost = std::move(name);
    exchange.type = "direct";
    Exchange(std::move(exchange));
  }
  void Exchange(cluster::Exchange exchange) {
    Add(cluster::ExchangePut{.exchange =
                                 std::make_shared<const cluster::Exchange>(std::move(exchange))});
  }
  void Exchange(std::string name, std::string type, const amqp::Table& arguments = {}) {
    Exchange(ExchangeOf(std::move(name), std::move(type), arguments));
  }
  void ExchangeGone(std::string name) {
    Add(cluster::ExchangeGone{.exchange = std::make_shared<const cluster::Exchange>(
                                  ExchangeOf(std::move(name), "", {}))});
  }
  void Queue(cluster::Queue queue) {
    Add(cluster::QueuePut{.queue = std::make_shared<const cluster::Queue>(std::move(queue))});
  }
  void Queue(std::string name) { Queue(QueueOf(std::move(name))); }
  void QueueGone(std::string name) {
    Add(cluster::QueueGone{.queue =
                               std::make_shared<const cluster::Queue>(QueueOf(std::move(name)))});
  }
  void Bind(std::string exchange, std::string queue, std::string key,
            const amqp::Table& arguments = {}) {
    Add(cluster::BindingAdded{.binding =
                                  BindingOf(std::move(exchange), cluster::DestinationKind::kQueue,
                                            std::move(queue), std::move(key), arguments)});
  }
  void Unbind(std::string exchange, std::string queue, std::string key) {
    Add(cluster::BindingRemoved{.binding =
                                    BindingOf(std::move(exchange), cluster::DestinationKind::kQueue,
                                              std::move(queue), std::move(key), {})});
  }
  void BindExchange(std::string source, std::string destination, std::string key) {
    Add(cluster::BindingAdded{.binding =
                                  BindingOf(std::move(source), cluster::DestinationKind::kExchange,
                                            std::move(destination), std::move(key), {})});
  }
  void Add(cluster::Change change) { changes_.push_back(std::move(change)); }

  std::span<const cluster::Change> all() const { return changes_; }
  std::shared_ptr<const Topology> ToTopology() const { return Topology::Empty()->With(changes_); }

  static cluster::Exchange ExchangeOf(std::string name, std::string type,
                                      const amqp::Table& arguments) {
    cluster::Exchange exchange;
    exchange.vhost = "/";
    exchange.name = std::move(name);
    exchange.type = std::move(type);
    exchange.arguments = arguments;
    return exchange;
  }
  static cluster::Queue QueueOf(std::string name) {
    cluster::Queue queue;
    queue.vhost = "/";
    queue.name = std::move(name);
    return queue;
  }

 private:
  struct Nothing {};
  explicit Changes(Nothing) {}

  static std::shared_ptr<const cluster::Binding> BindingOf(std::string source,
                                                           cluster::DestinationKind kind,
                                                           std::string destination, std::string key,
                                                           const amqp::Table& arguments) {
    cluster::Binding binding;
    binding.vhost = "/";
    binding.source = std::move(source);
    binding.kind = kind;
    binding.destination = std::move(destination);
    binding.key = std::move(key);
    binding.arguments = arguments;
    return std::make_shared<const cluster::Binding>(std::move(binding));
  }

  std::vector<cluster::Change> changes_;
};

}  // namespace warren::broker
