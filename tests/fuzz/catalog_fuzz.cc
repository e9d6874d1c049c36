// Fuzz target: commands and snapshots of the catalog. No input may crash a decoder. The resulting
// catalog must keep its invariants, and a broker must be able to use it.
//
// If the first byte is odd, the rest is a snapshot. Otherwise it is a list of commands, each after
// its size in two bytes.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "cluster/catalog/catalog.h"
#include "cluster/catalog/codec/codec.h"
#include "tests/fuzz/exercise.h"

namespace {

using warren::cluster::Catalog;
using warren::cluster::Change;

void Serve(Catalog catalog) {
  warren::broker::testing::InMemoryBroker broker;
  broker.Restore(std::move(catalog));
  warren::broker::fuzz::ExerciseCatalog(&broker, {});
}

void RunCommands(std::string_view bytes) {
  Catalog catalog;
  while (bytes.size() >= 2) {
    const size_t wanted = static_cast<uint8_t>(bytes[0]) | size_t{static_cast<uint8_t>(bytes[1])}
                                                               << 8;
    bytes.remove_prefix(2);
    const std::string_view one = bytes.substr(0, wanted);
    bytes.remove_prefix(one.size());
    const auto command = warren::cluster::DecodeCommand(one);
    if (!command.ok()) continue;
    const auto again = warren::cluster::DecodeCommand(warren::cluster::EncodeCommand(*command));
    WARREN_CHECK(again.ok());
    std::vector<Change> changes;
    const auto outcome = catalog.Apply(*command, &changes);
    WARREN_CHECK(outcome.ok() || changes.empty());
    catalog.state().CheckInvariants();
  }
  Serve(std::move(catalog));
}

void ReadSnapshot(std::string_view bytes) {
  const auto state = warren::cluster::DecodeSnapshot(bytes);
  if (!state.ok()) return;
  (*state)->CheckInvariants();
  const std::string encoded = warren::cluster::EncodeSnapshot(**state);
  auto again = warren::cluster::DecodeSnapshot(encoded);
  WARREN_CHECK(again.ok());
  WARREN_CHECK(warren::cluster::EncodeSnapshot(**again) == encoded);
  Serve(Catalog(*std::move(again)));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view rest(reinterpret_cast<const char*>(data) + 1, size - 1);
  if (data[0] % 2 == 1) {
    ReadSnapshot(rest);
  } else {
    RunCommands(rest);
  }
  return 0;
}
