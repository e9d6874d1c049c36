// Fuzz target: definitions. No input may crash the parser. Valid definitions can be applied, or are
// refused because they refer to missing objects. A broker must be able to use the result.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "cluster/catalog/catalog.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/definitions/export.h"
#include "cluster/definitions/import.h"
#include "tests/fuzz/exercise.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace warren::cluster;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  ImportOptions options;
  options.members = {NodeId(1)};
  options.new_salt = [] { return Salt{'s', 'a', 'l', 't'}; };
  if (size % 2 == 1) options.vhost = std::string("/");
  const Import import = ParseDefinitions(text, options);
  WARREN_CHECK(import.paths.size() == import.batch.steps.size());
  if (!import.faults.empty()) return 0;
  Catalog catalog;
  std::vector<Change> changes;
  const Outcome outcome = catalog.Apply(import.batch, &changes);
  catalog.state().CheckInvariants();
  if (!outcome.ok()) return 0;
  const std::string once = EncodeSnapshot(catalog.state());
  WARREN_CHECK(catalog.Apply(import.batch, &changes).ok());
  WARREN_CHECK(EncodeSnapshot(catalog.state()) == once);
  ExportDefinitions(catalog.state(), {.vhost = {},
                                      .hashes = PasswordHashes::kWrite,
                                      .rabbit_version = "",
                                      .product_version = "",
                                      .cluster_name = ""});
  warren::broker::testing::InMemoryBroker broker;
  broker.Restore(std::move(catalog));
  warren::broker::fuzz::ExerciseCatalog(&broker, {});
  return 0;
}
