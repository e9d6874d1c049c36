#include "chaos/broker/limited_user.h"

#include "chaos/broker/world.h"
#include "fmt/format.h"

namespace warren::broker_sim {
namespace {

constexpr uint16_t kAccessRefused = 403;

}  // namespace

std::string LimitedUser::NameOf(uint64_t number) { return fmt::format("limited-{}", number); }

void LimitedUser::OnOpen() {
  if (is_uncertain_) return;
  client_.Call(amqp::ConfirmSelect{}, [this](const amqp::Method&) { SetRight(!may_write_); });
}

void LimitedUser::OnLost() {
  is_uncertain_ = is_uncertain_ || is_changing_;
  is_busy_ = false;
  unconfirmed_.Clear();
  User::OnLost();
}

void LimitedUser::SetRight(bool may_write) {
  BrokerProcess* const through = process();
  if (is_finishing_ || through == nullptr) return;
  is_busy_ = is_changing_ = true;
  cluster::PutPermission put{{.user = name_,
                              .vhost = "/",
                              .configure = "",
                              .write = may_write ? kGuarded : "",
                              .read = ""}};
  // The answer is valid for this connection only.
  World::Submit(*through, std::move(put), [this, may_write, through](bool is_done) {
    if (through != process()) return;
    is_busy_ = is_changing_ = false;
    is_uncertain_ = is_uncertain_ || !is_done;
    may_write_ = may_write;
    if (client_.IsOpen() && !is_uncertain_) Publish();
  });
}

void LimitedUser::Publish() {
  is_busy_ = true;
  const MessageId message = world_->ledger().Publish({"quorum-0"});
  unconfirmed_.Add(client_.Publish(kGuarded, "", std::to_string(message)), message);
}

void LimitedUser::OnConfirm(uint64_t last, bool multiple, bool is_stored) {
  unconfirmed_.Resolve(last, multiple, is_stored);
  is_busy_ = false;
  if (!may_write_) {
    return world_->timeline().Violated(
        "RightsAreChecked",
        fmt::format("{} has published although it had lost its permission", name_));
  }
  if (!is_uncertain_) ActLater([this] { SetRight(false); });
}

void LimitedUser::OnChannelClosed(uint16_t code, std::string_view text) {
  is_busy_ = false;
  unconfirmed_.Clear();
  if (code != kAccessRefused) return User::OnChannelClosed(code, text);
  if (may_write_) {
    return world_->timeline().Violated(
        "RightsAreGiven", fmt::format("{} may not publish: {}", name_, std::string(text)));
  }
  client_.OpenChannel();
}

}  // namespace warren::broker_sim
