// Encoding and decoding of AMQP methods. Each method is a struct with a table of its fields.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <variant>

#include "absl/status/statusor.h"

#include "amqp/frame.h"
#include "amqp/method_field.h"
#include "amqp/methods_basic.h"
#include "amqp/methods_session.h"
#include "amqp/methods_topology.h"
#include "amqp/wire.h"

namespace warren::amqp {

using Method = std::variant<
    ConnectionStart, ConnectionStartOk, ConnectionSecure, ConnectionSecureOk, ConnectionTune,
    ConnectionTuneOk, ConnectionOpen, ConnectionOpenOk, ConnectionClose, ConnectionCloseOk,
    ConnectionBlocked, ConnectionUnblocked, ConnectionUpdateSecret, ConnectionUpdateSecretOk,
    ChannelOpen, ChannelOpenOk, ChannelFlow, ChannelFlowOk, ChannelClose, ChannelCloseOk,
    AccessRequest, AccessRequestOk, ExchangeDeclare, ExchangeDeclareOk, ExchangeDelete,
    ExchangeDeleteOk, ExchangeBind, ExchangeBindOk, ExchangeUnbind, ExchangeUnbindOk, QueueDeclare,
    QueueDeclareOk, QueueBind, QueueBindOk, QueuePurge, QueuePurgeOk, QueueDelete, QueueDeleteOk,
    QueueUnbind, QueueUnbindOk, BasicQos, BasicQosOk, BasicConsume, BasicConsumeOk, BasicCancel,
    BasicCancelOk, BasicPublish, BasicReturn, BasicDeliver, BasicGet, BasicGetOk, BasicGetEmpty,
    BasicAck, BasicReject, BasicRecoverAsync, BasicRecover, BasicRecoverOk, BasicNack,
    ConfirmSelect, ConfirmSelectOk, TxSelect, TxSelectOk, TxCommit, TxCommitOk, TxRollback,
    TxRollbackOk>;

// Decodes the payload of a method frame. Views in the result refer to `payload`; tables are not
// validated. Returns UNIMPLEMENTED for an unknown method, and INVALID_ARGUMENT if the payload is
// too short or too long.
absl::StatusOr<Method> DecodeMethod(std::string_view payload);
// Returns whether all short strings are UTF-8. As in RabbitMQ, methods with content are exempt.
bool HasValidNames(const Method& method);
// Returns the method id of any payload; {0, 0} if it is too short.
MethodId PeekMethodId(std::string_view payload);

MethodId IdOf(const Method& method);
std::string_view NameOf(const Method& method);
// Returns a name such as "queue.declare"; empty for an unknown method.
std::string_view MethodName(MethodId id);
bool HasContent(MethodId id);

// ---- Encoding and decoding of a known method --------------------------------------------------

// Reads the fields after the method id. The caller must check reader.ok().
template <typename MethodT>
void ReadFields(WireReader& reader, MethodT* method);
// Appends a whole frame to `out`, for example a std::string or a base::BytesBuilder. Short strings
// are truncated to 255 bytes.
template <typename MethodT, typename Out>
void AppendMethodFrame(Out* out, uint16_t channel, const MethodT& method);

namespace method_internal {

// Read and write consecutive bits that share an octet.
class BitReader {
 public:
  bool Next(WireReader& reader) {
    if (at_ == 0) octet_ = reader.Octet();
    const bool bit = ((octet_ >> at_) & 1) != 0;
    at_ = (at_ + 1) % 8;
    return bit;
  }
  void End() { at_ = 0; }

 private:
  int at_ = 0;
  uint8_t octet_ = 0;
};
class BitWriter {
 public:
  char* Next(char* out, bool bit) {
    if (at_ == 0) *out++ = 0;
    if (bit) out[-1] = static_cast<char>(out[-1] | (1 << at_));
    at_ = (at_ + 1) % 8;
    return out;
  }
  void End() { at_ = 0; }

 private:
  int at_ = 0;
};

template <typename Type>
void ReadField(WireReader& reader, BitReader& bits, FieldKind kind, Type& value) {
  if constexpr (std::is_same_v<Type, bool>) {
    value = bits.Next(reader);
  } else {
    bits.End();
    if constexpr (std::is_same_v<Type, uint8_t>) {
      value = reader.Octet();
    } else if constexpr (std::is_same_v<Type, uint16_t>) {
      value = reader.Short();
    } else if constexpr (std::is_same_v<Type, uint32_t>) {
      value = reader.Long();
    } else if constexpr (std::is_same_v<Type, uint64_t>) {
      value = reader.LongLong();
    } else if constexpr (std::is_same_v<Type, TableView>) {
      value = TableView(reader.LongString());
    } else {
      value = kind == FieldKind::kShortString ? reader.ShortString() : reader.LongString();
    }
  }
}

template <typename Type>
size_t FieldSize(FieldKind kind, const Type& value) {
  if constexpr (std::is_same_v<Type, bool>) {
    return 1;  // An upper bound; SharedBits() is subtracted later.
  } else if constexpr (std::is_same_v<Type, TableView>) {
    return 4 + value.bytes().size();
  } else if constexpr (std::is_same_v<Type, std::string_view>) {
    return kind == FieldKind::kShortString ? ShortStringSize(value) : 4 + value.size();
  } else {
    return sizeof(Type);
  }
}

template <typename Type>
char* WriteField(char* out, BitWriter& bits, FieldKind kind, const Type& value) {
  if constexpr (std::is_same_v<Type, bool>) {
    return bits.Next(out, value);
  } else {
    bits.End();
    if constexpr (std::is_same_v<Type, TableView>) {
      return PutLongString(out, value.bytes());
    } else if constexpr (std::is_same_v<Type, std::string_view>) {
      return kind == FieldKind::kShortString ? PutShortString(out, value)
                                             : PutLongString(out, value);
    } else {
      return PutInteger(out, value);
    }
  }
}

// Returns the number of octets that are saved by packing bits.
template <typename MethodT>
constexpr size_t SharedBits() {
  size_t saved = 0;
  size_t run = 0;
  std::apply(
      [&](const auto&... field) {
        ((run = field.kind == FieldKind::kBit ? run + 1 : 0,
          saved += run > 0 && run % 8 != 1 ? 1 : 0),
         ...);
      },
      MethodT::Fields());
  return saved;
}

}  // namespace method_internal

template <typename MethodT>
void ReadFields(WireReader& reader, MethodT* method) {
  [[maybe_unused]] method_internal::BitReader bits;
  std::apply(
      [&](const auto&... field) {
        (method_internal::ReadField(reader, bits, field.kind, method->*field.member), ...);
      },
      MethodT::Fields());
}

template <typename MethodT, typename Out>
void AppendMethodFrame(Out* out, uint16_t channel, const MethodT& method) {
  const size_t fields = std::apply(
      [&](const auto&... field) {
        return (size_t{0} + ... + method_internal::FieldSize(field.kind, method.*field.member));
      },
      MethodT::Fields());
  const size_t payload = 4 + fields - method_internal::SharedBits<MethodT>();
  char* at = ExtendBy(out, payload + kFrameOverhead);
  at = PutFrameHeader(at, FrameType::kMethod, channel, payload);
  at = PutInteger(at, MethodT::kId.class_id);
  at = PutInteger(at, MethodT::kId.method_id);
  [[maybe_unused]] method_internal::BitWriter bits;
  std::apply(
      [&](const auto&... field) {
        ((at = method_internal::WriteField(at, bits, field.kind, method.*field.member)), ...);
      },
      MethodT::Fields());
  *at = kFrameEnd;
}

}  // namespace warren::amqp
