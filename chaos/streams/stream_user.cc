#include "chaos/streams/stream_user.h"

#include <utility>

#include "fmt/format.h"

namespace warren::stream_sim {

void StreamUser::OnOpen() {
  Later(world_->setup().connection_life, [this] {
    if (!is_finishing_) Reconnect();
  });
  OnConnected();
}

std::string StreamUser::Describe() const {
  return fmt::format("user {} waits for stream {} (group {})", number_, book_.setup().name,
                     book_.group().value());
}

void HandleUser::OnConnected() {
  if (process() == nullptr) return;
  shard_ = static_cast<broker_sim::ShardNo>(rng_.Below(process()->shards()));
  process()->AtEnd(attachment_.Guard([this] { Detach(); }));
  OnShard(Duration(0), [this] { Attach(); });
}

void HandleUser::Attach() {
  broker::BrokerCore& core = process()->core();
  const auto topology = core.publisher().Get();
  const auto* const queue = topology->FindVhost("/")->FindQueue(book_.setup().name);
  if (queue == nullptr) return Reconnect();
  world_->timeline().Trace([&] {
    return fmt::format("user {} opens stream {} on n{}, shard {}", number_, book_.setup().name,
                       process()->node().id().value(), shard_);
  });
  handle_ = core.on(shard_).handles().Open(*queue);
  OnAttached();
}

void HandleUser::Detach() {
  attachment_.End();
  if (handle_ != nullptr) OnDetaching();
  handle_.reset();
}

void HandleUser::OnLost() {
  Detach();
  User::OnLost();
}

void HandleUser::OnShard(Duration mean, absl::AnyInvocable<void()> action) {
  auto task = attachment_.Guard([run = std::move(action)](broker_sim::Shard&) mutable { run(); });
  Later(mean, [this, task = std::move(task)]() mutable {
    if (process() != nullptr) process()->Post(shard_, std::move(task));
  });
}

}  // namespace warren::stream_sim
