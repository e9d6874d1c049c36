#include "cli/commands/standby_losses.h"

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"
#include "cli/columns.h"
#include "cli/commands/backup.h"
#include "proto/standby_admin.grpc.pb.h"

namespace warren::cli {
namespace {

using SetAsideCopy = admin::v1::StandbyStatus::SetAsideCopy;
using StandbyStub = admin::v1::StandbyAdmin::Stub;

// The return of a small copy mostly waits for commits. The active site accepts 16 at once.
constexpr size_t kCopiesAtOnce = 8;

// An id takes precedence over a name. A name must not span several vhosts.
absl::Status ChooseByWord(const std::vector<SetAsideCopy>& all, const std::string& word,
                          std::set<uint64_t>* chosen) {
  std::set<std::string> vhosts;
  for (const SetAsideCopy& copy : all) {
    if (absl::StrCat(copy.id()) != word) continue;
    chosen->insert(copy.id());
    return absl::OkStatus();
  }
  for (const SetAsideCopy& copy : all) {
    if (copy.name() != word) continue;
    chosen->insert(copy.id());
    vhosts.insert(copy.vhost());
  }
  if (vhosts.size() == 1) return absl::OkStatus();
  return absl::FailedPreconditionError(
      vhosts.empty() ? absl::StrCat("this site has set no copy '", word,
                                    "' aside; `warrenctl standby status` lists them at each site")
                     : absl::StrCat("several vhosts have a copy of '", word, "'; add --vhost"));
}

absl::StatusOr<std::vector<SetAsideCopy>> ChooseCopies(Call& call,
                                                       const std::vector<std::string>& words) {
  admin::v1::StandbyStatus status;
  WARREN_RETURN_IF_ERROR(
      call.node().Ask(&StandbyStub::GetStandby, admin::v1::StandbyRequest(), &status));
  if (status.set_aside().empty() && status.peer_set_aside() > 0)
    return absl::FailedPreconditionError("the other site has the copies; run the command there");
  std::vector<SetAsideCopy> copies;
  for (const SetAsideCopy& copy : status.set_aside()) {
    if (!call.Has("vhost") || copy.vhost() == call.Get("vhost")) copies.push_back(copy);
  }
  if (words.empty()) return copies;
  std::set<uint64_t> chosen;
  for (const std::string& word : words) WARREN_RETURN_IF_ERROR(ChooseByWord(copies, word, &chosen));
  std::erase_if(copies,
                [&chosen](const SetAsideCopy& copy) { return !chosen.contains(copy.id()); });
  return copies;
}

// Waits for the end of an action on the copy, and returns what it has done. May update the copy.
using AwaitFn = absl::AnyInvocable<absl::StatusOr<std::string>(SetAsideCopy&)>;

bool AreOfOneQueue(const SetAsideCopy& a, const SetAsideCopy& b) {
  return a.name() == b.name() && a.vhost() == b.vhost();
}

// Acts on several copies at once, but on those of one queue in their order.
absl::Status ForEachCopy(Call& call, const std::vector<std::string>& words,
                         absl::FunctionRef<AwaitFn(const SetAsideCopy&)> begin) {
  WARREN_ASSIGN_OR_RETURN(std::vector<SetAsideCopy> copies, ChooseCopies(call, words));
  Output& output = call.output();
  std::vector<std::string> rows;
  std::vector<std::string> failures;
  std::set<std::pair<std::string, std::string>> failed;  // Later copies would change the order.
  std::deque<std::pair<SetAsideCopy*, AwaitFn>> begun;
  const auto finish_oldest = [&] {
    SetAsideCopy& copy = *begun.front().first;
    const absl::StatusOr<std::string> done = begun.front().second(copy);
    begun.pop_front();
    const std::string name = absl::StrCat("copy ", copy.id(), " of queue '", copy.name(),
                                          "' in vhost '", copy.vhost(), "': ");
    if (!done.ok()) {
      failed.emplace(copy.vhost(), copy.name());
      failures.push_back(absl::StrCat(name, done.status().message()));
      return;
    }
    output.Remark(name + *done);
    output.Flush();
    AppendJson(copy, &rows.emplace_back());
  };
  const auto refuse = [](SetAsideCopy&) {
    return absl::AbortedError("an earlier copy comes first");
  };
  for (SetAsideCopy& copy : copies) {
    const auto comes_first = [&copy](const auto& each) { return AreOfOneQueue(*each.first, copy); };
    while (begun.size() == kCopiesAtOnce || std::ranges::any_of(begun, comes_first))
      finish_oldest();
    begun.emplace_back(&copy, failed.contains({copy.vhost(), copy.name()}) ? refuse : begin(copy));
  }
  while (!begun.empty()) finish_oldest();
  if (!output.WritesText()) output.Write(absl::StrCat("[", absl::StrJoin(rows, ","), "]\n"));
  if (copies.empty()) output.Remark("This site has set no copies aside.");
  if (call.Has("dry-run")) output.Remark("dry run: nothing was changed");
  return failures.empty() ? absl::OkStatus()
                          : absl::FailedPreconditionError(absl::StrJoin(failures, "\n"));
}

// A large copy returns only when it is awaited, and so without other large ones. So does a copy
// whose first attempt has failed, because the others may have used up a slow link.
AwaitFn BeginReturn(Call& call, const SetAsideCopy& chosen) {
  const bool is_dry_run = call.Has("dry-run");
  const auto method = is_dry_run ? &StandbyStub::PreviewReturnCopy : &StandbyStub::ReturnCopy;
  admin::v1::SetAsideRequest alone;
  alone.set_id(chosen.id());
  alone.set_force(call.Has("force"));
  admin::v1::SetAsideRequest together = alone;
  together.set_only_if_small(!is_dry_run);
  return [&call, is_dry_run, method, alone, await = call.node().Begin(method, together)](
             SetAsideCopy& copy) mutable -> absl::StatusOr<std::string> {
    absl::StatusOr<admin::v1::ReturnedCopy> reply = await();
    if (absl::IsResourceExhausted(reply.status()) || absl::IsUnavailable(reply.status()))
      reply = call.node().Begin(method, alone)();
    if (!reply.ok()) return reply.status();
    copy.set_messages(reply->messages());
    copy.set_state(reply->is_exact() ? "lacking" : "unknown");
    if (!reply->is_exact()) {
      call.output().Warn(
          absl::StrCat("Warren cannot know which messages of copy ", copy.id(),
                       " the active site has, or has delivered; --force returns all"));
    }
    return absl::StrCat(reply->messages(), " messages ", is_dry_run ? "would be" : "were",
                        " returned");
  };
}

}  // namespace

absl::Status SaveAndRejoin(Call& call) {
  admin::v1::RejoinPlan plan;
  WARREN_RETURN_IF_ERROR(
      call.node().Ask(&StandbyStub::PreviewRejoin, admin::v1::StandbyRequest(), &plan));
  if (!plan.knows_taken() && !call.Has("force")) {
    return absl::FailedPreconditionError(
        absl::StrCat("the other site has not said yet which messages it has",
                     plan.problem().empty() ? "" : ": ", plan.problem(),
                     ". Wait until it is active and connected, or add --force to save all messages "
                     "of this site"));
  }
  for (const auto& queue : plan.doubted()) {
    call.output().Warn(absl::StrCat("Warren cannot know which messages of queue '", queue.name(),
                                    "' in vhost '", queue.vhost(),
                                    "' the other site has: ", queue.why(),
                                    ". All are saved, so their restore may double some"));
  }
  call.output().Remark(absl::StrCat(
      "This site saves ", plan.knows_taken() ? "the messages that only it has" : "all its messages",
      " in durable queues. It then deletes all its queues, and becomes the standby."));
  if (call.Has("dry-run")) {
    for (const auto& queue : plan.queues()) {
      call.output().Remark(absl::StrCat("  '", queue.name(), "' in vhost '", queue.vhost(), "': ",
                                        plan.taken().count(queue.group()) > 0
                                            ? "the messages after the copied ones"
                                            : "all messages"));
    }
    call.output().Remark("dry run: nothing was saved or changed");
    return absl::OkStatus();
  }
  WARREN_RETURN_IF_ERROR(SaveMessagesOf(call, plan));
  admin::v1::RejoinRequest request;
  request.set_epoch(plan.epoch());
  admin::v1::StandbyReply reply;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&StandbyStub::Rejoin, request, &reply));
  call.output().Remark(absl::StrCat(
      "This cluster is the standby. To add the saved messages to the active site, run `warrenctl "
      "restore ",
      call.Get("target"), " --append` there."));
  return absl::OkStatus();
}

absl::Status ReturnSetAside(Call& call, const std::vector<std::string>& words) {
  return ForEachCopy(call, words,
                     [&call](const SetAsideCopy& copy) { return BeginReturn(call, copy); });
}

// A deletion begins only when it is awaited, so an interruption deletes no further copy.
absl::Status DiscardSetAside(Call& call, const std::vector<std::string>& words) {
  const auto discard = [&call](const SetAsideCopy& copy) -> absl::StatusOr<std::string> {
    const std::string what =
        copy.has_messages() ? absl::StrCat(copy.messages(), " messages") : "all its messages";
    if (call.Has("dry-run")) return what + " would be deleted";
    admin::v1::SetAsideRequest request;
    request.set_id(copy.id());
    admin::v1::StandbyReply reply;
    WARREN_RETURN_IF_ERROR(call.node().Ask(&StandbyStub::DiscardCopy, request, &reply));
    return what + " were deleted";
  };
  return ForEachCopy(call, words, [&discard](const SetAsideCopy&) -> AwaitFn { return discard; });
}

}  // namespace warren::cli
