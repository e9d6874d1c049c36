#include "shovel/queue_length.h"

#include <memory>
#include <utility>

#include "absl/status/statusor.h"

#include "broker/ports/link_extensions.h"

namespace warren::shovel {
namespace {

// The callbacks of its channel keep it alive.
class LengthQuery : public std::enable_shared_from_this<LengthQuery> {
 public:
  LengthQuery(links::LinkRun* run, amqp::client::ConsumeSpec consumer,
              base::Callback<void(std::optional<uint64_t>)> counted)
      : run_(run), consumer_(std::move(consumer)), counted_(std::move(counted)) {}

  void Start() { run_->OpenChannel(links::End::kSource, Then(&LengthQuery::Consume)); }

 private:
  using Reply = amqp::client::Reply;

  // Returns a callback that calls `next` with its result, or fails the link.
  template <typename Result>
  base::Callback<void(absl::StatusOr<Result>)> Then(void (LengthQuery::*next)(const Result&)) {
    return [self = shared_from_this(), next](const absl::StatusOr<Result>& result) {
      if (self->run_->IsOver()) return;
      result.ok() ? ((*self).*next)(*result) : self->run_->Fail(result.status());
    };
  }

  // An older version of Warren ignores kLinkIdleArgument, and delivers one message.
  void Consume(const std::shared_ptr<amqp::client::Channel>& channel) {
    channel_ = channel;
    consumer_.arguments.Set(broker::kLinkArgument, run_->identity());
    consumer_.arguments.Set(broker::kLinkIdleArgument, true);
    channel_->SetPrefetch(1, amqp::client::PrefetchScope::kConsumer, nullptr);
    channel_->Consume(
        consumer_,
        [weak = weak_from_this()](const amqp::client::DeliveryView&) {
          if (const auto self = weak.lock()) ++self->delivered_;
        },
        Then(&LengthQuery::Count));
  }

  void Count(const Reply& /*consumer*/) {
    amqp::client::QueueSpec queue(consumer_.queue);
    queue.passive = true;
    channel_->DeclareQueue(queue, Then(&LengthQuery::Close));
  }

  // A queue without a majority reports neither its messages nor this consumer.
  void Close(const Reply& queue) {
    if (queue.messages > 0 || queue.consumers > 0) length_ = queue.messages + delivered_;
    channel_->Close(Then(&LengthQuery::Finish));
  }

  void Finish(const Reply& /*closed*/) { counted_(length_); }

  links::LinkRun* const run_;
  amqp::client::ConsumeSpec consumer_;
  base::Callback<void(std::optional<uint64_t>)> counted_;
  std::shared_ptr<amqp::client::Channel> channel_;
  uint64_t delivered_ = 0;
  std::optional<uint64_t> length_;
};

}  // namespace

void ReclaimAndCount(links::LinkRun* run, amqp::client::ConsumeSpec consumer,
                     base::Callback<void(std::optional<uint64_t>)> counted) {
  std::make_shared<LengthQuery>(run, std::move(consumer), std::move(counted))->Start();
}

}  // namespace warren::shovel
