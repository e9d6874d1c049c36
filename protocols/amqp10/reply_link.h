// ReplyLink: receives the answers of direct reply-to, without a queue.
#pragma once

#include <optional>
#include <string_view>

#include "broker/publishing/reply_to.h"
#include "protocols/amqp10/sending_link.h"

namespace warren::broker::amqp10_protocol {

inline constexpr std::string_view kVolatileQueue =
    "rabbitmq:volatile-queue";  // A capability of a source.

// A few answers wait for credit. Further ones are dropped, and counted.
class ReplyLink final : public SendingLink {
 public:
  using SendingLink::SendingLink;

  void OnReply(const ReplyAddress& address, const base::Bytes& content) override;

 private:
  void Open(const Attach& attach) override;
  void OnStopped() override { replies_.reset(); }

  std::optional<AwaitedReplies> replies_;
};

}  // namespace warren::broker::amqp10_protocol
