#include "links/near_limit.h"

#include <utility>

namespace warren::links {

void NearLimit::Add(const amqp::client::DeliveryView& message, Risk risk) {
  copies_.emplace(message.tag, Copy{KeptMessage(message), risk});
  if (risk == Risk::kLastReturn) ++last_copies_;
}

bool NearLimit::Remove(amqp::DeliveryTag tag) {
  const auto found = copies_.find(tag);
  if (found == copies_.end()) return false;
  const Risk risk = found->second.risk;
  copies_.erase(found);
  if (risk >= Risk::kLastReturn) --last_copies_;
  if (risk == Risk::kDropped) --dropped_;
  return risk == Risk::kDropped;
}

void NearLimit::KeepOnlyDropped() {
  std::erase_if(copies_, [](const auto& each) { return each.second.risk != Risk::kDropped; });
}

void NearLimit::OnReturned() {
  for (auto& [tag, copy] : copies_) {
    if (copy.risk != Risk::kLastReturn) continue;
    copy.risk = Risk::kDropped;
    ++dropped_;
  }
}

void NearLimit::KeepForNextAttempt(Risk risk, const std::shared_ptr<size_t>& held_bytes) {
  OnReturned();
  if (dropped_ == 0 && !empty() && copies_.begin()->second.risk >= risk) {
    copies_.erase(std::next(copies_.begin()), copies_.end());
  } else {
    KeepOnlyDropped();
  }
  for (auto& [tag, copy] : copies_) {
    const amqp::client::DeliveryView message = copy.message.view();
    const size_t bytes = sizeof(Copy) + message.properties.size() + message.body.size();
    *held_bytes += bytes;
    copy.charge =
        std::shared_ptr<void>(nullptr, [held_bytes, bytes](void*) { *held_bytes -= bytes; });
  }
}

void NearLimit::Resend(absl::FunctionRef<void(const amqp::client::DeliveryView&)> send) {
  uint64_t next = kFirstCopyTag;
  for (auto& [tag, old] : std::exchange(copies_, {})) {
    const auto& [new_tag, copy] = *copies_.emplace(amqp::DeliveryTag(next++), std::move(old)).first;
    amqp::client::DeliveryView message = copy.message.view();
    message.tag = new_tag;
    send(message);
  }
}

void NearLimit::Append(NearLimit later) {
  uint64_t next = empty() ? 0 : copies_.rbegin()->first.value() + 1;
  for (auto& [tag, copy] : later.copies_)
    copies_.emplace(amqp::DeliveryTag(next++), std::move(copy));
  last_copies_ += later.last_copies_;
  dropped_ += later.dropped_;
}

void NearLimit::Discard(const base::Logger& log, std::string_view why) {
  if (dropped_ > 0) log.Error("link.copies_lost", {{"messages", dropped_}, {"why", why}});
  *this = {};
}

}  // namespace warren::links
