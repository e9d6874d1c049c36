#include "chaos/seed_runs/timeline.h"

#include "fmt/format.h"

namespace warren::seed_runs {

bool Timeline::Run(Duration duration, const Condition& until) {
  const Time end = now_ + duration;
  while (verdict_.IsClean() && !queue_.empty() && queue_.NextAt() <= end) {
    if (until && until()) return true;
    auto due = queue_.Pop();
    now_ = due.at;
    ++events_;
    hash_.Mix(static_cast<uint64_t>(now_.time_since_epoch().count()));
    hash_.Mix(due.what.label);
    due.what.action();
  }
  if (!verdict_.IsClean()) return false;
  if (until && until()) return true;
  now_ = end;
  return !until;
}

void Timeline::Violated(std::string rule, std::string details) {
  if (verdict_.IsClean()) Trace([&] { return "VIOLATED " + rule + ": " + details; });
  verdict_.Violated(std::move(rule), std::move(details));
}

void Timeline::TraceLine(std::string_view line) {
  const int64_t us = now_.time_since_epoch().count();
  trace_(fmt::format("{:>5}.{:06} {}", us / 1'000'000, us % 1'000'000, line));
}

}  // namespace warren::seed_runs
