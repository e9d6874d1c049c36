#include "broker/publishing/exchange_traffic.h"

namespace warren::broker {

std::shared_ptr<ExchangeTraffic> ExchangeCounters::Find(const ExchangePointer& exchange) {
  const auto [number, is_new] = numbers_.try_emplace({exchange->vhost, exchange->name});
  if (is_new) number->second = ++last_number_;
  Counted& counted = exchanges_[number->second];
  counted.exchange = exchange;
  if (is_new) counted.traffic = std::make_shared<ExchangeTraffic>();
  return counted.traffic;
}

void ExchangeCounters::AddTo(std::vector<ExchangeTrafficRow>* rows, Slice* slice, ExistsFn exists) {
  std::vector<ExchangePointer> deleted;
  slice->Step(exchanges_, [&](const Counted& counted) -> size_t {
    if (exists(*counted.exchange)) {
      rows->push_back({.exchange = counted.exchange, .traffic = *counted.traffic});
    } else {
      deleted.push_back(counted.exchange);
    }
    return 1;
  });
  for (const ExchangePointer& exchange : deleted) {
    exchanges_.erase(numbers_.extract({exchange->vhost, exchange->name}).mapped());
  }
}

}  // namespace warren::broker
