// StandbyAdmin: the pair of an active cluster and its standby.
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "operations/standby/standby.h"
#include "proto/standby_admin.grpc.pb.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

class StandbyAdmin final : public api::StandbyAdmin::Service {
 public:
  using Call = grpc::ServerContext;
  using Effect = operations::Effect;

  explicit StandbyAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status GetStandby(Call* call, const api::StandbyRequest* request,
                          api::StandbyStatus* reply) override {
    const operations::Host& host = admin_.context().host;
    if (!host.HasStarted()) {
      return ToGrpc(absl::FailedPreconditionError(
          absl::StrCat("the role of this site is not known yet: ", host.WhyNotReady())));
    }
    if (request->is_check()) return Reply(operations::CheckStandby(admin_.For(*call)), reply);
    return Reply(operations::GetStandby(admin_.For(*call)), reply);
  }

  grpc::Status CheckOperable(Call*, const api::StandbyRequest*, api::StandbyReply*) override {
    const std::string why_not = admin_.context().host.WhyNotOperable();
    return why_not.empty() ? grpc::Status::OK : ToGrpc(absl::FailedPreconditionError(why_not));
  }

  grpc::Status AllowStandby(Call* call, const api::PairingRequest* request,
                            api::PairingReply* reply) override {
    const absl::Status status =
        Take(operations::AllowStandby(admin_.For(*call), *request, Effect::kChange), reply);
    if (status.ok()) {
      const uint16_t port = admin_.platform().config->standby.listener.port;
      for (std::string& address : operations::ListOwnAddresses(admin_.For(*call), port))
        reply->add_own_addresses(std::move(address));
    }
    return admin_.Done(*call, {.event = "standby.allowed", .details = DetailsOf(*request)}, status);
  }

  grpc::Status PreviewAllowStandby(Call* call, const api::PairingRequest* request,
                                   api::PairingReply* reply) override {
    return ToGrpc(
        Take(operations::AllowStandby(admin_.For(*call), *request, Effect::kPreview), reply));
  }

  grpc::Status FollowActiveSite(Call* call, const api::PairingRequest* request,
                                api::PairingReply* reply) override {
    const absl::Status status =
        Take(operations::FollowActiveSite(admin_.For(*call), *request, Effect::kChange), reply);
    return admin_.Done(*call, {.event = "standby.followed", .details = DetailsOf(*request)},
                       status);
  }

  grpc::Status PreviewFollowActiveSite(Call* call, const api::PairingRequest* request,
                                       api::PairingReply* reply) override {
    return ToGrpc(
        Take(operations::FollowActiveSite(admin_.For(*call), *request, Effect::kPreview), reply));
  }

  grpc::Status EndPairing(Call* call, const api::StandbyRequest*, api::StandbyReply*) override {
    return admin_.Done(*call, {.event = "standby.stopped"},
                       operations::EndPairing(admin_.For(*call), Effect::kChange));
  }

  grpc::Status PreviewEndPairing(Call* call, const api::StandbyRequest* request,
                                 api::StandbyStatus* reply) override {
    const absl::Status status = operations::EndPairing(admin_.For(*call), Effect::kPreview);
    return status.ok() ? GetStandby(call, request, reply) : ToGrpc(status);
  }

  grpc::Status SwitchOver(Call* call, const api::SwitchOverRequest* request,
                          api::StandbyStatus* reply) override {
    auto result = operations::SwitchOver(
        admin_.For(*call), absl::Milliseconds(request->timeout_milliseconds()), Effect::kChange);
    grpc::Status done = admin_.Done(*call, {.event = "standby.switched_over"}, result.status());
    return done.ok() ? Reply(std::move(result), reply) : done;
  }

  grpc::Status PreviewSwitchOver(Call* call, const api::SwitchOverRequest* request,
                                 api::StandbyStatus* reply) override {
    const absl::Duration timeout = absl::Milliseconds(request->timeout_milliseconds());
    return Reply(operations::SwitchOver(admin_.For(*call), timeout, Effect::kPreview), reply);
  }

  grpc::Status Promote(Call* call, const api::StandbyRequest*,
                       grpc::ServerWriter<api::StandbyStatus>* writer) override {
    const auto write = [writer](const api::StandbyStatus& status) {
      writer->Write(WithJson(status));
    };
    const auto result = operations::Promote(admin_.For(*call), write);
    if (result.ok()) write(*result);
    return admin_.Done(*call, {.event = "standby.promoted"}, result.status());
  }

  grpc::Status PreviewPromote(Call* call, const api::StandbyRequest*,
                              api::StandbyStatus* reply) override {
    return Reply(operations::PreviewPromotion(admin_.For(*call)), reply);
  }

  grpc::Status SplitOff(Call* call, const api::StandbyRequest*,
                        api::StandbyStatus* reply) override {
    auto result = operations::SplitOff(admin_.For(*call), Effect::kChange);
    grpc::Status done = admin_.Done(*call, {.event = "standby.split_off"}, result.status());
    return done.ok() ? Reply(std::move(result), reply) : done;
  }

  grpc::Status PreviewSplitOff(Call* call, const api::StandbyRequest*,
                               api::StandbyStatus* reply) override {
    return Reply(operations::SplitOff(admin_.For(*call), Effect::kPreview), reply);
  }

  grpc::Status PreviewRejoin(Call* call, const api::StandbyRequest*,
                             api::RejoinPlan* reply) override {
    return ToGrpc(Take(operations::PlanRejoin(admin_.For(*call)), reply));
  }

  grpc::Status Rejoin(Call* call, const api::RejoinRequest* request, api::StandbyReply*) override {
    return admin_.Done(*call, {.event = "standby.rejoined"},
                       operations::Rejoin(admin_.For(*call), request->epoch()));
  }

  grpc::Status ReturnCopy(Call* call, const api::SetAsideRequest* request,
                          api::ReturnedCopy* reply) override {
    const absl::Status status =
        Take(operations::ReturnCopy(admin_.For(*call), *request, Effect::kChange), reply);
    return admin_.Done(*call, {.event = "standby.copy_returned", .details = DetailsOf(*request)},
                       status);
  }

  grpc::Status PreviewReturnCopy(Call* call, const api::SetAsideRequest* request,
                                 api::ReturnedCopy* reply) override {
    return ToGrpc(
        Take(operations::ReturnCopy(admin_.For(*call), *request, Effect::kPreview), reply));
  }

  grpc::Status DiscardCopy(Call* call, const api::SetAsideRequest* request,
                           api::StandbyReply*) override {
    return admin_.Done(*call, {.event = "standby.copy_discarded", .details = DetailsOf(*request)},
                       operations::DiscardCopy(admin_.For(*call), request->id()));
  }

 private:
  template <typename Message>
  static absl::Status Take(absl::StatusOr<Message> result, Message* reply) {
    if (!result.ok()) return result.status();
    *reply = *std::move(result);
    return absl::OkStatus();
  }

  static api::StandbyStatus WithJson(api::StandbyStatus status) {
    status.set_json(boost::json::serialize(operations::ToJson(status)));
    return status;
  }

  static grpc::Status Reply(absl::StatusOr<api::StandbyStatus> status, api::StandbyStatus* reply) {
    if (!status.ok()) return ToGrpc(status.status());
    *reply = WithJson(*std::move(status));
    return grpc::Status::OK;
  }

  static decltype(AuditEntry::details) DetailsOf(const api::PairingRequest& request) {
    return {{"peers", absl::StrJoin(request.peers(), ",")},
            {"force", request.force() ? "true" : "false"}};
  }

  static decltype(AuditEntry::details) DetailsOf(const api::SetAsideRequest& request) {
    return {{"id", absl::StrCat(request.id())}, {"force", request.force() ? "true" : "false"}};
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeStandbyAdmin(const AdminContext* admin) {
  return std::make_unique<StandbyAdmin>(admin);
}

}  // namespace warren::server
