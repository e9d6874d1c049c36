#include "management/local_client.h"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text.h"
#include "base/timed_wait.h"

namespace warren::management {
namespace {

using amqp::ReplyCode;

constexpr absl::Duration kCloseTimeout = absl::Seconds(5);
constexpr uint16_t kChannel = 1;

amqp::ReplyError NoAnswer() {
  return amqp::Refuse(ReplyCode::kInternalError, "the node did not answer in time");
}

}  // namespace

// Wire: transfers bytes between the client's thread and the connection's shard.
class LocalClient::Wire : public std::enable_shared_from_this<Wire> {
 public:
  explicit Wire(broker::Broker* broker) : broker_(*broker), shard_(NextShard(*broker)) {}

  Refusal Open(const broker::Peer& peer, const broker::Login& user, const std::string& vhost) {
    Refusal refusal;
    broker_.node().Do(shard_, [&](replication::Shard&) {
      connection_ =
          broker_.on(shard_).NewConnection(peer, [wire = weak_from_this()] { Wake(wire.lock()); });
      if (connection_ == nullptr) {
        refusal = amqp::Refuse(ReplyCode::kInternalError,
                               "the node has reached its limit on connections");
        return;
      }
      // Administrators can publish during an alarm, others are told that they are blocked.
      const bool can_be_blocked = std::ranges::find(user.tags, "administrator") == user.tags.end();
      const amqp::Table properties = {
          {"product", "management API"},
          {"capabilities", amqp::Table{{"publisher_confirms", true},
                                       {"basic.nack", true},
                                       {"connection.blocked", can_be_blocked}}}};
      refusal = connection_->OpenInProcess(user, vhost, properties);
      frame_bytes_max_ = connection_->frame_bytes_max();
    });
    return refusal;
  }

  uint32_t frame_bytes_max() const { return frame_bytes_max_; }

  void Send(const std::string& bytes) {
    {
      const std::lock_guard lock(mutex_);
      to_broker_ += bytes;
    }
    Wake(shared_from_this());
  }

  // Returns false if no frame arrives in time, or the connection is closed.
  bool TakeFrame(absl::Duration timeout, std::string* frame) {
    const bool is_there = WaitForFrame(timeout, frame);
    if (is_paused_.exchange(false)) Wake(shared_from_this());
    return is_there;
  }

  bool IsOver() {
    const std::lock_guard lock(mutex_);
    return is_over_;
  }

  void Drop() {
    broker_.node().Do(shard_, [this](replication::Shard&) {
      if (connection_ == nullptr) return;
      connection_->OnTransportClosed("");
      connection_.reset();
    });
  }

 private:
  // The transfer from the broker pauses while the client has more unread bytes than this.
  static constexpr size_t kUnreadMax = size_t{1} << 20;

  bool WaitForFrame(absl::Duration timeout, std::string* frame) {
    std::unique_lock lock(mutex_);
    size_t size = 0;
    const auto is_there = [&] {
      const amqp::FrameResult next =
          amqp::ParseFrame(std::string_view(from_broker_).substr(read_), 0);
      size = next.status == amqp::FrameStatus::kFrame ? next.size : 0;
      return size > 0 || is_over_;
    };
    if (!base::WaitFor(changed_, lock, timeout, is_there) || size == 0) return false;
    *frame = from_broker_.substr(read_, size);
    read_ += size;
    if (read_ == from_broker_.size() || read_ > kUnreadMax) {
      from_broker_.erase(0, read_);
      read_ = 0;
    }
    return true;
  }

  static replication::ShardNo NextShard(const broker::Broker& broker) {
    static std::atomic<uint32_t> next = 0;
    return static_cast<replication::ShardNo>(next++ % broker.shards());
  }

  // Posts Transfer() to the shard, unless it is already posted.
  static void Wake(const std::shared_ptr<Wire>& wire) {
    if (wire == nullptr || wire->is_woken_.exchange(true)) return;
    wire->broker_.node().Post(wire->shard_, [wire](replication::Shard&) { wire->Transfer(); });
  }

  void Transfer() {
    is_woken_ = false;
    if (connection_ == nullptr) return;
    {
      const std::lock_guard lock(mutex_);
      unread_ += std::exchange(to_broker_, {});
    }
    while (!unread_.empty() && connection_->WantsToRead()) {
      const auto taken = connection_->OnBytes(base::Bytes::Copy(unread_));
      if (taken.consumed == 0) break;
      unread_.erase(0, taken.consumed);
    }
    connection_->Flush();
    if (IsFull()) return;
    base::BytesChain output;
    connection_->TakeOutput(&output);
    connection_->OnWritten(output.size(), 0);
    const std::lock_guard lock(mutex_);
    from_broker_ += output.Flatten().view();
    is_over_ = connection_->IsOver();
    changed_.notify_all();
  }

  // Returns whether the client has too many unread bytes. In this case, TakeFrame() resumes the
  // transfer.
  bool IsFull() {
    const std::lock_guard lock(mutex_);
    const std::string_view unread = std::string_view(from_broker_).substr(read_);
    const bool is_full = unread.size() > kUnreadMax &&
                         amqp::ParseFrame(unread, 0).status == amqp::FrameStatus::kFrame;
    if (is_full) is_paused_ = true;
    return is_full;
  }

  broker::Broker& broker_;
  const replication::ShardNo shard_;
  uint32_t frame_bytes_max_ = 0;
  std::atomic<bool> is_woken_ = false;
  std::atomic<bool> is_paused_ = false;

  // ---- Used by the shard
  std::unique_ptr<broker::Connection> connection_;
  std::string unread_;

  // ---- Used by both threads, guarded by mutex_
  std::mutex mutex_;
  std::condition_variable changed_;
  std::string to_broker_;
  std::string from_broker_;
  size_t read_ = 0;  // The bytes of from_broker_ that were read.
  bool is_over_ = false;
};

LocalClient::LocalClient(broker::Broker* broker, broker::Peer peer)
    : wire_(std::make_shared<Wire>(broker)), peer_(std::move(peer)) {}

LocalClient::~LocalClient() {
  Close();
  wire_->Drop();
}

LocalClient::Refusal LocalClient::Open(const broker::Login& user, const std::string& vhost) {
  if (Refusal refusal = wire_->Open(peer_, user, vhost)) return refusal;
  is_open_ = true;
  return Call<amqp::ChannelOpenOk>(amqp::ChannelOpen{});
}

void LocalClient::Send(const std::string& bytes) {
  if (is_open_) wire_->Send(bytes);
}

std::optional<amqp::FrameView> LocalClient::Next() {
  if (!is_open_ || !wire_->TakeFrame(timeout_, &frame_)) {
    timeout_ = absl::ZeroDuration();  // Later calls do not wait again.
    return std::nullopt;
  }
  return amqp::ParseFrame(frame_, 0).frame;
}

LocalClient::Refusal LocalClient::RefusalIn(const amqp::Method& method) {
  const auto refuse = [](uint16_t code, std::string_view text) {
    return amqp::ReplyError{
        .code = static_cast<ReplyCode>(code), .text = std::string(text), .method = {}};
  };
  if (const auto* const close = std::get_if<amqp::ChannelClose>(&method)) {
    return refuse(close->reply_code, close->reply_text);
  }
  if (const auto* const close = std::get_if<amqp::ConnectionClose>(&method)) {
    return refuse(close->reply_code, close->reply_text);
  }
  if (const auto* const blocked = std::get_if<amqp::ConnectionBlocked>(&method)) {
    timeout_ = absl::ZeroDuration();  // The broker does not read this connection any more.
    return amqp::Refuse(ReplyCode::kResourceError,
                        absl::StrCat("publishers are blocked: ", base::Text(blocked->reason)));
  }
  return std::nullopt;
}

// Waits for a reply. Ignores other frames, except errors.
LocalClient::Refusal LocalClient::Await(amqp::MethodId reply) {
  while (true) {
    const std::optional<amqp::FrameView> frame = Next();
    if (!frame) return NoAnswer();
    if (frame->type != amqp::FrameType::kMethod) continue;
    const auto method = amqp::DecodeMethod(frame->payload);
    if (!method.ok()) return NoAnswer();
    if (amqp::PeekMethodId(frame->payload) == reply) return std::nullopt;
    if (Refusal refusal = RefusalIn(*method)) return refusal;
  }
}

LocalClient::Refusal LocalClient::Publish(std::string_view exchange, std::string_view routing_key,
                                          const amqp::Properties& properties, std::string_view body,
                                          bool* routed) {
  if (Refusal refusal = Call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{})) return refusal;
  PublishAhead(exchange, routing_key, properties, body);
  return AwaitConfirms(routed);
}

void LocalClient::PublishAhead(std::string_view exchange, std::string_view routing_key,
                               const amqp::Properties& properties, std::string_view body) {
  std::string bytes;
  amqp::BasicPublish publish;
  publish.exchange = exchange;
  publish.routing_key = routing_key;
  publish.mandatory = true;
  amqp::AppendMethodFrame(&bytes, kChannel, publish);
  amqp::AppendContentHeaderFrame(&bytes, kChannel, amqp::kBasicClass, body.size(),
                                 properties.Encode());
  has_sent_body_ = has_sent_body_ || !body.empty();
  const size_t frame_max =
      wire_->frame_bytes_max() == 0 ? body.size() : wire_->frame_bytes_max() - amqp::kFrameOverhead;
  while (!body.empty()) {
    amqp::AppendBodyFrame(&bytes, kChannel, body.substr(0, frame_max));
    body.remove_prefix(std::min(frame_max, body.size()));
    if (!body.empty()) Send(std::exchange(bytes, {}));
  }
  Send(bytes);
  unconfirmed_.insert(++published_);
}

LocalClient::Refusal LocalClient::AwaitConfirms(bool* routed) {
  const bool has_body = std::exchange(has_sent_body_, false);
  *routed = true;
  while (!unconfirmed_.empty()) {
    const std::optional<amqp::FrameView> frame = Next();
    if (!frame) return NoAnswer();
    if (frame->type != amqp::FrameType::kMethod) continue;
    const auto method = amqp::DecodeMethod(frame->payload);
    if (!method.ok()) return NoAnswer();
    // The broker has accepted a message without a body before it blocks the connection.
    if (!has_body && std::holds_alternative<amqp::ConnectionBlocked>(*method)) continue;
    if (std::holds_alternative<amqp::BasicReturn>(*method)) *routed = false;
    if (const auto* const ack = std::get_if<amqp::BasicAck>(&*method)) {
      const auto end = unconfirmed_.upper_bound(ack->delivery_tag);
      unconfirmed_.erase(
          ack->multiple ? unconfirmed_.begin() : unconfirmed_.lower_bound(ack->delivery_tag), end);
    }
    if (std::holds_alternative<amqp::BasicNack>(*method)) {
      return amqp::Refuse(ReplyCode::kPreconditionFailed, "a queue refused the message");
    }
    if (Refusal refusal = RefusalIn(*method)) return refusal;
  }
  return std::nullopt;
}

LocalClient::Refusal LocalClient::Get(std::string_view queue, std::optional<Message>* message) {
  std::string bytes;
  amqp::BasicGet get;
  get.queue = queue;
  amqp::AppendMethodFrame(&bytes, kChannel, get);
  Send(bytes);
  message->reset();
  while (true) {
    const std::optional<amqp::FrameView> frame = Next();
    if (!frame) return NoAnswer();
    if (frame->type != amqp::FrameType::kMethod) continue;
    const auto method = amqp::DecodeMethod(frame->payload);
    if (!method.ok()) return NoAnswer();
    if (Refusal refusal = RefusalIn(*method)) return refusal;
    if (std::holds_alternative<amqp::BasicGetEmpty>(*method)) return std::nullopt;
    if (const auto* const got = std::get_if<amqp::BasicGetOk>(&*method)) {
      Message& taken = message->emplace();
      taken.delivery_tag = got->delivery_tag;
      taken.redelivered = got->redelivered;
      taken.exchange = std::string(got->exchange);
      taken.routing_key = std::string(got->routing_key);
      taken.messages_left = got->message_count;
      return TakeContent(&taken);
    }
  }
}

LocalClient::Refusal LocalClient::TakeContent(Message* message) {
  std::optional<amqp::FrameView> frame = Next();
  if (!frame || frame->type != amqp::FrameType::kHeader) return NoAnswer();
  const auto header = amqp::ContentHeader::Parse(frame->payload);
  if (!header.ok()) return NoAnswer();
  message->properties = amqp::Properties::DecodeValid(header->properties);
  const uint64_t size = header->body_size;
  while (message->body.size() < size) {
    frame = Next();
    if (!frame || frame->type != amqp::FrameType::kBody) return NoAnswer();
    message->body += frame->payload;
  }
  return std::nullopt;
}

LocalClient::Refusal LocalClient::Consume(std::string_view queue) {
  return Call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = queue, .no_ack = true});
}

LocalClient::Received LocalClient::Receive(absl::Duration timeout, Message* message) {
  while (is_open_) {
    if (!wire_->TakeFrame(timeout, &frame_)) {
      return wire_->IsOver() ? Received::kEnd : Received::kNone;
    }
    const std::optional<amqp::FrameView> frame = amqp::ParseFrame(frame_, 0).frame;
    if (!frame || frame->type != amqp::FrameType::kMethod) continue;
    const auto method = amqp::DecodeMethod(frame->payload);
    if (!method.ok()) return Received::kEnd;
    if (std::holds_alternative<amqp::ConnectionClose>(*method)) {
      std::string bytes;
      amqp::AppendMethodFrame(&bytes, 0, amqp::ConnectionCloseOk{});
      Send(bytes);
      is_open_ = false;
    }
    if (RefusalIn(*method) || std::holds_alternative<amqp::BasicCancel>(*method)) break;
    const auto* const delivered = std::get_if<amqp::BasicDeliver>(&*method);
    if (delivered == nullptr) continue;
    *message = Message();
    message->delivery_tag = delivered->delivery_tag;
    message->redelivered = delivered->redelivered;
    message->exchange = std::string(delivered->exchange);
    message->routing_key = std::string(delivered->routing_key);
    return TakeContent(message) ? Received::kEnd : Received::kMessage;
  }
  return Received::kEnd;
}

void LocalClient::Acknowledge(uint64_t delivery_tag) {
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, kChannel, amqp::BasicAck{.delivery_tag = delivery_tag});
  Send(bytes);
}

void LocalClient::Reject(uint64_t delivery_tag, bool requeue) {
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, kChannel,
                          amqp::BasicReject{.delivery_tag = delivery_tag, .requeue = requeue});
  Send(bytes);
}

// The broker replies after it has executed all earlier requests.
void LocalClient::Close() {
  if (!is_open_) return;
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 0, amqp::ConnectionClose{.reply_code = 200, .reply_text = "OK"});
  Send(bytes);
  timeout_ = std::min(timeout_, kCloseTimeout);
  while (const std::optional<amqp::FrameView> frame = Next()) {
    const bool is_method = frame->type == amqp::FrameType::kMethod;
    if (is_method && amqp::PeekMethodId(frame->payload) == amqp::ConnectionCloseOk::kId) break;
  }
  is_open_ = false;
}

}  // namespace warren::management
