// Channel: the extensions for links. See docs/link-extensions.md.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/text.h"
#include "broker/protocol/channel_impl.h"
#include "broker/protocol/link_extensions.h"
#include "cluster/access/fingerprint.h"
#include "replication/transport/hello.h"

namespace warren::broker {

bool SupportsLinks(const Topology& topology) {
  return topology.settings().protocol >= replication::kProtocolLinkConsumers;
}

// ---- Consumers ----------------------------------------------------------------------------------

bool Channel::ReadLinkArguments(const amqp::Table& arguments, Consumer::Options* options) {
  for (const std::string_view name : {kLinkArgument, kLinkExchangeArgument}) {
    const amqp::Value* const value = arguments.Find(name);
    if (value == nullptr || value->AsString() != nullptr) continue;
    Refuse(amqp::ReplyCode::kPreconditionFailed,
           absl::StrCat("consumer argument '", base::Text(name), "' must be a string"));
    return false;
  }
  const amqp::Value* const link = arguments.Find(kLinkArgument);
  if (link != nullptr && SupportsLinks(*now_)) {
    options->link = queue::LinkClaim{
        .id = queue::LinkId(cluster::Fingerprint(connection_->user(), *link->AsString())),
        .connection = queue::ConnectionNumber(connection_->id())};
  }
  const amqp::Value* const exchange = arguments.Find(kLinkExchangeArgument);
  if (exchange == nullptr) return true;
  if (!AllowedToLook(ResourceKind::kExchange, *exchange->AsString())) return false;
  options->exchange = *exchange->AsString();
  if (!std::exchange(watches_exchanges_, true))
    connection_->platform().exchange_watchers->Add(this);
  return true;
}

void ExchangeWatchers::OnChanges(std::span<const cluster::Change> changes) const {
  for (const cluster::Change& change : changes) {
    const auto* const gone = std::get_if<cluster::ExchangeGone>(&change);
    if (gone == nullptr) continue;
    for (Channel* const channel : channels_) channel->OnExchangeDeleted(*gone->exchange);
  }
}

void Channel::OnExchangeDeleted(const cluster::Exchange& exchange) {
  if (exchange.vhost != connection_->vhost()) return;
  std::vector<Consumer*> ended;
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    if (!consumer->started() || consumer->options().exchange != exchange.name) continue;
    ended.push_back(consumer.get());
  }
  for (Consumer* const consumer : ended) subscriber_.Revoke(*consumer);
}

// ---- Refused messages ---------------------------------------------------------------------------

// Reads kOnlyQueuesHeader, and removes it from the stored message.
bool Channel::ReadOnlyQueues(CheckedMessage* checked) {
  const std::optional<amqp::TableView> headers = checked->properties.headers();
  if (!headers || !headers->Has(kOnlyQueuesHeader)) return true;
  std::optional<amqp::Properties>& changed = checked->changed;
  if (!changed) changed = amqp::Properties::DecodeValid(checked->properties.bytes());
  std::vector<std::string>& names = checked->only_queues.emplace();
  const absl::Status read = TakeKeys(*changed->headers, kOnlyQueuesHeader, &names);
  if (!read.ok()) Refuse(amqp::ReplyCode::kPreconditionFailed, std::string(read.message()));
  std::ranges::sort(names);
  changed->headers->Erase(kOnlyQueuesHeader);
  return read.ok();
}

void Channel::OnRefused(PublishTicket first, PublishTicket last, const QueuePointer& queue,
                        queue::Refusal reason) {
  if (!connection_->is_link() || mode_ != Mode::kConfirm) return;
  // Messages from before confirm.select have the ticket 0.
  for (uint64_t number = std::max<uint64_t>(first.value(), 1); number <= last.value(); ++number) {
    refusals_.Add(number, queue, reason);
  }
}

void Channel::SendNack(uint64_t number, bool multiple) {
  if (!connection_->is_link()) {
    return Send(amqp::BasicNack{.delivery_tag = number, .multiple = multiple, .requeue = false});
  }
  // The other half of a frame is for the headers of the message, when the link publishes it again.
  const uint32_t frame = connection_->frame_bytes_max();
  refusals_.Take(
      multiple ? 1 : number, number, frame == 0 ? SIZE_MAX : frame / 2,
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

}  // namespace warren::broker
