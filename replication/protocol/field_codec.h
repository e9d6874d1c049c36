// FieldCodec: describes the encoding of structs once, for reading and for writing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "replication/protocol/message_codec_io.h"

namespace warren::replication::codec_internal {

// `Derived` adds an overload of Of() for each of its structs. These are members, so that their
// order does not matter. `Io` is MessageWriter or MessageParser.
template <typename Derived, typename Io>
class FieldCodec {
 public:
  explicit FieldCodec(Io* io) : io_(*io) {}

  template <typename T>
  using Ref = For<Io, T>&;

  template <typename... Values>
  void All(Values&... values) {
    (static_cast<Derived*>(this)->Of(values), ...);
  }

  void Of(Ref<bool> value) { io_.Flags(value); }
  void Of(Ref<uint16_t> value) { io_.Small(value); }
  void Of(Ref<uint32_t> value) { io_.Small(value); }
  void Of(Ref<uint64_t> value) { io_.Number(value); }
  void Of(Ref<std::string> value) { io_.Text(value, UINT32_MAX); }
  void Of(Ref<base::Bytes> value) { io_.Content(value); }

  // Ids and ordinals. Clients choose some of them, so all values are valid.
  template <typename T>
  requires std::is_same_v<decltype(T().value()), uint64_t>
  void Of(T& id) {
    uint64_t number = id.value();
    io_.Number(number);
    if constexpr (Io::kReads) id = T(number);
  }

  template <typename T>
  requires requires(T optional) { optional.has_value(); }
  void Of(T& optional) {
    io_.Optional(optional, [this](Io&, auto& value) { this->All(value); });
  }

  template <typename T>
  requires std::is_same_v<std::remove_const_t<T>, std::vector<typename T::value_type>>
  void Of(T& list) {
    io_.List(list, 1, [this](Io&, auto& element) { this->All(element); });
  }

  template <typename T>
  requires requires(T variant) { variant.valueless_by_exception(); }
  void Of(T& variant) {
    auto index = static_cast<uint8_t>(variant.index());
    io_.Byte(index);
    if constexpr (Io::kReads) Select<0>(index, variant);
    std::visit([this](auto& alternative) { this->All(alternative); }, variant);
  }

 protected:
  Io& io() { return io_; }

 private:
  template <size_t kIndex, typename Variant>
  void Select(size_t index, Variant& variant) {
    if constexpr (kIndex == std::variant_size_v<Variant>) {
      io_.Fail("unknown kind");
    } else if (index == kIndex) {
      variant.template emplace<kIndex>();
    } else {
      Select<kIndex + 1>(index, variant);
    }
  }

  Io& io_;
};

}  // namespace warren::replication::codec_internal
