#include "protocols/amqp10/session.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "broker/publishing/message_router.h"
#include "protocols/amqp10/address.h"
#include "protocols/amqp10/consuming_link.h"
#include "protocols/amqp10/coordinator.h"
#include "protocols/amqp10/management.h"
#include "protocols/amqp10/publishing_link.h"
#include "protocols/amqp10/reply_link.h"
#include "protocols/refused_messages.h"

namespace warren::broker::amqp10_protocol {
namespace {

constexpr uint32_t kWindowFrames = 400;
constexpr uint64_t kWaitingBytesMax = uint64_t{32} << 20;

std::unique_ptr<Link> MakeLink(Session* session, const Attach& attach) {
  if (attach.is_from_receiver) {
    if (attach.source.address == kManagementAddress)
      return std::make_unique<ManagementAnswers>(session, attach);
    if (attach.source.is_dynamic && HasSymbol(attach.source.capabilities, kVolatileQueue))
      return std::make_unique<ReplyLink>(session, attach);
    return std::make_unique<ConsumingLink>(session, attach);
  }
  if (CodeOf(attach.target.value) == Code::kCoordinator)
    return std::make_unique<Coordinator>(session, attach);
  if (attach.target.address == kManagementAddress)
    return std::make_unique<ManagementRequests>(session, attach);
  return std::make_unique<PublishingLink>(session, attach);
}

// The tag of a consumer is the handle of its link.
ConsumingLink& LinkOfConsumer(const Session& session, std::string_view tag) {
  uint32_t handle = 0;
  WARREN_CHECK(absl::SimpleAtoi(base::Text(tag), &handle));
  return static_cast<ConsumingLink&>(*session.FindLink(handle));
}

}  // namespace

Session::Session(Connection* connection, uint16_t channel, const Peer& peer)
    : ClientChannel(connection, channel),
      connection_(*connection),
      handle_max_(std::min(peer.handle_max, connection->config().links_per_session_max - 1)),
      memory_(ChargeMemory(connection->quota())),
      next_incoming_id_(peer.next_outgoing_id),
      window_start_(peer.next_outgoing_id),
      window_size_(kWindowFrames),
      open_window_start_(peer.next_outgoing_id),
      remote_window_(peer.incoming_window),
      remote_outgoing_window_(peer.outgoing_window) {
  Send(Code::kBegin, [this](Writer& writer) {
    writer.Ushort(number());
    writer.Uint(next_outgoing_id_);
    writer.Uint(window_size_);
    writer.Uint(UINT32_MAX);
    writer.Uint(handle_max_);
  });
}

Session::~Session() = default;

// ---- Frames

void Session::OnFrame(const Frame& frame) {
  FlushLater();
  has_received_end_ = CodeOf(frame.performative) == Code::kEnd;
  if (state_ != State::kOpen || (backlog_.empty() && !is_busy_ && Execute(frame))) return;
  // A copy, because a slice would keep the whole read in memory.
  Frame kept{.bytes = base::Bytes::Copy(frame.bytes.view())};
  amqp10::Decoder decoder(kept.bytes.view());
  kept.performative = *decoder.Next();
  kept.payload = decoder.rest();
  connection_.unexecuted().frame_bytes += sizeof(Frame) + kept.bytes.size();
  backlog_.PushBack(std::move(kept));
}

void Session::ExecuteBacklog() {
  while (is_open() && !is_busy_ && !connection_.OutputIsFull() && !backlog_.empty() &&
         Execute(backlog_.front())) {
    connection_.unexecuted().frame_bytes -= sizeof(Frame) + backlog_.front().bytes.size();
    backlog_.PopFront();
  }
}

void Session::DropBacklog() {
  uint64_t messages = 0;
  for (const Frame& frame : std::exchange(backlog_, {})) {
    connection_.unexecuted().frame_bytes -= sizeof(Frame) + frame.bytes.size();
    Fields fields(frame.performative);
    if (CodeOf(frame.performative) == Code::kTransfer && !Transfer::Read(fields).has_more)
      ++messages;
  }
  RecordRefused(connection_, messages, "its session has ended");
}

// A small frame can complete a message that takes long to parse.
bool Session::MustAwaitTurn() {
  VhostTurns& turns = platform().router->turns().routing;
  if (!turns.MustWait(connection_.vhost())) return false;
  BeginRequest();
  turns.Wait(
      connection_.vhost(), Guard([this] {
        EndRequest();
        ExecuteBacklog();  // At once, or the other clients of the vhost would use up this turn too.
      }));
  return true;
}

bool Session::Execute(const Frame& frame) {
  Fields fields(frame.performative);
  const Code code = CodeOf(frame.performative);
  if (code == Code::kTransfer) {
    if (MustAwaitTurn()) return false;
    if (const Transfer transfer = Transfer::Read(fields); fields.is_valid())
      OnTransfer(frame, transfer);
  } else if (code == Code::kDisposition) {
    if (const Disposition disposition = Disposition::Read(fields); fields.is_valid())
      OnDisposition(disposition);
  } else if (code == Code::kFlow) {
    if (const Flow flow = Flow::Read(fields); fields.is_valid()) OnFlow(flow);
  } else if (code == Code::kAttach) {
    if (const Attach attach = Attach::Read(fields); fields.is_valid())
      return OnAttach(frame, attach);
  } else if (code == Code::kDetach) {
    const uint32_t handle = fields.Required(fields.Uint());
    if (const bool is_closed = fields.Flag(); fields.is_valid()) OnDetach(handle, is_closed);
  } else {
    if (!std::ranges::all_of(links_, [](const auto& each) { return each.second->PrepareEnd(); }))
      return false;
    state_ = State::kEnding;
  }
  if (!fields.is_valid()) {
    connection_.Fail({Condition::kDecode, absl::StrCat("a field of the performative 0x",
                                                       absl::Hex(static_cast<uint8_t>(code)),
                                                       " is missing or has a wrong type")});
  }
  return true;
}

bool Session::OnAttach(const Frame& frame, const Attach& attach) {
  const Link* const known = FindLink(attach.handle);
  if (known != nullptr && known->has_received_detach()) return false;  // The handle is free soon.
  if (known != nullptr) {
    Fail({Condition::kHandleInUse,
          absl::StrCat("the handle ", attach.handle, " belongs to another link")});
  } else if (attach.handle > handle_max_) {
    Fail({Condition::kFraming,
          absl::StrCat("the handle ", attach.handle, " is above handle-max ", handle_max_)});
  } else {
    SendSettlement();
    links_.emplace(attach.handle, MakeLink(this, attach)).first->second->Begin(frame.bytes, attach);
  }
  return true;
}

Link* Session::FindLink(uint32_t handle) const {
  const auto found = links_.find(handle);
  return found == links_.end() ? nullptr : found->second.get();
}

Link* Session::FindAttached(uint32_t handle) {
  Link* const link = FindLink(handle);
  if (link != nullptr && !link->has_received_detach()) return link;
  Fail({Condition::kUnattachedHandle, absl::StrCat("no link has the handle ", handle)});
  return nullptr;
}

void Session::OnFlow(const Flow& flow) {
  remote_window_ = RestOf(flow.incoming_window, flow.next_incoming_id, next_outgoing_id_);
  remote_outgoing_window_ = flow.outgoing_window;
  if (!flow.handle) {
    if (flow.wants_echo) SendFlow([](Writer&) {});
    return;
  }
  Link* const link = FindAttached(*flow.handle);
  if (link != nullptr && link->is_attached()) link->OnFlow(flow);
}

// A closed window tolerates what the client may have sent before it knew.
void Session::OnTransfer(const Frame& frame, const Transfer& transfer) {
  if (next_incoming_id_++ - open_window_start_ >= 2 * kWindowFrames)
    return Fail({Condition::kWindowViolation,
                 "the client has sent more transfers than the window permits"});
  Link* const link = FindAttached(transfer.handle);
  if (link == nullptr) return;
  if (link->Publishes()) connection_.OnPublished(frame.payload.size());
  link->OnTransfer(transfer, frame.bytes.Slice(frame.bytes.size() - frame.payload.size()));
  RenewWindow();
}

// The range may wrap around, and may cover ids that were never used.
void Session::OnDisposition(const Disposition& disposition) {
  if (!disposition.is_from_receiver) return;  // The broker has settled all that it has received.
  const auto ahead =
      static_cast<int32_t>(disposition.first - static_cast<uint32_t>(next_delivery_id_));
  const int64_t first = static_cast<int64_t>(next_delivery_id_) + ahead;
  const int64_t last = first + (disposition.last - disposition.first);
  if (last < 0) return;
  const DeliveryRange range{static_cast<uint64_t>(std::max<int64_t>(first, 0)),
                            static_cast<uint64_t>(last)};
  uint64_t known = local_transactions_.OnDisposition(range, disposition.is_settled);
  for (const auto& [handle, link] : links_) known += link->OnDisposition(range, disposition);
  // The link of the others has ended, and they will be delivered again.
  if (CodeOf(disposition.state) == Code::kTransactionalState && known <= range.last - range.first)
    connection_.DoomTransaction(TransactionIdIn(disposition.state));
}

void Session::OnDetach(uint32_t handle, bool is_closed) {
  if (Link* const link = FindLink(handle)) link->OnDetach(is_closed);
}

// ---- Requests

void Session::EndRequest() {
  is_busy_ = false;
  publish_again_ = nullptr;
  FlushLater();
}

void Session::AwaitPublisher(base::Callback<void()> again) {
  BeginRequest();
  publish_again_ = std::move(again);
}

void Session::OnAccessDecided() {
  base::Callback<void()> again = std::move(publish_again_);
  EndRequest();
  again();
}

// ---- The end of a turn

void Session::FlushLater() {
  if (!std::exchange(wants_flush_, true)) connection_.RequestFlush();
}

bool Session::Flush() {
  if (!std::exchange(wants_flush_, false)) return false;
  ExecuteBacklog();
  if (state_ == State::kOpen) FlushLinks();
  if (state_ == State::kOpen) RenewWindow();
  if (state_ == State::kEnding) {
    SendOutcomes();
    state_ = State::kLeaving;
    CancelTemporaryConsumers(Queues::kAll);
    if (!IsDeletingQueues()) OnQueuesDeleted();
  }
  FlushConsumers();
  return true;
}

void Session::FlushLinks() {
  constexpr uint64_t kAnswerBytesMax = uint64_t{1} << 20;
  SendUnsent();
  uint64_t bytes = 0;
  uint64_t answer_bytes = 0;  // They need no permission, and several links can ask for them.
  for (auto at = links_.begin(); at != links_.end();) {
    Link& link = *at->second;
    link.Flush();
    bytes += link.held_bytes();
    answer_bytes += link.AnswersRequests() ? link.held_bytes() : 0;
    if (!link.IsOver()) {
      ++at;
      continue;
    }
    at = links_.erase(at);
    if (!backlog_.empty()) FlushLater();
  }
  if (answer_bytes > kAnswerBytesMax)
    return Fail(
        {Condition::kResourceLimit, "more than 1 MiB of answers from /management wait for credit"});
  if (unsent_) bytes += unsent_->held_bytes;
  const bool has_grown = bytes > memory_.bytes();
  memory_.Set(bytes);
  if (has_grown && memory_.IsFarBeyondMemory())
    Fail({Condition::kResourceLimit, memory_.quota()->WhyStopped(Quota::kMemoryBytes)});
}

void Session::SendOutcomes() {
  for (const auto& [handle, link] : links_) link->SendOutcomes();
}

void Session::AddWaitingBytes(int64_t bytes) {
  waiting_bytes_ += static_cast<uint64_t>(bytes);
  connection_.unexecuted().message_bytes += static_cast<size_t>(bytes);
}

bool Session::HasCoordinator() const {
  return std::ranges::any_of(links_,
                             [](const auto& each) { return each.second->EndsTransactions(); });
}

// Too many waiting messages only let the window run out. An alarm closes it at once, but not for a
// session that may only consume: its commits and its new tokens are transfers too.
void Session::RenewWindow() {
  const uint32_t left = IncomingWindow();
  const bool is_blocked =
      connection_.has_alarm() &&
      std::ranges::any_of(links_, [](const auto& each) { return each.second->Publishes(); }) &&
      !HasCoordinator();
  if (is_blocked ? left == 0 : (left > kWindowFrames / 2 || waiting_bytes_ > kWaitingBytesMax))
    return;
  window_start_ = next_incoming_id_;
  window_size_ = is_blocked ? 0 : kWindowFrames;
  if (!is_blocked) open_window_start_ = window_start_;
  SendFlow([](Writer&) {});
}

// ---- Output

void Session::Send(Code code, Connection::FieldsFn fields) {
  if (state_ != State::kEnded) connection_.Send(number(), code, fields);
}

void Session::SendFlow(Connection::FieldsFn link_fields) {
  Send(Code::kFlow, [&](Writer& writer) {
    writer.Uint(next_incoming_id_);
    writer.Uint(IncomingWindow());
    writer.Uint(next_outgoing_id_);
    writer.Uint(UINT32_MAX);
    link_fields(writer);
  });
}

void Session::SendDisposition(Role role, Ids ids, Settles settles, Connection::FieldsFn state) {
  Send(Code::kDisposition, [&](Writer& writer) {
    writer.Bool(role == Role::kReceiver);
    writer.Uint(ids.first);
    ids.last == ids.first ? writer.Null() : writer.Uint(ids.last);
    writer.Bool(settles == Settles::kYes);
    state(writer);
  });
}

uint64_t Session::SendMessage(uint32_t handle, Settles settles, std::string_view head,
                              base::BytesChain rest) {
  const auto id = static_cast<uint32_t>(next_delivery_id_);
  std::array<char, sizeof(id)> tag = {};
  amqp::PutInteger(tag.data(), id);
  const auto fields = [&](Writer& writer) {
    writer.Uint(handle);
    writer.Uint(id);
    writer.Binary({tag.data(), tag.size()});
    writer.Uint(0);  // message-format
    writer.Bool(settles == Settles::kYes);
  };
  const uint64_t bytes = head.size() + rest.size();
  connection_.SendTransfer(number(), fields, &head, &rest);
  ++next_outgoing_id_;
  --remote_window_;
  if (!head.empty() || !rest.empty()) {
    unsent_ = Unsent{handle, settles, base::BytesChain(base::Bytes::Copy(head)), bytes};
    unsent_->bytes.Append(std::move(rest));
    SendUnsent();
  }
  return next_delivery_id_++;
}

// The rest of a message whose link has ended is dropped.
void Session::SendUnsent() {
  if (!unsent_) return;
  const auto fields = [this](Writer& writer) {
    writer.Uint(unsent_->handle);
    for (int i = 0; i < 3; ++i)
      writer.Null();  // Only the first frame has the id, the tag and the format.
    writer.Bool(unsent_->settles == Settles::kYes);
  };
  const Link* const link = FindLink(unsent_->handle);
  if (link == nullptr || !link->is_attached()) return unsent_.reset();
  if (base::IsPlanted<PlantedBug::kWindowIgnoredByParts>(platform().config->planted_bug))
    remote_window_ = static_cast<uint32_t>(unsent_->bytes.size());
  for (std::string_view none; remote_window_ > 0 && !unsent_->bytes.empty();
       --remote_window_, ++next_outgoing_id_)
    connection_.SendTransfer(number(), fields, &none, &unsent_->bytes);
  if (unsent_->bytes.empty()) unsent_.reset();
}

// ---- Events of the broker

void Session::Deliver(const Deliveries& deliveries) {
  LinkOfConsumer(*this, deliveries.consumer_tag).OnDelivered(deliveries);
}

void Session::OnCancelledByBroker(const std::string& tag, ConsumerEnd why) {
  LinkOfConsumer(*this, tag).OnConsumerEnded(why);
}

void Session::OnReply(const ReplyAddress& address, const base::Bytes& content) {
  for (const auto& [handle, link] : links_) link->OnReply(address, content);
}

void Session::CheckPermissions() {
  for (const auto& [handle, link] : links_) {
    if (link->is_attached()) link->CheckPermissions();
  }
}

ChannelRow Session::Describe() const {
  ChannelRow row = ClientChannel::Describe();
  amqp::Array incoming;
  amqp::Array outgoing;
  for (const auto& [handle, link] : links_) {
    if (link->is_attached())
      (link->sends() ? outgoing : incoming).emplace_back(link->Describe(&row));
  }
  row.session = {{"channel_number", int64_t{number()}},
                 {"handle_max", int64_t{handle_max_}},
                 {"next_incoming_id", int64_t{next_incoming_id_}},
                 {"incoming_window", int64_t{IncomingWindow()}},
                 {"next_outgoing_id", int64_t{next_outgoing_id_}},
                 {"remote_incoming_window", int64_t{remote_window_}},
                 {"remote_outgoing_window", int64_t{remote_outgoing_window_}},
                 {"outgoing_unsettled_deliveries", static_cast<int64_t>(row.unacknowledged)},
                 {"incoming_links", std::move(incoming)},
                 {"outgoing_links", std::move(outgoing)}};
  return row;
}

// ---- Ending

bool Session::PrepareEnd() {
  if (state_ != State::kOpen) return state_ == State::kEnded;
  return !is_busy_ && backlog_.empty() &&
         std::ranges::all_of(links_, [](const auto& each) { return each.second->PrepareEnd(); });
}

void Session::Fail(Error error) {
  if (state_ != State::kOpen) return;
  Report(error);
  end_error_ = std::move(error);
  state_ = State::kEnding;
  FlushLater();
}

// The protocol has no frame that would tell the link.
void Session::OnSkipped(uint64_t first_offset, uint64_t messages) {
  Report({Condition::kPreconditionFailed,
          absl::StrCat("a link has skipped ", messages, " messages of its stream from offset ",
                       first_offset, ": they were lost, removed by retention, or compressed")});
}

void Session::OnQueuesDeleted() {
  if (state_ != State::kLeaving) return;
  Send(Code::kEnd, [this](Writer& writer) {
    if (end_error_) end_error_->Write(writer);
  });
  Release();
  FlushLater();
}

void Session::Release() {
  state_ = State::kEnded;
  DropBacklog();
  unsent_.reset();
  for (const auto& [handle, link] : links_) link->Stop();
  ClientChannel::Release();
  links_.clear();
  memory_.Set(0);
}

}  // namespace warren::broker::amqp10_protocol
