#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"

#include "amqp/table.h"
#include "base/callback.h"
#include "links/kept_message.h"

namespace warren::links {

// A message between its delivery by the source and its acknowledgement.
struct HeldMessage {
  KeptMessage content{};
  size_t bytes = 0;             // The size of the message, for the memory limits.
  bool was_sent = false;        // To the destination, at least once.
  bool is_isolated = false;     // The destination has refused it for its content.
  bool is_returned = false;     // The next confirm does not mean that a queue has it.
  bool is_uncheckable = false;  // The next attempt must be made without its position.
  uint32_t nacks = 0;           // How often the destination has answered with basic.nack.
  amqp::Array only_queues{};    // If known: the queues that do not have the message yet.
};

// The destination of a link. Keeps each message until it reports it as settled or refused, also
// while the destination fails.
class MessageSink {
 public:
  enum class Fate : uint8_t {
    kAccepted,
    kDropped,  // The link's logic has decided not to forward the message.
  };
  struct Events {
    base::Callback<void()> opened;
    // The sink sends nothing until the next Open().
    base::Callback<void(const absl::Status&)> failed;
    base::Callback<void(const HeldMessage&, Fate)> settled;
    // The destination does not accept this message, but probably accepts others.
    base::Callback<void(HeldMessage, const std::string& why)> refused;
    // The destination has answered for some messages. Follows `settled` and `refused`.
    base::Callback<void()> answered;
  };

  virtual ~MessageSink() = default;
  virtual void Open() = 0;
  virtual bool HasRoom() const = 0;
  virtual void Send(HeldMessage message) = 0;  // Requires: HasRoom().
  virtual void Tick() = 0;                     // Call once a second.
  virtual void Stop() = 0;                     // Sends nothing more, but still reports answers.
  virtual bool AwaitsAnswers() const = 0;
  // Returns why the destination does not take messages although it answers. Empty if it does.
  virtual std::string Problem() const = 0;
};

}  // namespace warren::links
