#include "federation/exchange_link.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "amqp/client/error.h"
#include "amqp/properties.h"

namespace warren::federation {
namespace {

using amqp::client::BindingSpec;
using amqp::client::Destination;
using amqp::client::ExchangeSpec;
using amqp::client::QueueSpec;
using amqp::client::Reply;

constexpr absl::Duration kTick = absl::Seconds(1);
// After a node has failed, the upstream server keeps the consumer of its link for about this time.
constexpr absl::Duration kOldConsumerMax = absl::Seconds(20);
// A server may still execute the command of a closed connection. Warren's limit is 30 s.
constexpr absl::Duration kLateCommandMax = absl::Minutes(2);
constexpr size_t kRepeatedBindingsMax = 500;  // Per check.

bool IsError(const absl::Status& status, amqp::ReplyCode code) {
  const std::optional<amqp::ReplyError> error = amqp::client::ReplyErrorOf(status);
  return error && error->code == code;
}

}  // namespace

ExchangeLink::ExchangeLink(std::shared_ptr<const ExchangeLinkData> data,
                           std::shared_ptr<UpstreamFeatures> features)
    : data_(std::move(data)), features_(std::move(features)) {}

ExchangeLink::ExchangeLink(std::shared_ptr<const ExchangeLinkData> data, Retirement retirement)
    : data_(std::move(data)), retirement_(std::move(retirement)) {}

// ---- Set-up -------------------------------------------------------------------------------------

void ExchangeLink::Begin(links::LinkRun* run) {
  run_ = run;
  origin_ = OriginOf(*run, *data_);
  queue_ = UpstreamQueueName(origin_, *data_);
  channels_.emplace(run, upstream());
  declarer_.emplace(run, links::End::kSource);
  marks_.emplace(run, &*declarer_, origin_, *data_);
  channels_->Open([this] { retirement_ ? Retire() : DeclareUpstreamExchange(); });
}

void ExchangeLink::DeclareUpstreamExchange() {
  channels_->ProbeExchange(upstream().object, [this](bool exists) {
    if (exists) return DeclareQueue();
    const cluster::Exchange& exchange = *data_->exchange;
    ExchangeSpec spec(upstream().object, exchange.type);
    spec.durable = exchange.durable;
    spec.auto_delete = exchange.auto_delete;
    spec.arguments = exchange.arguments.Unpack();
    channels_->commands().DeclareExchange(
        spec,
        channels_->OrFail(absl::StrCat("cannot declare the upstream exchange '", spec.name, "'"),
                          [this] { DeclareQueue(); }));
  });
}

amqp::Table ExchangeLink::QueueArguments() const {
  amqp::Table arguments;
  if (upstream().expires_ms) arguments.Set("x-expires", *upstream().expires_ms);
  if (upstream().message_ttl_ms) arguments.Set("x-message-ttl", *upstream().message_ttl_ms);
  arguments.Set("x-internal-purpose", "federation");
  arguments.Set("x-queue-type", cluster::QueueTypeName(upstream().queue_type));
  return arguments;
}

// If the queue exists with other settings, the link uses it as it is: deleting it would lose its
// messages. For example, RabbitMQ declares this queue with another default type.
void ExchangeLink::DeclareQueue() {
  QueueSpec spec(queue_);
  spec.arguments = QueueArguments();
  declarer_->EnsureOwnQueue(
      std::move(spec),
      channels_->OrFail(absl::StrCat("cannot declare the upstream queue '", queue_, "'"), [this] {
        marks_->Check(data_->renames, [this] {
          StartTransfer();
          ChooseSuffix();
        });
      }));
}

void ExchangeLink::StartTransfer() {
  links::Transfer::Options options;
  options.source.consumer.queue = queue_;
  if (!retirement_) {
    options.source.exchange = upstream().object;
    options.source_expires = upstream().expires_ms.has_value();
  } else {
    options.when_empty = links::Transfer::WhenEmpty::kDeleteQueue;
  }
  transfer_ = channels_->MakeTransfer(
      std::move(options),
      [this](const amqp::client::DeliveryView& delivery, amqp::client::Message* message) {
        return Prepare(delivery, message);
      });
  transfer_->Start();
}

// A queue with a consumer belongs to another cluster that has the old name.
void ExchangeLink::Retire() {
  if (retirement_->current != nullptr && retirement_->current->HasRival(origin_, *data_)) {
    return channels_->Fail(absl::StrCat("cannot retire the upstream queue '", queue_, "'"),
                           absl::FailedPreconditionError("it could belong to another vhost"));
  }
  channels_->ProbeQueue(queue_, [this](bool exists) {
    if (!exists) return StopRouting([this] { run_->Finish(); });
    QueueSpec spec(queue_);
    spec.passive = true;
    channels_->commands().DeclareQueue(spec, [this](const absl::StatusOr<Reply>& reply) {
      if (reply.ok() && reply->consumers == 0) return StopRouting([this] { StartTransfer(); });
      channels_->Fail(
          absl::StrCat("cannot retire the upstream queue '", queue_, "'"),
          reply.ok() ? absl::FailedPreconditionError("it has a consumer") : reply.status());
    });
  });
}

// Afterwards, only the queue with the new name gets messages. So that queue is marked first.
void ExchangeLink::StopRouting(LinkChannels::Next next) {
  auto delete_exchanges = [this, next = std::move(next)]() mutable {
    amqp::client::Channel& commands = channels_->commands();
    commands.DeleteExchange(ExchangeName('A'), {}, nullptr);
    commands.DeleteExchange(
        ExchangeName('B'), {},
        channels_->OrFail("cannot delete the internal exchanges", std::move(next)));
  };
  const std::string& new_name = retirement_->new_name;
  if (new_name.empty() || new_name == data_->federation_name) return delete_exchanges();
  marks_->MarkAsReplaced(new_name, std::move(delete_exchanges));
}

// If a set-up was interrupted, both exchanges exist, and either one may be the one that works. The
// server may also be about to delete either one. So the link uses B, and keeps A for a while.
void ExchangeLink::ChooseSuffix() {
  is_bound_ = false;
  channels_->ProbeExchange(ExchangeName('A'), [this](bool has_a) {
    channels_->ProbeExchange(ExchangeName('B'), [this, has_a](bool has_b) {
      suffix_ = has_a ? 'B' : 'A';
      if (!has_a || !has_b) return DeclareExchange(has_a || has_b ? Other::kDelete : Other::kLeave);
      cleanup_at_ = run_->Now() + kLateCommandMax;
      Bind(Other::kLeave, [this] { FinishSetUp(); });
    });
  });
}

void ExchangeLink::DeclareExchange(Other other) {
  ExchangeSpec spec(ExchangeName(suffix_), "x-federation-upstream");
  spec.internal = true;
  spec.auto_delete = true;
  spec.arguments = {{"x-internal-purpose", "federation"}};
  if (features_->lacks_exchange_type) {
    spec.type = "fanout";
  } else {
    spec.arguments.Set("x-max-hops", int64_t{upstream().hops_max});
    spec.arguments.Set("x-downstream-name", data_->cluster);
    spec.arguments.Set("x-downstream-vhost", data_->vhost);
  }
  channels_->commands().DeclareExchange(spec, [this, other](const absl::StatusOr<Reply>& reply) {
    if (reply.ok()) return Bind(other, [this] { FinishSetUp(); });
    if (IsError(reply.status(), amqp::ReplyCode::kCommandInvalid) ||
        IsError(reply.status(), amqp::ReplyCode::kPreconditionFailed)) {
      features_->lacks_exchange_type = true;  // The next attempt declares a fanout.
    }
    channels_->Fail(
        absl::StrCat("cannot declare the internal exchange '", ExchangeName(suffix_), "'"),
        reply.status());
  });
}

void ExchangeLink::Bind(Other other, LinkChannels::Next next) {
  is_bound_ = true;
  bound_.clear();
  BindQueue(nullptr);
  UpdateBindings();
  if (other == Other::kLeave) return BindQueue(std::move(next));  // Its reply is the last one.
  const std::string old = ExchangeName(suffix_ == 'A' ? 'B' : 'A');
  channels_->commands().DeleteExchange(
      old, {},
      channels_->OrFail(absl::StrCat("cannot delete the internal exchange '", old, "'"),
                        std::move(next)));
}

void ExchangeLink::FinishSetUp() {
  run_->SetRunning();
  OnWake();
}

// ---- Bindings -----------------------------------------------------------------------------------

void ExchangeLink::BindQueue(LinkChannels::Next next) {
  channels_->commands().Bind(
      BindingSpec(ExchangeName(suffix_), queue_, ""),
      channels_->OrFail(absl::StrCat("cannot bind the upstream queue '", queue_, "'"),
                        std::move(next)));
}

void ExchangeLink::SendBinding(const UpstreamBinding& binding) {
  BindingSpec spec(upstream().object, ExchangeName(suffix_), binding.key);
  spec.kind = Destination::kExchange;
  spec.arguments = binding.arguments.Unpack();
  channels_->commands().Bind(
      spec,
      channels_->OrFail(absl::StrCat("cannot bind to the upstream exchange '", spec.source, "'")));
}

void ExchangeLink::UpdateBindings() {
  std::set<UpstreamBinding> wanted = Propagate(
      data_->bindings, {.cluster = data_->cluster,
                        .vhost = data_->vhost,
                        .exchange = absl::StrCat(data_->object, " ", std::string(1, suffix_)),
                        .upstream_cluster = origin_.cluster,
                        .upstream_vhost = origin_.vhost,
                        .hops_max = upstream().hops_max});
  for (const UpstreamBinding& binding : wanted) {
    if (!bound_.contains(binding)) SendBinding(binding);
  }
  for (const UpstreamBinding& binding : bound_) {
    if (wanted.contains(binding)) continue;
    BindingSpec spec(upstream().object, ExchangeName(suffix_), binding.key);
    spec.kind = Destination::kExchange;
    spec.arguments = binding.arguments.Unpack();
    channels_->commands().Unbind(spec, channels_->OrFail("cannot remove an upstream binding"));
    unbound_.insert(binding.key);
  }
  bound_ = std::move(wanted);
}

void ExchangeLink::OnData(std::shared_ptr<const links::LinkData> data) {
  auto changed = std::dynamic_pointer_cast<const ExchangeLinkData>(std::move(data));
  if (changed == nullptr) return;
  data_ = std::move(changed);
  if (is_bound_) UpdateBindings();
}

// ---- Messages -----------------------------------------------------------------------------------

bool ExchangeLink::Prepare(const amqp::client::DeliveryView& delivery,
                           amqp::client::Message* message) {
  // Drops messages that must not be forwarded. Usually the internal exchange has dropped them
  // already, but not if it is a fanout: see lacks_exchange_type.
  const auto view = amqp::PropertiesView::Parse(delivery.properties);
  const std::optional<amqp::TableView> headers = view.ok() ? view->headers() : std::nullopt;
  if (headers && !MayForward(*headers, upstream().hops_max, data_->cluster, data_->vhost)) {
    return false;
  }
  amqp::Properties properties = amqp::Properties::DecodeValid(delivery.properties);
  properties.headers =
      AfterExchangeLink(properties.headers.value_or(amqp::Table()), origin_, delivery.redelivered);
  if (!upstream().trusts_user_id) properties.user_id.reset();
  properties_ = properties.Encode();
  message->exchange = data_->object;
  message->routing_key = delivery.routing_key;
  message->properties = properties_;
  return true;
}

// ---- Periodic work ------------------------------------------------------------------------------

void ExchangeLink::OnWake() {
  marks_->Refresh(data_->renames);
  if (transfer_->other_consumers() == 0) {
    shared_since_.reset();
  } else if (!shared_since_) {
    shared_since_ = run_->Now();
  }
  if (!is_checking_ && cleanup_at_ && run_->Now() >= *cleanup_at_) {
    cleanup_at_.reset();
    // The second round removes the outdated bindings of B. Its end starts this timer again.
    return Bind(Other::kDelete, [this] { ChooseSuffix(); });
  }
  if (!is_checking_) RestoreBindings();
  if (!is_checking_ && transfer_->IsRebindDue()) CheckUpstream();
  run_->WakeAt(run_->Now() + kTick);
}

// If the internal exchange was deleted, the check fails, and the next attempt declares it.
void ExchangeLink::RestoreBindings() {
  const std::string internal = ExchangeName(suffix_);
  std::set<std::string> keys;
  bool is_queue_unbound = false;
  for (const BindingSpec& removed : transfer_->TakeRemovedBindings()) {
    if (removed.source == internal) {
      is_queue_unbound = true;
    } else if (removed.destination == internal && unbound_.extract(removed.routing_key).empty()) {
      keys.insert(removed.routing_key);
    }
  }
  if (keys.empty() && !is_queue_unbound) return;
  std::vector<UpstreamBinding> lost;
  std::ranges::copy_if(bound_, std::back_inserter(lost),
                       [&keys](const UpstreamBinding& each) { return keys.contains(each.key); });
  if (lost.empty() && !is_queue_unbound) return;
  run_->log().Warning("link.binding_removed", {{"exchange", upstream().object}});
  CheckUpstream();
  if (is_queue_unbound) BindQueue(nullptr);
  for (const UpstreamBinding& binding : lost) SendBinding(binding);
}

// The set-up of another link with the same names deletes the internal exchange.
void ExchangeLink::CheckUpstream() {
  is_checking_ = true;
  unbound_.clear();  // Other servers send no reports.
  ExchangeSpec spec(ExchangeName(suffix_));
  spec.passive = true;
  channels_->commands().DeclareExchange(
      spec,
      channels_->OrFail(
          "the internal exchange is missing (does another cluster have the same name?)", [this] {
            is_checking_ = false;
            RepeatBindings();
          }));
}

void ExchangeLink::RepeatBindings() {
  auto at = bound_.upper_bound(last_repeated_);
  for (size_t i = 0; i < std::min(kRepeatedBindingsMax, bound_.size()); ++i) {
    if (at == bound_.end()) at = bound_.begin();
    SendBinding(*at);
    last_repeated_ = *at++;
  }
}

std::string ExchangeLink::Problem() const {
  if (shared_since_ && run_->Now() - *shared_since_ >= kOldConsumerMax) {
    return absl::StrCat("another consumer takes messages from the upstream queue '", queue_,
                        "': does another cluster have the same name?");
  }
  return marks_ ? marks_->Problem() : "";
}

boost::json::object ExchangeLink::Describe() const {
  return {{"upstream_queue", boost::json::string(queue_.data(), queue_.size())},
          {"upstream_bindings", bound_.size()}};
}

}  // namespace warren::federation
