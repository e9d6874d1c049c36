// Channel: finds objects by name and checks permissions.
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "base/text.h"
#include "broker/ports/home_node.h"
#include "broker/protocol/channel_impl.h"
#include "broker/protocol/given_name.h"

namespace warren::broker {
namespace {

using amqp::ReplyCode;

}  // namespace

const VhostView* Channel::Vhost() {
  const VhostView* vhost = now_->FindVhost(connection_->vhost());
  if (vhost == nullptr) {
    Refuse(ReplyCode::kInternalError, absl::StrCat("vhost '", connection_->vhost(), "' is down"));
  }
  return vhost;
}

const std::shared_ptr<const cluster::Queue>* Channel::UseQueue(std::string_view name) {
  const VhostView* vhost = Vhost();
  if (vhost == nullptr) return nullptr;
  const auto* queue = vhost->FindQueue(name);
  if (queue == nullptr) {
    Refuse(ReplyCode::kNotFound,
           absl::StrCat("no queue '", base::Text(name), "' in vhost '", connection_->vhost(), "'"));
    return nullptr;
  }
  return CheckOwner(**queue) && CheckIsUp(**queue) ? queue : nullptr;
}

bool Channel::CheckIsUp(const cluster::Queue& queue) {
  const auto& is_down = connection_->platform().is_down;
  if (is_down == nullptr || !is_down(queue)) return true;
  amqp::ReplyError error = HomeIsDown(queue);
  error.method = method_;
  Refuse(std::move(error));
  return false;
}

void Channel::RefuseGone(const cluster::Queue& queue) {
  if (!CheckIsUp(queue)) return;
  Refuse(ReplyCode::kNotFound,
         absl::StrCat("no queue '", queue.name, "' in vhost '", queue.vhost, "'"));
}

void Channel::RefuseLeaderless(const cluster::Queue& queue) {
  Refuse(ReplyCode::kInternalError, absl::StrCat("queue '", queue.name, "' in vhost '", queue.vhost,
                                                 "' does not answer: it has no leader"));
}

bool Channel::CheckOwner(const cluster::Queue& queue) {
  if (!queue.owner || *queue.owner == connection_->owner()) return true;
  Refuse(ReplyCode::kResourceLocked,
         absl::StrCat("cannot obtain exclusive access to locked queue '", queue.name,
                      "' in vhost '", queue.vhost,
                      "'. It could be originally declared on another connection or the exclusive "
                      "property value does not match that of the original declaration."));
  return false;
}

bool Channel::Allowed(Right right, ResourceKind kind, std::string_view name) {
  return Passes(access_.Check(*now_, connection_->actor(), right, kind, name));
}

// Passive declarations need any permission for the object. CVE-2026-57221: without any permission
// they are refused.
bool Channel::AllowedToLook(ResourceKind kind, std::string_view name) {
  const Actor actor = connection_->actor();
  return access_.Allows(*now_, actor, Right::kRead, kind, name) ||
         access_.Allows(*now_, actor, Right::kWrite, kind, name) ||
         Allowed(Right::kConfigure, kind, name);
}

bool Channel::AllowedTopic(Right right, const ExchangeView& exchange, std::string_view key) {
  if (exchange.kind() != ExchangeKind::kTopic) return true;
  return Passes(
      access_.CheckTopic(*now_, connection_->actor(), right, exchange.record().name, key));
}

bool Channel::AllowedToForward(std::string_view exchange, const std::string* key) {
  return Passes(access_.CheckForwarding(*now_, connection_->actor(), exchange, key));
}

// GHSA-8c56-38wg-g99q: dead letters must not evade topic permissions.
bool Channel::AllowedDeadLetters(const std::string& queue, const amqp::Table& arguments,
                                 const amqp::PackedTable* known) {
  const std::string* const exchange = NewTarget(arguments, known, "x-dead-letter-exchange");
  if (exchange == nullptr) return true;
  const amqp::Value* const key = arguments.Find("x-dead-letter-routing-key");
  return Allowed(Right::kRead, ResourceKind::kQueue, queue) &&
         Allowed(Right::kWrite, ResourceKind::kExchange, *exchange) &&
         AllowedToForward(*exchange, key == nullptr ? nullptr : key->AsString());
}

bool Channel::Passes(std::optional<amqp::ReplyError> refusal) {
  if (!refusal) return true;
  refusal->method = method_;
  Refuse(*std::move(refusal));
  return false;
}

std::string Channel::OrLastQueue(std::string_view name, bool* ok) {
  *ok = true;
  if (!name.empty()) return GivenName(name);
  if (last_queue_.empty()) {
    *ok = false;
    Refuse(ReplyCode::kNotFound, "no previously declared queue");
  }
  return last_queue_;
}

std::optional<amqp::Table> Channel::Arguments(const amqp::TableView& view) {
  absl::StatusOr<amqp::Table> table = view.Decode();
  if (table.ok()) return *std::move(table);
  Refuse(ReplyCode::kSyntaxError, std::string(table.status().message()));
  return std::nullopt;
}

// Returns the prefix and 22 characters in URL-safe base 64: 132 unpredictable bits.
std::string Channel::GenerateName(std::string_view prefix) {
  std::string bytes;
  for (int i = 0; i < 3; ++i) {
    const uint64_t random = connection_->platform().random();
    for (int shift = 0; shift < 64; shift += 8) bytes += static_cast<char>(random >> shift);
  }
  return absl::StrCat(base::Text(prefix), absl::WebSafeBase64Escape(bytes).substr(0, 22));
}

}  // namespace warren::broker
