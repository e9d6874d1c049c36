#include "federation/link_channels.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/error.h"
#include "amqp/uri.h"
#include "base/text/text.h"

namespace warren::federation {
namespace {

using amqp::client::Reply;
using links::End;

}  // namespace

Origin OriginOf(const links::LinkRun& run, const FederationLink& link) {
  Origin origin{
      .uri = run.Uri(End::kSource), .cluster = "", .vhost = link.vhost, .object = link.object};
  const absl::StatusOr<amqp::Uri> uri = amqp::ParseUri(run.Uri(End::kSource));
  if (uri.ok() && uri->vhost) origin.vhost = *uri->vhost;
  const amqp::Value* const name = run.ServerProperties(End::kSource).Find("cluster_name");
  if (name != nullptr && name->AsString() != nullptr) origin.cluster = *name->AsString();
  return origin;
}

void LinkChannels::Fail(std::string_view doing, const absl::Status& why) {
  run_->Fail(absl::Status(why.code(), absl::StrCat(base::Text(doing), ": ", why.message())));
}

LinkChannels::Channel::Done LinkChannels::OrFail(std::string doing, Next next) {
  return [this, doing = std::move(doing),
          next = std::move(next)](const absl::StatusOr<Reply>& reply) mutable {
    if (!reply.ok()) return Fail(doing, reply.status());
    if (next) next();
  };
}

void LinkChannels::OpenOne(std::shared_ptr<Channel>* channel, Next next) {
  run_->OpenChannel(End::kSource, [this, channel, next = std::move(next)](
                                      absl::StatusOr<std::shared_ptr<Channel>> opened) mutable {
    if (!opened.ok()) return Fail("cannot open a channel", opened.status());
    *channel = *std::move(opened);
    (*channel)->OnClosed([this](const absl::Status& why) { Fail("a channel was closed", why); });
    next();
  });
}

void LinkChannels::Open(Next opened) {
  OpenOne(&messages_, [this, opened = std::move(opened)]() mutable {
    if (!upstream_.uses_one_channel) return OpenOne(&commands_, std::move(opened));
    commands_ = messages_;
    opened();
  });
}

template <typename Declare>
void LinkChannels::Probe(std::string what, Declare declare, Found found) {
  run_->OpenChannel(End::kSource, [this, what = std::move(what), declare = std::move(declare),
                                   found = std::move(found)](
                                      absl::StatusOr<std::shared_ptr<Channel>> opened) mutable {
    if (!opened.ok()) return Fail("cannot open a channel", opened.status());
    const std::shared_ptr<Channel> channel = *std::move(opened);
    declare(*channel, [this, channel, what = std::move(what),
                       found = std::move(found)](const absl::StatusOr<Reply>& reply) mutable {
      if (!reply.ok()) {
        const std::optional<amqp::ReplyError> error = amqp::client::ReplyErrorOf(reply.status());
        const bool is_missing = error && error->code == amqp::ReplyCode::kNotFound;
        if (!is_missing) return Fail(what, reply.status());
        return found(false);
      }
      // Waits for the answer, so that the next probe needs no further channel.
      channel->Close(
          OrFail(std::move(what), [found = std::move(found)]() mutable { found(true); }));
    });
  });
}

void LinkChannels::ProbeExchange(const std::string& name, Found found) {
  amqp::client::ExchangeSpec spec(name);
  spec.passive = true;
  Probe(
      absl::StrCat("cannot check whether the upstream exchange '", name, "' exists"),
      [spec](Channel& channel, Channel::Done done) {
        channel.DeclareExchange(spec, std::move(done));
      },
      std::move(found));
}

void LinkChannels::ProbeQueue(const std::string& name, Found found) {
  amqp::client::QueueSpec spec(name);
  spec.passive = true;
  Probe(
      absl::StrCat("cannot check whether the upstream queue '", name, "' exists"),
      [spec](Channel& channel, Channel::Done done) { channel.DeclareQueue(spec, std::move(done)); },
      std::move(found));
}

std::unique_ptr<links::Transfer> LinkChannels::MakeTransfer(links::Transfer::Options options,
                                                            links::Forwarder::PrepareFn prepare) {
  options.source.prefetch = upstream_.prefetch;
  options.source.delivery_limit = upstream_.delivery_limit;
  options.ack_mode = upstream_.ack_mode;
  options.rate_limit = upstream_.rate_limit;
  options.refused_queue = upstream_.refused_queue;
  links::Forwarder::Options destination;
  destination.uses_confirms = upstream_.ack_mode == cluster::LinkAckMode::kOnConfirm;
  destination.prepare = std::move(prepare);
  return std::make_unique<links::Transfer>(
      run_, std::move(options), messages_, [&](links::MessageSink::Events events) {
        return std::make_unique<links::Forwarder>(run_, std::move(destination), std::move(events));
      });
}

}  // namespace warren::federation
