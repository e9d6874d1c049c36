#include <utility>

#include "absl/strings/str_cat.h"

#include "federation/link_data.h"
#include "federation/link_json.h"
#include "federation/provider.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/link_control.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

api::FederationLink ToLinkRow(const links::LinkStatus& status, const std::string& node) {
  const auto& link = static_cast<const federation::FederationLink&>(*status.data);
  api::FederationLink row;
  row.set_id(federation::ShortId(status.id));
  row.set_vhost(link.vhost);
  if (link.kind == federation::Kind::kExchange) {
    row.set_type("exchange");
    row.set_exchange(link.object);
    row.set_upstream_exchange(link.upstream.object);
  } else {
    row.set_type("queue");
    row.set_queue(link.object);
    row.set_upstream_queue(link.upstream.object);
  }
  row.set_upstream(link.upstream.name);
  row.set_uri(status.source_uri);
  row.set_status(std::string(federation::StateOf(status)));
  row.set_last_changed(federation::TimeText(status.since));
  row.set_error(status.last_error);
  row.set_forwarded(status.counters.forwarded);
  if (status.backlog) row.set_upstream_messages(*status.backlog);
  row.set_failures(status.failures);
  row.set_rate(status.rate);
  if (status.lag) row.set_lag_seconds(absl::ToDoubleSeconds(*status.lag));
  row.set_node(node);
  return row;
}

class FederationAdmin final : public api::FederationAdmin::Service {
 public:
  explicit FederationAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListFederationLinks(ServerContext* call,
                                   const api::ListFederationLinksRequest* request,
                                   grpc::ServerWriter<api::FederationLink>* writer) override {
    std::vector<api::FederationLink> rows;
    const auto own = LinksOf(admin_.platform().links());
    if (!own.ok()) return ToGrpc(own.status());
    for (const links::LinkStatus& status : *own) {
      if (request->only_down() && !federation::IsDown(federation::StateOf(status))) continue;
      rows.push_back(ToLinkRow(status, admin_.facts().name));
    }
    for (api::FederationLink& row : admin_.RowsOfOthers<api::FederationLink>(
             *call, "FederationAdmin/ListFederationLinks", *request)) {
      rows.push_back(std::move(row));
    }
    return WriteAll(writer, rows, [](const api::FederationLink& row) { return row; });
  }

  // The node that runs the link restarts it.
  grpc::Status RestartFederationLink(ServerContext* call, const api::FederationLinkRequest* request,
                                     api::Done*) override {
    links::LinkSupervisor* const supervisor = admin_.platform().links();
    const auto own = LinksOf(supervisor);
    if (!own.ok()) return ToGrpc(own.status());
    for (const links::LinkStatus& status : *own) {
      if (federation::ShortId(status.id) != request->id()) continue;
      return admin_.Done(
          *call,
          {.event = "federation.link_restarted", .vhost = status.id.vhost, .name = status.id.name},
          supervisor->Restart(status.id));
    }
    grpc::Status found(grpc::StatusCode::NOT_FOUND,
                       absl::StrCat("there is no federation link '", request->id(), "'"));
    admin_.AskOthers(*call, "FederationAdmin/RestartFederationLink", *request,
                     [&found](const PeerAdminClients::Answer& answer) {
                       if (answer.status.ok()) found = grpc::Status::OK;
                       return !answer.status.ok();
                     });
    return found;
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

  static absl::StatusOr<std::vector<links::LinkStatus>> LinksOf(links::LinkSupervisor* supervisor) {
    if (supervisor == nullptr) return std::vector<links::LinkStatus>();
    absl::StatusOr<std::vector<links::LinkStatus>> own = supervisor->List();
    if (!own.ok()) return own;
    std::erase_if(*own,
                  [](const auto& each) { return each.id.component != federation::kComponent; });
    return own;
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeFederationAdmin(const AdminContext* admin) {
  return std::make_unique<FederationAdmin>(admin);
}

}  // namespace warren::server
