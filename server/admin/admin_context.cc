#include "server/admin/admin_context.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/clock.h"
#include "operations/definitions/policy_notes.h"
#include "proto/admin_metadata.h"

namespace warren::server {

grpc::Status ToGrpc(const absl::Status& status) {
  if (status.ok()) return grpc::Status::OK;
  return {static_cast<grpc::StatusCode>(status.code()), std::string(status.message()),
          std::string(status.GetPayload(operations::kAbsentPayload).value_or(absl::Cord()))};
}

operations::Context AdminContext::For(grpc::ServerContext& call) const {
  operations::Context context = context_;
  context.node_timeout = operations::kCommandTimeout;
  // gRPC converts its deadline to the current wall clock of the machine.
  context.time_left = absl::FromChrono(call.deadline()) - base::SystemClock().WallNow();
  context.is_cancelled = [&call] { return call.IsCancelled(); };
  context.note_missing = [&call, named = std::make_shared<operations::MissingNodes>()](
                             const operations::MissingNodes& missing) {
    for (const auto& [key, least] :
         {std::pair(+api::kMissingNodeKey, operations::Absence::kDown),
          std::pair(+api::kSilentNodeKey, operations::Absence::kSilent)}) {
      for (const std::string& node : missing.Names(least)) {
        if (!named->Has(node, least)) call.AddTrailingMetadata(key, node);
      }
    }
    named->Add(missing);
  };
  return context;
}

grpc::Status AdminContext::Change(const grpc::ServerContext& call, const AuditEntry& entry,
                                  cluster::Command command) const {
  return Done(call, entry, broker().Submit(std::move(command), calls_.AuditorOf(call).get()));
}

void AdminContext::AwaitPolicies(grpc::ServerContext& call, std::string_view vhost) const {
  if (const auto warning = broker().AwaitPolicies(vhost)) {
    call.AddTrailingMetadata(api::kWarningKey, *warning);
  }
}

void AdminContext::WarnAbout(grpc::ServerContext& call, const cluster::Policy& policy) const {
  for (const std::string& note : operations::NotesOnPolicy(context_, policy))
    call.AddTrailingMetadata(api::kWarningKey, note);
}

void AdminContext::Announce(const grpc::ServerContext& call, std::string event) const {
  amqp::Table properties = {{"node", facts().name}};
  const std::string user = calls_.AuditorOf(call)->user();
  if (!user.empty()) properties.Set(broker::kActingUserHeader, user);
  broker().PublishEvent({.name = std::move(event), .properties = std::move(properties)});
}

grpc::Status AdminContext::Done(const grpc::ServerContext& call, const AuditEntry& entry,
                                const absl::Status& status) const {
  const std::shared_ptr<broker::Auditor> auditor = calls_.AuditorOf(call);
  if (!auditor->is_handled()) auditor->Record(entry, broker::WithoutMessage(status));
  if (status.code() == absl::StatusCode::kNotFound) {
    const grpc::Status user = entry.user.empty() ? grpc::Status::OK : FindUser(entry.user);
    if (!user.ok()) return user;
    const grpc::Status vhost = entry.vhost.empty() ? grpc::Status::OK : FindVhost(entry.vhost);
    if (!vhost.ok()) return vhost;
  }
  if (!status.ok()) return ToGrpc(status);
  const bool is_local = absl::StartsWith(call.peer(), "unix:");
  base::Logger log = platform_.log.With({{"by", is_local ? "this machine" : call.peer()}});
  if (!entry.user.empty()) log = log.With({{"user", entry.user}});
  if (!entry.vhost.empty()) log = log.With({{"vhost", entry.vhost}});
  if (!entry.name.empty()) log = log.With({{"name", entry.name}});
  log.Info(entry.event);
  return grpc::Status::OK;
}

grpc::Status AdminContext::DoneRepeatedly(const grpc::ServerContext& call, const AuditEntry& entry,
                                          const absl::Status& status) const {
  const std::shared_ptr<broker::Auditor> auditor = calls_.AuditorOf(call);
  if (status.ok()) {
    std::vector<std::string> key = {auditor->user(), std::string(entry.event.text()), entry.vhost,
                                    entry.name};
    if (!entry.details.empty()) key.push_back(entry.details.front().second);
    const auto now = std::chrono::steady_clock::now();
    const std::lock_guard lock(repeated_mutex_);
    if (now >= repeated_until_) {
      repeated_.clear();
      repeated_until_ = now + std::chrono::minutes(10);
    }
    if (!repeated_.insert(std::move(key)).second) {
      auditor->RecordNothing();
      return grpc::Status::OK;
    }
  }
  return Done(call, entry, status);
}

}  // namespace warren::server
