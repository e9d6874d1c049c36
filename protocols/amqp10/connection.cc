#include "protocols/amqp10/connection.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "broker/clients/converters.h"
#include "protocols/amqp10/session.h"

namespace warren::broker::amqp10_protocol {
namespace {

constexpr size_t kUnexecutedFrameBytesMax = size_t{1} << 20;
// Sessions close their windows earlier, and a window has up to 50 MiB.
constexpr size_t kWaitingMessageBytesMax = size_t{128} << 20;
constexpr size_t kLateBytesMax = size_t{64} << 20;

Session& AsSession(const std::unique_ptr<ClientChannel>& channel) {
  return static_cast<Session&>(*channel);
}

}  // namespace

Connection::Connection(const ClientPlatform* platform, uint64_t id, Peer peer,
                       std::string_view name, absl::AnyInvocable<void()> wake)
    : SocketClient(platform, id, std::move(peer),
                   {.name = name, .version = "1-0", .label = "amqp10", .has_windows = true},
                   std::move(wake)) {}

Connection::~Connection() {
  state_ = State::kOver;
  RemoveChannels();
}

// ---- Input

bool Connection::WantsToRead() const {
  if (state_ > State::kOpen) return state_ != State::kOver;
  return !IsPaused() && !is_stuck_ && !OutputIsFull() &&
         unexecuted_.frame_bytes < kUnexecutedFrameBytesMax &&
         unexecuted_.message_bytes < kWaitingMessageBytesMax && late_bytes_ < kLateBytesMax;
}

void Connection::OnPublished(size_t bytes) {
  if (has_alarm()) late_bytes_ += bytes;
  NotePublisher();
}

Connection::Taken Connection::OnBytes(const base::Bytes& bytes) {
  if (state_ <= State::kOpen && !HasTurnFor(bytes.size())) return {.consumed = 0, .wanted = 0};
  Taken taken{.consumed = 0, .wanted = 0};
  while (state_ <= State::kOpen && WantsToRead()) {
    const std::string_view rest = bytes.view().substr(taken.consumed);
    const size_t size = SizeOfNext(rest);
    taken.wanted = size - std::min(size, rest.size());
    if (size == 0 || taken.wanted > 0) break;
    is_stuck_ = !OnFrame(bytes.Slice(taken.consumed, size));
    if (is_stuck_) break;
    taken.consumed += size;
    SpendFrame();
  }
  NoteInput(taken.consumed, bytes.size() - taken.consumed);
  return state_ > State::kOpen ? Taken{.consumed = bytes.size()} : taken;
}

size_t Connection::SizeOfNext(std::string_view bytes) {
  if (state_ == State::kFirstHeader || state_ == State::kSecondHeader ||
      bytes.size() < kFrameHeaderBytes)
    return kFrameHeaderBytes;
  const auto size = amqp::FromBigEndian<uint32_t>(bytes.data());
  const size_t offset = 4 * size_t{static_cast<uint8_t>(bytes[4])};
  const uint32_t size_max = is_open() ? config().frame_bytes_max : config().first_frame_bytes_max;
  if (size > size_max) {
    Fail({Condition::kFraming,
          absl::StrCat("a frame has ", size, " bytes; the maximum is ", size_max)});
  } else if (offset < kFrameHeaderBytes || offset > size) {
    Fail({Condition::kFraming,
          absl::StrCat("a frame of ", size, " bytes has its body at byte ", offset)});
  } else if (bytes[5] != (state_ == State::kSaslInit ? 1 : 0)) {
    Fail({Condition::kFraming,
          absl::StrCat("a frame has the unexpected type ", int{static_cast<uint8_t>(bytes[5])})});
  }
  return state_ > State::kOpen ? 0 : size;
}

bool Connection::OnFrame(const base::Bytes& frame) {
  if (state_ == State::kFirstHeader || state_ == State::kSecondHeader) {
    OnHeader(frame.view());
    return true;
  }
  const base::Bytes body = frame.Slice(4 * size_t{static_cast<uint8_t>(frame.data()[4])});
  if (body.empty()) return true;  // A heartbeat.
  amqp10::Decoder decoder(body.view());
  const std::optional<Value> performative = decoder.Next();
  if (!performative) {
    Fail({Condition::kDecode, "the performative of a frame is malformed"});
  } else if (state_ == State::kSaslInit) {
    OnSaslFrame(*performative);
  } else if (state_ == State::kOpenFrame) {
    OnOpen(*performative);
  } else {
    return OnSessionFrame(amqp::FromBigEndian<uint16_t>(frame.data() + 6), *performative, body,
                          decoder.rest());
  }
  return true;
}

bool Connection::OnSessionFrame(uint16_t channel, const Value& performative,
                                const base::Bytes& frame, std::string_view payload) {
  const Code code = CodeOf(performative);
  if (code == Code::kClose) return OnClose();
  Session* const session = FindSession(channel);
  if (session != nullptr && session->has_received_end()) return false;  // Its number is free soon.
  if (code < Code::kBegin || code > Code::kEnd) {
    Fail({Condition::kDecode, "a frame has no performative that an open connection expects"});
  } else if (channel > channel_max_) {
    Fail({Condition::kFraming,
          absl::StrCat("the channel ", channel, " is above channel-max ", channel_max_)});
  } else if (code == Code::kBegin) {
    Begin(channel, Fields(performative));
  } else if (session != nullptr) {
    // One session may receive the messages that another one has returned.
    if (last_session_ != nullptr && last_session_ != session) last_session_->SendSettlement();
    last_session_ = session;

    session->OnFrame({.bytes = frame, .performative = performative, .payload = payload});
  }
  return true;
}

Session* Connection::FindSession(uint16_t channel) const {
  if (last_session_ != nullptr && last_session_->number() == channel) return last_session_;
  const auto found = channels().find(channel);
  return found == channels().end() ? nullptr : &AsSession(found->second);
}

void Connection::Begin(uint16_t channel, Fields fields) {
  const bool is_answer = fields.Uint().has_value();
  const Session::Peer peer{.next_outgoing_id = fields.Required(fields.Uint()),
                           .incoming_window = fields.Required(fields.Uint()),
                           .outgoing_window = fields.Uint().value_or(0),
                           .handle_max = fields.Uint().value_or(UINT32_MAX)};
  if (!fields.is_valid() || is_answer)
    return Fail({Condition::kInvalidField, "a field of begin is missing or invalid"});
  if (FindSession(channel) != nullptr)
    return Fail(
        {Condition::kFraming, absl::StrCat("the channel ", channel, " has a session already")});
  if (const Refusal refusal = AdmitChannel()) return Fail(Error::Of(*refusal));
  AddChannel(std::make_unique<Session>(this, channel, peer));
}

// ---- Output

void Connection::WriteFrame(uint8_t type, uint16_t channel, std::string_view performative,
                            size_t payload_bytes) {
  const size_t size = kFrameHeaderBytes + performative.size();
  char* at = amqp::PutInteger(output().Extend(size), static_cast<uint32_t>(size + payload_bytes));
  *at++ = kFrameHeaderBytes / 4;
  *at++ = static_cast<char>(type);
  amqp::PutBytes(amqp::PutInteger(at, channel), performative);
  RequestFlush();
}

void Connection::Send(uint16_t channel, Code code, FieldsFn fields) {
  std::string& bytes = platform().converters->frame;
  bytes.clear();
  Writer writer(&bytes);
  WriteComposite(writer, code, [&] { fields(writer); });
  if (is_open() && kFrameHeaderBytes + bytes.size() > sent_frame_bytes_max_) {
    return Fail({Condition::kFrameSizeTooSmall,
                 absl::StrCat("an answer has ", kFrameHeaderBytes + bytes.size(),
                              " bytes; max-frame-size is ", sent_frame_bytes_max_)});
  }
  WriteFrame(code >= Code::kSaslMechanisms ? 1 : 0, channel, bytes, 0);
}

void Connection::SendTransfer(uint16_t channel, FieldsFn fields, std::string_view* head,
                              base::BytesChain* rest) {
  std::string& bytes = platform().converters->frame;
  bytes.clear();
  Writer writer(&bytes);
  WriteComposite(writer, Code::kTransfer, [&] {
    fields(writer);
    writer.Bool(false);
  });
  const size_t room = sent_frame_bytes_max_ - kFrameHeaderBytes - bytes.size();
  const size_t of_head = std::min(room, head->size());
  const size_t of_rest = std::min(room - of_head, rest->size());
  const bool has_more = head->size() + rest->size() > room;
  if (has_more) bytes.back() = amqp10::kTrue;
  WriteFrame(0, channel, bytes.append(head->substr(0, of_head)), of_rest);
  head->remove_prefix(of_head);
  const base::BytesChain part = has_more ? rest->Slice(0, of_rest) : std::move(*rest);
  *rest = has_more ? rest->Slice(of_rest, rest->size() - of_rest) : base::BytesChain();
  for (const base::Bytes& piece : part.pieces()) {
    piece.size() < OutputQueue::kSliceMin ? Write(piece.view()) : output().AppendSlice(piece);
  }
}

void Connection::Flush() {
  BeginFlush();
  if (is_open()) FlushSessions();
  if (state_ == State::kClosing) {
    for (const auto& [number, channel] : channels()) AsSession(channel).SendOutcomes();
    state_ = State::kLeaving;
    StartCloseTimer();
    Leave([this] { SendClose(); });
  }
  EndTurn();
}

// Only a session that has done something can end the wait of the next frame.
void Connection::FlushSessions() {
  const bool could_read = WantsToRead();

  std::vector<uint16_t> ended;
  for (const auto& [number, channel] : channels()) {
    if (!AsSession(channel).Flush()) continue;
    is_stuck_ = false;
    if (AsSession(channel).IsOver()) ended.push_back(number);
  }
  if (!ended.empty()) last_session_ = nullptr;
  for (const uint16_t number : ended) RemoveChannel(number);
  if (!could_read && WantsToRead()) Wake();
}

void Connection::Resume() {
  ResumeDeliveries();  // Sessions may have frames that have waited for the output.
  Wake();
}

void Connection::DoomTransaction(const std::string& id) {
  for (const auto& [number, channel] : channels()) AsSession(channel).local_transactions().Doom(id);
}

void Connection::OnAlarmChanged() {
  if (!has_alarm()) late_bytes_ = 0;
  ResumeDeliveries();
}

void Connection::CheckPermissions() {
  for (const auto& [number, channel] : channels()) AsSession(channel).CheckPermissions();
}

void Connection::RenewToken(base::Secret token, base::Callback<void()> done) {
  UpdateSecret(std::move(token), [this, done = std::move(done)](const Refusal& refusal) mutable {
    refusal ? Fail({Condition::kUnauthorized, Error::Of(*refusal).text}) : done();
  });
}

ConnectionRow Connection::Describe() const {
  ConnectionRow row = SocketClient::Describe();
  row.client = std::string(client_properties_.FindText("connection_name").value_or(""));
  row.container_id = container_id_;
  row.client_properties = client_properties_;
  row.channels_max = channel_max_;
  row.frame_bytes_max = sent_frame_bytes_max_;
  if (is_open()) row.heartbeat = config().heartbeat;
  return row;
}

// ---- Closing

// Messages that were sent before the close must reach their queues.
bool Connection::OnClose() {
  if (!std::ranges::all_of(channels(),
                           [](const auto& each) { return AsSession(each.second).PrepareEnd(); }))
    return false;
  Close(std::nullopt);
  return true;
}

void Connection::Fail(Error error) {
  if (state_ > State::kOpen) return;
  platform().registry->OnConnectionError(*this, error.ForLog());
  Close(std::move(error));
}

// The condition and the text are those of RabbitMQ.
void Connection::Disconnect(std::string_view reason) {
  if (principal() != nullptr &&
      principal()->expiry().value_or(absl::InfiniteFuture()) <= platform().wall_now())
    return Close(Error{Condition::kUnauthorized, std::string(reason)});
  Close(
      Error{Condition::kInternal, absl::StrCat("Connection forced: \"", base::Text(reason), "\"")});
}

void Connection::OnHeartbeatsMissed() {
  Close(Error{Condition::kResourceLimit, "no frame from the client within the idle timeout"});
}

void Connection::Close(std::optional<Error> error) {
  if (state_ > State::kOpen) return;
  close_error_ = std::move(error);
  if (state_ < State::kOpenFrame) return Over();  // SASL has no frame for errors.
  state_ = State::kClosing;
  RequestFlush();
}

void Connection::SendClose() {
  if (state_ == State::kOver) return;
  if (!has_sent_open_) SendOpen();
  Send(0, Code::kClose, [this](Writer& writer) {
    if (close_error_) close_error_->Write(writer);
  });
  Over();
}

void Connection::Over() {
  state_ = State::kOver;
  Wake();
}

void Connection::OnClosed(const std::string& reason) {
  const bool was_closing = std::exchange(state_, State::kOver) > State::kOpen;
  last_session_ = nullptr;
  End(close_error_ ? close_error_->text : was_closing ? "" : reason);
  output().Clear();
}

}  // namespace warren::broker::amqp10_protocol
