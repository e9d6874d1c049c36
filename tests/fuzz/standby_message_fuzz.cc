// Fuzz target: the formats of standby/. No input may crash a decoder, and decoded data must have a
// stable encoding.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "standby/formats.h"

namespace warren::standby {
namespace {

template <typename T>
void Try(const base::Bytes& bytes) {
  const absl::StatusOr<T> value = Decode<T>(bytes);
  if (!value.ok()) return;
  const base::Bytes encoded = Encode(*value).Flatten();
  const absl::StatusOr<T> again = Decode<T>(encoded);
  WARREN_CHECK(again.ok() && Encode(*again) == encoded.view());
}

}  // namespace

void FuzzOne(std::string_view input) {
  const base::Bytes bytes = base::Bytes::Copy(input);
  Try<Message>(bytes);
  Try<Note>(bytes);
  Try<CopyCall>(bytes);
  Try<CopyAnswer>(bytes);
  Try<CopyRecord>(bytes);
  Try<CopyImage>(bytes);
}

}  // namespace warren::standby

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::standby::FuzzOne({reinterpret_cast<const char*>(data), size});
  return 0;
}
