// Fuzz target: compares the decoder of AMQP 1.0 with that of Qpid Proton, which it loads at run
// time. Proton must read what Warren accepts. Both must find the same end, and Warren must read
// Proton's encoding as the same value.
#include <dlfcn.h>
#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>

#include "base/check.h"
#include "formats/amqp10/value.h"

namespace warren::amqp10 {
namespace {

struct Proton {
  static std::optional<Proton> Load() {
    void* const library = dlopen("libqpid-proton.so.11", RTLD_NOW);
    if (library == nullptr) {
      std::puts("skipped: Qpid Proton is not installed; run ./dev setup");
      return std::nullopt;
    }
    const auto find = [library]<typename Function>(const char* name, Function* function) {
      *function = reinterpret_cast<Function>(dlsym(library, name));
      WARREN_CHECK(*function != nullptr);
    };
    Proton proton;
    find("pn_data", &proton.make);
    find("pn_data_free", &proton.free);
    find("pn_data_decode", &proton.decode);
    find("pn_data_encode", &proton.encode);
    return proton;
  }

  void* (*make)(size_t capacity) = nullptr;
  void (*free)(void* data) = nullptr;
  ssize_t (*decode)(void* data, const char* bytes, size_t size) = nullptr;
  ssize_t (*encode)(void* data, char* bytes, size_t size) = nullptr;
};

// Proton refuses a value with several descriptors. Some clients omit the constructor of an empty
// array, so Warren accepts that.
bool IsKnownToProton(const Value& value) {
  if (value.Undescribed().is_described()) return false;
  if (value.type() == Type::kArray && value.elements().AtEnd()) return false;
  for (Elements elements = value.elements(); !elements.AtEnd();) {
    if (!IsKnownToProton(elements.Next())) return false;
  }
  return true;
}

bool IsSameValue(const Value& a, const Value& b) {
  if (a.type() != b.type() || a.is_described() != b.is_described()) return false;
  if (a.is_described() && !IsSameValue(a.Descriptor(), b.Descriptor())) return false;
  if (a.AsBool() || a.AsUnsigned() || a.AsSigned())
    return a.AsBool() == b.AsBool() && a.AsUnsigned() == b.AsUnsigned() &&
           a.AsSigned() == b.AsSigned();
  if (!HasCount(WideCode(a.type()))) return a.data() == b.data();
  Elements of_a = a.elements();
  Elements of_b = b.elements();
  while (!of_a.AtEnd() && !of_b.AtEnd()) {
    if (!IsSameValue(of_a.Next(), of_b.Next())) return false;
  }
  return of_a.AtEnd() && of_b.AtEnd();
}

void CompareWithProton(const Proton& proton, std::string_view input) {
  Decoder decoder(input);
  const std::optional<Value> value = decoder.Next();
  if (!value || !IsKnownToProton(*value)) return;
  void* const data = proton.make(0);
  const ssize_t read = proton.decode(data, input.data(), input.size());
  WARREN_CHECK(read == static_cast<ssize_t>(input.size() - decoder.rest().size()));
  std::string encoded(16 * (input.size() + kEmptyElementsMax), '\0');
  const ssize_t written = proton.encode(data, encoded.data(), encoded.size());
  proton.free(data);
  WARREN_CHECK(written > 0);
  encoded.resize(static_cast<size_t>(written));
  const std::optional<Value> again = Decoder(encoded).Next();
  WARREN_CHECK(again && IsSameValue(*value, *again));
}

}  // namespace
}  // namespace warren::amqp10

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const auto proton = warren::amqp10::Proton::Load();
  constexpr size_t kBytesMax = 16 << 10;  // Proton holds at most 65,535 values.
  if (proton && size <= kBytesMax)
    warren::amqp10::CompareWithProton(*proton, {reinterpret_cast<const char*>(data), size});
  return 0;
}
