// Recurrences: how often bad things have happened in the last minutes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::broker {

// The evidence for `warrenctl doctor` that counters cannot give: which client, which error, which
// routing key. Each vhost has at most kTopicsMax topics. A new one replaces the least active one.
//
// Thread safety: a plain value.
class Recurrences {
 public:
  static constexpr absl::Duration kInterval = absl::Seconds(10);
  static constexpr size_t kIntervals = 30;
  static constexpr size_t kTopicsMax = 128;
  static constexpr size_t kTextBytesMax = 255;  // Longer texts are cut.

  // The kinds that are no LossReason.
  static constexpr std::string_view kClientError = "client_error";
  static constexpr std::string_view kRetryRing = "retry_ring";
  static constexpr std::string_view kPoison = "poison";

  template <typename Text>
  struct TopicOf {
    Text vhost{};  // Empty for a client that has entered none.
    Text kind{};
    Text subject{};  // A queue, an exchange or a client.
    Text detail{};
  };
  using Topic = TopicOf<std::string_view>;
  struct Row {
    TopicOf<std::string> topic{};
    std::string example{};                      // The latest one.
    std::array<uint64_t, kIntervals> counts{};  // For each interval, the current one first.
  };

  void Count(const Topic& topic, uint64_t times, base::MonotonicTime now);
  void SetExample(const Topic& topic, std::string_view example);  // If the topic is known.
  void Forget(std::string_view vhost);
  std::vector<Row> List(base::MonotonicTime now);

 private:
  struct Entry {
    Row row;
    int64_t interval = 0;  // Of row.counts[0].
    uint64_t sum = 0;
    void MoveTo(int64_t current);
  };
  using Entries = absl::flat_hash_map<size_t, Entry>;  // By the hash of the topic.

  std::map<std::string, Entries, std::less<>> by_vhost_;
};

}  // namespace warren::broker
