// ChannelPublisher: a further publisher of a channel, which waits alone.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "broker/clients/client_channel.h"
#include "broker/clients/client_context.h"
#include "broker/clients/exchange_watchers.h"

namespace warren::broker {

// The base class for protocols whose sessions have several publishers. It shares the permissions
// and the counters of its channel, and obeys the same quotas.
//
// Thread safety: its shard only.
class ChannelPublisher : public Publisher::Listener {
 public:
  explicit ChannelPublisher(ClientChannel* channel)  // The channel must outlive it.
      : channel_(*channel), publisher_(channel->access_.SenderFor(&channel->counters_), this) {}
  ~ChannelPublisher() override { StopPublishing(); }
  ChannelPublisher(const ChannelPublisher&) = delete;
  ChannelPublisher& operator=(const ChannelPublisher&) = delete;

  virtual void OnQueueDeleted() = 0;  // See Watch(). Must not destroy or stop any publisher.

 protected:
  Publisher& publisher() { return publisher_; }
  const Publisher& publisher() const { return publisher_; }
  void Watch(const cluster::Queue& queue) {  // At most once.
    watch_ = channel_.platform_.exchange_watchers->Watch(queue.group, this);
  }
  void StopPublishing() {
    if (watch_) channel_.platform_.exchange_watchers->Unwatch(*std::exchange(watch_, std::nullopt));
    waits_.End();
    publisher_.Stop();
  }

 private:
  void BeforePublishing() final { channel_.BeforePublishing(); }
  void OnHeldBack(std::vector<QueuePointer> queues) final {
    channel_.client_.AwaitStandby(std::move(queues), waits_.Guard([this] { publisher_.Resume(); }));
  }
  void AwaitQuota(const QuotaWait& wait) final {
    channel_.client_.AwaitQuota(wait, waits_.Guard([this] { publisher_.RetryQuota(); }));
  }
  bool ClientConsumes() const final { return channel_.ClientConsumes(); }
  void FlushLater() final { channel_.FlushLater(); }

  ClientChannel& channel_;
  Publisher publisher_;
  std::optional<ExchangeWatchers::QueueWatch> watch_;
  Lifetime waits_;
};

}  // namespace warren::broker
