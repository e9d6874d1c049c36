#include "federation/rename_marks.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

#include "broker/routing/stable_hash.h"
#include "federation/upstream_objects.h"

namespace warren::federation {
namespace {

using MarkReply = absl::StatusOr<amqp::client::Reply>;

// Each check that finds a second queue causes an error in the upstream's log.
constexpr absl::Duration kMarkPauseMin = absl::Seconds(1);
constexpr absl::Duration kMarkPauseMax = absl::Minutes(1);

}  // namespace

std::string RenameMarks::QueueOf(const std::string& cluster_name) const {
  FederationLink renamed = link_;
  renamed.federation_name = cluster_name;
  return UpstreamQueueName(origin_, renamed);
}

std::array<RenameMarks::Mark, 2> RenameMarks::MarksOf(const std::string& cluster_name) const {
  const std::string exchange = absl::StrFormat(
      "federation: renamed %016x",
      broker::StableHash(absl::StrCat(link_.cluster_id, "\n", QueueOf(cluster_name))));
  const std::string twin = exchange + " 2";
  return {{{cluster_name, exchange, twin}, {cluster_name, twin, exchange}}};
}

void RenameMarks::MarkAsReplaced(const std::string& new_name, Next next) {
  const auto [mark, twin] = MarksOf(link_.federation_name);
  const std::string queue = QueueOf(new_name);
  Bind(mark.exchange, queue, [this, twin, queue, next = std::move(next)]() mutable {
    Bind(twin.exchange, queue, std::move(next));
  });
}

void RenameMarks::Bind(const std::string& mark, const std::string& queue, Next next) {
  auto finish = [this, mark, next = std::move(next)](const MarkReply& reply) mutable {
    if (reply.ok()) return next();
    run_->log().Warning("link.rename_not_marked", {{"why", reply.status().ToString()}});
    commands_.DeleteUnusedExchange(mark,
                                   [next = std::move(next)](const MarkReply&) mutable { next(); });
  };
  amqp::client::ExchangeSpec spec(mark, "fanout");
  spec.internal = true;
  spec.auto_delete = true;
  spec.arguments = {{"x-internal-purpose", "federation"}};
  commands_.DeclareExchange(std::move(spec), [this, mark, queue, finish = std::move(finish)](
                                                 const MarkReply& reply) mutable {
    if (!reply.ok()) return finish(reply);
    commands_.Bind(amqp::client::BindingSpec(mark, queue, ""), std::move(finish));
  });
}

void RenameMarks::Check(const Renames& renames, Next next) {
  renames_ = renames;
  if (link_.upstream.keeps_resources) return next();  // Its old queues stay on purpose.
  std::vector<std::string> names = renames.retired;
  for (const std::string& name : renames.retiring) {
    if (!std::ranges::contains(names, name)) names.push_back(name);
  }
  names.push_back(link_.federation_name);
  std::vector<Mark> marks;
  for (const std::string& name : names) marks.append_range(MarksOf(name));
  CheckMarks(std::move(marks), "", std::move(next));
}

void RenameMarks::CheckMarks(std::vector<Mark> marks, std::string found, Next next) {
  if (marks.empty()) {
    Report(std::move(found));
    return next();
  }
  const Mark mark = std::move(marks.back());
  marks.pop_back();
  CheckMark(mark, [this, mark, marks = std::move(marks), found = std::move(found),
                   next = std::move(next)](bool has_second) mutable {
    CheckMarks(std::move(marks), has_second ? mark.exchange : found, std::move(next));
  });
}

// Only a retirement creates the first mark of a name, because another cluster may still have it.
void RenameMarks::CheckMark(const Mark& mark, LinkChannels::Found found) {
  auto check = [this, mark, found = std::move(found)](const MarkReply& reply) mutable {
    const std::string queue = QueueOf(link_.federation_name);
    const bool binds = mark.cluster_name != link_.federation_name &&
                       (reply.ok() || std::ranges::contains(renames_->retired, mark.cluster_name));
    auto finish = [this, mark, queue, binds, found = std::move(found)](bool has_second) mutable {
      if (!binds) return found(has_second);
      Bind(mark.exchange, queue,
           [has_second, found = std::move(found)]() mutable { found(has_second); });
    };
    if (!reply.ok()) return finish(false);
    auto search = [this, mark, finish = std::move(finish)]() mutable {
      std::vector<std::string> known = renames_->retiring;
      known.push_back(link_.federation_name);
      FindSecondQueue(mark.exchange, std::move(known), std::move(finish));
    };
    if (!binds) return search();
    Bind(mark.partner, queue, std::move(search));
  };
  commands_.FindExchange(mark.exchange, std::move(check));
}

// A user who may not use the mark gets ACCESS_REFUSED, and could not have bound a queue either.
void RenameMarks::FindSecondQueue(const std::string& mark, std::vector<std::string> names,
                                  LinkChannels::Found found) {
  if (names.empty()) {
    return commands_.DeleteUnusedExchange(
        mark, [found = std::move(found)](const MarkReply& deleted) mutable {
          found(absl::IsFailedPrecondition(deleted.status()));
        });
  }
  const amqp::client::BindingSpec binding(mark, QueueOf(names.back()), "");
  names.pop_back();
  commands_.Unbind(binding, [this, mark, names = std::move(names),
                             found = std::move(found)](const MarkReply& reply) mutable {
    if (!reply.ok() && !absl::IsNotFound(reply.status())) return found(false);
    FindSecondQueue(mark, std::move(names), std::move(found));
  });
}

void RenameMarks::Report(std::string mark) {
  if (reported_.empty() && !mark.empty())
    run_->log().Warning("link.second_queue", {{"exchange", mark}});
  pause_ = reported_.empty() ? kMarkPauseMin : std::min(2 * pause_, kMarkPauseMax);
  check_at_ = run_->Now() + pause_;
  reported_ = std::move(mark);
}

void RenameMarks::Refresh(const Renames& renames) {
  if (!renames_ || commands_.is_busy()) return;
  if (renames != renames_ || (!reported_.empty() && run_->Now() >= check_at_))
    Check(renames, [] {});
}

std::string RenameMarks::Problem() const {
  if (reported_.empty()) return "";
  return absl::StrCat(
      "a second upstream queue collects messages under another name of this cluster: has a restore "
      "or a failover undone a rename? The upstream exchange '",
      reported_,
      "' is bound to that queue. If the queue has no consumer, set the global parameter "
      "internal_federation_name to that other name. Otherwise a clone uses it; see "
      "docs/federation.md");
}

}  // namespace warren::federation
