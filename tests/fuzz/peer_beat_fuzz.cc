// Fuzz target: beats between nodes. No input may crash the decoder. A decoded beat is within the
// limits and must encode to the same bytes.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/bytes.h"
#include "base/check.h"
#include "replication/liveness/heartbeat.h"

namespace warren::replication {

void FuzzBeat(std::string_view input) {
  // An exact copy, so that a sanitizer detects reads after its end.
  const base::Bytes bytes = base::Bytes::Copy(input);
  const absl::StatusOr<Heartbeat> beat = DecodeBeat(bytes.view());
  if (!beat.ok()) {
    WARREN_CHECK(absl::IsDataLoss(beat.status()) || absl::IsUnimplemented(beat.status()));
    return;
  }
  WARREN_CHECK(!beat->from.IsNone() && beat->number > 0);
  WARREN_CHECK(beat->shard_progress.capacity() <= std::min(kBeatShardsMax, bytes.size()));
  WARREN_CHECK(beat->sees.capacity() <= std::min(kBeatPeersMax, bytes.size()));
  WARREN_CHECK(EncodeBeat(*beat) == bytes);
  const absl::StatusOr<Heartbeat> again = DecodeBeat(EncodeBeat(*beat).view());
  WARREN_CHECK(again.ok() && *again == *beat);
}

}  // namespace warren::replication

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::replication::FuzzBeat({reinterpret_cast<const char*>(data), size});
  return 0;
}
