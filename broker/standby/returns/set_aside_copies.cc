#include "broker/standby/returns/set_aside_copies.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "broker/ports/availability.h"
#include "broker/standby/returns/earlier_returns.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/standby/copied_definitions.h"

namespace warren::broker {
namespace {

constexpr absl::Duration kSetAsideCallTimeout = absl::Minutes(1);
constexpr size_t kExaminedMax = 256;
constexpr uint64_t kReturnedPageBytes = 1 << 20;

cluster::DeleteQueue DeletionOf(const cluster::Queue& copy) {
  return {copy.vhost, copy.name, copy.group};
}

// Returns the entry of the copy after which its source lacks the messages. `in_source` is the last
// one that their histories share. A former queue has its own indexes, and only its take-over
// counts.
std::optional<raft::Index> SharedIn(const standby::CopyAnswer& copy,
                                    std::optional<raft::Index> in_source) {
  if (!copy.has_own_state || !in_source) return in_source;
  if (*in_source <= raft::Index(1)) return raft::Index();  // The source has begun again.
  return *in_source >= copy.applied ? std::optional(copy.own_history.last()) : std::nullopt;
}

// Returns the last entry that the copy shares with its source, as far as this site has taken that
// one over.
std::optional<raft::Index> SharedWithTaken(const cluster::Site& site, cluster::GroupId source,
                                           const standby::History& copy) {
  const auto taken = std::ranges::find(site.taken, source, &cluster::TakenQueue::group);
  if (taken == site.taken.end()) return std::nullopt;
  return LastShared(standby::History::Decode(taken->history).value_or(standby::History()), copy);
}

// Returns whether this site was promoted while its copy of the source had no state.
bool HasTakenNothing(const cluster::Site& site, cluster::GroupId source) {
  const auto taken = std::ranges::find(site.taken, source, &cluster::TakenQueue::group);
  return taken != site.taken.end() && taken->through == raft::Index();
}

EarlierReturns ReturnsIn(std::span<const cluster::ReturnedLog> logs, const cluster::Queue& copy,
                         const standby::CopyAnswer& answer) {
  // A former queue has its own indexes. A copy that is catching up lacks the later entries.
  standby::History history = answer.has_own_state ? standby::History() : answer.history;
  history.SetLast(std::min(history.last(), answer.position.through));
  return {logs, copy.group, *copy.set_aside, std::move(history)};
}

}  // namespace

struct SetAsideCopies::Work {
  cluster::Shared<cluster::Queue> copy;
  ReturnOptions options;
  ReturnedFn done;
  std::optional<raft::Index> shared{};  // See SetAside::shared.
  std::optional<uint64_t> messages{};
  standby::CopyAnswer old{};                       // Of `copy`, with its histories.
  std::vector<cluster::ReturnedLog> compared{};    // Site::returned, of the same queue.
  std::optional<cluster::ReturnedLog> returned{};  // As it was put into the catalog.

  const cluster::SetAside& record() const { return *copy->set_aside; }
  raft::Index after() const { return shared.value_or(raft::Index()); }
  // A copy that was catching up has whole entries, of which some messages may have been consumed.
  ReturnResult Result() const {
    const bool has_scanned = !old.has_own_state && !old.position.IsComplete() &&
                             old.position.through > std::max(old.kept, after());
    return {messages.value_or(0), shared.has_value() && !has_scanned};
  }
  // An unfinished first copy does not know which of its messages were consumed.
  bool IsAllLacking() const {
    return record().cause == cluster::SetAside::Cause::kLost && old.kept != raft::Index();
  }
};

SetAsideCopies::SetAsideCopies(const SiteContext* context, AskSiteFn ask_active_site)
    : context_(*context), ask_active_site_(std::move(ask_active_site)) {}

// Returns whether this site still follows the site whose groups the record names.
bool SetAsideCopies::HasSameSource(const cluster::SetAside& copy) const {
  const cluster::Site& site = context_.site();
  return site.role == cluster::SiteRole::kStandby && site.origin == copy.origin;
}

// A node of an earlier version finds no messages in an unfinished first copy.
bool SetAsideCopies::CanCount(const standby::CopyAnswer& copy) const {
  return copy.kept != raft::Index() || copy.entries == 0 ||
         context_.state().settings().protocol >= replication::kProtocolMirroredQueues;
}

void SetAsideCopies::Call(const WorkPointer& work, const cluster::Queue& copy,
                          const standby::CopyCall& call, AnswerFn then) {
  if (!HasReachableMajority(copy, *context_.shard))
    return work->done(absl::UnavailableError("most nodes of the copy are down"));
  auto on_answer = [work, wants_page = call.salvage.has_value(),
                    then = std::move(then)](absl::StatusOr<standby::CopyAnswer> answer) mutable {
    if (answer.ok() && wants_page && !answer->page) answer = absl::InternalError("no page");
    if (answer.ok()) return then(*std::move(answer));
    work->done(absl::UnavailableError(
        absl::StrCat("the copy cannot be read: ", answer.status().message())));
  };
  context_.Call(copy, call, kSetAsideCallTimeout, lifetime_.Guard(std::move(on_answer)));
}

void SetAsideCopies::Submit(const WorkPointer& work, const cluster::Command& command) {
  context_.catalog->SubmitHere(command, lifetime_.Guard([work](const cluster::Outcome& outcome) {
    if (outcome.error) return work->done(absl::UnavailableError(outcome.error->text));
    work->done(work->Result());
  }));
}

// ---- Comparing

void SetAsideCopies::Tick() {
  const std::optional<cluster::SiteCut>& cut = context_.site().cut;
  absl::btree_set<cluster::GroupId> incomplete;
  for (const cluster::Shared<cluster::Queue>& copy : cluster::SetAsideIn(context_.state())) {
    const cluster::SetAside& record = *copy->set_aside;
    if (examined_.size() >= kExaminedMax || !HasReachableMajority(*copy, *context_.shard)) continue;
    if (record.messages) {
      CompareWithTaken(copy);
      continue;
    }
    if (cut && incomplete.empty())
      incomplete.insert(cut->incomplete.begin(), cut->incomplete.end());
    const bool waits = record.HasSuccessor() && HasSameSource(record) &&
                       (!cut || incomplete.contains(record.source));
    if (waits || !examined_.insert(copy->group).second) continue;
    const auto work = std::make_shared<Work>(
        Work{copy, {}, [this, id = copy->group](const auto&) { examined_.erase(id); }});
    Call(work, *copy, {.wants_histories = true}, [this, work](standby::CopyAnswer old) {
      work->old = std::move(old);
      Examine(work);
    });
  }
}

// The source may have got messages back since the comparison. Only the record of a take-over shows
// that, and this site forgets it when it becomes a standby again.
void SetAsideCopies::CompareWithTaken(const cluster::Shared<cluster::Queue>& copy) {
  const cluster::Site& site = context_.site();
  const cluster::GroupId id = copy->group;
  if (site.taken.empty() || site.origin != copy->set_aside->origin || !copy->set_aside->shared ||
      compared_with_taken_.contains(id) || !examined_.insert(id).second)
    return;
  const auto done = [this, id](const absl::StatusOr<ReturnResult>& result) {
    examined_.erase(id);
    if (result.ok()) compared_with_taken_.insert(id);
  };
  const auto work = std::make_shared<Work>(Work{copy, {}, done});
  Call(work, *copy, {.wants_histories = true}, [this, work](standby::CopyAnswer old) {
    work->old = std::move(old);
    const cluster::SetAside& record = work->record();
    const auto taken = SharedWithTaken(context_.site(), record.source, work->old.history);
    if (taken > raft::Index(1)) work->shared = SharedIn(work->old, taken);
    work->shared > record.shared ? Record(work) : work->done(ReturnResult());
  });
}

void SetAsideCopies::Examine(const WorkPointer& work) {
  const cluster::SetAside& record = work->record();
  if (work->IsAllLacking()) work->shared = raft::Index();
  const auto* const successor = context_.state().FindQueue(record.vhost, record.name);
  if (!record.IsComparable() || !HasSameSource(record) || successor == nullptr ||
      (*successor)->copy_of != cluster::CopyOf{record.source, record.origin})
    return Record(work);
  Call(work, **successor, {.wants_histories = true}, [this, work](const auto& current) {
    // It has been replaced since the cut.
    if (current.kept == raft::Index()) return work->done(absl::UnavailableError("it is empty"));
    const standby::CopyAnswer& old = work->old;
    work->shared = SharedIn(old, LastShared(old.history, current.history));
    // A site of an earlier version has no proofs, so the switchover must be enough.
    if (old.has_own_state && old.history.empty() && context_.site().source_catalog.empty())
      work->shared = old.own_history.last();
    Record(work);
  });
}

void SetAsideCopies::Record(const WorkPointer& work) {
  const standby::CopyCall count{.salvage = standby::SalvageRequest{.after = work->after()}};
  Call(work, *work->copy, count, [this, work](const standby::CopyAnswer& answer) {
    cluster::SetAside record = work->record();
    record.messages = answer.page->messages;
    record.shared = work->shared;
    context_.logger.Info("standby.copy_compared", {{"vhost", record.vhost},
                                                   {"queue", record.name},
                                                   {"id", work->copy->group.value()},
                                                   {"messages", *record.messages}});
    if (record.messages == 0u && (record.HasSuccessor() || CanCount(work->old)))
      return Submit(work, DeletionOf(*work->copy));
    Submit(work, cluster::PutSetAside{work->copy->group, std::move(record)});
  });
}

// ---- Returning

void SetAsideCopies::Return(cluster::GroupId copy, ReturnOptions options, ReturnedFn done) {
  const cluster::Shared<cluster::Queue>* const found = context_.state().FindQueue(copy);
  if (found == nullptr || !(*found)->set_aside)
    return done(absl::NotFoundError("this site has no such copy that was set aside"));
  const auto work = std::make_shared<Work>(Work{*found, options, std::move(done)});
  Call(work, *work->copy, {.wants_histories = true}, [this, work](standby::CopyAnswer old) {
    work->old = std::move(old);
    const cluster::SetAside& record = work->record();
    if (!CanCount(work->old)) {
      return work->done(absl::FailedPreconditionError(
          "it is an unfinished first copy; to read it, first upgrade all nodes of this site"));
    }
    work->shared = !record.shared && work->IsAllLacking() ? raft::Index() : record.shared;
    if (!work->shared && (record.messages || !record.IsComparable() || !HasSameSource(record)))
      return BeginReturn(work);
    CompareWithSource(work);
  });
}

// The recorded comparison is not enough. There is none while the new copy lacks room. And a newer
// directory may have brought messages back since then, so `shared` can rise. It never falls: if the
// source has gone back further, a later copy has those messages.
void SetAsideCopies::CompareWithSource(const WorkPointer& work) {
  const cluster::SetAside& record = work->record();
  const uint32_t key = EarlierReturns::KeyOf(record);
  for (const cluster::ReturnedLog& log : context_.site().returned) {
    if (log.queue == key) work->compared.push_back(log);
  }
  standby::CompareLogs request{ReturnsIn(work->compared, *work->copy, work->old).ReturnedLogs()};
  request.logs.push_back({record.source, work->old.history});
  if (!HasSameSource(record)) {
    // The new copy was lost after the comparison, and the shared messages with it.
    if (work->after() != raft::Index() && HasTakenNothing(context_.site(), record.source)) {
      work->shared.reset();
      return BeginReturn(work);
    }
    std::vector<standby::LogVerdict> verdicts;
    verdicts.reserve(request.logs.size());
    for (const auto& [source, history] : request.logs)
      verdicts.push_back({SharedWithTaken(context_.site(), source, history)});
    return OnVerdicts(work, verdicts);
  }
  auto on_result = [this, work,
                    count = request.logs.size()](absl::StatusOr<standby::SiteResult> result) {
    if (!result.ok()) return work->done(result.status());
    result->verdicts.resize(count);
    OnVerdicts(work, result->verdicts);
  };
  ask_active_site_(std::move(request), lifetime_.Guard(std::move(on_result)));
}

// The last verdict is that of the copy itself.
void SetAsideCopies::OnVerdicts(const WorkPointer& work,
                                const std::vector<standby::LogVerdict>& verdicts) {
  const std::optional<raft::Index> in_source = verdicts.back().shared;
  if (ReturnsIn(work->compared, *work->copy, work->old).IsAnyBack(verdicts)) {
    work->shared.reset();
  } else if (!work->shared) {
    work->shared = SharedIn(work->old, in_source);
  } else if (in_source > raft::Index(1)) {  // All logs share the first entry.
    work->shared = std::max(work->shared, SharedIn(work->old, in_source));
  }
  BeginReturn(work);
}

// The catalog records the return before its first message. Then this is repeated, because another
// node may have begun to return an overlapping copy.
void SetAsideCopies::BeginReturn(const WorkPointer& work) {
  const EarlierReturns earlier = ReturnsIn(context_.site().returned, *work->copy, work->old);
  work->shared = earlier.Skip(work->shared);
  if (!work->shared && !work->options.accepts_duplicates && !work->options.is_dry_run) {
    return work->done(absl::FailedPreconditionError(
        "Warren cannot know which of its messages the active site has, or has delivered. To return "
        "all of them nevertheless, add --force"));
  }
  if (std::exchange(work->options.only_if_small, false)) return BeginIfSmall(work);
  if (work->options.is_dry_run || work->returned || work->old.has_own_state ||
      context_.state().settings().protocol < replication::kProtocolMirroredQueues)
    return ReturnPage(work, work->after());
  cluster::ReturnedLog& log = work->returned.emplace(earlier.RecordOf(work->after()));
  for (const cluster::Shared<cluster::Queue>& other : cluster::SetAsideIn(context_.state())) {
    const cluster::SetAside& record = *other->set_aside;
    if (record.name == work->record().name && record.vhost == work->record().vhost)
      log.last_copy = std::max(log.last_copy, other->group);
  }
  const auto* const current = context_.state().FindQueue(work->record().vhost, work->record().name);
  if (current != nullptr) log.last_copy = std::max(log.last_copy, (*current)->group);
  auto on_put = [this, work](const cluster::Outcome& outcome) {
    outcome.error ? work->done(absl::UnavailableError(outcome.error->text)) : BeginReturn(work);
  };
  context_.catalog->SubmitHere(cluster::PutSetAside{log.copy, {}, log},
                               lifetime_.Guard(std::move(on_put)));
}

void SetAsideCopies::BeginIfSmall(const WorkPointer& work) {
  const standby::SalvageRequest request{work->after(), kReturnedPageBytes, context_.Now()};
  Call(work, *work->copy, {.salvage = request}, [this, work](const standby::CopyAnswer& answer) {
    uint64_t bytes = 0;
    for (const standby::ReturnedMessage& each : answer.page->first) bytes += each.content.size();
    if (!answer.page->next && bytes <= kReturnedPageBytes) return BeginReturn(work);
    work->done(absl::ResourceExhaustedError("it is too large to return together with others"));
  });
}

void SetAsideCopies::EndReturn(const WorkPointer& work) {
  if (!work->returned) return Submit(work, DeletionOf(*work->copy));
  work->returned->is_complete = true;
  Submit(work, cluster::Batch{{cluster::PutSetAside{work->copy->group, {}, work->returned},
                               DeletionOf(*work->copy)}});
}

void SetAsideCopies::ReturnPage(const WorkPointer& work, raft::Index after) {
  const standby::SalvageRequest request{after, work->options.is_dry_run ? 0 : kReturnedPageBytes,
                                        context_.Now()};
  Call(work, *work->copy, {.salvage = request},
       [this, work](standby::CopyAnswer answer) { OnPage(work, *std::move(answer.page)); });
}

void SetAsideCopies::OnPage(const WorkPointer& work, standby::SalvagePage page) {
  const cluster::SetAside& record = work->record();
  if (!work->messages) work->messages = page.messages;
  if (work->shared == record.shared && record.messages > work->messages) {
    return work->done(absl::DataLossError(
        absl::StrCat("the copy has lost messages with a node: it had ", *record.messages,
                     ", and has ", *work->messages, ". Discard it")));
  }
  if (work->options.is_dry_run) return work->done(work->Result());
  if (page.first.empty()) return EndReturn(work);
  cluster::DeclareQueue declaration = cluster::DeclarationOf(*work->copy);
  declaration.vhost = record.vhost;
  declaration.name = record.name;
  // Without room, the queue does not follow before this copy is gone.
  standby::AppendReturned append{
      .declaration = base::Bytes::Adopt(cluster::EncodeCommand(declaration)),
      .producer = absl::StrCat("return-", absl::Hex(record.since.value()), "-",
                               work->copy->group.value(), "-", work->after().value()),
      .stores_chunks = work->copy->traits().stores_chunks,
      .waits_for_standby = !record.LacksRoom(),
      .messages = std::move(page.first)};
  auto on_result = [this, work,
                    next = page.next](const absl::StatusOr<standby::SiteResult>& result) {
    if (!result.ok()) return work->done(result.status());
    next ? ReturnPage(work, *next) : EndReturn(work);
  };
  ask_active_site_(std::move(append), lifetime_.Guard(std::move(on_result)));
}

}  // namespace warren::broker
