#include "protocols/stream/connection.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/wire.h"
#include "protocols/stream/session.h"

namespace warren::broker::stream_protocol {
namespace {

constexpr auto kErrorCounters = std::to_array<std::pair<Code, uint64_t Counters::*>>({
    {Code::kStreamDoesNotExist, &Counters::error_stream_does_not_exist},
    {Code::kSubscriptionIdInUse, &Counters::error_subscription_id_already_exists},
    {Code::kSubscriptionIdUnknown, &Counters::error_subscription_id_does_not_exist},
    {Code::kStreamExists, &Counters::error_stream_already_exists},
    {Code::kStreamNotAvailable, &Counters::error_stream_not_available},
    {Code::kSaslMechanismNotSupported, &Counters::error_sasl_mechanism_not_supported},
    {Code::kAuthenticationFailure, &Counters::error_authentication_failure},
    {Code::kSaslError, &Counters::error_sasl_error},
    {Code::kVhostAccessRefused, &Counters::error_vhost_access_failure},
    {Code::kUnknownFrame, &Counters::error_unknown_frame},
    {Code::kFrameTooLarge, &Counters::error_frame_too_large},
    {Code::kInternalError, &Counters::error_internal_error},
    {Code::kAccessRefused, &Counters::error_access_refused},
    {Code::kPreconditionFailed, &Counters::error_precondition_failed},
    {Code::kPublisherDoesNotExist, &Counters::error_publisher_does_not_exist},
});

// A Publish frame may have this size, whatever was negotiated and however small messages must be.
constexpr uint32_t kToleratedPublishBytes = 16 << 20;
// Each entry gets an answer, which stays in memory until the client reads it. A frame of 1 MiB has
// room for fewer entries than this.
constexpr uint32_t kToleratedPublishEntries = 1 << 17;
// Larger frames count as unfinished bodies until they are executed.
constexpr size_t kUncountedFrameBytes = 1 << 20;

// Returns the size of a frame with one message of the maximum size.
uint32_t FrameOfLargestMessage(const ClientConfig& clients) {
  constexpr uint64_t kOverheadBytes = 64 << 10;
  return static_cast<uint32_t>(
      std::min<uint64_t>(clients.message_bytes_max + kOverheadBytes, INT32_MAX));
}

uint32_t FrameLimitOf(const Config& config, const ClientConfig& clients) {
  return config.frame_bytes_max != 0 ? config.frame_bytes_max : FrameOfLargestMessage(clients);
}

// Requires: the frame is a Publish.
uint32_t CountEntries(const Frame& frame) {
  if (frame.fields.size() < sizeof(PublisherId) + sizeof(uint32_t)) return 0;
  return amqp::WireReader(frame.fields.substr(sizeof(PublisherId))).Long();
}

}  // namespace

// Anybody can send a map, so this does not search for repeated keys.
amqp::PackedTable ToTable(const StringMap& map) {
  std::string fields;
  for (const auto& [key, value] : map | std::views::take(amqp::kTableFieldsMax)) {
    if (key.size() > UINT8_MAX) continue;
    amqp::PutShortString(amqp::ExtendBy(&fields, 1 + key.size()), key);
    fields.push_back('S');
    amqp::PutLongString(amqp::ExtendBy(&fields, 4 + value.size()), value);
  }
  return amqp::PackedTable::Copy(amqp::TableView(fields)).value_or(amqp::PackedTable());
}

// The memory of publishers is limited by flow control, and their messages go to the disk.
Connection::Connection(const ClientPlatform* platform, uint64_t id, Peer peer, const Config* config,
                       absl::AnyInvocable<void()> wake)
    : SocketClient(
          platform, id, std::move(peer),
          {.name = kProtocolName, .version = "", .label = "stream", .is_blocked_by_memory = false},
          std::move(wake)),
      config_(*config),
      frame_bytes_max_(FrameLimitOf(*config, *platform->config)) {}

Connection::~Connection() { platform().unfinished->End(&unfinished_); }

// ---- Input --------------------------------------------------------------------------------------

bool Connection::WantsToRead() const {
  return !is_over_ && !refusal_ && !IsPaused() && !OutputIsFull() && waiting_frame_.empty() &&
         (session_ == nullptr || !session_->IsBusy());
}

Connection::Taken Connection::OnBytes(const base::Bytes& bytes) {
  if (!HasTurnFor(bytes.size())) return {.consumed = 0, .wanted = 0};
  Taken taken = {.consumed = 0, .wanted = 0};
  while (taken.consumed < bytes.size() && WantsToRead()) {
    const std::string_view rest = bytes.view().substr(taken.consumed);
    const uint32_t limit = LimitOfFrame(rest);
    const FrameResult parsed = ParseFrame(rest, limit);
    if (parsed.status == FrameStatus::kNeedMore) {
      // A client that sends a large frame slowly must still be heard.
      taken.wanted = std::min(parsed.size - rest.size(), std::max<size_t>(rest.size(), 64 << 10));
      CountUnfinished(rest.size());
      break;
    }
    if (parsed.status == FrameStatus::kTooLarge) {
      Fail(Code::kFrameTooLarge, absl::StrCat("frame too large: ", parsed.size - kSizeFieldBytes,
                                              " bytes, but the limit is ", limit));
    } else if (parsed.status == FrameStatus::kTooSmall) {
      Fail(Code::kUnknownFrame, "unknown frame: it has no key");
    } else if (parsed.size - kSizeFieldBytes > FrameLimitOf(config_, config()) &&
               parsed.frame.id.key == Key::kPublish &&
               CountEntries(parsed.frame) > kToleratedPublishEntries) {
      Fail(Code::kFrameTooLarge,
           absl::StrCat("frame too large: more than ", kToleratedPublishEntries, " messages"));
    } else {
      if (parsed.frame.id.key == Key::kPublish && session_ != nullptr) NotePublisher();
      if (is_blocked()) break;
      if (!ExecuteOrFail(parsed.frame)) {
        waiting_frame_ = bytes.Slice(taken.consumed, parsed.size);
        CountUnfinished(parsed.frame.fields.size());
      }
      taken.consumed += parsed.size;
      SpendFrame();
    }
  }
  NoteInput(taken.consumed, bytes.size() - taken.consumed + taken.wanted + waiting_frame_.size());
  return is_over_ || taken.consumed == bytes.size() ? Taken{.consumed = bytes.size()} : taken;
}

// RabbitMQ 4.2 does not enforce the negotiated size, and its Python client publishes larger frames.
uint32_t Connection::LimitOfFrame(std::string_view begun) const {
  if (session_ == nullptr) return config_.first_frame_bytes_max;
  const uint32_t offered = FrameLimitOf(config_, config());
  if (!MayBeRequest(begun, Key::kPublish)) return offered;
  return std::max({offered, FrameOfLargestMessage(config()), kToleratedPublishBytes});
}

void Connection::CountUnfinished(size_t bytes) {
  if (bytes <= std::max(kUncountedFrameBytes, unfinished_bytes_)) return;
  const size_t more = bytes - std::exchange(unfinished_bytes_, bytes);
  platform().unfinished->Grow(&unfinished_, more, *this, this);
}

void Connection::RefuseUnfinished(const amqp::ReplyError& error) {
  platform().unfinished->End(&unfinished_);
  waiting_frame_ = {};
  Fail(Code::kFrameTooLarge, error.text);
}

Execution Connection::Execute(const Frame& frame) {
  const Execution result =
      session_ == nullptr ? Execution::kUnknownCommand : session_->Execute(frame);
  return result == Execution::kUnknownCommand ? ExecuteOwn(frame) : result;
}

bool Connection::ExecuteOrFail(const Frame& frame) {
  const Execution result = Execute(frame);
  if (result == Execution::kUnknownCommand || result == Execution::kMalformed) {
    Fail(Code::kUnknownFrame,
         absl::StrCat(result == Execution::kMalformed ? "malformed" : "unknown or unexpected",
                      " frame with key ", static_cast<uint16_t>(frame.id.key), " and version ",
                      frame.id.version));
  }
  if (result == Execution::kMustWait) return false;
  if (std::exchange(unfinished_bytes_, 0) > 0) platform().unfinished->End(&unfinished_);
  return true;
}

void Connection::Retry() {
  if (is_over_ || waiting_frame_.empty()) return;
  if (!ExecuteOrFail(ParseFrame(waiting_frame_.view(), 0).frame)) return;
  waiting_frame_ = {};
  Wake();
}

void Connection::RetryLater() {
  is_retry_due_ = true;
  RequestFlush();
}

// ---- Events -------------------------------------------------------------------------------------

void Connection::Flush() {
  BeginFlush();
  if (std::exchange(is_retry_due_, false)) Retry();
  if (is_over_ || refusal_) session_.reset();
  if (session_ != nullptr) session_->Flush();
  EndTurn();
}

void Connection::OnTimer(base::MonotonicTime now) {
  if (session_ != nullptr) session_->OnTimer(now);
  if (!refusal_) return;
  if (now < refusal_->at) return SetTimer(refusal_->at);
  amqp::PutBytes(output().Extend(refusal_->frame.size()), refusal_->frame);
  End(close_reason_);
}

void Connection::OnStreamsDeleted() {
  if (session_ != nullptr) session_->CheckStreamsLater();
}

bool Connection::Consumes() const { return session_ != nullptr && session_->HasSubscriptions(); }

void Connection::CheckPermissions() {
  if (session_ != nullptr) session_->access().CheckUses();
}

// ---- Closing ------------------------------------------------------------------------------------

void Connection::Fail(Code code, const std::string& reason) {
  if (is_over_) return;
  platform().registry->OnConnectionError(*this, amqp::Refuse(amqp::ReplyCode::kFrameError, reason));
  if (session_ == nullptr) {
    CountCode(code);  // The peer may not be a client of this protocol.
  } else {
    Send(Close{.correlation_id = CorrelationId{1}, .code = code, .reason = reason});
  }
  End(reason);
}

void Connection::Disconnect(std::string_view reason) { End(std::string(reason)); }

// The session may be the caller, so Flush() destroys it.
void Connection::End(std::string reason) {
  if (std::exchange(is_over_, true)) return;
  close_reason_ = std::move(reason);
  BeginClosing();
  RequestFlush();
}

void Connection::OnClosed(const std::string& reason) {
  const bool was_over = std::exchange(is_over_, true);
  session_.reset();
  ClientContext::End(was_over ? close_reason_ : reason);
}

// ---- For operators ------------------------------------------------------------------------------

void Connection::CountCode(Code code) const {
  if (code == Code::kOk) return;
  for (const auto& [each, counter] : kErrorCounters) {
    if (each == code) ++(counters()->*counter);
  }
}

ConnectionRow Connection::Describe() const {
  ConnectionRow row = SocketClient::Describe();
  row.protocol = kProtocolName;
  row.client = client_properties_.FindText("connection_name").value_or("");
  row.client_properties = client_properties_;
  row.frame_bytes_max = frame_bytes_max_;
  if (session_ != nullptr) session_->AddTo(&row);
  return row;
}

void Connection::AddTo(std::vector<ConsumerRow>* rows) const {
  for (const StreamSubscriptionRow& each : Describe().stream_subscriptions) {
    rows->push_back({.connection = id(),
                     .vhost = vhost(),
                     .queue = each.stream,
                     .tag = absl::StrCat("stream.subid-", int{each.id}),
                     .active = each.active,
                     .is_single = each.group.has_value(),
                     .arguments = each.properties,
                     .next_offset = each.next_offset});
  }
}

}  // namespace warren::broker::stream_protocol
