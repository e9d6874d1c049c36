#include <utility>

#include "absl/strings/str_cat.h"

#include "operations/status/links.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/link_control.h"
#include "server/admin/services.h"
#include "shovel/shovel_logic.h"
#include "shovel/shovels.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

class ShovelAdmin final : public api::ShovelAdmin::Service {
 public:
  explicit ShovelAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListShovels(ServerContext* call, const api::ListShovelsRequest*,
                           grpc::ServerWriter<api::Shovel>* writer) override {
    return WriteAll(writer, operations::ListLinks(admin_.For(*call), shovel::kComponent).links(),
                    [](const reports::Link& link) { return link.shovel(); });
  }

  // The nodes that run the shovel restart it. If none does, it is about to start. A static shovel
  // has no virtual host, and only the called node restarts it.
  grpc::Status RestartShovel(ServerContext* call, const api::ShovelRequest* request,
                             api::Done*) override {
    const bool is_dynamic =
        operations::FindShovel(admin_.context(), request->vhost(), request->name()) != nullptr;
    const links::LinkId id = {.component = shovel::kComponent,
                              .vhost = is_dynamic ? request->vhost() : "",
                              .name = request->name()};
    const absl::StatusOr<bool> has_restarted =
        operations::RestartLink(admin_.For(*call), id, is_dynamic ? "" : admin_.facts().name);
    if (has_restarted.ok() && !*has_restarted && !is_dynamic) return NoShovel(*request);
    return admin_.Done(
        *call, {.event = "shovel.restarted", .vhost = request->vhost(), .name = request->name()},
        has_restarted.status());
  }

  grpc::Status DeleteShovel(ServerContext* call, const api::ShovelRequest* request,
                            api::Done*) override {
    const std::shared_ptr<const cluster::Parameter> definition =
        operations::FindShovel(admin_.context(), request->vhost(), request->name());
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
    if (admin_.platform().config->shovels.by_name.contains(request.name()) &&
        operations::FindShovel(admin_.context(), request.vhost(), request.name()) == nullptr) {
      return {grpc::StatusCode::FAILED_PRECONDITION,
              absl::StrCat("shovel '", request.name(),
                           "' is static; change it in the configuration file. After `standby "
                           "split`, clear the global parameter internal_static_shovels_paused")};
    }
    return ChangeLinks(admin_, call,
                       {.event = event, .vhost = request.vhost(), .name = request.name()},
                       {.component = shovel::kComponent, .key = key, .value = value});
  }

  static grpc::Status NoShovel(const api::ShovelRequest& request) {
    return {grpc::StatusCode::NOT_FOUND,
            absl::StrCat("no shovel '", request.name(), "' in vhost '", request.vhost(), "'")};
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeShovelAdmin(const AdminContext* admin) {
  return std::make_unique<ShovelAdmin>(admin);
}

}  // namespace warren::server
