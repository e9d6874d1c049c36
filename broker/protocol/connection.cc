#include "broker/protocol/connection.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/frame.h"
#include "broker/protocol/channel.h"

namespace warren::broker {

using amqp::ReplyCode;

Connection::Connection(const ProtocolPlatform* platform, uint64_t id, Peer peer,
                       absl::AnyInvocable<void()> dirty)
    : platform_(platform),
      id_(id),
      peer_(std::move(peer)),
      dirty_(std::move(dirty)),
      frame_max_(platform->config->first_frame_bytes_max),
      self_(std::make_shared<Connection*>(this)) {}

Connection::~Connection() {
  *self_ = nullptr;
  DropChannels();
}

// ---- Output -------------------------------------------------------------------------------------

void Connection::TakeOutput(base::BytesChain* out) {
  if (output_.empty()) return;
  sent_since_ = true;
  unwritten_ += output_.size();
  sent_bytes_ += output_.size();
  output_.MoveTo(out);
}

void Connection::OnWritten(size_t, size_t left) {
  const bool had_room = OutputHasRoom();
  const bool was_full = OutputIsFull();
  unwritten_ = left;
  if (was_full && !OutputIsFull()) Resume();
  if (had_room || !OutputHasRoom()) return;
  // Consumers may get more credit.
  for (const auto& [number, channel] : channels_) channel->FlushLater();
}

void Connection::Dirty() {
  if (!std::exchange(said_dirty_, true)) dirty_();
}

void Connection::FlushLater(uint16_t channel) {
  to_flush_.push_back(channel);
  Dirty();
}

void Connection::Resume() {
  if (std::exchange(is_stuck_, false)) dirty_();
}

void Connection::Flush() {
  said_dirty_ = false;
  // Processing buffered frames may add further channels.
  for (size_t i = 0; i < to_flush_.size(); ++i) {
    DrainBacklog(to_flush_[i]);
    if (Channel* channel = FindChannel(to_flush_[i])) channel->Flush();
  }
  to_flush_.clear();
  RemoveClosedChannels();
  // The connection is read again.
  if (std::exchange(route_steps_, 0) > kRouteStepsPerTurn) dirty_();
  if (state_ == State::kLeaving) LeaveQueues();
}

// ---- Channels -----------------------------------------------------------------------------------

Channel* Connection::FindChannel(uint16_t number) {
  if (last_channel_ != nullptr && last_channel_->number() == number) return last_channel_;
  const auto found = channels_.find(number);
  if (found == channels_.end()) return nullptr;
  // One channel may receive the messages that another one has returned.
  if (last_channel_ != nullptr) last_channel_->SendSettlement();
  return last_channel_ = found->second.get();
}

bool Connection::OpenChannel(uint16_t number) {
  const auto not_allowed = [this](std::string_view text) {
    Fail(amqp::Refuse(ReplyCode::kNotAllowed, text, amqp::ChannelOpen::kId));
    return false;
  };
  // The limit applies to the number of channels, not to their ids.
  if (channels_.size() >= channel_max_) {
    return not_allowed(absl::StrCat("number of channels opened (", channels_.size(),
                                    ") has reached the negotiated channel_max (", channel_max_,
                                    ")"));
  }
  const Admission admission = platform_->registry->AdmitChannel(*platform_->topology(), user_);
  if (admission.verdict == Admission::kUserFull) {
    return not_allowed(absl::StrCat("number of channels opened for user '", user_,
                                    "' has reached the maximum allowed user limit of ",
                                    admission.limit));
  }
  if (admission.verdict != Admission::kYes) {
    return not_allowed(
        absl::StrCat("number of channels opened on this node has reached the maximum allowed "
                     "limit of ",
                     admission.limit));
  }
  ++platform_->counters->channels_opened;
  channels_.emplace(number, std::make_unique<Channel>(this, number));
  platform_->registry->OnChannelOpened(*this, number);
  amqp::AppendMethodFrame(&output_, number, amqp::ChannelOpenOk{});
  Dirty();
  return true;
}

void Connection::NoteClosed(uint16_t channel) {
  closed_channels_.push_back(channel);
  Dirty();
}

void Connection::NoteCrossedClose(uint16_t channel) { crossed_closes_.push_back(channel); }

void Connection::RemoveClosedChannels() {
  if (closed_channels_.empty()) return;
  last_channel_ = nullptr;
  for (const uint16_t number : std::exchange(closed_channels_, {})) {
    // Removed from the map first, so that callbacks cannot find it.
    if (channels_.extract(number).empty()) continue;
    ++platform_->counters->channels_closed;
    platform_->registry->ChannelsGone(user_, 1);
    platform_->registry->OnChannelClosed(*this, number);
  }
}

void Connection::DropChannels() {
  last_channel_ = nullptr;
  closed_channels_.clear();
  if (channels_.empty()) return;
  auto gone = std::exchange(channels_, {});
  const auto count = static_cast<uint32_t>(gone.size());
  platform_->counters->channels_closed += count;
  platform_->registry->ChannelsGone(user_, count);
  for (auto& [number, channel] : gone) {
    channel.reset();  // Its consumers are removed first.
    platform_->registry->OnChannelClosed(*this, number);
  }
}

uint32_t Connection::channels() const { return static_cast<uint32_t>(channels_.size()); }

// ---- Methods of the connection ------------------------------------------------------------------

void Connection::OnConnectionMethod(const amqp::Method& method) {
  if (const auto* close = std::get_if<amqp::ConnectionClose>(&method)) return OnClose(*close);
  if (std::holds_alternative<amqp::ConnectionCloseOk>(method)) {
    if (state_ == State::kClosing) return Over();
  }
  if (state_ != State::kOpen) return;
  // Users have no secrets that expire, so the method has no effect.
  if (std::holds_alternative<amqp::ConnectionUpdateSecret>(method)) {
    amqp::AppendMethodFrame(&output_, 0, amqp::ConnectionUpdateSecretOk{});
    return Dirty();
  }
  OnUnexpected(method);
}

void Connection::OnUnexpected(const amqp::Method& method) {
  const char* state = "running";
  if (state_ == State::kStart) state = "starting";
  if (state_ == State::kTune) state = "tuning";
  if (state_ == State::kTuned) state = "opening";
  Fail(amqp::Refuse(ReplyCode::kChannelError,
                    absl::StrCat("unexpected method in connection state ", state),
                    amqp::IdOf(method)));
}

// ---- The end ------------------------------------------------------------------------------------

void Connection::OnTransportClosed(std::string_view reason) {
  const bool opened = was_open_;
  state_ = State::kOver;
  DropChannels();
  if (has_exclusive_queues_ &&
      !base::IsPlanted<PlantedBug::kExclusiveQueueStays>(config().planted_bug)) {
    platform_->directory->Submit(
        cluster::DropOwner{
            .node = platform_->node, .incarnation = platform_->incarnation, .connection = id_},
        [](const DirectoryResult<Changed>&) {});
    has_exclusive_queues_ = false;
  }
  if (opened) ++platform_->counters->connections_closed;
  if (over_because_.empty() && !client_has_left_) over_because_ = std::string(reason);
  platform_->registry->OnClosed(*this, opened, over_because_);
  output_.Clear();
}

// ---- Events of the shard ----------------------------------------------------------------------

void Connection::SetBlocked(std::string_view reason) {
  if (state_ == State::kClosing || state_ == State::kOver || ignores_alarms_) return;
  blocked_ = std::string(reason);
  if (!blocked_.empty()) return;  // Clients that publish from now on are told.
  is_stopped_ = false;
  if (std::exchange(said_blocked_, false) && Can("connection.blocked")) {
    amqp::AppendMethodFrame(&output_, 0, amqp::ConnectionUnblocked{});
  }
  dirty_();  // The connection is read again.
}

void Connection::StopPublisher() {
  is_stopped_ = true;
  if (std::exchange(said_blocked_, true)) return;
  platform_->registry->OnBlocked(*this, blocked_);
  if (!Can("connection.blocked")) return;
  amqp::AppendMethodFrame(&output_, 0, amqp::ConnectionBlocked{.reason = blocked_});
  Dirty();
}

void Connection::Disconnect(std::string_view reason) {
  Close(amqp::Refuse(ReplyCode::kConnectionForced, reason));
}

void Connection::OnPermissionsChanged() {
  if (state_ != State::kOpen) return;
  const Topology& topology = *platform_->topology();
  const bool is_node_itself = user_.empty();
  const cluster::User* user = topology.FindUser(user_);
  if (user == nullptr && !is_node_itself) {
    return Disconnect(absl::StrCat("user '", user_, "' is deleted"));
  }
  if (topology.FindVhost(vhost_) == nullptr) {
    return Disconnect(absl::StrCat("vhost '", vhost_, "' is deleted"));
  }
  if (user != nullptr) tags_ = user->tags;
  for (const auto& [number, channel] : channels_) channel->OnRightsChanged();
}

void Connection::OnReply(const ReplyAddress& address, const base::Bytes& content) {
  // If the client does not read its output, answers are dropped.
  if (state_ != State::kOpen || OutputIsFull()) return;
  if (Channel* channel = FindChannel(address.channel)) channel->OnReply(address, content);
}

// ---- Time ---------------------------------------------------------------------------------------

std::optional<base::MonotonicTime> Connection::NextDeadline() const {
  if (state_ == State::kOver) return std::nullopt;
  std::optional<base::MonotonicTime> next;
  for (const auto& each : {next_beat_, close_deadline_, channels_deadline_, answer_login_at_}) {
    if (each && (!next || *each < *next)) next = each;
  }
  return next;
}

void Connection::NoteDeadline(base::MonotonicTime at) {
  if (!channels_deadline_ || at < *channels_deadline_) channels_deadline_ = at;
}

void Connection::CheckChannelDeadlines(base::MonotonicTime now) {
  constexpr absl::Duration kCheckEvery = absl::Seconds(1);  // A channel may hold many messages.
  channels_deadline_.reset();
  for (const auto& [number, channel] : channels_) {
    const std::optional<base::MonotonicTime> next = channel->CheckDeadlines(now);
    if (next) NoteDeadline(std::max(*next, now + kCheckEvery));
  }
}

// Called twice per heartbeat interval. It only checks whether data was sent and received since the
// last call, so that messages need no clock.
void Connection::OnDeadline(base::MonotonicTime now) {
  if (answer_login_at_ && now >= *answer_login_at_) {
    answer_login_at_.reset();
    const std::unique_ptr<Login> login = std::move(delayed_login_);
    if (state_ == State::kStart) AnswerLogin(std::move(*login));
    dirty_();  // The connection is read again.
  }
  if (close_deadline_ && now >= *close_deadline_) return OnCloseTimeout();
  if (channels_deadline_ && now >= *channels_deadline_) CheckChannelDeadlines(now);
  if (!next_beat_ || now < *next_beat_) return;
  next_beat_ = now + heartbeat_ / 2;
  if (!std::exchange(sent_since_, false)) {
    amqp::AppendHeartbeatFrame(&output_);
    Dirty();
  }
  // While the connection is not read, the client cannot be heard.
  if (std::exchange(heard_since_, false) || !WantsToRead()) {
    silent_looks_ = 0;
  } else if (++silent_looks_ >= 4) {  // Two heartbeat intervals.
    Over("no heartbeat from the client");
  }
}

// ---- State ------------------------------------------------------------------------------------

std::string Connection::ClientName() const {
  return std::string(client_properties_.FindText("connection_name").value_or(""));
}

bool Connection::IsTraced() {
  if (platform_->tracer == nullptr) return false;
  const Topology& now = *platform_->topology();
  if (&now == traced_by_ && now.version() == traced_by_version_) return is_traced_;
  const VhostView* const vhost = now.FindVhost(vhost_);
  traced_by_ = &now;
  traced_by_version_ = now.version();
  return is_traced_ = vhost != nullptr && vhost->record().tracing;
}

bool Connection::Can(std::string_view capability) const {
  const std::optional<amqp::Value> all = client_properties_.Find("capabilities");
  const amqp::Table* table = all ? all->AsTable() : nullptr;
  const amqp::Value* one = table == nullptr ? nullptr : table->Find(capability);
  return one != nullptr && one->AsBool().value_or(false);
}

cluster::ExclusiveOwner Connection::owner() const {
  return {.node = platform_->node, .incarnation = platform_->incarnation, .connection = id_};
}

}  // namespace warren::broker
