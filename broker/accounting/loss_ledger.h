// LossLedger: the messages that were lost on this node, by vhost, and the names of the latest ones.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"

#include "base/clock.h"
#include "broker/accounting/recurrences.h"
#include "broker/ports/loss_sink.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

struct Loss {
  absl::Time time{};
  LossReason reason = LossReason::kLost;
  std::optional<uint64_t> messages = std::nullopt;  // Unset: the number is unknown.
  std::optional<std::string> queue = std::nullopt;
  std::optional<std::string> exchange = std::nullopt;
  std::string routing_key{};
  std::optional<std::string> message_id = std::nullopt;
  std::string user{};
  std::string client{};
  std::string detail{};
  std::string event{};  // For kLost: the same on all nodes that have noticed it.
};

// The part of a vhost's ledger that outlasts the process.
struct LossAccount {
  LossCounts counts{};
  std::map<std::string, uint64_t> missed{};  // By stream; at most LossLedger::kStreamsMax.
  std::vector<Loss> events{};                // Those with kLost, the oldest first.
};

// RabbitMQ's counters of dead letters, since the start.
struct DeathCounts {
  using ByReason = queue::Tally<queue::DeathReason, 4>;
  using ByStrategy = std::array<ByReason, 3>;  // Indexed by queue::DeadLetterStrategy.
  ByStrategy classic{};
  ByStrategy quorum{};
};

// Counts are exact. Names are bounded in bytes and for each second: for the node, for a vhost, and
// for a lane. The sites of a vhost are spread over its lanes, so a queue that discards a flood does
// not displace the names of most others.
//
// Ignores vhosts that are not open, so a new vhost gets nothing of an earlier one with its name.
//
// Thread safety: any thread.
class LossLedger final : public LossSink {
 public:
  static constexpr size_t kBytesMax = size_t{8} << 20;
  static constexpr size_t kVhostBytesMax = size_t{2} << 20;
  static constexpr uint64_t kLaneNamesPerSecond = 1000;
  static constexpr uint64_t kVhostNamesPerSecond = 2000;
  static constexpr uint64_t kNamesPerSecond = 6000;
  static constexpr uint64_t kVhostReadBytesPerSecond = uint64_t{4} << 20;
  static constexpr uint64_t kReadBytesPerSecond = uint64_t{16} << 20;
  static constexpr size_t kEventsMax = 100;  // Of a vhost.
  // Events whose ids begin with this are dropped first.
  static constexpr char kMinorEvent[] = "minor ";
  static constexpr size_t kStreamsMax = 1000;

  void Begin(const base::Clock* clock) { clock_ = clock; }  // Before all other calls.
  void Open(const std::string& vhost);
  void Close(const std::string& vhost);

  uint64_t Count(const LossSite& site, uint64_t messages) override;
  void Name(const LossSite& site, const LossName& name) override;
  void NameStored(const LossSite& site, const base::Bytes& content);  // Of a stored message.
  bool MayRead(std::string_view vhost, uint64_t bytes);  // From the log, in order to name it.
  void AddEvent(std::string_view vhost, Loss loss);      // Has no effect for a known Loss::event.
  // Adds the user to the entry for the queue's deletion, if there is a recent one.
  void OnQueueDeleted(const cluster::Queue& queue, std::string_view user);
  void CountDeaths(const cluster::Queue& queue, queue::DeadLetterStrategy strategy,
                   queue::DeathReason reason, uint64_t messages);
  void Note(const Recurrences::Topic& topic, uint64_t times, std::string_view example = {});

  using Accounts = std::map<std::string, LossAccount>;
  Accounts accounts() const;
  LossAccount AccountOf(std::string_view vhost) const;
  void Add(const Accounts& earlier);
  uint64_t version() const;  // Changes with accounts().
  struct Names {
    std::vector<Loss> newest_first{};
    uint64_t unnamed = 0;  // The messages that were counted since the start, and have no name now.
  };
  Names FindNames(std::string_view vhost, absl::FunctionRef<bool(const Loss&)> is_wanted,
                  size_t count_max) const;
  uint64_t discarded() const;  // Since the start: the deaths, and kUnroutable.
  DeathCounts deaths() const;
  std::vector<Recurrences::Row> ListRecurrences();

 private:
  // The ledger's work in the current second. An excess counts against the next seconds.
  class Budget {
   public:
    uint64_t Left(uint64_t limit, int64_t second);
    void Use(uint64_t amount) { used_ += amount; }

   private:
    int64_t second_ = 0;
    uint64_t used_ = 0;
  };
  struct Lane {
    std::list<Loss> names;  // The oldest first.
    size_t bytes = 0;
    Budget budget;
  };
  struct Vhost {
    LossAccount account;
    std::vector<Lane> lanes;  // Empty until the first loss.
    size_t bytes = 0;
    uint64_t unnamed = 0;
    Budget names;
    Budget reads;
  };

  Vhost* Find(std::string_view vhost) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  static Lane& LaneOf(const LossSite& site, Vhost* vhost);
  void DropOldest(Vhost* vhost) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int64_t Second() const;

  const base::Clock* clock_ = nullptr;
  mutable absl::Mutex mutex_;
  std::map<std::string, Vhost, std::less<>> vhosts_ ABSL_GUARDED_BY(mutex_);
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  Budget names_ ABSL_GUARDED_BY(mutex_);
  Budget reads_ ABSL_GUARDED_BY(mutex_);
  uint64_t version_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t discarded_ ABSL_GUARDED_BY(mutex_) = 0;
  DeathCounts deaths_ ABSL_GUARDED_BY(mutex_);
  Recurrences recurrences_ ABSL_GUARDED_BY(mutex_);
};

// Returns the name that the client has given to its connection, or else its address.
std::string NameOfClient(const Client& client);

}  // namespace warren::broker
