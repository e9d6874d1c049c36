// Address: a source or a target, in the two formats of RabbitMQ.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace warren::broker::amqp10_protocol {

inline constexpr std::string_view kManagementAddress = "/management";

struct Address {
  enum class Kind : uint8_t {
    kQueue,           // It must exist.
    kQueueToDeclare,  // It is declared if it is missing.
    kExchange,
    kExchangeBySubject,  // The subject of each message is its routing key.
  };
  enum class Versions : uint8_t { kOnlyV2, kBoth };

  // Returns nullopt for an invalid address.
  static std::optional<Address> Parse(std::string_view text, Versions versions);
  static std::string OfQueue(std::string_view name);

  bool is_queue() const { return kind == Kind::kQueue || kind == Kind::kQueueToDeclare; }

  Kind kind = Kind::kQueue;
  std::string exchange = {};
  std::string key = {};  // Or the name of the queue.
  bool is_v1 = false;

  friend bool operator==(const Address&, const Address&) = default;
};

}  // namespace warren::broker::amqp10_protocol
