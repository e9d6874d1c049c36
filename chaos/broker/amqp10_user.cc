#include "chaos/broker/amqp10_user.h"

#include <utility>

#include "absl/strings/numbers.h"

#include "chaos/broker/world.h"
#include "fmt/format.h"
#include "formats/amqp10/sections.h"
#include "formats/amqp10/writer.h"
#include "protocols/amqp10/address.h"

namespace warren::broker_sim {

namespace frames = links::frames;

bool Amqp10User::IsDone() const {
  return unconfirmed_.size() == 0 && phase_ != Phase::kDraining && phase_ != Phase::kStopping;
}

std::string Amqp10User::Describe() const {
  return fmt::format("the AMQP 1.0 user of {} waits for {} outcomes{}", queue_, unconfirmed_.size(),
                     phase_ == Phase::kDraining   ? " and a drain"
                     : phase_ == Phase::kStopping ? " and an echo"
                                                  : "");
}

void Amqp10User::Violated(const char* rule, std::string_view what) {
  world_->timeline().Violated(rule, fmt::format("the AMQP 1.0 user of {}: {}", queue_, what));
}

// ---- The connection

void Amqp10User::Open(const std::shared_ptr<BrokerProcess>& process) {
  handle_ = std::make_shared<ClientEnd*>(static_cast<ClientEnd*>(this));
  socket_ = process->Connect(handle_, BrokerProcess::Speaks::kAmqp10);
  peer_.emplace(Client::Options{.user = name_,
                                .password = base::Secret(name_),
                                .container_id = "simulated",
                                .frame_bytes_max = frames::kFrameBytesMin,
                                .window = static_cast<uint32_t>(rng_.Between(2, 40))},
                static_cast<Listener*>(this));
  Send();
}

void Amqp10User::Break() {
  if (handle_ == nullptr) return;
  *std::exchange(handle_, nullptr) = nullptr;
  if (process() != nullptr) process()->Disconnect(socket_);
  received_.clear();
  unconfirmed_.Clear();
  leaves_ = false;
  phase_ = Phase::kAttaching;
}

void Amqp10User::OnBytes(std::string_view bytes) {
  received_ += bytes;
  received_.erase(0, peer_->Receive(received_));
  leaves_ ? Reconnect() : Send();
}

void Amqp10User::Send() {
  if (process() != nullptr && !peer_->output().empty())
    process()->Send(socket_, std::exchange(peer_->output(), {}));
}

void Amqp10User::Leave(const std::string& why) {
  world_->timeline().Trace([&] { return fmt::format("user {} leaves: {}", number_, why); });
  leaves_ = true;
}

void Amqp10User::OnClosed(const absl::Status& why) {
  if (absl::IsInternal(why)) Violated("ServersKeepTheProtocol", std::string(why.message()));
  Leave(why.ToString());
}

void Amqp10User::OnOpen(const amqp::Table& /*properties*/, bool /*has_link_pairs*/) {
  peer_->Begin();
}

void Amqp10User::OnBegun(Client::SessionId session) {
  to_all_ = *peer_->Attach(session, {.address = fmt::format("/exchanges/{}", kToAll)});
  to_some_ = *peer_->Attach(session, {.address = fmt::format("/exchanges/{}", kToSome)});
  consumer_ =
      *peer_->Attach(session, {.address = frames::Address::OfQueue(queue_), .receives = true});
}

void Amqp10User::OnAttached(Client::LinkId link) {
  if (link != consumer_) return;
  phase_ = Phase::kRunning;
  Act();
  Later(2 * world_->setup().connection_life, [this] {
    if (!is_finishing_) Reconnect();
  });
}

void Amqp10User::Act() {
  constexpr size_t kOutcomesAwaitedMax = 100;
  ActLater([this] { Act(); });
  if (!is_finishing_ && unconfirmed_.size() < kOutcomesAwaitedMax && rng_.OneIn(2)) Publish();
  if (phase_ == Phase::kRunning || phase_ == Phase::kStopped) ChangeCredit();
  peer_->Tick(base::MonotonicTime() + absl::Microseconds(world_->timeline().simulated().count()),
              /*is_reading=*/false);
  Send();
}

// ---- Publishing

void Amqp10User::Publish() {
  const bool is_to_all = rng_.OneIn(2);
  const MessageId id = world_->ledger().Publish(
      is_to_all ? LastingQueues() : std::vector<std::string>{"quorum-0", kSmallQueue});
  std::string message;
  amqp10::Writer writer(&message);
  amqp10::DescribeSection(amqp10::Section::kHeader, &writer);
  const amqp10::Writer::Open header = writer.BeginList();
  writer.Bool(true);  // durable
  writer.End(header);
  amqp10::DescribeSection(amqp10::Section::kApplicationProperties, &writer);
  const amqp10::Writer::Open properties = writer.BeginMap();
  writer.String("padding");
  writer.String(std::string(rng_.OneIn(4) ? rng_.Below(3000) : 0, 'x'));
  writer.End(properties);
  amqp10::DescribeSection(amqp10::Section::kData, &writer);
  writer.Binary(std::to_string(id));
  unconfirmed_.Add(id, id);
  peer_->Send(is_to_all ? to_all_ : to_some_, id, message, {});
}

void Amqp10User::OnOutcome(Client::LinkId /*link*/, uint64_t number, const amqp10::Value& outcome) {
  const bool is_accepted = frames::CodeOf(outcome) == frames::Code::kAccepted;
  tally_.Add(is_accepted ? "amqp10.accepted" : "amqp10.refused", 1, "messages");
  unconfirmed_.Resolve(number, /*multiple=*/false, is_accepted);
}

// ---- Consuming

void Amqp10User::ChangeCredit() {
  const uint64_t choice = is_finishing_ ? 9 : rng_.Below(10);
  phase_ = choice == 0 ? Phase::kStopping : choice < 3 ? Phase::kDraining : Phase::kRunning;
  if (phase_ == Phase::kStopping) return peer_->SetCredit(consumer_, 0, Client::Asks::kEcho);
  peer_->SetCredit(consumer_, static_cast<uint32_t>(rng_.Between(1, 8)),
                   phase_ == Phase::kDraining ? Client::Asks::kDrain : Client::Asks::kNothing);
}

void Amqp10User::OnFlow(Client::LinkId link) {
  if (phase_ != Phase::kDraining && phase_ != Phase::kStopping) return;
  if (peer_->CreditOf(link) > 0) Violated("DrainsUseUpCredit", "credit is left after a drain");
  tally_.Add(phase_ == Phase::kDraining ? "amqp10.drains" : "amqp10.stops", 1, "answers");
  phase_ = Phase::kStopped;
}

void Amqp10User::OnMessage(Client::LinkId /*link*/, const Client::Delivery& delivery) {
  if (!delivery.had_credit || phase_ == Phase::kStopped)
    return Violated("MessagesHaveCredit", "a message has arrived without credit");
  amqp10::Sections sections;
  MessageId id = 0;
  if (amqp10::Sections::Parse(delivery.message, &sections) != amqp10::SectionsFault::kNone ||
      !absl::SimpleAtoi(std::string(sections.first_body_section.AsBytes().value_or("")), &id) ||
      !world_->ledger().Deliver(queue_, id))
    return Violated("DeliveredToItsQueue", "a message is unexpected");
  tally_.Add("amqp10.delivered", 1, "messages");
  Later(Milliseconds(10), [this, number = delivery.id] { Settle(number); });
}

void Amqp10User::Settle(uint32_t delivery) {
  const uint64_t choice = is_finishing_ ? 9 : rng_.Below(10);
  peer_->Settle(consumer_.session, delivery, delivery, [choice](amqp10::Writer& writer) {
    if (choice > 0)
      return frames::WriteComposite(
          writer, choice == 1 ? frames::Code::kReleased : frames::Code::kAccepted);
    frames::WriteComposite(writer, frames::Code::kModified, [&writer] {
      writer.Bool(true);   // delivery-failed
      writer.Bool(false);  // undeliverable-here
      const amqp10::Writer::Open annotations = writer.BeginMap();
      writer.Symbol("x-opt-reason");
      writer.String("busy");
      writer.End(annotations);
    });
  });
  Send();
}

}  // namespace warren::broker_sim
