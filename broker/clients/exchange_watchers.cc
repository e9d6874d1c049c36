#include "broker/clients/exchange_watchers.h"

#include <variant>

#include "broker/clients/client_channel.h"

namespace warren::broker {

void ExchangeWatchers::OnChanges(std::span<const cluster::Change> changes) const {
  for (const cluster::Change& change : changes) {
    const auto* const gone = std::get_if<cluster::ExchangeGone>(&change);
    if (gone == nullptr) continue;
    for (ClientChannel* const channel : channels_) channel->OnExchangeDeleted(*gone->exchange);
  }
}

}  // namespace warren::broker
