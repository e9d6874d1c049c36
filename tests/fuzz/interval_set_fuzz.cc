// Fuzz target: encoded interval sets. Each input is tested twice, the second time with a correct
// checksum, because random data never has one.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "base/check.h"
#include "base/coding.h"
#include "base/containers/interval_set.h"
#include "base/crc32c.h"

namespace {

using warren::base::IntervalSet;

void DecodeAndCompare(std::string_view bytes) {
  const absl::StatusOr<IntervalSet> set = IntervalSet::Deserialize(bytes);
  if (!set.ok()) return;
  set->CheckInvariants();
  WARREN_CHECK_MSG(set->Serialize() == bytes, "one set has one encoding");
  WARREN_CHECK_MSG(set->MemoryBytes() <= IntervalSet::kDecodedBytesPerByte * bytes.size(),
                   "memory is bounded by the input");
  // Create the same set from its runs, unless there are too many.
  IntervalSet rebuilt;
  size_t runs = 0;
  for (const IntervalSet::Run& run : set->Runs()) {
    if (++runs > 100) return;
    rebuilt.InsertRange(run.first, run.last);
  }
  WARREN_CHECK_MSG(rebuilt == *set, "the runs are the set");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string bytes(reinterpret_cast<const char*>(data), size);
  DecodeAndCompare(bytes);
  warren::base::PutFixed32(&bytes, warren::base::Crc32c(bytes));
  DecodeAndCompare(bytes);
  return 0;
}
