// ReturnedPublisher: publishes messages from a copy that was set aside.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/status/status.h"

#include "base/callback.h"
#include "broker/ports/stream_handle.h"
#include "standby/site_calls.h"

namespace warren::broker {

// Uses the handle of the queue directly, so no exchange is involved. After any failure the request
// may be repeated. Must not be destroyed within `done`. Thread safety: the handle's shard only.
class ReturnedPublisher final : private QueuePublisher {
 public:
  using DoneFn = base::Callback<void(absl::Status)>;
  ReturnedPublisher(std::shared_ptr<QueueHandle> target, standby::AppendReturned request,
                    DoneFn done);
  ~ReturnedPublisher() override;

  void Start();
  void Finish(absl::Status status);  // Calls `done`, unless that has happened.
  bool is_finished() const { return is_finished_; }

 private:
  absl::Status Prepare();
  bool Send(size_t number);
  void Continue();

  // QueuePublisher. The ticket of each message is its number plus 1.
  void OnOutcome(QueueHandle& handle, PublishTicket first, PublishTicket last,
                 replication::PublishOutcome::Kind kind, queue::Refusal reason) override;
  void OnRoom(QueueHandle& handle) override;
  bool WaitsForStandby() const override { return request_.waits_for_standby; }

  const std::shared_ptr<QueueHandle> target_;
  standby::AppendReturned request_;
  DoneFn done_;
  std::vector<StreamHandle::NewEntry> entries_;  // For a stream. They refer to request_.
  size_t count_ = 0;
  size_t limit_ = 0;  // The end of the current window.
  size_t sent_ = 0;
  size_t decided_ = 0;
  absl::Status status_;
  bool is_finished_ = false;
};

}  // namespace warren::broker
