// A client opens or declares more and more, and does not close it.
#include <map>
#include <tuple>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

// A pool that fills, or a deployment, soon stops growing. The more there was before, the more
// growth is usual.
bool Leaks(const reports::Recent::Use& use) {
  constexpr uint64_t kGrowthMin = 15;
  const std::span<const uint64_t> samples = SpanOf(use.samples());
  const std::array<uint64_t, 4> lows = LowsOf(samples);
  return lows[0] < lows[1] && lows[1] < lows[2] && lows[2] < lows[3] && lows[3] < samples.back() &&
         samples.back() >= samples.front() + std::max(kGrowthMin, samples.front() / 50);
}

}  // namespace

void FindGrowingUse(const Observation& seen, Findings* found) {
  if (!seen.restores.empty() || !seen.IsActiveSite()) return;
  // One leak often makes several things grow. All nodes report the objects of the catalog.
  std::map<std::tuple<std::string, std::string, std::string>, const reports::Recent::Use*> worst;
  const auto rank = [](const reports::Recent::Use* use) {
    return std::pair(use->what() != "bindings", *use->samples().rbegin() - use->samples(0));
  };
  for (const reports::Recent* const node : seen.Reports()) {
    for (const reports::Recent::Use& use : node->uses()) {
      if (!Leaks(use)) continue;
      const reports::Recent::Use*& known = worst[{use.vhost(), use.user(), use.client()}];
      if (known == nullptr || rank(known) < rank(&use)) known = &use;
    }
  }
  for (const auto& [owner, use] : worst) {
    const bool is_client = !use->client().empty();
    const uint64_t growth = *use->samples().rbegin() - use->samples(0);
    found->push_back(
        {.object = {.type = is_client ? "client" : "vhost",
                    .vhost = use->vhost(),
                    .name = is_client ? use->client() : use->vhost()},
         .summary = is_client ? "A client opens more and more, and does not close it"
                              : "A virtual host gets more and more objects",
         .evidence = absl::StrCat(
             "The number of ", use->what(),
             is_client ? absl::StrCat(" of '", use->client(), "' of user '", use->user(), "'") : "",
             " has grown steadily, by about ", growth, " in ",
             TimeText(absl::Seconds(use->seconds())), "."),
         .next_step =
             is_client
                 ? absl::StrCat("Unless the application is scaling up, it leaks ", use->what(),
                                ". It should reuse or close them.")
                 : absl::StrCat("Unless a deployment is in progress, a client leaks ", use->what(),
                                ". ", CommandText(use->vhost(), "list_" + use->what()),
                                " shows their names."),
         .weight = static_cast<double>(growth)});
  }
}

}  // namespace warren::operations
