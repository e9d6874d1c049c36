// StreamWriter: a client's publisher that appends entries to one stream, without an exchange.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/clients/queue_access.h"
#include "broker/ports/stream_handle.h"

namespace warren::broker {

// Applies the limits of the stream, the standby and the vhost, and counts the entries. Each writer
// waits alone. For a run of entries, call HasRoom(), then Admit() if IsLimited(), then Append() for
// each, and last EndRun().
//
// Thread safety: its shard only.
class StreamWriter : public QueuePublisher {
 public:
  struct Options {
    std::shared_ptr<QueueHandle> handle;  // From QueueAccess::OpenStream().
    QuotaCharge memory;                   // From QueueAccess::AdmitStreamWriter().
    std::string_view reference;           // See StreamHandle::NewEntry.
    // Called when a wait may have ended, possibly after the writer was destroyed, but not after the
    // client has ended.
    std::function<void()> wake;
  };
  enum class Admission : uint8_t {
    kAdmitted,
    kMustWait,  // `wake` follows.
    // The vhost is full and the client also consumes. Its credits would wait behind the entries.
    kRefused,
  };

  // `client` must outlive the writer.
  StreamWriter(ClientContext* client, Options options);
  ~StreamWriter() override;
  StreamWriter(const StreamWriter&) = delete;
  StreamWriter& operator=(const StreamWriter&) = delete;

  const std::shared_ptr<QueueHandle>& handle() const { return options_.handle; }
  const cluster::Queue& stream() const { return *options_.handle->queue(); }
  const std::string& reference() const { return reference_; }

  bool HasRoom();  // If not, `wake` follows.
  bool IsLimited() const {
    return client_.quota() != nullptr && client_.quota()->limits_publishers();
  }
  Admission Admit(uint64_t messages, uint64_t bytes);
  // Returns whether the entry is within the limits, and well-formed.
  bool Accepts(const stream::Entry& entry) const {
    return entry.data.size() <= client_.config().message_bytes_max &&
           (!entry.sub_batch || stream::IsAcceptable(entry));
  }
  // Requires: Accepts(). Sets the reference. The entry's id is the ticket of its outcome.
  void Append(StreamHandle::NewEntry& entry) {
    entry.reference = reference_;
    stream_.Append(this, PublishTicket(entry.id.value()), entry);
    ++run_.entries;
    run_.bytes += entry.entry.data.size();
    CountSize(client_.counters(), entry.entry.data.size());
  }
  // `refused` further entries of the run were not appended. Returns the size of the whole run.
  uint64_t EndRun(uint64_t refused);
  // Call for each outcome, also those of refused entries.
  void CountOutcomes(uint64_t entries, bool is_confirmed);

  uint64_t published() const { return published_; }
  uint64_t confirmed() const { return confirmed_; }
  uint64_t errored() const { return errored_; }
  uint64_t unconfirmed() const { return published_ - confirmed_ - errored_; }

  void OnRoom(QueueHandle& /*handle*/) final { options_.wake(); }

 private:
  struct Run {
    uint64_t entries = 0;
    uint64_t bytes = 0;
    std::optional<QuotaCharge> reserved;
  };

  ClientContext& client_;
  const std::string reference_;
  Options options_;
  StreamHandle& stream_;
  Run run_;
  RateTurn turn_;  // Of the run that waits.
  bool awaits_quota_ = false;
  bool awaits_standby_ = false;
  uint64_t published_ = 0;
  uint64_t confirmed_ = 0;
  uint64_t errored_ = 0;
  Lifetime lifetime_;
};

}  // namespace warren::broker
