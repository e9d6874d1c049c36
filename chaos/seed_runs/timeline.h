// Timeline: time, random numbers, trace and violations of a simulated run.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"

#include "base/rng.h"
#include "chaos/seed_runs/event_queue.h"
#include "chaos/seed_runs/time.h"
#include "chaos/seed_runs/trace_hash.h"
#include "chaos/seed_runs/verdict.h"

namespace warren::seed_runs {

// Executes events in the order of their time. Equal setups give identical runs, with the same hash.
class Timeline {
 public:
  using Action = absl::AnyInvocable<void()>;
  using TraceSink = std::function<void(std::string_view line)>;

  Timeline(uint64_t seed, TraceSink trace) : seed_(seed), trace_(std::move(trace)) {}
  Timeline(const Timeline&) = delete;
  Timeline& operator=(const Timeline&) = delete;

  Time now() const { return now_; }
  Duration simulated() const { return now_.time_since_epoch(); }
  uint64_t events() const { return events_; }

  // `label` identifies the kind of event in the hash.
  void At(Time at, uint64_t label, Action action) {
    queue_.Push(std::max(at, now_), {.label = label, .action = std::move(action)});
  }
  void In(Duration delay, uint64_t label, Action action) {
    At(now_ + delay, label, std::move(action));
  }

  // Runs until the condition holds. Returns false after `duration`, or if there is a violation.
  using Condition = std::function<bool()>;  // Null: runs for the whole duration and returns true.
  bool Run(Duration duration, const Condition& until = nullptr);

  // Each value of the enum `Use` has its own random numbers, so a change to one use does not affect
  // the others.
  template <typename Use>
  base::Rng MakeRng(Use use, uint64_t which = 0) const {
    return base::Rng(seed_).Fork(static_cast<uint64_t>(use) << 32 | which);
  }
  void Mix(uint64_t value) { hash_.Mix(value); }
  uint64_t hash() const { return hash_.value(); }

  // `describe()` returns the line. It is called only if there is a trace.
  template <typename DescribeFn>
  void Trace(DescribeFn&& describe) {
    if (trace_) TraceLine(describe());
  }
  bool is_traced() const { return static_cast<bool>(trace_); }

  // Ends the run. Only the first violation counts.
  void Violated(std::string rule, std::string details);
  const Verdict& verdict() const { return verdict_; }

 private:
  struct Event {
    uint64_t label = 0;
    Action action;
  };
  void TraceLine(std::string_view line);

  const uint64_t seed_;
  TraceSink trace_;
  Time now_;
  uint64_t events_ = 0;
  EventQueue<Event> queue_;
  TraceHash hash_;
  Verdict verdict_;
};

}  // namespace warren::seed_runs
