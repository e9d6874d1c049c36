#include "chaos/formation/host.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"

#include "chaos/formation/world.h"

namespace warren::formation_sim {

using cluster::ClusterFinder;
using cluster::NodeReport;

Host::Host(World* world, size_t number) : world_(*world), number_(number) {
  self_.name = self_.address = absl::StrCat("n", number);
}

// ---- The process --------------------------------------------------------------------------------

void Host::Start() {
  if (is_running_) return;
  ++process_;
  is_running_ = true;
  world_.Note(*this, cluster_.empty() ? "starts empty" : "starts");
  if (cluster_.empty()) {
    self_.node = world_.NewId();
    finder_.emplace(self_, world_.Now(), world_.setup().bug);
  } else {
    BeginMember();
  }
  Tick();
}

void Host::Kill() {
  if (!is_running_) return;
  world_.Note(*this, "is killed");
  ++process_;
  is_running_ = has_started_ = is_storing_ = false;
  finder_.reset();
  detector_.reset();
}

void Host::Wipe() {
  Kill();
  world_.Note(*this, "loses its disk");
  cluster_.clear();
  members_.clear();
  self_.node = {};
}

void Host::CreateWithoutMissing() {
  if (finder_ && finder_->CreateWithoutMissing().ok()) world_.Note(*this, "is told to create");
}

void Host::Later(seed_runs::Duration delay, std::function<void()> action) {
  world_.In(delay, [this, process = process_, action = std::move(action)] {
    if (process == process_) action();
  });
}

void Host::Tick() {
  if (finder_) {
    finder_->SetSeeds(world_.LookUpSeeds(number_));
    Find();
  } else {
    detector_->SetSeeds(world_.LookUpSeeds(number_));
    Watch();
  }
  Later(world_.Draw(seed_runs::Milliseconds(finder_ ? 100 : 500)), [this] { Tick(); });
}

// ---- Without data -------------------------------------------------------------------------------

void Host::Find() {
  const ClusterFinder::Calls calls = finder_->Step(world_.Now());
  for (const cluster::SeedCall& call : calls.questions) Ask(call, std::nullopt);
  if (calls.join.has_value()) Join(*calls.join);
  if (finder_->decision() == ClusterFinder::Decision::kNone || is_storing_) return;
  is_storing_ = true;
  Later(world_.Draw(seed_runs::Milliseconds(30)), [this] { Store(); });
}

void Host::Join(const cluster::SeedCall& call) {
  const auto cluster = std::make_shared<std::string>();
  world_.Call(*this, call,
              {.work = seed_runs::Milliseconds(100),
               .serve =
                   [this, cluster, joiner = self_](Host& seed) {
                     if (!seed.has_started()) return absl::UnavailableError("not started");
                     *cluster = seed.cluster();
                     absl::Status admitted = world_.catalogs().Admit(seed.number(), joiner);
                     if (admitted.ok()) world_.OnAdmitted(seed);
                     return admitted;
                   },
               .done =
                   [this, cluster](const absl::Status& result) {
                     admitted_to_ = *cluster;
                     finder_->OnJoinResult(result, world_.Now());
                     Find();
                   }});
}

void Host::Store() {
  const bool creates = finder_->decision() == ClusterFinder::Decision::kCreate;
  cluster_ = creates ? world_.catalogs().Create(self_) : admitted_to_;
  world_.catalogs().Promote(cluster_, self_.node);
  members_ = world_.catalogs().MembersOf(cluster_);
  world_.Note(*this, creates ? "has created a cluster" : "has joined");
  world_.CheckSingleCluster(*this);
  finder_.reset();
  BeginMember();
}

// ---- As a member --------------------------------------------------------------------------------

void Host::BeginMember() {
  detector_.emplace(world_.setup().bug);
  detector_->SetOwn(MemberReport(), std::nullopt);
}

void Host::Watch() {
  const Catalogs& catalogs = world_.catalogs();
  const bool is_member = catalogs.IsMember(cluster_, self_.node);
  // A node that does not reach a majority keeps an old list of members.
  if (is_member && catalogs.HasMajority(number_)) {
    has_started_ = true;
    members_ = catalogs.MembersOf(cluster_);
  }
  std::optional<std::vector<raft::NodeId>> up;
  if (has_started_) up = catalogs.MembersUp(number_);
  detector_->SetOwn(MemberReport(), std::move(up));
  for (const cluster::SplitDetector::Question& question : detector_->Step(world_.Now())) {
    Ask(question.call, question.has_report ? std::optional(MemberReport()) : std::nullopt);
  }
}

NodeReport Host::MemberReport() const {
  const bool has_majority = has_started_ && world_.catalogs().HasMajority(number_);
  return {.stage = NodeReport::Stage::kMember,
          .node = self_.node,
          .name = self_.name,
          .address = self_.address,
          .cluster = cluster_,
          .members = has_majority ? world_.catalogs().MembersOf(cluster_) : members_,
          .has_majority = has_majority,
          .has_queues = true,
          .is_split_off = IsSplitOff()};
}

// ---- Reports ------------------------------------------------------------------------------------

void Host::Ask(const cluster::SeedCall& call, std::optional<NodeReport> own) {
  const auto report = std::make_shared<NodeReport>();
  const auto done = [this, report, address = call.address,
                     by_finder = finder_.has_value()](const absl::Status& result) {
    absl::StatusOr<NodeReport> answer = *report;
    if (!result.ok()) answer = result;
    if (!by_finder) return detector_->OnReport(address, answer, world_.Now());
    if (!finder_) return;
    finder_->OnReport(address, answer, world_.Now());
    Find();
  };
  world_.Call(*this, call,
              {.work = seed_runs::Milliseconds(1),
               .serve =
                   [report, own = std::move(own)](Host& seed) {
                     *report = seed.Answer(own);
                     return absl::OkStatus();
                   },
               .done = done});
}

NodeReport Host::Answer(const std::optional<NodeReport>& from) {
  if (finder_) return finder_->Report();
  if (from.has_value()) detector_->OnQuestion(*from);
  return MemberReport();
}

std::string Host::Describe() const {
  if (!is_running_) return absl::StrCat(name(), " is down");
  if (finder_) return absl::StrCat(name(), ": ", finder_->WhyWaiting());
  return absl::StrCat(name(), " is in ", cluster_, has_started_ ? "" : ", not started",
                      IsSplitOff() ? ", split off" : "");
}

}  // namespace warren::formation_sim
