#include "federation/upstream_objects.h"

#include "absl/strings/str_cat.h"

#include "federation/link_channels.h"

namespace warren::federation {

using amqp::client::Channel;
using amqp::client::Reply;

std::string UpstreamQueueName(const Origin& origin, const FederationLink& link) {
  std::string name =
      absl::StrCat("federation: ", link.upstream.object, " -> ", link.federation_name);
  if (origin.vhost != link.vhost) {
    absl::StrAppend(&name, ":", link.vhost, ":", link.object);
  } else if (link.upstream.object != link.object) {
    absl::StrAppend(&name, ":", link.object);
  }
  return name;
}

std::string UpstreamExchangeName(const std::string& queue, char suffix) {
  return absl::StrCat(queue, " ", std::string(1, suffix));
}

void UpstreamRemoval::Begin(links::LinkRun* run) {
  run->OpenChannel(links::End::kSource,
                   [this, run](absl::StatusOr<std::shared_ptr<Channel>> opened) {
                     if (!opened.ok()) return run->Fail(opened.status());
                     channel_ = *std::move(opened);
                     const std::string queue = UpstreamQueueName(OriginOf(*run, *link_), *link_);
                     // Deleting an object that does not exist succeeds.
                     channel_->DeleteExchange(UpstreamExchangeName(queue, 'A'), {}, nullptr);
                     channel_->DeleteExchange(UpstreamExchangeName(queue, 'B'), {}, nullptr);
                     channel_->DeleteQueue(queue, {}, [run](const absl::StatusOr<Reply>& reply) {
                       if (!reply.ok()) return run->Fail(reply.status());
                       run->Finish();
                     });
                   });
}

}  // namespace warren::federation
