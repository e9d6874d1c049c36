#include <utility>

#include "absl/strings/str_cat.h"

#include "federation/link_data.h"
#include "federation/link_json.h"
#include "federation/provider.h"
#include "operations/status/links.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/link_control.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

class FederationAdmin final : public api::FederationAdmin::Service {
 public:
  explicit FederationAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListFederationLinks(ServerContext* call,
                                   const api::ListFederationLinksRequest* request,
                                   grpc::ServerWriter<api::FederationLink>* writer) override {
    const reports::Report report = operations::ListLinks(admin_.For(*call), federation::kComponent);
    for (const reports::Link& link : report.links()) {
      if (request->only_down() && !federation::IsDown(link.federation().status())) continue;
      if (!writer->Write(link.federation())) break;
    }
    return grpc::Status::OK;
  }

  // The node that runs the link restarts it.
  grpc::Status RestartFederationLink(ServerContext* call, const api::FederationLinkRequest* request,
                                     api::Done*) override {
    const operations::Context context = admin_.For(*call);
    const reports::Report report = operations::ListLinks(context, federation::kComponent);
    for (const reports::Link& link : report.links()) {
      const links::LinkId id = {.component = federation::kComponent,
                                .vhost = link.federation().vhost(),
                                .name = link.name()};
      if (link.federation().id() != request->id()) continue;
      const absl::StatusOr<bool> has_restarted = operations::RestartLink(context, id);
      if (has_restarted.ok() && !*has_restarted) continue;
      return admin_.Done(*call,
                         {.event = "federation.link_restarted", .vhost = id.vhost, .name = id.name},
                         has_restarted.status());
    }
    return {grpc::StatusCode::NOT_FOUND,
            absl::StrCat("there is no federation link '", request->id(), "'")};
  }

  grpc::Status PauseUpstream(ServerContext* call, const api::UpstreamRequest* request,
                             api::Done*) override {
    return Change(*call, "federation.upstream_paused", *request, cluster::kPausedKey, true);
  }
  grpc::Status ResumeUpstream(ServerContext* call, const api::UpstreamRequest* request,
                              api::Done*) override {
    return Change(*call, "federation.upstream_resumed", *request, cluster::kPausedKey, nullptr);
  }
  grpc::Status LimitUpstream(ServerContext* call, const api::LimitUpstreamRequest* request,
                             api::Done*) override {
    return Change(*call, "federation.upstream_limited", *request, cluster::kRateLimitKey,
                  RateLimitJson(request->rate()));
  }

 private:
  template <typename Request>
  grpc::Status Change(const ServerContext& call, base::LogName event, const Request& request,
                      std::string_view key, const boost::json::value& value) const {
    return ChangeLinks(admin_, call,
                       {.event = event, .vhost = request.vhost(), .name = request.name()},
                       {.component = cluster::kUpstreamComponent, .key = key, .value = value});
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeFederationAdmin(const AdminContext* admin) {
  return std::make_unique<FederationAdmin>(admin);
}

}  // namespace warren::server
