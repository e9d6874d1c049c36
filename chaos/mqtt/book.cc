#include "chaos/mqtt/book.h"

#include "fmt/format.h"

namespace warren::mqtt_sim {

void Book::Owe(uint64_t number, const char* rule) {
  if (IsStrict(number) && !received_.contains(number)) owed_[number] = rule;
}

void Book::OnReceived(const std::string& topic, uint64_t number, uint8_t qos) {
  const bool is_will = topic == "will";
  owed_.erase(number);
  if (!IsStrict(number)) return;
  tally_.Add(is_will ? "mqtt.wills" : fmt::format("mqtt.qos{}", qos), 1, "messages");
  if (!received_.insert(number).second && qos == 2) {
    Violated(is_will ? "WillsArriveOnce" : "Qos2ArrivesOnce",
             fmt::format("message {} of the topic {} has arrived twice", number, topic));
  }
}

void Book::OnRetained(const std::string& topic, std::optional<uint64_t> number) {
  retained_.erase(topic);
  if (number && IsStrict(*number)) retained_[topic] = *number;
}

void Book::Excuse() {
  strict_from_ = UINT64_MAX;
  owed_.clear();
  retained_.clear();
}

std::optional<seed_runs::Violation> Book::FindOwed() const {
  if (owed_.empty()) return std::nullopt;
  return seed_runs::Violation{.rule = owed_.begin()->second,
                              .details = fmt::format("{} messages have not arrived, such as {}",
                                                     owed_.size(), owed_.begin()->first)};
}

std::optional<seed_runs::Violation> Book::FindWrong(const Retained& at_node) const {
  for (const auto& [topic, number] : retained_) {
    const uint64_t found = at_node.contains(topic) ? at_node.at(topic) : 0;
    if (found == number) continue;
    return seed_runs::Violation{
        .rule = "RetainedMessagesAgree",
        .details = fmt::format("a node has {} for the topic {}, not {}", found, topic, number)};
  }
  return std::nullopt;
}

}  // namespace warren::mqtt_sim
