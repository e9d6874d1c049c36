#include "broker/clients/exchange_watchers.h"

#include <variant>

#include "broker/clients/channel_publisher.h"
#include "broker/clients/client_channel.h"

namespace warren::broker {
namespace {

void AddRemoved(const cluster::Binding& binding, RemovedBindings* removed) {
  const std::string& name = binding.destination;
  if (binding.kind == cluster::DestinationKind::kQueue) {
    (*removed)[name].push_back(&binding);
  } else if (name.size() > 2 && name[name.size() - 2] == ' ') {
    (*removed)[name.substr(0, name.size() - 2)].push_back(&binding);
  }
}

}  // namespace

void ExchangeWatchers::OnChanges(std::span<const cluster::Change> changes) const {
  for (const cluster::Change& change : changes) {
    const auto* const gone = std::get_if<cluster::QueueGone>(&change);
    if (gone == nullptr) continue;
    for (auto [at, end] = publishers_.equal_range(gone->queue->group); at != end; ++at)
      at->second->OnQueueDeleted();
  }
  if (channels_.empty()) return;
  RemovedBindings removed;
  for (const cluster::Change& change : changes) {
    if (const auto* const unbound = std::get_if<cluster::BindingRemoved>(&change)) {
      AddRemoved(*unbound->binding, &removed);
    }
    const auto* const gone = std::get_if<cluster::ExchangeGone>(&change);
    if (gone == nullptr) continue;
    for (ClientChannel* const channel : channels_) channel->OnExchangeDeleted(*gone->exchange);
  }
  if (removed.empty()) return;
  for (ClientChannel* const channel : channels_) channel->OnBindingsRemoved(removed);
}

void ClientChannel::OnExchangeDeleted(const cluster::Exchange& exchange) {
  if (exchange.vhost != client_.vhost()) return;
  std::vector<Consumer*> ended;
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    if (consumer->started() && consumer->options().exchange == exchange.name) {
      ended.push_back(consumer.get());
    }
  }
  for (Consumer* const consumer : ended) subscriber_.Revoke(*consumer);
}

void ClientChannel::OnBindingsRemoved(const RemovedBindings& removed) {
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    if (!consumer->started() || !consumer->options().exchange) continue;
    const auto found = removed.find(consumer->handle()->queue()->name);
    if (found == removed.end()) continue;
    for (const cluster::Binding* const binding : found->second) {
      if (binding->vhost == client_.vhost()) ReportRemovedBinding(*binding);
    }
  }
}

}  // namespace warren::broker
