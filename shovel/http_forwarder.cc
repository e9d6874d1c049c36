#include "shovel/http_forwarder.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "shovel/http_fields.h"

namespace warren::shovel {
namespace {

namespace client = amqp::client;

bool IsAccepted(int status) { return status >= 200 && status < 300; }
bool IsPermanentRefusal(int status) {
  return status == 400 || status == 413 || status == 415 || status == 422 || status == 431;
}

}  // namespace

void HttpForwarder::Send(links::HeldMessage message) {
  if (!std::exchange(message.was_sent, true)) run_->OnForwarded();
  message_ = std::move(message);
  Post();
}

void HttpForwarder::Post() {
  if (run_->IsOver() || is_stopped_ || is_posted_ || !message_ || run_->Now() < not_before_) return;
  is_posted_ = true;
  const client::DeliveryView message = message_->content.view();
  run_->Post({.fields = HttpFields(message), .body = message.body},
             [this](const absl::StatusOr<int>& status) { OnAnswer(status); });
}

void HttpForwarder::OnAnswer(const absl::StatusOr<int>& status) {
  if (run_->IsOver()) return;
  is_posted_ = false;
  last_refusal_ = status.ok() ? absl::StrCat("the server answered ", *status)
                              : std::string(status.status().message());
  if (status.ok() && IsAccepted(*status)) {
    last_refusal_.clear();
    events_.settled(*std::exchange(message_, std::nullopt), Fate::kAccepted);
  } else if (status.ok() && IsPermanentRefusal(*status)) {
    events_.refused(*std::exchange(message_, std::nullopt), last_refusal_);
  } else {
    ++run_->counters().refused;
    not_before_ = run_->Now() + delays_.Next();
  }
  if (!message_) delays_.Reset();
  events_.answered();
}

}  // namespace warren::shovel
