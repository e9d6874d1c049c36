#include "links/amqp10/client.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/sasl.h"
#include "amqp/wire.h"
#include "base/text/text.h"
#include "broker/ports/link_extensions.h"

namespace warren::links {
namespace {

using amqp10::Value;
using amqp10::Writer;
using frames::Code;
using frames::Fields;

constexpr size_t kWaitingOverheadBytes = 128;

absl::Status ServerFault(std::string_view what) {
  return absl::InternalError(absl::StrCat("protocol error by the server: ", base::Text(what)));
}

void CopyEncoded(const std::string& encoded, Writer& writer) {
  const std::optional<Value> value = amqp10::Decoder(encoded).Next();
  value ? writer.Copy(*value) : writer.Null();
}

// A queue that the server declares for the address must be durable, as for RabbitMQ's shovels.
void WriteTerminus(Code code, const Amqp10Client::LinkSpec& spec, Writer& writer) {
  constexpr uint32_t kUnsettledState = 2;
  frames::WriteComposite(writer, code, [&] {
    if (spec.receives != (code == Code::kSource)) return;
    writer.String(spec.address);
    writer.Uint(kUnsettledState);
    if (!spec.receives) return;
    for (int i = 0; i < 5; ++i) writer.Null();  // From expiry-policy to distribution-mode.
    CopyEncoded(spec.filters, writer);
  });
}

}  // namespace

Amqp10Client::Fault Amqp10Client::Fault::Of(const Value& error) {
  constexpr size_t kTextBytesMax = 200;
  constexpr size_t kQueueNamesBytesMax = size_t{32} << 10;
  Fields fields(error);
  Fault fault;
  fault.condition = fields.Bytes().value_or("").substr(0, kTextBytesMax);
  fault.text = fields.Bytes().value_or("").substr(0, kTextBytesMax);
  const Value info = fields.Any();
  fault.has_reason = info.Find("reason").has_value();
  const Value names = info.Find(broker::kOnlyQueuesHeader).value_or(Value());
  if (names.type() != amqp10::Type::kList || names.data().size() > kQueueNamesBytesMax)
    return fault;
  for (amqp10::Elements each = names.elements(); !each.AtEnd();) {
    if (const auto name = each.Next().AsText()) fault.only_queues.emplace_back(std::string(*name));
  }
  return fault;
}

std::string Amqp10Client::Fault::ToText() const {
  return condition.empty() ? "the server gave no reason" : absl::StrCat(condition, " ", text);
}

Amqp10Client::Amqp10Client(Options options, Listener* listener)
    : options_(std::move(options)), listener_(*listener), output_(frames::kSaslHeader) {}

// ---- The connection

size_t Amqp10Client::Receive(std::string_view bytes) {
  has_received_ = true;
  size_t used = 0;
  while (state_ != State::kClosed) {
    const size_t size = ReceiveOne(bytes.substr(used));
    if (size == 0) break;
    used += size;
  }
  for (auto& [id, session] : sessions_) {
    if (session.is_begun && FindOpen(id) && session.incoming_window <= options_.window / 2)
      SendFlow(id, [](Writer&) {});
  }
  return used;
}

size_t Amqp10Client::ReceiveOne(std::string_view bytes) {
  if (bytes.size() < frames::kFrameHeaderBytes) return 0;
  if (state_ == State::kSaslHeader || state_ == State::kAmqpHeader) {
    const bool is_sasl = state_ == State::kSaslHeader;
    state_ = is_sasl ? State::kSasl : State::kOpening;
    if (!bytes.starts_with(is_sasl ? frames::kSaslHeader : frames::kAmqpHeader))
      Fail(absl::FailedPreconditionError("the server does not support AMQP 1.0 with SASL"));
    return frames::kFrameHeaderBytes;
  }
  const auto size = amqp::FromBigEndian<uint32_t>(bytes.data());
  const size_t offset = 4 * size_t{static_cast<uint8_t>(bytes[4])};
  if (size > options_.frame_bytes_max || offset < frames::kFrameHeaderBytes || offset > size) {
    Fail(ServerFault(absl::StrCat("a frame of ", size, " bytes is too large or malformed")));
    return 0;
  }
  if (bytes.size() < size) return 0;
  if (offset == size) return size;  // A heartbeat.
  amqp10::Decoder decoder(bytes.substr(offset, size - offset));
  const Value performative = decoder.Next().value_or(Value());
  const Code code = frames::CodeOf(performative);
  if (state_ == State::kSasl) {
    OnSaslFrame(performative);
  } else if (code == Code::kClose) {
    const Fault fault = Fault::Of(Fields(performative).Any());
    const bool was_asked = state_ == State::kClosing;
    Close();
    Fail(was_asked ? absl::OkStatus()
                   : absl::UnavailableError("the server closed the connection: " + fault.ToText()));
  } else if (state_ == State::kOpening) {
    code == Code::kOpen ? OnOpenFrame(Fields(performative))
                        : Fail(ServerFault("it has sent no open"));
  } else if (state_ == State::kOpen) {
    OnFrame(amqp::FromBigEndian<uint16_t>(bytes.data() + 6), performative, decoder.rest());
  }
  return size;
}

void Amqp10Client::OnSaslFrame(const Value& performative) {
  using amqp::client::Mechanism;
  Fields fields(performative);
  if (frames::CodeOf(performative) != Code::kSaslMechanisms) {
    if (frames::CodeOf(performative) == Code::kSaslOutcome && fields.Uint() == 0U)
      return SendOpen();
    return Fail(absl::PermissionDeniedError("the server has refused the login"));
  }
  const char* const name = options_.mechanism == Mechanism::kExternal    ? "EXTERNAL"
                           : options_.mechanism == Mechanism::kAnonymous ? "ANONYMOUS"
                                                                         : "PLAIN";
  if (!frames::HasSymbol(fields.Any(), name))
    return Fail(absl::UnauthenticatedError(
        absl::StrCat("the server does not offer the SASL mechanism ", name)));
  Write(0, Code::kSaslInit, [&](Writer& writer) {
    writer.Symbol(name);
    writer.Binary(name == std::string_view("PLAIN")
                      ? amqp::EncodePlain({options_.user, options_.password})
                      : "");
    writer.String(options_.hostname);
  });
}

void Amqp10Client::SendOpen() {
  state_ = State::kAmqpHeader;
  output_ += frames::kAmqpHeader;
  Write(0, Code::kOpen, [this](Writer& writer) {
    writer.String(options_.container_id);
    writer.String(options_.hostname);
    writer.Uint(options_.frame_bytes_max);
    writer.Null();  // channel-max
    writer.Uint(static_cast<uint32_t>(absl::ToInt64Milliseconds(options_.idle_timeout)));
    for (int i = 0; i < 4; ++i) writer.Null();  // Locales and capabilities.
    const Writer::Open properties = writer.BeginMap();
    writer.Symbol("product");
    writer.String("Warren");
    writer.Symbol("connection_name");
    writer.String(options_.connection_name);
    writer.End(properties);
  });
}

void Amqp10Client::OnOpenFrame(Fields fields) {
  fields.Any();  // container-id
  fields.Any();  // hostname
  sent_frame_bytes_max_ = std::max(fields.Uint().value_or(UINT32_MAX), frames::kFrameBytesMin);
  fields.Any();  // channel-max
  heartbeat_interval_ = absl::Milliseconds(fields.Uint().value_or(0)) / 3;
  fields.Any();  // outgoing-locales
  fields.Any();  // incoming-locales
  const bool has_link_pairs = frames::HasSymbol(fields.Any(), "LINK_PAIR_V1_0");
  fields.Any();  // desired-capabilities
  state_ = State::kOpen;
  listener_.OnOpen(frames::TableOf(fields.Any()), has_link_pairs);
}

void Amqp10Client::Tick(base::MonotonicTime now, bool is_reading) {
  if (std::exchange(has_received_, false) || !is_reading) received_at_ = now;
  if (state_ != State::kOpen) return;
  if (options_.idle_timeout > absl::ZeroDuration() &&
      now - received_at_ > 2 * options_.idle_timeout)
    return Fail(absl::UnavailableError(absl::StrCat(
        "received nothing from the server for ", absl::FormatDuration(2 * options_.idle_timeout))));
  if (heartbeat_interval_ == absl::ZeroDuration() || now - heartbeat_at_ < heartbeat_interval_)
    return;
  heartbeat_at_ = now;
  if (output_.empty()) output_.append("\0\0\0\x08\x02\0\0\0", frames::kFrameHeaderBytes);
}

void Amqp10Client::Close() {
  if (state_ < State::kOpening) return Fail(absl::OkStatus());
  if (state_ > State::kOpen) return;
  Write(0, Code::kClose, [](Writer&) {});
  state_ = State::kClosing;
}

void Amqp10Client::Fail(const absl::Status& why) {
  if (std::exchange(state_, State::kClosed) != State::kClosed) listener_.OnClosed(why);
}

size_t Amqp10Client::Write(uint16_t channel, Code code, FieldsFn fields) {
  const size_t at = output_.size();
  char* const header = amqp::ExtendBy(&output_, frames::kFrameHeaderBytes);
  header[4] = frames::kFrameHeaderBytes / 4;
  header[5] = code >= Code::kSaslMechanisms ? 1 : 0;
  amqp::PutInteger(header + 6, channel);
  Writer writer(&output_);
  frames::WriteComposite(writer, code, [&] { fields(writer); });
  EndFrame(at);
  return at;
}

void Amqp10Client::EndFrame(size_t at) {
  amqp::PutInteger(output_.data() + at, static_cast<uint32_t>(output_.size() - at));
}

// ---- Sessions

Amqp10Client::Session* Amqp10Client::FindOpen(SessionId id) {
  const auto found = sessions_.find(id);
  return state_ != State::kOpen || found == sessions_.end() || found->second.is_ending
             ? nullptr
             : &found->second;
}

Amqp10Client::SessionId Amqp10Client::Begin() {
  SessionId id = 0;
  while (sessions_.contains(id)) ++id;
  sessions_[id].incoming_window = options_.window;
  if (state_ != State::kOpen) return id;
  Write(id, Code::kBegin, [this](Writer& writer) {
    writer.Null();  // remote-channel
    writer.Uint(0);
    writer.Uint(options_.window);
    writer.Uint(INT32_MAX);
  });
  return id;
}

void Amqp10Client::OnBegin(uint16_t channel, Fields fields) {
  const auto found = sessions_.find(static_cast<SessionId>(fields.Uint().value_or(UINT16_MAX)));
  if (found == sessions_.end() || found->second.is_begun ||
      !channels_.emplace(channel, found->first).second)
    return Fail(ServerFault("it has begun a session of its own"));
  Session& session = found->second;
  session.is_begun = true;
  session.next_incoming_id = fields.Uint().value_or(0);
  session.remote_window = fields.Uint().value_or(0);
  fields.Any();  // outgoing-window
  session.handle_max = fields.Uint().value_or(UINT32_MAX);
  if (!session.is_ending) listener_.OnBegun(found->first);
}

void Amqp10Client::End(SessionId id) {
  Session* const session = FindOpen(id);
  if (session == nullptr) return;
  session->is_ending = true;
  DropWaiting(*session, std::nullopt);
  Write(id, Code::kEnd, [](Writer&) {});
}

void Amqp10Client::OnFrame(uint16_t channel, const Value& performative, std::string_view payload) {
  const Code code = frames::CodeOf(performative);
  Fields fields(performative);
  if (code == Code::kBegin) return OnBegin(channel, fields);
  const auto known = channels_.find(channel);
  if (known == channels_.end() || code < Code::kAttach || code > Code::kEnd)
    return Fail(ServerFault("a frame is unexpected"));
  const SessionId id = known->second;
  if (code == Code::kEnd) {
    End(id);
    channels_.erase(known);
    sessions_.erase(id);
    return listener_.OnEnded(id, Fault::Of(fields.Any()));
  }
  if (FindOpen(id) == nullptr) return;
  const auto if_valid = [&](const auto& read, auto then) {
    fields.is_valid() ? then(read) : Fail(ServerFault("a field has a wrong type"));
  };
  if (code == Code::kTransfer)
    if_valid(frames::Transfer::Read(fields),
             [&](const auto& read) { OnTransfer(id, read, payload); });
  if (code == Code::kDisposition)
    if_valid(frames::Disposition::Read(fields), [&](const auto& read) { OnDisposition(id, read); });
  if (code == Code::kFlow)
    if_valid(frames::Flow::Read(fields), [&](const auto& read) { OnFlow(id, read); });
  if (code == Code::kAttach)
    if_valid(frames::Attach::Read(fields), [&](const auto& read) { OnAttach(id, read); });
  if (code == Code::kDetach) OnDetach(id, fields);
}

void Amqp10Client::SendFlow(SessionId id, FieldsFn link_fields) {
  Session& session = sessions_.at(id);
  session.incoming_window = options_.window;
  Write(id, Code::kFlow, [&](Writer& writer) {
    writer.Uint(session.next_incoming_id);
    writer.Uint(session.incoming_window);
    writer.Uint(session.next_outgoing_id);
    writer.Uint(INT32_MAX);
    link_fields(writer);
  });
}

// ---- Links

const Amqp10Client::Link* Amqp10Client::FindLink(LinkId id) const {
  const auto session = sessions_.find(id.session);
  if (state_ != State::kOpen || session == sessions_.end() || session->second.is_ending)
    return nullptr;
  const auto link = session->second.links.find(id.handle);
  return link == session->second.links.end() || link->second.is_detaching ? nullptr : &link->second;
}

std::optional<Amqp10Client::LinkId> Amqp10Client::Attach(SessionId id, LinkSpec spec) {
  Session* const session = FindOpen(id);
  uint32_t handle = 0;
  while (session != nullptr && session->links.contains(handle)) ++handle;
  if (session == nullptr || handle > session->handle_max) return std::nullopt;
  if (spec.name.empty()) spec.name = absl::StrCat(options_.container_id, "-", ++last_link_);
  session->links[handle] = {.name = spec.name, .receives = spec.receives};
  Write(id, Code::kAttach, [&](Writer& writer) {
    writer.String(spec.name);
    writer.Uint(handle);
    writer.Bool(spec.receives);
    writer.Ubyte(spec.is_settled ? 1 : 0);
    writer.Ubyte(0);  // rcv-settle-mode
    WriteTerminus(Code::kSource, spec, writer);
    WriteTerminus(Code::kTarget, spec, writer);
    writer.Null();  // unsettled
    writer.Null();  // incomplete-unsettled
    spec.receives ? writer.Null() : writer.Uint(0);
    for (int i = 0; i < 3; ++i) writer.Null();  // max-message-size and capabilities.
    CopyEncoded(spec.properties, writer);
  });
  return LinkId{id, handle};
}

// A server that refuses a link answers without a terminus, and then detaches it.
void Amqp10Client::OnAttach(SessionId id, const frames::Attach& attach) {
  Session& session = sessions_.at(id);
  const auto found = std::ranges::find_if(session.links, [&attach](const auto& each) {
    return !each.second.is_attached && each.second.name == attach.name &&
           each.second.receives != attach.is_from_receiver;
  });
  if (found == session.links.end() || !session.handles.emplace(attach.handle, found->first).second)
    return Fail(ServerFault("it has attached a link of its own"));
  Link& link = found->second;
  link.is_attached = true;
  link.message_bytes_max = attach.message_bytes_max;
  if (link.receives) link.count = attach.initial_delivery_count;
  link.gets_copies = attach.source.is_browsing || attach.offers_filters;
  if (!link.is_detaching && !(link.receives ? attach.source : attach.target).value.is_null())
    listener_.OnAttached({id, found->first});
}

void Amqp10Client::Detach(LinkId id) {
  if (FindLink(id) == nullptr) return;
  Session& session = sessions_.at(id.session);
  session.links.at(id.handle).is_detaching = true;
  DropWaiting(session, id.handle);
  absl::erase_if(session.unsettled,
                 [id](const auto& each) { return each.second.handle == id.handle; });
  Write(id.session, Code::kDetach, [id](Writer& writer) {
    writer.Uint(id.handle);
    writer.Bool(true);
  });
}

void Amqp10Client::OnDetach(SessionId id, Fields fields) {
  Session& session = sessions_.at(id);
  const auto known = session.handles.extract(fields.Uint().value_or(0));
  if (known.empty()) return;
  const LinkId link{id, known.mapped()};
  const bool was_asked = FindLink(link) == nullptr;
  Detach(link);
  session.links.erase(link.handle);
  fields.Any();  // closed
  if (!was_asked) listener_.OnDetached(link, Fault::Of(fields.Any()));
  SendWaiting(id);
}

void Amqp10Client::OnFlow(SessionId id, const frames::Flow& flow) {
  Session& session = sessions_.at(id);
  session.remote_window =
      frames::RestOf(flow.incoming_window, flow.next_incoming_id, session.next_outgoing_id);
  const auto known = flow.handle ? session.handles.find(*flow.handle) : session.handles.end();
  if (known == session.handles.end() || !FindLink({id, known->second})) return SendWaiting(id);
  const uint32_t handle = known->second;
  Link& link = session.links.at(handle);
  if (link.receives) {
    // The sender has used up credit without messages.
    const uint32_t skipped = flow.delivery_count - link.count;
    if (flow.drains && skipped <= link.most_credit) {
      link.count += skipped;
      link.most_credit -= skipped;
      link.credit -= std::min(link.credit, skipped);
    }
    listener_.OnFlow({id, handle});
    return SendWaiting(id);
  }
  if (flow.link_credit)
    link.credit = frames::RestOf(*flow.link_credit, flow.delivery_count, link.count);
  SendWaiting(id);
  if (flow.drains && session.waiting.empty()) link.count += std::exchange(link.credit, 0);
  if (!flow.drains && !flow.wants_echo) return;
  SendFlow(id, [&](Writer& writer) {
    for (const uint32_t field : {handle, link.count, link.credit}) writer.Uint(field);
  });
}

// ---- Receiving

void Amqp10Client::SetCredit(LinkId id, uint32_t credit, Asks asks) {
  if (FindLink(id) == nullptr) return;
  Link& link = sessions_.at(id.session).links.at(id.handle);
  link.credit = credit;
  link.most_credit = std::max(link.most_credit, credit);
  SendFlow(id.session, [&](Writer& writer) {
    for (const uint32_t field : {id.handle, link.count, credit}) writer.Uint(field);
    writer.Null();  // available
    writer.Bool(asks == Asks::kDrain);
    writer.Bool(asks == Asks::kEcho);
  });
}

bool Amqp10Client::GetsCopies(LinkId id) const {
  const Link* const link = FindLink(id);
  return link != nullptr && link->gets_copies;
}

uint32_t Amqp10Client::CreditOf(LinkId id) const {
  const Link* const link = FindLink(id);
  return link == nullptr ? 0 : link->credit;
}

void Amqp10Client::OnTransfer(SessionId id, const frames::Transfer& transfer,
                              std::string_view payload) {
  Session& session = sessions_.at(id);
  ++session.next_incoming_id;
  if (session.incoming_window-- == 0)
    return Fail(ServerFault("it has exceeded the window of a session"));
  const auto known = session.handles.find(transfer.handle);
  if (known == session.handles.end() || !session.links.at(known->second).receives)
    return Fail(ServerFault("it has sent a message without a link"));
  Link& link = session.links.at(known->second);
  if (!link.partial) {
    if (!transfer.delivery_id) return Fail(ServerFault("a message has no delivery-id"));
    link.partial = Delivery{.id = *transfer.delivery_id, .had_credit = link.most_credit > 0};
    ++link.count;
    link.credit -= link.credit > 0 ? 1 : 0;
    link.most_credit -= link.most_credit > 0 ? 1 : 0;
  }
  link.partial->is_settled |= transfer.is_settled;
  if (link.parts.size() + payload.size() > options_.message_bytes_max)
    return Fail(absl::OutOfRangeError(
        absl::StrCat("a message has more than ", options_.message_bytes_max, " bytes")));
  if (transfer.has_more || !link.parts.empty()) link.parts += payload;
  if (transfer.has_more && !transfer.is_aborted) return;
  const std::string whole = std::exchange(link.parts, {});
  Delivery delivery = *std::exchange(link.partial, std::nullopt);
  delivery.message = whole.empty() ? payload : whole;
  if (!transfer.is_aborted && !link.is_detaching)
    listener_.OnMessage({id, known->second}, delivery);
}

void Amqp10Client::Settle(SessionId id, uint32_t first, uint32_t last, FieldsFn outcome) {
  if (FindOpen(id) == nullptr) return;
  Write(id, Code::kDisposition, [&](Writer& writer) {
    writer.Bool(true);
    writer.Uint(first);
    writer.Uint(last);
    writer.Bool(true);
    outcome(writer);
  });
}

// ---- Sending

uint64_t Amqp10Client::MessageBytesMax(LinkId id) const {
  const Link* const link = FindLink(id);
  return link == nullptr ? 0 : link->message_bytes_max;
}

void Amqp10Client::Send(LinkId id, uint64_t number, std::string_view head, std::string_view body) {
  if (FindLink(id) == nullptr) return;
  Session& session = sessions_.at(id.session);
  const size_t sent = session.waiting.empty() ? SendFrames(id, number, head, body, 0) : 0;
  if (sent == head.size() + body.size()) return;
  session.waiting.push_back(
      {id.handle, number, absl::StrCat(base::Text(head), base::Text(body)), sent});
  waiting_bytes_ += kWaitingOverheadBytes + head.size() + body.size();
}

size_t Amqp10Client::SendFrames(LinkId id, uint64_t number, std::string_view head,
                                std::string_view body, size_t sent) {
  Session& session = sessions_.at(id.session);
  Link& link = session.links.at(id.handle);
  const size_t size = head.size() + body.size();
  for (; sent < size && session.remote_window > 0 && (sent > 0 || link.credit > 0);
       --session.remote_window) {
    if (sent == 0) {
      --link.credit;
      ++link.count;
      if (number != 0)
        session.unsettled.emplace_hint(session.unsettled.end(), session.next_delivery_id,
                                       Unsettled{id.handle, number});
      ++session.next_delivery_id;
    }
    const auto delivery_id = static_cast<uint32_t>(session.next_delivery_id - 1);
    const size_t at = Write(id.session, Code::kTransfer, [&](Writer& writer) {
      std::array<char, sizeof(delivery_id)> tag = {};
      amqp::PutInteger(tag.data(), delivery_id);
      writer.Uint(id.handle);
      writer.Uint(delivery_id);
      writer.Binary({tag.data(), tag.size()});
      writer.Uint(0);  // message-format
      writer.Bool(number == 0);
      writer.Bool(false);  // more
    });
    const size_t end = sent + std::min(size - sent, sent_frame_bytes_max_ - (output_.size() - at));
    if (end < size) output_.back() = amqp10::kTrue;
    if (sent < head.size()) output_ += head.substr(sent, end - sent);
    const size_t body_from = std::max(sent, head.size());
    if (end > body_from) output_ += body.substr(body_from - head.size(), end - body_from);
    EndFrame(at);
    sent = end;
    ++session.next_outgoing_id;
    ++sent_frames_;
  }
  return sent;
}

void Amqp10Client::SendWaiting(SessionId id) {
  Session* const session = FindOpen(id);
  while (session != nullptr && !session->waiting.empty()) {
    Waiting& next = session->waiting.front();
    next.sent = SendFrames({id, next.handle}, next.number, next.bytes, {}, next.sent);
    if (next.sent < next.bytes.size()) return;
    waiting_bytes_ -= kWaitingOverheadBytes + next.bytes.size();
    session->waiting.pop_front();
  }
}

void Amqp10Client::DropWaiting(Session& session, std::optional<uint32_t> handle) {
  std::erase_if(session.waiting, [&](const Waiting& each) {
    const bool is_dropped = each.handle == handle.value_or(each.handle);
    if (is_dropped) waiting_bytes_ -= kWaitingOverheadBytes + each.bytes.size();
    return is_dropped;
  });
}

void Amqp10Client::OnDisposition(SessionId id, const frames::Disposition& disposition) {
  const Code code = frames::CodeOf(disposition.state);
  if (!disposition.is_from_receiver ||
      (!disposition.is_settled && (code < Code::kAccepted || code > Code::kModified)))
    return;
  Session& session = sessions_.at(id);
  const auto next = static_cast<int64_t>(session.next_delivery_id);
  const int64_t first =
      next + static_cast<int32_t>(disposition.first - static_cast<uint32_t>(next));
  const int64_t last = first + (disposition.last - disposition.first);
  if (!disposition.is_settled) {
    Write(id, Code::kDisposition, [&disposition](Writer& writer) {
      writer.Bool(false);
      writer.Uint(disposition.first);
      writer.Uint(disposition.last);
      writer.Bool(true);
    });
  }
  while (FindOpen(id) != nullptr) {
    const auto found =
        session.unsettled.lower_bound(static_cast<uint64_t>(std::max<int64_t>(first, 0)));
    if (found == session.unsettled.end() || static_cast<int64_t>(found->first) > last) return;
    const Unsettled message = found->second;
    session.unsettled.erase(found);
    listener_.OnOutcome({id, message.handle}, message.number, disposition.state);
  }
}

}  // namespace warren::links
