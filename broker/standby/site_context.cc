#include "broker/standby/site_context.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"

#include "replication/protocol/versions.h"

namespace warren::broker {
namespace {

struct CopyRequest {
  using DoneFn = base::Callback<void(absl::StatusOr<standby::CopyAnswer>)>;

  replication::Shard* shard = nullptr;
  cluster::GroupId group;
  std::vector<cluster::NodeId> members;
  replication::MachineCall call;
  absl::Duration timeout;

  void Send(DoneFn done) const {
    auto on_reply = [done = std::move(done)](const replication::Reply& reply) mutable {
      const auto* const answer = std::get_if<replication::MachineAnswer>(&reply.answer);
      if (answer != nullptr) return done(standby::Decode<standby::CopyAnswer>(answer->bytes));
      const bool is_error = reply.code != absl::StatusCode::kOk;
      done(absl::Status(is_error ? reply.code : absl::StatusCode::kInternal, reply.text));
    };
    shard->Ask(group, members, call, timeout, std::move(on_reply));
  }

  // The group becomes a copy only once in an epoch, so not again after its take-over.
  void MakeCopyAndSend(const cluster::KeptQueue& kept, DoneFn done) const {
    auto on_reply = [*this, done = std::move(done)](const replication::Reply& reply) mutable {
      if (reply.code == absl::StatusCode::kOk) return Send(std::move(done));
      done(absl::UnavailableError("the queue has not become a copy: " + reply.text));
    };
    shard->Ask(group, members,
               replication::BecomeCopy{kept.epoch, base::Bytes::Copy(kept.succession)}, timeout,
               std::move(on_reply));
  }
};

}  // namespace

raft::LogTime SiteContext::Now() const { return shard->EstimatedTime(); }

standby::Round SiteContext::RecordedRound() const {
  const std::optional<cluster::SiteCut>& cut = site().cut;
  return cut ? standby::Round{standby::Generation(cut->generation), cut->round} : standby::Round();
}

bool SiteContext::LacksOtherQueue(cluster::GroupId queue) const {
  const std::optional<cluster::SiteCut>& cut = site().cut;
  return cut && state().settings().protocol >= replication::kProtocolMirroredQueues &&
         std::ranges::any_of(cut->incomplete, [queue](auto other) { return other != queue; });
}

void SiteContext::Put(cluster::Site next, base::Callback<void(absl::Status)> done) const {
  next.version = site().version + 1;
  next.returned.clear();  // The catalog ignores it.
  catalog->SubmitHere(
      cluster::PutSite{std::move(next)},
      [done = std::move(done)](const cluster::Outcome& outcome) mutable {
        done(outcome.error ? absl::AbortedError(outcome.error->text) : absl::OkStatus());
      });
}

void SiteContext::Call(const cluster::Queue& copy, const standby::CopyCall& call,
                       absl::Duration timeout,
                       base::Callback<void(absl::StatusOr<standby::CopyAnswer>)> done) const {
  CopyRequest request{shard,
                      copy.group,
                      copy.members,
                      {standby::Encode(call).Flatten()},
                      timeout * shard->timeout_factor()};
  if (!copy.kept) return request.Send(std::move(done));
  request.Send([request, kept = *copy.kept,
                done = std::move(done)](absl::StatusOr<standby::CopyAnswer> answer) mutable {
    if (!absl::IsInvalidArgument(answer.status())) return done(std::move(answer));
    request.MakeCopyAndSend(kept, std::move(done));
  });
}

std::string NameOfQueue(const cluster::Queue& queue) {
  return absl::StrCat("queue '", queue.name, "' in vhost '", queue.vhost, "'");
}

}  // namespace warren::broker
