#include "queue/machine/eras.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/status/status.h"

namespace warren::queue {

void Eras::Begin(Era era, OrderKey next, const base::IntervalSet& present) {
  std::vector<Run> runs = std::exchange(ended_, {});
  runs.push_back({.last = next - 1, .era = current_});
  current_ = era;
  OrderKey before;
  for (const Run& run : runs) {
    const bool has_messages = present.Rank(run.last.value() + 1) > present.Rank(before.value() + 1);
    if (has_messages && ended_.size() < kEndedMax) ended_.push_back(run);
    before = run.last;
  }
}

Eras::Run Eras::RunAt(OrderKey key) const {
  const auto found = std::ranges::lower_bound(ended_, key, {}, &Run::last);
  return found == ended_.end() ? Run{.last = OrderKey(UINT64_MAX), .era = current_} : *found;
}

void Eras::AppendTo(std::string* out) const {
  base::PutVarint64(out, ended_.size());
  for (const Run& run : ended_) {
    base::PutVarint64(out, run.last.value());
    base::PutVarint64(out, run.era.value());
  }
  base::PutVarint64(out, current_.value());
}

absl::StatusOr<Eras> Eras::Read(base::Reader& reader, OrderKey next) {
  const uint64_t count = reader.Varint64().value_or(kEndedMax + 1);
  if (count > kEndedMax) return absl::DataLossError("eras: too many");
  Eras eras;
  OrderKey before;
  for (uint64_t i = 0; i < count; ++i) {
    const OrderKey last(reader.Varint64().value_or(0));
    if (last <= before || last >= next) return absl::DataLossError("eras: a key is out of order");
    eras.ended_.push_back({.last = last, .era = Era(reader.Varint64().value_or(0))});
    before = last;
  }
  eras.current_ = Era(reader.Varint64().value_or(0));
  if (!reader.ok()) return absl::DataLossError("eras: truncated");
  return eras;
}

}  // namespace warren::queue
