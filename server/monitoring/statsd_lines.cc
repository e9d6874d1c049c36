#include "server/monitoring/statsd_lines.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "operations/statistics/samples.h"

namespace warren::server {
namespace {

constexpr size_t kDatagramMax = 1432;

std::string Escaped(std::string_view name) {
  std::string escaped(name);
  for (char& c : escaped) {
    const bool is_special = c == '.' || c == ':' || c == '|' || c == '@' || c == '/' || c == '#';
    if (is_special || static_cast<unsigned char>(c) <= ' ' || c == 0x7F) c = '_';
  }
  return escaped;
}

class Lines {
 public:
  explicit Lines(std::string prefix) : prefix_(std::move(prefix)) {}

  void Gauge(std::string_view name, uint64_t value) { Add(name, value, "g"); }
  void Counter(std::string_view name, uint64_t now, uint64_t before) {
    if (now > before) Add(name, now - before, "c");
  }
  std::vector<std::string> Take() { return std::move(lines_); }

 private:
  void Add(std::string_view name, uint64_t value, const char* type) {
    lines_.push_back(absl::StrCat(prefix_, ".", base::Text(name), ":", value, "|", type));
  }

  const std::string prefix_;
  std::vector<std::string> lines_;
};

void AddQueue(const broker::QueueRow& row, Lines* lines) {
  const cluster::Queue& queue = *row.queue;
  const std::string vhost = queue.vhost == "/" ? "" : Escaped(queue.vhost) + ".";
  const std::string name = absl::StrCat("queues.", vhost, Escaped(queue.name), ".");
  lines->Gauge(name + "messages", row.counts.total());
  lines->Gauge(name + "messages_ready", row.counts.ready);
  lines->Gauge(name + "messages_unacknowledged", row.counts.leased);
  lines->Gauge(name + "consumers", row.counts.consumers);
}

}  // namespace

std::vector<std::string> StatsdLines(std::string_view prefix, const StatsdSample& sample,
                                     const broker::Counters& before) {
  const broker::Totals& totals = sample.node.totals;
  Lines lines(Escaped(prefix));
  lines.Gauge("overview.object_totals.connections", totals.connections);
  lines.Gauge("overview.object_totals.channels", totals.channels);
  lines.Gauge("overview.object_totals.consumers", totals.of_queues.consumers);
  lines.Gauge("overview.object_totals.queues", totals.queues);
  lines.Gauge("overview.object_totals.exchanges", totals.exchanges);
  lines.Gauge("overview.queue_totals.messages", totals.of_queues.messages);
  lines.Gauge("overview.queue_totals.messages_ready", totals.of_queues.ready);
  lines.Gauge("overview.queue_totals.messages_unacknowledged", totals.of_queues.unacknowledged);
  for (const operations::MessageCounter& each : operations::kMessageCounters) {
    lines.Counter(absl::StrCat("overview.message_stats.", each.name), totals.counters.*each.counter,
                  before.*each.counter);
  }
  lines.Gauge("system.fd_used", sample.node.process.open_descriptors);
  lines.Gauge("system.fd_total", sample.node.process.descriptors_max);
  lines.Gauge("system.mem_used", sample.node.process.resident_bytes);
  lines.Gauge("system.disk_free", totals.resources.disk_free);
  lines.Gauge("system.mem_alarm", totals.alarms.memory ? 1 : 0);
  lines.Gauge("system.disk_free_alarm", totals.alarms.disk ? 1 : 0);
  for (const broker::QueueRow& row : sample.queues) {
    if (row.serves) AddQueue(row, &lines);  // Other nodes send the remaining queues.
  }
  return lines.Take();
}

std::vector<std::string> StatsdDatagrams(const std::vector<std::string>& lines) {
  std::vector<std::string> datagrams;
  for (const std::string& line : lines) {
    if (line.size() > kDatagramMax) continue;
    if (datagrams.empty() || datagrams.back().size() + 1 + line.size() > kDatagramMax) {
      datagrams.push_back(line);
    } else {
      absl::StrAppend(&datagrams.back(), "\n", line);
    }
  }
  return datagrams;
}

}  // namespace warren::server
