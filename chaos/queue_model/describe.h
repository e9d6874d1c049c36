// Describes commands, effects and views as text, for reports of failures.
#pragma once

#include <optional>
#include <string>

#include "chaos/queue_model/types.h"

namespace warren::queue_model {

std::string Describe(const queue::Command& command);
std::string Describe(const QueueConfig& config);  // Only the fields that differ from the default.

std::string Describe(const queue::PublishResult& result);
std::string Describe(const queue::RefusedMessage& refused);
std::string Describe(const queue::SessionEvent& event);
std::string Describe(const queue::ConsumerEvent& event);
std::string Describe(const queue::LostLeases& lost);
std::string Describe(const queue::Delivery& delivery);
std::string Describe(const queue::DeliveredRange& range);
std::string Describe(const queue::GetResult& result);
std::string Describe(const queue::DeadLetter& letter);
std::string Describe(const queue::Discard& discard);
std::string Describe(const queue::RemovalCounts& departures);

std::string Describe(const Balance& balance);
std::string Describe(const queue::Fates& fates);
std::string Describe(const queue::Counts& counts);
std::string Describe(const queue::ConsumerView& view);
std::string Describe(const queue::SessionView& view);
std::string Describe(const queue::MessageView& view);
std::string Describe(const queue::DelayedView& view);
std::string Describe(Position position);
std::string Describe(EntryIndex entry);
std::string Describe(Time time);
std::string Describe(ConsumerId consumer);
std::string Describe(KeyRange keys);

template <typename T>
std::string Describe(const std::optional<T>& value) {
  return value.has_value() ? Describe(*value) : "none";
}

}  // namespace warren::queue_model
