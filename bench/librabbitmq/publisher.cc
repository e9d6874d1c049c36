#include "bench/librabbitmq/publisher.h"

#include <sys/time.h>

#include <cstring>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"

namespace warren::librabbitmq {
namespace {

constexpr timeval kConfirmTimeout = {.tv_sec = 30, .tv_usec = 0};

uint64_t MicrosSince(Clock::time_point then) {
  using std::chrono::microseconds;
  return static_cast<uint64_t>(
      std::chrono::duration_cast<microseconds>(Clock::now() - then).count());
}

}  // namespace

absl::Status Publisher::PublishUntil(Clock::time_point end) {
  while (Clock::now() < end) {
    if (unconfirmed_.size() >= window_) WARREN_RETURN_IF_ERROR(TakeConfirms());
    WARREN_RETURN_IF_ERROR(Publish());
  }
  return absl::OkStatus();
}

absl::Status Publisher::AwaitConfirms() {
  while (!unconfirmed_.empty()) WARREN_RETURN_IF_ERROR(TakeConfirms());
  return absl::OkStatus();
}

absl::Status Publisher::Publish() {
  const uint64_t number = ++sent_;
  std::memcpy(body_.data(), &number, sizeof(number));
  amqp_basic_properties_t properties = {};
  properties._flags = AMQP_BASIC_DELIVERY_MODE_FLAG;
  properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
  unconfirmed_.emplace_hint(unconfirmed_.end(), number, Clock::now());
  return ToStatus(amqp_basic_publish(connection_->get(), Connection::kChannel, amqp_empty_bytes,
                                     amqp_cstring_bytes(queue_.c_str()), /*mandatory=*/0,
                                     /*immediate=*/0, &properties,
                                     amqp_bytes_t{.len = body_.size(), .bytes = body_.data()}));
}

absl::Status Publisher::TakeConfirms() {
  do {
    amqp_frame_t frame;
    const int came = amqp_simple_wait_frame_noblock(connection_->get(), &frame, &kConfirmTimeout);
    WARREN_RETURN_IF_ERROR(ToStatus(came), "waiting for a confirm");
    WARREN_RETURN_IF_ERROR(Take(frame));
  } while (amqp_frames_enqueued(connection_->get()) != 0 ||
           amqp_data_in_buffer(connection_->get()) != 0);
  amqp_maybe_release_buffers(connection_->get());
  return absl::OkStatus();
}

absl::Status Publisher::Take(const amqp_frame_t& frame) {
  if (frame.frame_type != AMQP_FRAME_METHOD || frame.payload.method.id != AMQP_BASIC_ACK_METHOD) {
    return absl::AbortedError(absl::StrCat("expected a confirm, received a frame of type ",
                                           frame.frame_type, ", method ", frame.payload.method.id));
  }
  const auto* const ack = static_cast<const amqp_basic_ack_t*>(frame.payload.method.decoded);
  const auto last = unconfirmed_.upper_bound(ack->delivery_tag);
  const auto first =
      ack->multiple != 0 ? unconfirmed_.begin() : unconfirmed_.find(ack->delivery_tag);
  if (first == unconfirmed_.end()) return absl::AbortedError("unexpected confirm");
  for (auto each = first; each != last; ++each) latencies_.Record(MicrosSince(each->second));
  unconfirmed_.erase(first, last);
  return absl::OkStatus();
}

}  // namespace warren::librabbitmq
