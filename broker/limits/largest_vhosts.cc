#include "broker/limits/largest_vhosts.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"

namespace warren::broker {
namespace {

using VhostSizes = std::vector<std::pair<uint64_t, std::string>>;

std::string NameLargest(VhostSizes sizes) {
  constexpr size_t kNamesMax = 3;
  std::ranges::sort(sizes, std::greater<>());
  sizes.resize(std::min(sizes.size(), kNamesMax));
  std::string text;
  for (const auto& [bytes, vhost] : sizes) {
    if (bytes == 0) break;
    absl::StrAppendFormat(&text, "%s'%s' %.1f MB", text.empty() ? "" : ", ", vhost,
                          static_cast<double>(bytes) / 1e6);
  }
  return text;
}

}  // namespace

LargestVhosts FindLargestVhosts(const cluster::State& state, const VhostQuotas& quotas) {
  VhostSizes memory;
  VhostSizes stored;
  for (const auto& [name, content] : state.vhosts()) {
    const auto quota = quotas.Find(name);
    const QuotaReport use = quota == nullptr ? QuotaReport() : quota->KnownBytes();
    memory.emplace_back(content.DefinitionBytes() + use.memory_bytes + use.stored_in_memory, name);
    stored.emplace_back(use.stored_bytes, name);
  }
  return {.by_memory = NameLargest(std::move(memory)),
          .by_stored_bytes = NameLargest(std::move(stored))};
}

}  // namespace warren::broker
