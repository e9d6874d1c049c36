// Book: the messages and wills of the MQTT clients, and the rules for their arrival.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "chaos/nodes/timeline.h"
#include "chaos/seed_runs/tally.h"

namespace warren::mqtt_sim {

// Each message and each connection has a number, which is greater than all earlier ones. It is the
// payload of the message, or of the connection's will.
class Book {
 public:
  using Retained = std::map<std::string, uint64_t>;  // By topic.

  explicit Book(node_sim::Timeline* timeline) : timeline_(*timeline) {}

  uint64_t NextNumber() { return ++last_; }
  void Owe(uint64_t number, const char* rule);  // The message must arrive.
  void OnReceived(const std::string& topic, uint64_t number, uint8_t qos);
  // `number` is nullopt if the message was refused, so that the topic may have it or not.
  void OnRetained(const std::string& topic, std::optional<uint64_t> number);

  // Of the client id that several devices use.
  void OnOwner(uint64_t connection) { latest_owner_ = std::max(latest_owner_, connection); }
  bool HasOwnerAfter(uint64_t number) const { return latest_owner_ > number; }

  // From Excuse() until Resume(), the cluster may lose its latest changes.
  void Excuse();
  void Resume() { strict_from_ = last_ + 1; }
  bool IsStrict(uint64_t number) const { return number >= strict_from_; }
  bool is_excused() const { return strict_from_ == UINT64_MAX; }

  std::optional<seed_runs::Violation> FindOwed() const;
  std::optional<seed_runs::Violation> FindWrong(const Retained& at_node) const;
  void Violated(const char* rule, std::string what) { timeline_.Violated(rule, std::move(what)); }
  seed_runs::Tally& tally() { return tally_; }

 private:
  node_sim::Timeline& timeline_;
  uint64_t last_ = 0;
  uint64_t strict_from_ = 0;
  uint64_t latest_owner_ = 0;
  std::map<uint64_t, const char*> owed_;
  std::set<uint64_t> received_;
  Retained retained_;
  seed_runs::Tally tally_;
};

}  // namespace warren::mqtt_sim
