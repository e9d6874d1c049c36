// Summary: the results of a run, and their output formats.
#pragma once

#include <string>
#include <vector>

#include "bench/load/checker.h"
#include "bench/load/options/options.h"
#include "bench/load/stats.h"

namespace warren::load {

struct Summary {
  std::string id;
  Series series{0};
  Verdict verdict;
  bool loss_checked = false;  // True if the queues of each message are known.
  uint64_t unconfirmed = 0;   // Neither acked nor nacked at the end.
  double cpu_seconds = 0;     // CPU time of the publishing and consuming threads.
  double drain_seconds = 0;
  uint64_t drained = 0;               // Number of messages received after the measured time.
  std::vector<std::string> failures;  // Errors of connections; empty if there were none.
  bool loss_allowed = false;

  bool Good() const {
    return (verdict.lost == 0 || loss_allowed) && verdict.duplicates == 0 &&
           verdict.out_of_order == 0 && failures.empty() && unconfirmed == 0;
  }
};

std::string LineOf(const Options& options, const Interval& interval);
std::string TextOf(const Options& options, const Summary& summary);
std::string JsonOf(const Options& options, const Summary& summary);
std::string HtmlOf(const Options& options, const Summary& summary);  // A complete HTML page.

// Example: "1,234,567"
std::string WithCommas(double number);

}  // namespace warren::load
