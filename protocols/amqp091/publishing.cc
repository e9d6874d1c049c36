// Channel: basic.publish, confirms and transactions.
#include <utility>

#include "broker/messages/sections.h"
#include "broker/ports/link_extensions.h"
#include "broker/publishing/message_router.h"
#include "protocols/amqp091/channel.h"
#include "protocols/refused_messages.h"
#include "replication/protocol/versions.h"

namespace warren::broker::amqp091 {
namespace {

using amqp::ReplyCode;

// Properties up to this size are not counted until a part of the body arrives, because most
// messages are complete a moment later.
constexpr size_t kUncountedHeaderBytesMax = 4096;

}  // namespace

void Channel::Handle(const amqp::BasicPublish& method) {
  if (method.immediate) {
    RecordRefused(connection_, 1, "immediate=true is not implemented");
    return Refuse(ReplyCode::kNotImplemented, "immediate=true");
  }
  content_.Begin(method);
}

void Channel::OnHeader(std::string_view payload) {
  connection_.NotePublisher();
  ContentAssembler::Result result = content_.TakeHeader(payload, publisher().limits());
  if (result.error) {
    RecordRefused(connection_, 1, result.error->text);
    return Fail(*std::move(result.error));
  }
  if (result.whole) return PublishContent();
  if (payload.size() <= kUncountedHeaderBytesMax) return;
  connection_.platform().unfinished->Grow(&unfinished_, payload.size(), connection_, this);
}

void Channel::OnBody(std::string_view payload, const base::Bytes& chunk) {
  connection_.NotePublisher();
  ContentAssembler::Result result = content_.TakeBody(payload, chunk);
  if (result.error) {
    RecordRefused(connection_, 1, result.error->text);
    return Fail(*std::move(result.error));
  }
  if (result.whole) return PublishContent();
  connection_.platform().unfinished->Grow(&unfinished_, payload.size(), connection_, this);
}

void Channel::RefuseUnfinished(const amqp::ReplyError& error) {
  if (WantsContent()) RecordRefused(connection_, 1, error.text);  // Else the publisher counts it.
  connection_.platform().unfinished->End(&unfinished_);
  content_ = ContentAssembler();
  method_ = amqp::BasicPublish::kId;
  ContinueUnless(error);
}

void Channel::PublishContent() {
  if (unfinished_ != 0) connection_.platform().unfinished->End(&unfinished_);
  method_ = amqp::BasicPublish::kId;
  const IncomingMessage& content = content_.message();
  if (connection_.is_link() && HasSections(content.properties)) return PublishSections();
  Publish(content.properties, content.body, {});
}

// If the vhost must wait for its turn, the publisher does not read the message, and asks for it
// again.
void Channel::PublishSections() {
  const IncomingMessage& content = content_.message();
  const ClientPlatform& platform = connection_.platform();
  if (platform.router->turns().routing.MustWait(connection_.vhost()))
    return Publish(content.properties, content.body, {});
  absl::StatusOr<FromSections> read =
      absl::FailedPreconditionError("not all nodes support x-warren-sections yet");
  if (platform.topology()->settings().protocol >= replication::kProtocolEnvelopes)
    read = FromSections::Read(content.properties, content.body.Flatten(),
                              static_cast<uint64_t>(absl::ToUnixMillis(platform.wall_now())));
  const size_t parsed_bytes = read.ok() ? read->parsed_bytes : content.body.size();
  if (read.ok()) {
    Publish(read->properties, read->body, read->envelope);
  } else {
    RecordRefused(connection_, 1, std::string(read.status().message()));
    Refuse(ReplyCode::kPreconditionFailed, std::string(read.status().message()));
  }
  connection_.CountParsing(parsed_bytes);
}

void Channel::Publish(std::string_view properties, const base::BytesChain& body,
                      std::string_view envelope) {
  const IncomingMessage& content = content_.message();
  const ClientMessage message{.exchange = content.exchange,
                              .routing_key = content.routing_key,
                              .properties = properties,
                              .body = body,
                              .mandatory = content.mandatory,
                              .wants_confirm = confirms_,
                              .selects_queues = connection_.is_link(),
                              .moved_to = connection_.moves_to(),
                              .waits_at_quota = connection_.is_link(),
                              .envelope = envelope};
  Refusal refusal = transaction_ == nullptr ? publisher().Publish(message)
                                            : transactions().Publish(transaction_, message);
  // Closing the channel is harder to overlook, but would end its consumers.
  if (refusal && publisher().TakeRejection() && Consumes() && !confirms_ && !is_transactional_)
    return Return(*refusal);
  const bool is_accepted = ContinueUnless(std::move(refusal));
  const Publisher::State state = publisher().state();
  if (is_accepted && state != Publisher::State::kReady) SetBusy(true);
  if (state != Publisher::State::kAwaitsAccess) return content_.Forget();
  const size_t bytes = content.properties.size() + content.body.size();
  connection_.platform().unfinished->Grow(&unfinished_, bytes, connection_, this);
}

// Many clients ignore returns, so the log must show the loss.
void Channel::Return(const amqp::ReplyError& why) {
  connection_.platform().registry->OnChannelError(connection_, number(), why);
  const IncomingMessage& content = content_.message();
  Send(amqp::BasicReturn{.reply_code = static_cast<uint16_t>(why.code),
                         .reply_text = amqp::ShortText(why),
                         .exchange = content.exchange,
                         .routing_key = content.routing_key});
  WriteContent(content.properties, content.body.Flatten());
  content_.Forget();
}

void Channel::OnAccessDecided() {
  if (unfinished_ == 0) return;  // The message was refused in the meantime.
  SetBusy(false);
  PublishContent();
}

void Channel::OnReturned(const MessageHead& head, const base::Bytes& body) {
  Send(amqp::BasicReturn{.reply_code = static_cast<uint16_t>(ReplyCode::kNoRoute),
                         .reply_text = "NO_ROUTE",
                         .exchange = head.exchange,
                         .routing_key = head.routing_key});
  WriteContent(head.properties, body);
}

// ---- Confirms -----------------------------------------------------------------------------------

void Channel::Handle(const amqp::ConfirmSelect& method) {
  if (is_transactional_) {
    return Refuse(ReplyCode::kPreconditionFailed, "cannot switch from tx to confirm mode");
  }
  confirms_ = true;
  if (!method.nowait) Send(amqp::ConfirmSelectOk{});
}

void Channel::OnRefused(uint64_t first, uint64_t last, const QueuePointer& queue,
                        queue::Refusal reason) {
  if (!connection_.is_link()) return;
  for (uint64_t each = first; each <= last; ++each) refusals_.Add(each, queue, reason);
}

// A link gets a report before each nack. See docs/link-extensions.md.
void Channel::SendNack(uint64_t last, bool multiple) {
  if (!connection_.is_link()) {
    return Send(amqp::BasicNack{.delivery_tag = last, .multiple = multiple, .requeue = false});
  }
  // The other half of a frame is for the headers of the message, when the link publishes it again.
  const uint32_t frame = connection_.frame_bytes_max();
  refusals_.Take(
      multiple ? 1 : last, last, frame == 0 ? SIZE_MAX : frame / 2,
      [this](const RefusalReports::Report& report) {
        amqp::ReplyError why;
        why.text = report.text;
        Send(amqp::BasicReturn{.reply_code = kRefusalReportCode,
                               .reply_text = amqp::ShortText(why),
                               .exchange = {},
                               .routing_key = {}});
        WriteContent(report.properties, base::Bytes());
        Send(amqp::BasicNack{.delivery_tag = report.number, .multiple = false, .requeue = false});
      });
}

// ---- Transactions -------------------------------------------------------------------------------

// A transactional channel always has one transaction, without a name.
void Channel::Handle(const amqp::TxSelect&) {
  if (confirms_)
    return Refuse(ReplyCode::kPreconditionFailed, "cannot switch from confirm to tx mode");
  is_transactional_ = true;
  if (transaction_ == nullptr && !BeginTransaction()) return;
  Send(amqp::TxSelectOk{});
}

bool Channel::BeginTransaction() {
  if (!ContinueUnless(transactions().Begin(""))) return false;
  transaction_ = transactions().Find("");
  return true;
}

void Channel::Handle(const amqp::TxCommit&) {
  if (!is_transactional_)
    return Refuse(ReplyCode::kPreconditionFailed, "channel is not transactional");
  transaction_ = nullptr;
  transactions().Commit("", Answer<Changed>([this](Changed) {
                          if (BeginTransaction()) Send(amqp::TxCommitOk{});
                        }));
}

void Channel::Handle(const amqp::TxRollback&) {
  if (!is_transactional_)
    return Refuse(ReplyCode::kPreconditionFailed, "channel is not transactional");
  transactions().Rollback("");
  if (BeginTransaction()) Send(amqp::TxRollbackOk{});
}

}  // namespace warren::broker::amqp091
