// Dynamic shovels: the runtime parameters of the component "shovel".
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

#include "base/secret_list.h"
#include "cluster/catalog/records/records.h"
#include "cluster/parameters/link_control.h"
#include "cluster/parameters/parameter_reader.h"
#include "formats/amqp10/published.h"

namespace warren::cluster {

inline constexpr char kShovelComponent[] = "shovel";

// When a shovel deletes itself.
struct DeleteAfter {
  enum class Kind : uint8_t {
    kKeep,
    kQueueLength,  // After as many messages as the source queue had when the shovel started.
    kMessages,
  };
  Kind kind = Kind::kKeep;
  uint64_t messages = 0;  // For kMessages.
  friend bool operator==(const DeleteAfter&, const DeleteAfter&) = default;
};

// ShovelEnd::protocol of a destination that is an HTTP server.
inline constexpr char kHttpProtocol[] = "http";
inline constexpr char kAmqp10Protocol[] = "amqp10";

// One end of a shovel. A source has either a queue or an exchange. A destination may have one of
// them or neither; an HTTP server has neither.
struct ShovelEnd {
  bool is_amqp10() const { return protocol == kAmqp10Protocol; }

  base::SecretList uris;
  std::string protocol = "amqp091";
  std::optional<std::string> queue;     // With AMQP 1.0, the address.
  boost::json::object queue_arguments;  // For its declaration, if it does not exist.
  std::optional<std::string> exchange;
  std::optional<std::string> exchange_key;
  bool is_predeclared = false;  // The queue must exist.
};

struct ShovelKeys {
  ShovelEnd source;
  ShovelEnd destination;

  LinkAckMode ack_mode = LinkAckMode::kOnConfirm;
  uint32_t reconnect_delay_seconds = 5;  // 0: the shovel stops after a failure.
  bool is_internal = false;
  std::string internal_owner;
  bool is_paused = false;   // By an operator, until it is resumed.
  uint32_t rate_limit = 0;  // In messages per second, of all workers together; 0: no limit.
  uint32_t workers = 1;     // Links that share the work, without keeping the order of messages.

  // Source
  uint16_t prefetch = 1000;
  std::string consumer_tag;                // Empty: chosen by the server.
  boost::json::object consumer_arguments;  // For example x-priority.
  uint32_t delivery_limit = kAssumedDeliveryLimit;
  std::string refused_queue;
  DeleteAfter delete_after;
  std::optional<uint32_t> delete_after_seconds;

  // Destination
  boost::json::object publish_properties;  // Replace those of each message.
  amqp10::Edits edits;                     // The same for AMQP 1.0.
  bool adds_forward_headers = false;
  bool adds_timestamp_header = false;

  // Returns whether the definition shows that the source is a stream.
  bool ReadsStream() const {
    const boost::json::value* const type = source.queue_arguments.if_contains("x-queue-type");
    return consumer_arguments.contains("x-stream-offset") || (type != nullptr && *type == "stream");
  }
};

// Errors are added to `reader`.
ShovelKeys ReadShovel(ParameterReader* reader);

// Parses a stored parameter, and ignores unknown keys. Returns INVALID_ARGUMENT with all errors,
// for example if a later version has written a value that is new.
absl::StatusOr<ShovelKeys> ParseShovel(const Parameter& parameter);

}  // namespace warren::cluster
