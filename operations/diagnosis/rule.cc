#include "operations/diagnosis/rule.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

#include "base/text/text.h"
#include "cluster/catalog/records/mqtt_names.h"

namespace warren::operations {
namespace {

bool IsCause(const Finding& finding) {
  constexpr auto kCauses = std::to_array<std::string_view>(
      {"queue_unavailable", "stuck_consumer", "requeue_loop", "no_consumer", "growing_queue"});
  return finding.severity != Severity::kInfo && absl::c_linear_search(kCauses, finding.kind);
}

void AddCauses(Findings* all) {
  std::map<std::pair<std::string, std::string>, std::string_view> causes;
  for (const Finding& each : *all) {
    if (IsCause(each)) causes.try_emplace({each.object.vhost, each.object.name}, each.summary);
  }
  const auto cause_of = [&causes](const Finding& finding) {
    const auto found = causes.find({finding.object.vhost, finding.object.name});
    return found == causes.end() || finding.object.type != "queue" ? "" : found->second;
  };
  std::erase_if(*all, [&](const Finding& each) {
    return std::ranges::find(kRules, each.kind, &Rule::kind)->yields_to_cause &&
           !cause_of(each).empty();
  });
  for (Finding& each : *all) {
    if (each.kind == "discarded_messages" && !cause_of(each).empty())
      absl::StrAppend(&each.evidence, " A probable cause: \"", base::Text(cause_of(each)), "\".");
  }
}

// The object of a mark is in its vhost, so no tenant can hide a finding about a node.
void ApplyMarks(std::span<const cluster::IntendedFinding> marks, Findings* found) {
  std::map<std::tuple<std::string_view, std::string_view, std::string_view>, std::string_view>
      reasons;
  for (const cluster::IntendedFinding& mark : marks)
    reasons[{mark.vhost, mark.kind, mark.object}] = mark.reason;
  for (Finding& each : *found) {
    const auto reason = reasons.find({each.object.vhost, each.kind, each.object.name});
    if (reason == reasons.end() || each.severity == Severity::kCritical) continue;
    each.severity = Severity::kInfo;
    each.next_step = absl::StrCat("None. It is marked as intended: ", base::Text(reason->second));
    each.weight = -1;
  }
}

}  // namespace

// Libraries such as MassTransit and Spring move failed messages without x-death.
bool HasNameOfWaitingQueue(const std::string& name) {
  static constexpr auto kWords = std::to_array<absl::string_view>(
      {"dlq", "dlx", "dead", "deadletter", "deadletters", "error", "errors", "failed", "parked",
       "parking", "parkinglot", "poison", "skipped"});
  const std::string lower = absl::AsciiStrToLower(name);
  const std::vector<absl::string_view> words = absl::StrSplit(lower, absl::ByAnyChar("._-:/ "));
  return std::ranges::find_first_of(words, kWords) != words.end();
}

Findings Judge(const Observation& seen) {
  Findings all;
  for (const Rule& rule : kRules) {
    Findings found;
    rule.find(seen, &found);
    for (Finding& finding : found) finding.kind = rule.kind;
    ApplyMarks(seen.intended, &found);
    std::ranges::sort(found, [](const Finding& a, const Finding& b) {
      return std::tie(a.summary, b.weight, a.object.vhost, a.object.name) <
             std::tie(b.summary, a.weight, b.object.vhost, b.object.name);
    });
    std::ranges::move(found, std::back_inserter(all));
  }
  AddCauses(&all);
  std::ranges::stable_sort(all, {}, &Finding::severity);
  return all;
}

Finding::Object ObjectOf(const ObservedQueue& queue) {
  return {.type = "queue", .vhost = queue.record->vhost, .name = queue.record->name};
}

Finding::Object ObjectOf(const reports::Recent& node) {
  return {.type = "node", .name = node.node()};
}

Finding::Object ObjectOf(const reports::Recent::Link& link) {
  return {.type = "link", .vhost = link.vhost(), .name = link.name()};
}

Finding::Object ClusterOf(const Observation& seen) {
  return {.type = "cluster", .name = seen.cluster_name};
}

std::array<uint64_t, 4> LowsOf(std::span<const uint64_t> samples) {
  std::array<uint64_t, 4> lows = {};
  if (samples.size() <= lows.size()) return lows;
  samples = samples.subspan(1);  // The first sample is the end of the time before.
  for (size_t i = 0; i < lows.size(); ++i) {
    const size_t begin = samples.size() * i / lows.size();
    const size_t end = samples.size() * (i + 1) / lows.size();
    lows[i] = std::ranges::min(samples.subspan(begin, end - begin));
  }
  return lows;
}

// The lows ignore bursts that are consumed, and a single burst raises at most two of them.
bool Grows(std::span<const uint64_t> samples) {
  constexpr uint64_t kGrowthMin = 100;
  const std::array<uint64_t, 4> lows = LowsOf(samples);
  return lows[0] < lows[1] && lows[1] < lows[2] && lows[2] < lows[3] &&
         samples.back() >= lows[0] + kGrowthMin;
}

bool IsMeantToWait(const ObservedQueue& queue) {
  using State = reports::Recent::Queue;
  const cluster::Queue& record = *queue.record;
  if (record.traits().keeps_delivered || record.arguments.Find("x-internal-purpose")) return true;
  if (!queue.state || queue.state->consumers() > 0) return false;
  if (cluster::IsMqttQueue(record.name)) return true;  // The client of the session is offline.
  if (queue.is_link_source || queue.state->head() == State::HEAD_DEAD_LETTER) return true;
  // The other signs also fit queues for work, but those have had consumers.
  if (queue.state->has_seconds_without_consumer()) return false;
  return HasNameOfWaitingQueue(record.name) || queue.state->head() != State::HEAD_ORDINARY;
}

std::string RecurrenceText(const Recurrence& event, const char* noun) {
  return absl::StrCat("In the last ", TimeText(event.SinceFirst()), ", ",
                      CountText(event.Total(), noun));
}

std::string ShareText(const QueueOutcome& outcome, queue::Departure way) {
  const auto percent = [](double share) {
    return absl::StrFormat("%.*f %%", share < 0.1 ? 1 : 0, 100 * share);
  };
  return absl::StrCat(
      "At present that is ", percent(outcome.Share(way)), " of all that leave the queue",
      outcome.HasRisen(way) ? ", against " + percent(outcome.PastShare(way)) + " before." : ".");
}

std::string LargestVhostsText(const Observation& seen, bool is_memory) {
  const broker::LargestVhosts& largest = seen.largest_vhosts;
  std::string text;
  if (is_memory && !largest.by_memory.empty())
    absl::StrAppend(&text, " Virtual hosts with the most memory: ", largest.by_memory, ".");
  if (!largest.by_stored_bytes.empty())
    absl::StrAppend(&text, " Virtual hosts that store the most: ", largest.by_stored_bytes, ".");
  return text;
}

std::string TimeText(absl::Duration duration) {
  if (duration < absl::Minutes(2)) return absl::StrCat(absl::ToInt64Seconds(duration), " s");
  if (duration < absl::Hours(2)) return absl::StrCat(absl::ToInt64Minutes(duration), " min");
  if (duration < absl::Hours(48)) return absl::StrCat(absl::ToInt64Hours(duration), " h");
  return absl::StrCat(absl::ToInt64Hours(duration) / 24, " days");
}

std::string BytesText(uint64_t bytes) {
  const auto number = static_cast<double>(bytes);
  if (number >= 1e9) return absl::StrFormat("%.1f GB", number / 1e9);
  return number >= 1e6 ? absl::StrFormat("%.0f MB", number / 1e6) : CountText(bytes, "byte");
}

std::string RateText(double per_second) {
  const bool is_small = per_second > 0 && per_second < 10;
  return absl::StrFormat("%.*f/s", is_small ? 1 : 0, per_second);
}

std::string CountText(uint64_t count, const char* noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

std::string ShellWord(std::string_view word) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           std::string_view("._-:/@").contains(c);
  };
  if (!word.empty() && std::ranges::all_of(word, is_plain)) return std::string(word);
  return absl::StrCat("'", absl::StrReplaceAll(base::Text(word), {{"'", R"('\'')"}}), "'");
}

std::string CommandText(const std::string& vhost, const std::string& command) {
  const bool is_default = vhost.empty() || vhost == "/";
  return absl::StrCat("`warrenctl ", is_default ? "" : "-p " + ShellWord(vhost) + " ", command,
                      "`");
}

}  // namespace warren::operations
