#include "broker/consuming/unacked_deliveries.h"

#include <utility>

#include "base/check.h"

namespace warren::broker {

void UnackedDeliveries::Add(amqp::DeliveryTag tag, const std::shared_ptr<Holder>& holder,
                            queue::OrderKey key, base::MonotonicTime now) {
  ++size_;
  if (!runs_.empty()) {
    Run& last = std::prev(runs_.end())->second;
    WARREN_CHECK(last.last_tag < tag.value());
    if (last.holder == holder && last.last_tag + 1 == tag.value() &&
        last.first_key + last.size() == key &&
        (now == last.delivered_at || now - last.delivered_at < absl::Seconds(1))) {
      ++last.last_tag;
      return;
    }
  }
  runs_.emplace_hint(runs_.end(), tag.value(),
                     Run{.first_tag = tag.value(),
                         .last_tag = tag.value(),
                         .first_key = key,
                         .holder = holder,
                         .delivered_at = now});
}

absl::flat_hash_map<const Holder*, base::MonotonicTime> UnackedDeliveries::OldestDeliveries()
    const {
  size_t runs_left = 10'000;
  absl::flat_hash_map<const Holder*, base::MonotonicTime> oldest;
  for (auto at = runs_.begin(); at != runs_.end() && runs_left > 0; ++at, --runs_left)
    oldest.try_emplace(at->second.holder.get(), at->second.delivered_at);
  return oldest;
}

UnackedDeliveries::Runs::iterator UnackedDeliveries::Find(uint64_t tag) {
  // Messages are usually settled in order.
  if (!runs_.empty() && runs_.begin()->second.first_tag == tag) return runs_.begin();
  auto at = runs_.upper_bound(tag);
  if (at == runs_.begin()) return runs_.end();
  --at;
  const Run& run = at->second;
  return run.first_tag <= tag && tag <= run.last_tag ? at : runs_.end();
}

UnsettledRun UnackedDeliveries::TakeFront(uint64_t count) {
  const auto at = runs_.begin();
  Run& run = at->second;
  size_ -= count;
  UnsettledRun taken{.first_tag = run.first_tag,
                     .keys = {.first = run.first_key, .last = run.first_key + (count - 1)},
                     .holder = run.holder,
                     .delivered_at = run.delivered_at};
  if (count == run.size()) {
    runs_.erase(at);
  } else {
    run.first_tag += count;
    run.first_key = run.first_key + count;
  }
  return taken;
}

UnsettledRun UnackedDeliveries::TakeOne(Runs::iterator at, uint64_t tag) {
  Run& run = at->second;
  const queue::OrderKey key = run.first_key + (tag - run.first_tag);
  UnsettledRun taken{.first_tag = tag,
                     .keys = {.first = key, .last = key},
                     .holder = run.holder,
                     .delivered_at = run.delivered_at};
  --size_;
  if (run.size() == 1) {
    runs_.erase(at);
  } else if (tag == run.first_tag) {
    ++run.first_tag;
    run.first_key = key + 1;
  } else if (tag == run.last_tag) {
    --run.last_tag;
  } else {
    Run behind{.first_tag = tag + 1,
               .last_tag = std::exchange(run.last_tag, tag - 1),
               .first_key = key + 1,
               .holder = run.holder,
               .delivered_at = run.delivered_at};
    runs_.emplace(tag + 1, std::move(behind));
  }
  return taken;
}

void UnackedDeliveries::PutBack(const UnsettledRun& run) {
  // A later run whose key is lower than this tag gets its current first tag as key.
  auto at = runs_.upper_bound(run.first_tag);
  if (at != runs_.begin() && std::prev(at)->second.first_tag > run.first_tag) {
    --at;
    Run behind = std::move(at->second);
    runs_.erase(at);
    const uint64_t key = behind.first_tag;
    runs_.emplace(key, std::move(behind));
  }
  size_ += run.keys.size();
  runs_.emplace(run.first_tag, Run{.first_tag = run.first_tag,
                                   .last_tag = run.first_tag + run.keys.size() - 1,
                                   .first_key = run.keys.first,
                                   .holder = run.holder,
                                   .delivered_at = run.delivered_at});
}

}  // namespace warren::broker
