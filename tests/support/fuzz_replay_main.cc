// A main() for fuzz targets in builds without libFuzzer. With it, ordinary tests run the corpus
// with every compiler and sanitizer.
//
// Usage: fuzz_replay TARGET PATH...   Each path is a file, or a folder with input files.
// Exit code: 2 if the target is unknown, or a path cannot be read or contains no input.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "tests/support/fuzz_targets.h"

namespace {

namespace fs = std::filesystem;

// Sorted, so that the first failure is the same everywhere.
std::vector<fs::path> InputsAt(const fs::path& path) {
  if (!fs::is_directory(path)) return {path};
  std::vector<fs::path> inputs;
  for (const fs::directory_entry& entry : fs::directory_iterator(path)) {
    if (entry.is_regular_file()) inputs.push_back(entry.path());
  }
  std::sort(inputs.begin(), inputs.end());
  return inputs;
}

bool Replay(warren::FuzzTarget target, const fs::path& input) {
  std::ifstream file(input, std::ios::binary);
  if (!file) {
    std::fprintf(stderr, "cannot read %s\n", input.c_str());
    return false;
  }
  const std::string bytes((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  std::fprintf(stderr, "replay %s (%zu bytes)\n", input.c_str(), bytes.size());
  target(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  return true;
}

}  // namespace

int main(int argc, char** argv) {
  const auto targets = warren::AllFuzzTargets();
  const auto target = targets.find(argc > 1 ? argv[1] : "");
  if (target == targets.end()) {
    std::fprintf(stderr, "usage: fuzz_replay TARGET PATH...\nThe targets are:\n");
    for (const auto& known : targets) std::fprintf(stderr, "  %s\n", known.first.c_str());
    return 2;
  }
  size_t replayed = 0;
  for (int i = 2; i < argc; ++i) {
    for (const fs::path& input : InputsAt(argv[i])) {
      if (!Replay(target->second, input)) return 2;
      ++replayed;
    }
  }
  std::printf("%zu inputs replayed\n", replayed);
  return replayed > 0 ? 0 : 2;
}
