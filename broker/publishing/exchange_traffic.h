// ExchangeCounters: counts the messages published to each exchange.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"

#include "broker/ports/slice.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

struct ExchangeTraffic {
  uint64_t published = 0;  // Messages that clients published to the exchange.
  uint64_t routed = 0;     // Copies of them that went to queues.
  uint64_t confirmed = 0;  // Only on channels in confirm mode.
  uint64_t unroutable_returned = 0;
  uint64_t unroutable_dropped = 0;

  ExchangeTraffic& operator+=(const ExchangeTraffic& more) {
    published += more.published;
    routed += more.routed;
    confirmed += more.confirmed;
    unroutable_returned += more.unroutable_returned;
    unroutable_dropped += more.unroutable_dropped;
    return *this;
  }
};

struct ExchangeTrafficRow {
  std::shared_ptr<const cluster::Exchange> exchange;
  ExchangeTraffic traffic;
};

// The counters of one shard.
//
// Thread safety: its shard only.
class ExchangeCounters {
 public:
  using ExchangePointer = std::shared_ptr<const cluster::Exchange>;

  // Returns the counters of the exchange. The caller may keep them for as long as it publishes.
  std::shared_ptr<ExchangeTraffic> Find(const ExchangePointer& exchange);

  // Adds a row for each exchange of the next slice. Forgets the exchanges for which `exists`
  // returns false.
  using ExistsFn = absl::FunctionRef<bool(const cluster::Exchange&)>;
  void AddTo(std::vector<ExchangeTrafficRow>* rows, Slice* slice, ExistsFn exists);

 private:
  struct Counted {
    ExchangePointer exchange;
    std::shared_ptr<ExchangeTraffic> traffic;
  };
  // Slices need an order that does not change, so each exchange gets a number.
  absl::flat_hash_map<std::pair<std::string, std::string>, uint64_t> numbers_;  // By vhost, name.
  absl::btree_map<uint64_t, Counted> exchanges_;
  uint64_t last_number_ = 0;
};

}  // namespace warren::broker
