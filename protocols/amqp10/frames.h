// The frames of AMQP 1.0 (parts 2, 4 and 5 of the specification).
#pragma once

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>

#include "amqp/table.h"
#include "formats/amqp10/value.h"
#include "formats/amqp10/writer.h"

namespace warren::broker::amqp10_protocol {

using amqp10::Elements;
using amqp10::Type;
using amqp10::Value;
using amqp10::Writer;

inline constexpr std::string_view kSaslHeader{"AMQP\3\1\0\0", 8};
inline constexpr std::string_view kAmqpHeader{"AMQP\0\1\0\0", 8};
inline constexpr std::string_view kTlsHeader{"AMQP\2\1\0\0", 8};  // Not supported.
inline constexpr size_t kFrameHeaderBytes = 8;
inline constexpr uint32_t kFrameBytesMin = 512;  // Every peer accepts frames of this size.

// Returns the size of the header or frame at the start of a connection's output.
size_t SizeOfSentFrame(std::string_view output);

// The numeric descriptors.
enum class Code : uint8_t {
  kUnknown = 0,
  kOpen = 0x10,
  kBegin,
  kAttach,
  kFlow,
  kTransfer,
  kDisposition,
  kDetach,
  kEnd,
  kClose,
  kError = 0x1d,
  kReceived = 0x23,
  kAccepted,
  kRejected,
  kReleased,
  kModified,
  kSource,
  kTarget,
  kDeleteOnClose = 0x2b,
  kCoordinator = 0x30,
  kDeclare,
  kDischarge,
  kDeclared,
  kTransactionalState,
  kSaslMechanisms = 0x40,
  kSaslInit,
  kSaslChallenge,
  kSaslResponse,
  kSaslOutcome,
};

// Returns kUnknown unless the value is a list with one of these descriptors, as a number or a
// symbol.
Code CodeOf(const Value& composite);

// Writes a composite type. `fields` writes its fields in order.
template <typename Fn>
void WriteComposite(Writer& writer, Code code, Fn fields) {
  writer.Descriptor(static_cast<uint64_t>(code));
  const Writer::Open list = writer.BeginList();
  fields();
  writer.EndFields(list);
}
inline void WriteComposite(Writer& writer, Code code) {
  WriteComposite(writer, code, [] {});
}
void WriteSymbols(Writer& writer, std::initializer_list<std::string_view> symbols);

// A field with multiple values is an array, or a single value.
bool HasSymbol(const Value& multiple, std::string_view symbol);
// Leaves out the entries that a table cannot express. Returns an empty table for other types.
amqp::Table TableOf(const Value& map);

// Reads the fields of a composite type in order. A null or omitted field is nullopt.
class Fields {
 public:
  explicit Fields(const Value& composite) : elements_(composite.elements()) {}

  Value Any() { return elements_.Next(); }
  std::optional<uint32_t> Uint();  // Any unsigned type.
  bool Flag() { return Typed(&Value::AsBool).value_or(false); }
  std::optional<std::string_view> Bytes() { return Typed(&Value::AsBytes); }
  template <typename T>
  T Required(std::optional<T> field) {
    is_valid_ = is_valid_ && field.has_value();
    return field.value_or(T());
  }
  // False if a field that was read has a wrong type, or is required and missing.
  bool is_valid() const { return is_valid_; }

 private:
  template <typename T>
  std::optional<T> Typed(std::optional<T> (Value::*read)() const) {
    const Value value = Any();
    const std::optional<T> result = (value.*read)();
    is_valid_ = is_valid_ && (result.has_value() || value.is_null());
    return result;
  }

  Elements elements_;
  bool is_valid_ = true;
};

// The following types refer to their frame. Read() may leave `fields` invalid.

// A source or a target.
struct Terminus {
  static Terminus Of(const Value& value);

  Value value;
  std::optional<std::string_view> address;
  bool is_durable = false;
  bool is_dynamic = false;
  bool is_browsing = false;  // Only sources have this and the filters.
  Value filters;
  Value capabilities;
};

enum class SettleMode : uint8_t { kUnsettled, kSettled, kMixed };  // Of the sender.

struct Attach {
  static Attach Read(Fields& fields);

  std::string_view name;
  uint32_t handle = 0;
  bool is_from_receiver = false;
  SettleMode settle_mode = SettleMode::kMixed;
  bool receiver_settles_second = false;
  Terminus source;
  Terminus target;
  bool resumes_deliveries = false;
  uint32_t initial_delivery_count = 0;
  uint64_t message_bytes_max = 0;  // 0: no limit.
  bool offers_filters = false;     // Warren and RabbitMQ do so for streams.
  Value properties;
};

struct Flow {
  static Flow Read(Fields& fields);

  uint32_t next_incoming_id = 0;
  uint32_t incoming_window = 0;
  uint32_t outgoing_window = 0;
  std::optional<uint32_t> handle;
  uint32_t delivery_count = 0;
  std::optional<uint32_t> link_credit;
  bool drains = false;
  bool wants_echo = false;
};

struct Transfer {
  static Transfer Read(Fields& fields);

  uint32_t handle = 0;
  std::optional<uint32_t> delivery_id;
  bool is_settled = false;
  bool has_more = false;
  Value state;
  bool is_aborted = false;
};

struct Disposition {
  static Disposition Read(Fields& fields);

  bool is_from_receiver = false;
  uint32_t first = 0;
  uint32_t last = 0;
  bool is_settled = false;
  Value state;
};

// Delivery ids of the broker. They do not wrap around.
struct DeliveryRange {
  uint64_t first = 0;
  uint64_t last = 0;
};

// The peer had seen `seen` items when it allowed `allowed` further ones. Returns how many are left
// after `sent` items. The counts wrap around.
inline uint32_t RestOf(uint32_t allowed, uint32_t seen, uint32_t sent) {
  const uint32_t in_flight = sent - seen;
  return in_flight > INT32_MAX ? allowed : allowed - std::min(allowed, in_flight);
}

}  // namespace warren::broker::amqp10_protocol
