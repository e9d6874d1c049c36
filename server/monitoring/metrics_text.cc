#include "server/monitoring/metrics_text.h"

#include "fmt/format.h"

namespace warren::server {
namespace {

void AppendEscaped(std::string* out, std::string_view value) {
  for (const char c : value) {
    if (c == '\\' || c == '"') out->push_back('\\');
    if (c == '\n') {
      out->append("\\n");
    } else {
      out->push_back(c);
    }
  }
}

std::string_view TypeName(MetricsText::Type type) {
  switch (type) {
    case MetricsText::Type::kCounter:
      return "counter";
    case MetricsText::Type::kGauge:
      return "gauge";
    case MetricsText::Type::kHistogram:
      return "histogram";
    case MetricsText::Type::kUntyped:
      break;
  }
  return "untyped";
}

}  // namespace

void MetricsText::Head(std::string_view name, std::string_view type, std::string_view help) {
  name_ = prefix_ + std::string(name);
  page_ += fmt::format("# TYPE {} {}\n# HELP {} {}\n", name_, type, name_, help);
}

void MetricsText::Comment(std::string_view text) {
  page_.append("# ");
  for (const char c : text) page_.push_back(c == '\n' || c == '\r' ? ' ' : c);
  page_.push_back('\n');
}

void MetricsText::Family(std::string_view name, Type type, std::string_view help) {
  Head(name, TypeName(type), help);
}

void MetricsText::Line(std::string_view suffix, MetricLabels labels,
                       std::pair<std::string_view, std::string_view> more, std::string_view value) {
  page_.append(name_).append(suffix);
  char before = '{';
  const auto add = [&](std::string_view name, std::string_view text) {
    page_.push_back(before);
    page_.append(name).append("=\"");
    AppendEscaped(&page_, text);
    page_.push_back('"');
    before = ',';
  };
  for (const auto& [name, text] : labels) add(name, text);
  if (!more.first.empty()) add(more.first, more.second);
  if (before == ',') page_.push_back('}');
  page_.push_back(' ');
  page_.append(value).push_back('\n');
}

void MetricsText::Value(double value, MetricLabels labels) {
  Line("", labels, {}, fmt::format("{}", value));
}
void MetricsText::Value(uint64_t value, MetricLabels labels) {
  Line("", labels, {}, fmt::format("{}", value));
}

void MetricsText::Counter(std::string_view name, std::string_view help, uint64_t value,
                          MetricLabels labels) {
  Family(name, Type::kCounter, help);
  Value(value, labels);
}
void MetricsText::Gauge(std::string_view name, std::string_view help, uint64_t value,
                        MetricLabels labels) {
  Family(name, Type::kGauge, help);
  Value(value, labels);
}

void MetricsText::Histogram(std::string_view name, std::string_view help,
                            const Distribution& values, MetricLabels labels) {
  Family(name, Type::kHistogram, help);
  Buckets(values, labels);
}

void MetricsText::Buckets(const Distribution& values, MetricLabels labels) {
  for (const Bucket& bucket : values.buckets) {
    Line("_bucket", labels, {"le", bucket.le}, fmt::format("{}", bucket.count));
  }
  Line("_bucket", labels, {"le", "+Inf"}, fmt::format("{}", values.count));
  Line("_count", labels, {}, fmt::format("{}", values.count));
  Line("_sum", labels, {}, fmt::format("{}", values.sum));
}

}  // namespace warren::server
