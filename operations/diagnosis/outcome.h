// The input of the rules about outcomes: the changes of a queue's balance, and repeated events.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "broker/accounting/recurrences.h"
#include "operations/context/host.h"
#include "queue/balance.h"

namespace warren::operations {

struct QueueOutcome {
  reports::Recent::Outcome report{};
  queue::Balance first{};  // At the beginning, the middle and the end of the period.
  queue::Balance middle{};
  queue::Balance last{};

  reports::Increase Left(std::initializer_list<queue::Departure> ways) const;
  reports::Increase Finished() const;  // Acknowledged, or sent without acknowledgement.
  reports::Increase DeadLettered() const;
  // Returns the part of the departures that took this way: in the period, or in all time before.
  double Share(queue::Departure way) const;
  double PastShare(queue::Departure way) const;
  // Returns whether the share is several times that of a past that is long enough to compare.
  bool HasRisen(queue::Departure way) const;
};

// The sum of all nodes.
struct Recurrence : broker::Recurrences::Row {
  uint64_t Total() const;
  size_t ActiveIntervals() const;
  absl::Duration SinceLast() const;   // At least.
  absl::Duration SinceFirst() const;  // At most.
};
std::vector<Recurrence> SumRecurrences(const reports::Report& report);

}  // namespace warren::operations
