#include "broker/sites/site_context.h"

#include <variant>

#include "absl/strings/str_cat.h"

namespace warren::broker {

raft::LogTime SiteContext::Now() const { return shard->EstimatedTime(); }

standby::Round SiteContext::RecordedRound() const {
  const std::optional<cluster::SiteCut>& cut = site().cut;
  return cut ? standby::Round{standby::Generation(cut->generation), cut->round} : standby::Round();
}

void SiteContext::Put(cluster::Site next, base::Callback<void(absl::Status)> done) const {
  next.version = site().version + 1;
  catalog->SubmitHere(
      cluster::PutSite{std::move(next)},
      [done = std::move(done)](const cluster::Outcome& outcome) mutable {
        done(outcome.error ? absl::AbortedError(outcome.error->text) : absl::OkStatus());
      });
}

void SiteContext::Call(const cluster::Queue& copy, const standby::CopyCall& call,
                       absl::Duration timeout,
                       base::Callback<void(absl::StatusOr<standby::CopyAnswer>)> done) const {
  shard->Ask(copy.group, copy.members, replication::MachineCall{standby::Encode(call).Flatten()},
             timeout * shard->timeout_factor(),
             [done = std::move(done)](const replication::Reply& reply) mutable {
               const auto* const answer = std::get_if<replication::MachineAnswer>(&reply.answer);
               if (answer != nullptr)
                 return done(standby::Decode<standby::CopyAnswer>(answer->bytes));
               const bool is_error = reply.code != absl::StatusCode::kOk;
               done(absl::Status(is_error ? reply.code : absl::StatusCode::kInternal, reply.text));
             });
}

std::string NameOfQueue(const cluster::Queue& queue) {
  return absl::StrCat("queue '", queue.name, "' in vhost '", queue.vhost, "'");
}

}  // namespace warren::broker
