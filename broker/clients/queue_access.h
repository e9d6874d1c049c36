// QueueAccess: opens queues for reading or writing, for one channel or session of a client.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/callback.h"
#include "broker/access/access_cache.h"
#include "broker/clients/client_context.h"
#include "broker/clients/declarer.h"
#include "broker/publishing/publisher.h"

namespace warren::broker {

// A running publisher or consumer of one queue.
struct QueueUse {
  enum class Kind : uint8_t { kReading, kWriting };
  const cluster::Queue* queue = nullptr;
  Kind kind = Kind::kReading;
};

// Knows which permission each use needs, charges uses to the quotas of the vhost, and reports those
// whose permission is revoked. It has no request in progress, so any number of publishers and
// consumers can share it, and each of them waits alone. A protocol only translates its answers.
//
// A backend may answer a permission late. The functions May...() then return true, and IsDecided()
// returns false: the request must have no effect until it is repeated.
//
// Thread safety: its shard only.
class QueueAccess {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual std::vector<QueueUse> ListUses() const = 0;
    // The listener must end these uses. One that is still being opened may stay until OnOpened().
    virtual void OnRevoked(const std::vector<QueueUse>& uses) = 0;
    virtual bool IsOpening() const { return false; }  // OnOpened() may follow.
  };

  // Both pointers must outlive it. Requires: the client has entered its vhost. `channel` is for the
  // log and for traces.
  QueueAccess(ClientContext* client, uint16_t channel, Listener* listener);

  ClientContext& client() const { return client_; }
  Declarer& declarer() { return declarer_; }
  AccessCache& cache() { return cache_; }            // Not for protocols.
  void Stop();                                       // Drops the waiting requests and checks.
  void Report(const amqp::ReplyError& error) const;  // To the log.

  // ---- Permissions

  // If it returns false, `retry` is called when the answers are known.
  bool IsDecided(base::Callback<void()> retry);
  bool MayDescribeQueue(const Topology& topology, std::string_view name);
  bool MayDescribeExchange(const Topology& topology, std::string_view name);
  bool MayWriteQueue(const Topology& topology, std::string_view name);
  bool MayWriteExchange(const Topology& topology, std::string_view name);
  bool MayDeleteQueue(const Topology& topology, std::string_view name);

  // For a client that must have permissions before it uses them, or that resumes earlier uses.
  struct Needs {
    std::string exchange = {};
    std::vector<std::string> published_keys = {};
    std::vector<std::string> bound_keys = {};
    std::vector<std::string> read_queues = {};
    std::vector<std::string> deleted_queues = {};
  };
  void Require(Needs needs,
               base::Callback<void(Refusal)> done);  // May call `done` during the call.

  // ---- Opening

  // For a Publisher, which routes each message and checks it itself. `counters` must outlive that.
  Publisher::Sender SenderFor(Counters* counters);

  // For a publisher with a fixed target: checks now what each message will need, except its routing
  // key. If `queue` is not empty, it must exist, and is the result. May call `done` during the
  // call.
  void FindTarget(std::string exchange, std::string queue, ResultFn<QueuePointer> done);
  // Returns null if the vhost has no stream of this name. Checks no permission.
  const QueuePointer* FindStream(const Topology& topology, std::string_view name) const;
  struct OpenedStream {
    std::shared_ptr<QueueHandle> handle = nullptr;  // Null if it is refused or does not exist.
    bool is_refused = false;                        // The reason was reported.
  };
  // Returns nullopt unless IsDecided(retry).
  std::optional<OpenedStream> OpenStream(std::string_view name, QueueUse::Kind kind,
                                         base::Callback<void()> retry);
  // Returns false, and reports it, for an offset that belongs to a link.
  bool MayStoreOffset(std::string_view reference) const;
  // Returns an error if the vhost has no memory for a further name of an offset.
  Refusal CheckRoomForOffset() const;

  // These return the charge for the memory of a use, which must be kept as long as the use.
  struct ConsumerSize {
    uint64_t argument_bytes = 0;
    uint64_t filters = 0;
    bool stores_offset = false;
  };
  DirectoryResult<QuotaCharge> AdmitConsumer(const ConsumerSize& size);
  DirectoryResult<QuotaCharge> AdmitUse(uint64_t bytes);
  DirectoryResult<QuotaCharge> AdmitStreamWriter() { return AdmitUse(kStreamWriterBytes); }
  static constexpr uint64_t kStreamWriterBytes = 512;  // Here, and for its name in a stream.

  // ---- Revoking

  void CheckUses();  // Call when permissions may have changed.
  void OnOpened();   // The permission may have been revoked while the use was being opened.

 private:
  bool Allows(const Topology& topology, QueueUse::Kind use, AccessCache::Kind kind,
              std::string_view name);
  Refusal Check(const Topology& topology, const Needs& needs);
  void CheckUsesLater();

  ClientContext& client_;
  Listener& listener_;
  AccessCache cache_;
  Declarer declarer_;
  const uint16_t channel_;
  bool checks_later_ = false;
  bool has_missed_check_ = false;
  Lifetime lifetime_;
};

}  // namespace warren::broker
