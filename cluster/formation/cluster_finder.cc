#include "cluster/formation/cluster_finder.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"

namespace warren::cluster {
namespace {

using Stage = NodeReport::Stage;

// The first time limits. Before a member admits a node, it waits for a majority.
constexpr absl::Duration kFirstReportTimeout = absl::Seconds(2);
constexpr absl::Duration kFirstJoinTimeout = absl::Seconds(5);
// The pauses between calls to a seed that this node waits for, and to any other seed.
constexpr absl::Duration kAskSoon = absl::Milliseconds(200);
constexpr absl::Duration kAskLater = absl::Seconds(3);
// If the expected nodes are unknown, a seed counts as absent after this many failed calls. If DNS
// does not answer, it counts as absent after kDnsTimeout.
constexpr uint64_t kResultsBeforeCreating = 4;
constexpr absl::Duration kDnsTimeout = absl::Seconds(5);

bool RanksBefore(const NodeReport& a, const NodeReport& b) {
  return std::tuple(!a.is_first, a.name, a.node.value()) <
         std::tuple(!b.is_first, b.name, b.node.value());
}

bool IsRefusal(const absl::Status& result) {
  return !result.ok() && !absl::IsDeadlineExceeded(result) && !absl::IsUnknown(result) &&
         !absl::IsNotFound(result) && !absl::IsUnavailable(result);
}

}  // namespace

ClusterFinder::ClusterFinder(ReportedMember self, base::MonotonicTime now, FormationPlantedBug bug)
    : self_(std::move(self)), began_(now), bug_(bug), join_(kFirstJoinTimeout, bug) {}

// ---- Events -------------------------------------------------------------------------------------

void ClusterFinder::SetSeeds(Seeds seeds) {
  listed_ = std::move(seeds);
  for (auto& [address, seed] : seeds_) seed.is_listed = false;
  for (const std::string& address : listed_.addresses) {
    if (address == self_.address) continue;
    seeds_.try_emplace(address, Seed{.call = RetriedCall(kFirstReportTimeout, bug_)})
        .first->second.is_listed = true;
  }
  std::erase_if(seeds_, [](const auto& each) {
    return !each.second.is_listed && !each.second.call.is_pending();
  });
}

ClusterFinder::Calls ClusterFinder::Step(base::MonotonicTime now) {
  Calls calls;
  if (decision_ != Decision::kNone || join_.is_pending()) return calls;
  const bool may_create = MayCreate(now);
  calls.wants_lock = may_create && listed_.lock == Seeds::Lock::kMissing;
  if (may_create && !calls.wants_lock) {
    decision_ = Decision::kCreate;
    return calls;
  }
  calls.join = BeginJoin(now);
  if (!calls.join.has_value()) calls.questions = BeginQuestions(now);
  return calls;
}

void ClusterFinder::OnReport(const std::string& address, const absl::StatusOr<NodeReport>& report,
                             base::MonotonicTime now) {
  Seed& seed = seeds_.at(address);
  seed.call.End(report.status(), now);
  seed.may_admit = report.ok() && report->has_majority && !report->is_split_off;
  if (report.ok()) {
    const bool is_same_process = seed.empty_from != 0 && seed.report->node == report->node;
    seed.report = *report;
    if (report->stage != Stage::kEmpty) {
      seed.empty_from = seed.empty_until = 0;
    } else {
      if (!is_same_process) seed.empty_from = ++moment_;
      seed.empty_until = seed.asked_at;
    }
  }
}

void ClusterFinder::OnJoinResult(const absl::Status& result, base::MonotonicTime now) {
  join_.End(result, now);
  if (result.ok()) {
    decision_ = Decision::kJoined;
  } else if (const auto seed = seeds_.find(join_address_); seed != seeds_.end()) {
    seed->second.may_admit = false;
    ++seed->second.refusals;
  }
}

absl::Status ClusterFinder::CreateWithoutMissing() {
  if (decision_ != Decision::kNone) {
    return absl::FailedPreconditionError("the node already belongs to a cluster");
  }
  for (const auto& [address, seed] : seeds_) {
    if (seed.Answers() && seed.report->stage != Stage::kEmpty) {
      return absl::FailedPreconditionError(
          absl::StrCat("a cluster exists already: node '", seed.report->name, "' at ", address,
                       seed.report->stage == Stage::kMember ? " belongs to it" : " is joining it",
                       ". This node joins it as soon as it has a majority"));
    }
  }
  if (const std::string why = DescribeSilentMember(); !why.empty()) {
    return absl::FailedPreconditionError(absl::StrCat("a cluster exists already: ", why));
  }
  const bool is_untried = std::any_of(seeds_.begin(), seeds_.end(), [](const auto& each) {
    return each.second.call.results() == 0;
  });
  if (is_untried || join_.is_pending()) {
    return absl::UnavailableError("the node is still asking the seeds");
  }
  decision_ = Decision::kCreate;
  return absl::OkStatus();
}

NodeReport ClusterFinder::Report() const {
  const bool is_joining =
      join_.is_pending() && !base::IsPlanted<FormationPlantedBug::kJoiningIsEmpty>(bug_);
  return {.stage = is_joining || decision_ != Decision::kNone ? Stage::kJoining : Stage::kEmpty,
          .node = self_.node,
          .name = self_.name,
          .address = self_.address,
          .is_first = listed_.is_first};
}

// ---- Creating -----------------------------------------------------------------------------------

bool ClusterFinder::MayCreate(base::MonotonicTime now) const {
  if (listed_.lock == Seeds::Lock::kHeld) {  // An operator may have created a cluster meanwhile.
    return std::none_of(seeds_.begin(), seeds_.end(), [](const auto& each) {
      return each.second.report && each.second.report->stage != Stage::kEmpty;
    });
  }
  if (listed_.lock == Seeds::Lock::kMissing && (!listed_.obstacle.empty() || !IsSeed())) {
    return false;
  }
  const bool ignores_rank =
      base::IsPlanted<FormationPlantedBug::kBothFirst>(bug_) && listed_.is_first;
  if (FindCreator() != nullptr && !ignores_rank) return false;
  if (listed_.expected == 0) return listed_.is_first && HasFoundNothing(now);
  if (base::IsPlanted<FormationPlantedBug::kCreatesAfterSilence>(bug_) && listed_.is_first &&
      HasFoundNothing(now)) {
    return true;
  }
  const std::optional<uint64_t> from = AllEmptyFrom();
  if (!from.has_value() || !IsSeed()) return false;
  if (base::IsPlanted<FormationPlantedBug::kStaleAnswers>(bug_)) return true;
  return std::all_of(seeds_.begin(), seeds_.end(), [&](const auto& each) {
    return !each.second.is_listed || each.second.empty_until > *from;
  });
}

bool ClusterFinder::HasFoundNothing(base::MonotonicTime now) const {
  return std::all_of(seeds_.begin(), seeds_.end(), [&](const auto& each) {
    const Seed& seed = each.second;
    const absl::Status& last = seed.call.last_result();
    if (IsRefusal(last) || (seed.report && seed.report->stage != Stage::kEmpty)) return false;
    if (seed.Answers()) return true;
    if (absl::IsUnknown(last)) return now >= began_ + kDnsTimeout;
    return seed.call.results() >= kResultsBeforeCreating;
  });
}

std::optional<uint64_t> ClusterFinder::AllEmptyFrom() const {
  uint64_t from = 0;
  for (const auto& [address, seed] : seeds_) {
    if (!seed.is_listed) continue;
    if (seed.empty_from == 0) return std::nullopt;
    from = std::max(from, seed.empty_from);
  }
  if (base::IsPlanted<FormationPlantedBug::kPartOfDns>(bug_)) return from;
  return CountEmptyNodes() >= listed_.expected ? std::optional(from) : std::nullopt;
}

// A node can have several addresses.
size_t ClusterFinder::CountEmptyNodes() const {
  std::set<uint64_t> nodes;
  if (IsSeed()) nodes.insert(self_.node.value());
  for (const auto& [address, seed] : seeds_) {
    if (seed.is_listed && seed.empty_from != 0) nodes.insert(seed.report->node.value());
  }
  return nodes.size();
}

// The seeds may call this node by another name than its own address. Then it answers its own call.
bool ClusterFinder::IsSeed() const {
  const std::vector<std::string>& listed = listed_.addresses;
  return std::find(listed.begin(), listed.end(), self_.address) != listed.end() ||
         std::any_of(seeds_.begin(), seeds_.end(), [this](const auto& each) {
           const Seed& seed = each.second;
           return seed.is_listed && seed.report && seed.report->node == self_.node;
         });
}

const ClusterFinder::Seed* ClusterFinder::FindCreator() const {
  const NodeReport own = Report();
  const Seed* best = nullptr;
  for (const auto& [address, seed] : seeds_) {
    if (!seed.is_listed || seed.empty_from == 0 || seed.report->node == self_.node) continue;
    if (RanksBefore(*seed.report, best == nullptr ? own : *best->report)) best = &seed;
  }
  return best;
}

// ---- Calls --------------------------------------------------------------------------------------

std::optional<SeedCall> ClusterFinder::BeginJoin(base::MonotonicTime now) {
  if (!join_.IsDue(now, kAskSoon)) return std::nullopt;
  const Seed* best = nullptr;
  for (const auto& [address, seed] : seeds_) {
    if (!seed.may_admit || (best != nullptr && best->refusals <= seed.refusals)) continue;
    best = &seed;
    join_address_ = address;
  }
  if (best == nullptr) return std::nullopt;
  return SeedCall{.address = join_address_, .timeout = join_.Begin(now)};
}

// While an empty seed ranks before this node, only that seed is asked often. Otherwise n empty
// nodes would make n * n calls several times a second.
std::vector<SeedCall> ClusterFinder::BeginQuestions(base::MonotonicTime now) {
  const Seed* const creator = FindCreator();
  const bool follows = creator != nullptr && creator->Answers();
  const std::optional<uint64_t> from = AllEmptyFrom();
  const bool confirms = creator == nullptr && from.has_value() && IsSeed();
  std::vector<SeedCall> questions;
  for (auto& [address, seed] : seeds_) {
    const bool is_empty = seed.Answers() && seed.empty_from != 0;
    const bool is_awaited = follows ? &seed == creator : !is_empty;
    absl::Duration pause = is_awaited ? kAskSoon : kAskLater;
    if (IsRefusal(seed.call.last_result())) pause = kAskLater;
    if (confirms && is_empty && seed.empty_until <= *from) pause = absl::ZeroDuration();
    if (!seed.is_listed || !seed.call.IsDue(now, pause)) continue;
    seed.asked_at = ++moment_;
    questions.push_back({.address = address, .timeout = seed.call.Begin(now)});
  }
  return questions;
}

// ---- For operators ------------------------------------------------------------------------------

std::string ClusterFinder::WhyWaiting() const {
  if (decision_ != Decision::kNone) return "the node is starting";
  const std::string waits = "the node has no data and waits to join a cluster: ";
  if (const std::string why = WhyNotAdmitted(); !why.empty()) return waits + why;
  if (const std::string why = DescribeSilentMember(); !why.empty()) return waits + why;
  const std::string missing = ListMissing();
  if (!listed_.obstacle.empty()) {
    return absl::StrCat(waits, listed_.obstacle, missing.empty() ? "" : ". No answer from ",
                        missing);
  }
  const Seed* const creator = FindCreator();
  if (listed_.expected == 0 || !IsSeed()) {
    return absl::StrCat(waits, "no seed belongs to one yet, and the first seed creates it",
                        missing.empty() ? "" : ". No answer from ", missing);
  }
  const size_t empty = CountEmptyNodes();
  if (missing.empty() && empty >= listed_.expected) {
    return absl::StrCat(waits, "all expected nodes are empty, and node '",
                        creator == nullptr ? self_.name : creator->report->name, "' creates it");
  }
  return absl::StrCat(
      waits, "a new cluster is created only when all ", listed_.expected,
      " expected nodes have answered that they are empty. ",
      missing.empty() ? absl::StrCat("The seeds lead to only ", empty, " of them")
                      : absl::StrCat("No answer from ", missing),
      ". Start the missing nodes. If they have no data and will not start, run warrenctl "
      "create_cluster on one node");
}

std::string ClusterFinder::WhyNotAdmitted() const {
  if (join_.is_pending() && join_.results() == 0) {
    return absl::StrCat(join_address_, " is admitting it");
  }
  std::string why;
  for (const auto& [address, seed] : seeds_) {
    if (!seed.Answers() || seed.report->stage != Stage::kMember) continue;
    if (seed.report->is_split_off) {
      why = absl::StrCat("the seeds belong to different clusters, and that of ", address,
                         " has no majority of the expected nodes. See the status of that node");
    } else if (!seed.report->has_majority) {
      const std::string missing = ListMissing();
      why = absl::StrCat(address, " belongs to a cluster, but is starting or has no majority",
                         missing.empty() ? "" : ". No answer from ", missing);
    } else if (join_.results() == 0) {
      return absl::StrCat(address, " is admitting it");
    } else {
      return absl::StrCat(join_address_, " has not admitted it: ", join_.last_result().message());
    }
  }
  return why;
}

std::string ClusterFinder::DescribeSilentMember() const {
  for (const auto& [address, seed] : seeds_) {
    if (!seed.report || seed.report->stage != Stage::kMember || seed.Answers()) continue;
    return absl::StrCat("node '", seed.report->name, "' at ", address,
                        " has reported that it belongs to a cluster. No answer from ",
                        ListMissing(),
                        ". Start the missing nodes. If their data is lost, restart this node");
  }
  return "";
}

std::string ClusterFinder::ListMissing() const {
  std::string missing;
  for (const auto& [address, seed] : seeds_) {
    if (!seed.is_listed || seed.Answers()) continue;
    absl::StrAppend(&missing, missing.empty() ? "" : ", ", address);
    const absl::Status& why = seed.call.last_result();
    if (!why.ok()) absl::StrAppend(&missing, " (", why.message(), ")");
  }
  return missing;
}

}  // namespace warren::cluster
