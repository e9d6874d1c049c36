// The headers and properties of dead-lettered messages.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/properties.h"
#include "amqp/table.h"
#include "queue/deaths.h"
#include "queue/types.h"

namespace warren::broker {

// Reads the headers x-death, x-first-death-* and x-last-death-*. Ignores invalid values.
queue::Deaths ReadDeaths(const amqp::Table& headers);
// Replaces these headers.
void WriteDeaths(const queue::Deaths& deaths, amqp::Table* headers);

// Returns the texts in a header that contains an array, such as CC. Ignores other elements.
std::vector<std::string> TextsOf(const amqp::Table& headers, std::string_view name);

struct DeadLetterCopy {
  std::string_view queue;  // The queue in which the message died.
  queue::DeathReason reason = queue::DeathReason::kRejected;
  queue::Time now;
  std::string_view exchange;  // The exchange to which it was published.
  std::string_view routing_key;
  // The queue's x-dead-letter-routing-key, if set.
  std::optional<std::string_view> new_routing_key;
  std::vector<std::string> blind_keys;  // The keys of BCC, which are no longer in the headers.
  // The deaths in the headers were written by a broker. Otherwise they are ignored, since a
  // publisher could have invented them.
  bool deaths_are_ours = false;
};

struct Dead {
  amqp::Properties properties;
  std::string routing_key;              // The routing key from now on.
  std::vector<std::string> keys;        // All keys for routing, including those of CC and BCC.
  std::vector<std::string> blind_keys;  // The remaining keys of BCC.
  queue::Deaths deaths;
};

// Adds a death to the properties: updates x-death and related headers, and moves the expiration to
// x-death, so that the message does not expire again in its new queue. Removes CC if there is a new
// routing key.
Dead Die(const DeadLetterCopy& dying, amqp::Properties properties);

}  // namespace warren::broker
