// TraceHash: a hash of all events of a run.
#pragma once

#include <cstdint>

namespace warren::seed_runs {

// Two runs of a seed that differ in any event have different hashes. Accepts only integers; never
// pass pointers or the order of an unordered container.
class TraceHash {
 public:
  void Mix(uint64_t value) {
    // The multiplication only affects higher bits, so the shift mixes the high bits back into the
    // low ones.
    state_ = (state_ ^ value) * 0x9FB21C651E98DF25;
    state_ ^= state_ >> 32;
  }

  uint64_t value() const { return state_; }

 private:
  uint64_t state_ = 0x243F6A8885A308D3;
};

}  // namespace warren::seed_runs
