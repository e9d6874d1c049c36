// MetricsText: writes Prometheus' text format.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace warren::server {

using MetricLabels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

// Builds a page of metric families. Names must be literals; label values may be any text.
class MetricsText {
 public:
  enum class Type : uint8_t { kCounter, kGauge, kUntyped, kHistogram };

  // All names begin with `prefix`.
  explicit MetricsText(std::string_view prefix = "rabbitmq_") : prefix_(prefix) {}

  // Adds a comment, which Prometheus ignores.
  void Comment(std::string_view text);
  // Begins a family.
  void Family(std::string_view name, Type type, std::string_view help);
  // Adds a value to the current family.
  void Value(double value, MetricLabels labels = {});
  void Value(uint64_t value, MetricLabels labels = {});

  // Add a family with one value.
  void Counter(std::string_view name, std::string_view help, uint64_t value,
               MetricLabels labels = {});
  void Gauge(std::string_view name, std::string_view help, uint64_t value,
             MetricLabels labels = {});

  struct Bucket {
    std::string_view le;  // As it is written, for example "100".
    uint64_t count = 0;   // Cumulative: number of values up to the limit.
  };
  struct Distribution {
    // Ascending. Values above the last limit are only included in `count`.
    std::span<const Bucket> buckets;
    uint64_t count = 0;
    double sum = 0;
  };
  void Buckets(const Distribution& values, MetricLabels labels);  // Of the current family.
  void Histogram(std::string_view name, std::string_view help, const Distribution& values,
                 MetricLabels labels);

  std::string Take() { return std::move(page_); }

 private:
  void Head(std::string_view name, std::string_view type, std::string_view help);
  void Line(std::string_view suffix, MetricLabels labels,
            std::pair<std::string_view, std::string_view> more, std::string_view value);

  const std::string prefix_;
  std::string page_;
  std::string name_;
};

}  // namespace warren::server
