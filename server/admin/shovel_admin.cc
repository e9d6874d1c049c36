#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

#include "proto/admin.grpc.pb.h"
#include "server/admin/link_control.h"
#include "server/admin/services.h"
#include "shovel/shovel_logic.h"
#include "shovel/shovel_status.h"
#include "shovel/shovels.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

const char* BlockedStatus(links::LinkFlow flow) {
  switch (flow) {
    case links::LinkFlow::kFree:
      return "running";
    case links::LinkFlow::kStalled:
      return "flow";
    case links::LinkFlow::kBlocked:
      return "blocked";
  }
  return "";
}

api::Shovel ToRow(const links::LinkStatus& status, const std::string& node) {
  const auto& data = static_cast<const shovel::ShovelData&>(*status.data);
  const cluster::ShovelEnd& source = data.keys.source;
  const cluster::ShovelEnd& destination = data.keys.destination;
  api::Shovel row;
  row.set_name(status.id.name);
  row.set_vhost(status.id.vhost);
  row.set_type(data.type);
  row.set_state(std::string(shovel::StateOf(status)));
  row.set_last_changed(shovel::TimeText(status.since));
  row.set_source(status.source_uri);
  row.set_source_protocol(source.protocol);
  row.set_source_queue(source.queue.value_or(""));
  row.set_source_exchange(source.exchange.value_or(""));
  row.set_source_exchange_key(source.exchange_key.value_or(""));
  row.set_destination(status.destination_uri);
  row.set_destination_protocol(destination.protocol);
  row.set_destination_queue(destination.queue.value_or(""));
  row.set_destination_exchange(destination.exchange.value_or(""));
  row.set_destination_exchange_key(destination.exchange_key.value_or(""));
  const boost::json::value* refusal = status.details.if_contains("reason");
  if (refusal == nullptr && status.last_error.empty())
    refusal = status.details.if_contains("warning");
  row.set_termination_reason(refusal != nullptr && refusal->is_string()
                                 ? std::string(refusal->get_string().c_str())
                                 : status.last_error);
  if (status.state == links::LinkState::kRunning)
    row.set_blocked_status(BlockedStatus(status.flow));
  const auto number = [&status](const char* name) -> std::optional<uint64_t> {
    const boost::json::value* const value = status.details.if_contains(name);
    if (value == nullptr || !value->is_uint64()) return std::nullopt;
    return value->get_uint64();
  };
  if (const auto remaining = number("remaining")) row.set_remaining(*remaining);
  if (const auto unacked = number("remaining_unacked")) row.set_remaining_unacked(*unacked);
  row.set_pending(status.held_messages);
  row.set_forwarded(status.counters.forwarded);
  if (status.backlog) row.set_source_messages(*status.backlog);
  if (status.last_message) row.set_last_message(shovel::TimeText(*status.last_message));
  row.set_failures(status.failures);
  row.set_rate(status.rate);
  if (status.lag) row.set_lag_seconds(absl::ToDoubleSeconds(*status.lag));
  if (data.keys.workers > 1) row.set_worker(status.id.worker + 1);
  if (data.keys.rate_limit > 0) row.set_rate_limit(data.keys.rate_limit);
  row.set_node(node);
  return row;
}

class ShovelAdmin final : public api::ShovelAdmin::Service {
 public:
  explicit ShovelAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListShovels(ServerContext* call, const api::ListShovelsRequest* request,
                           grpc::ServerWriter<api::Shovel>* writer) override {
    std::vector<api::Shovel> rows;
    if (links::LinkSupervisor* const links = admin_.platform().links()) {
      const absl::StatusOr<std::vector<links::LinkStatus>> own = links->List();
      if (!own.ok()) return ToGrpc(own.status());
      for (const links::LinkStatus& status : *own) {
        if (status.id.component != shovel::kComponent) continue;
        rows.push_back(ToRow(status, admin_.facts().name));
      }
    }
    for (api::Shovel& row :
         admin_.RowsOfOthers<api::Shovel>(*call, "ShovelAdmin/ListShovels", *request)) {
      rows.push_back(std::move(row));
    }
    if (!AdminContext::IsRelayed(*call)) AddStarting(&rows);
    return WriteAll(writer, rows, [](const api::Shovel& row) { return row; });
  }

  // The nodes that run the shovel restart it. If none does, it is about to start. A static shovel
  // has no virtual host, and only the called node restarts it.
  grpc::Status RestartShovel(ServerContext* call, const api::ShovelRequest* request,
                             api::Done*) override {
    links::LinkSupervisor* const links = admin_.platform().links();
    const bool is_dynamic = FindDefinition(*request) != nullptr;
    const links::LinkId id = {.component = shovel::kComponent,
                              .vhost = is_dynamic ? request->vhost() : "",
                              .name = request->name()};
    const bool is_here = links != nullptr && links->Restart(id).ok();
    if (!is_here && !is_dynamic) return NoShovel(*request);
    if (is_dynamic) {
      admin_.AskOthers(*call, "ShovelAdmin/RestartShovel", *request,
                       [](const PeerAdminClients::Answer&) { return true; });
    }
    return admin_.Done(
        *call, {.event = "shovel.restarted", .vhost = request->vhost(), .name = request->name()},
        absl::OkStatus());
  }

  grpc::Status DeleteShovel(ServerContext* call, const api::ShovelRequest* request,
                            api::Done*) override {
    const std::shared_ptr<const cluster::Parameter> definition = FindDefinition(*request);
    if (definition == nullptr) return NoShovel(*request);
    const auto keys = cluster::ParseShovel(*definition);
    if (keys.ok() && keys->is_internal && !request->force()) {
      const std::string& owner = keys->internal_owner;
      return {grpc::StatusCode::FAILED_PRECONDITION,
              absl::StrCat("shovel '", request->name(), "' in vhost '", request->vhost(),
                           "' is internal", owner.empty() ? "" : ", owned by ", owner,
                           ". Use --force to delete it.")};
    }
    return admin_.Change(
        *call, {.event = "shovel.deleted", .vhost = request->vhost(), .name = request->name()},
        cluster::DeleteParameter{
            .vhost = request->vhost(), .component = shovel::kComponent, .name = request->name()});
  }

  grpc::Status PauseShovel(ServerContext* call, const api::ShovelRequest* request,
                           api::Done*) override {
    return Change(*call, "shovel.paused", *request, cluster::kPausedKey, true);
  }
  grpc::Status ResumeShovel(ServerContext* call, const api::ShovelRequest* request,
                            api::Done*) override {
    return Change(*call, "shovel.resumed", *request, cluster::kPausedKey, nullptr);
  }
  grpc::Status LimitShovel(ServerContext* call, const api::LimitShovelRequest* request,
                           api::Done*) override {
    return Change(*call, "shovel.limited", *request, cluster::kRateLimitKey,
                  RateLimitJson(request->rate()));
  }

 private:
  template <typename Request>
  grpc::Status Change(const ServerContext& call, base::LogName event, const Request& request,
                      std::string_view key, const boost::json::value& value) const {
    return ChangeLinks(admin_, call,
                       {.event = event, .vhost = request.vhost(), .name = request.name()},
                       {.component = shovel::kComponent, .key = key, .value = value});
  }

  static grpc::Status NoShovel(const api::ShovelRequest& request) {
    return {grpc::StatusCode::NOT_FOUND,
            absl::StrCat("no shovel '", request.name(), "' in vhost '", request.vhost(), "'")};
  }

  std::shared_ptr<const cluster::Parameter> FindDefinition(
      const api::ShovelRequest& request) const {
    const std::shared_ptr<const broker::Topology> topology = admin_.broker().topology();
    const broker::VhostView* const vhost = topology->FindVhost(request.vhost());
    if (vhost == nullptr) return nullptr;
    return {topology, vhost->FindParameter(shovel::kComponent, request.name())};
  }

  // Definitions that no node runs at the moment.
  void AddStarting(std::vector<api::Shovel>* rows) const {
    std::set<std::pair<std::string, std::string>> running;
    for (const api::Shovel& row : *rows) running.emplace(row.vhost(), row.name());
    const std::shared_ptr<const broker::Topology> topology = admin_.broker().topology();
    topology->ForEachVhost([&](const broker::VhostView& vhost) {
      vhost.ForEachParameter(shovel::kComponent, [&](const cluster::Parameter& definition) {
        if (running.contains({definition.vhost, definition.name})) return;
        api::Shovel& row = rows->emplace_back();
        row.set_name(definition.name);
        row.set_vhost(definition.vhost);
        row.set_type(shovel::kDynamic);
        row.set_state("starting");
      });
    });
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeShovelAdmin(const AdminContext* admin) {
  return std::make_unique<ShovelAdmin>(admin);
}

}  // namespace warren::server
