#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "operations/definitions/accounts.h"
#include "operations/definitions/quotas.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/json.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using cluster::LimitsOf;
using grpc::ServerContext;

cluster::PutVhost ToCommand(const api::PutVhostRequest& request) {
  cluster::PutVhost put;
  put.name = request.name();
  if (request.has_description()) put.description = request.description();
  if (request.has_tags()) {
    put.tags.emplace(request.tags().tags().begin(), request.tags().tags().end());
  }
  if (request.has_default_queue_type()) put.default_queue_type = request.default_queue_type();
  if (request.has_tracing()) put.tracing = request.tracing();
  if (request.has_protected_from_deletion()) {
    put.protected_from_deletion = request.protected_from_deletion();
  }
  return put;
}

api::VhostQuotaUse ToQuotaRow(const std::string& vhost, const broker::QuotaUse& use) {
  api::VhostQuotaUse row;
  row.set_vhost(vhost);
  row.set_quota(std::string(use.name));
  if (use.used) row.set_used(*use.used);
  if (use.limit) row.set_limit(*use.limit);
  if (const std::optional<double> fill = use.KnownFill()) row.set_percent(100 * *fill);
  row.set_is_default(use.is_default);
  return row;
}

class VhostAdmin final : public api::VhostAdmin::Service {
 public:
  explicit VhostAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListVhosts(ServerContext*, const api::ListVhostsRequest*,
                          grpc::ServerWriter<api::Vhost>* writer) override {
    return WriteAll(writer, Vhosts(), [this](const auto& vhost) {
      api::Vhost row;
      row.set_name(vhost->name);
      row.set_description(vhost->description);
      for (const std::string& tag : vhost->tags) row.add_tags(tag);
      row.set_default_queue_type(operations::DefaultQueueType(admin_.context(), *vhost));
      row.set_tracing(vhost->tracing);
      row.set_protected_from_deletion(vhost->protected_from_deletion);
      return row;
    });
  }

  grpc::Status AddVhost(ServerContext* call, const api::PutVhostRequest* request,
                        api::Done*) override {
    return admin_.Change(*call, {.event = "vhost.added", .vhost = request->name()},
                         ToCommand(*request));
  }
  grpc::Status ChangeVhost(ServerContext* call, const api::PutVhostRequest* request,
                           api::Done*) override {
    cluster::PutVhost put = ToCommand(*request);
    put.must_exist = true;
    return admin_.Change(*call, {.event = "vhost.changed", .vhost = request->name()},
                         std::move(put));
  }
  grpc::Status DeleteVhost(ServerContext* call, const api::DeleteVhostRequest* request,
                           api::Done*) override {
    return admin_.Change(*call, {.event = "vhost.deleted", .vhost = request->name()},
                         cluster::DeleteVhost{.name = request->name()});
  }

  grpc::Status ListVhostLimits(ServerContext*, const api::ListVhostLimitsRequest* request,
                               grpc::ServerWriter<api::VhostLimits>* writer) override {
    auto vhosts = Vhosts();
    if (request->has_vhost()) {
      if (grpc::Status missing = admin_.FindVhost(request->vhost()); !missing.ok()) return missing;
      std::erase_if(vhosts, [&](const auto& vhost) { return vhost->name != request->vhost(); });
    }
    std::erase_if(vhosts,
                  [](const auto& vhost) { return vhost->limits == cluster::VhostLimits(); });
    return WriteAll(writer, vhosts, [](const auto& vhost) {
      api::VhostLimits row;
      row.set_vhost(vhost->name);
      WriteJson(operations::LimitsToJson(vhost->limits), row.mutable_limits());
      return row;
    });
  }

  grpc::Status ListVhostQuotas(ServerContext*, const api::ListVhostLimitsRequest* request,
                               grpc::ServerWriter<api::VhostQuotaUse>* writer) override {
    std::optional<std::string> only;
    if (request->has_vhost()) {
      if (grpc::Status missing = admin_.FindVhost(request->vhost()); !missing.ok()) return missing;
      only = request->vhost();
    }
    std::vector<api::VhostQuotaUse> rows;
    for (const operations::VhostUse& each : operations::ListVhostUse(admin_.context(), only)) {
      for (const broker::QuotaUse& use : each.quotas) rows.push_back(ToQuotaRow(each.vhost, use));
    }
    return WriteAll(writer, rows, [](const api::VhostQuotaUse& row) { return row; });
  }

  grpc::Status SetVhostLimits(ServerContext* call, const api::VhostLimits* request,
                              api::Done*) override {
    cluster::SetVhostLimits set{.vhost = request->vhost(), .limits = {}};
    const absl::Status read = ReadLimits(request->limits(), LimitsOf(&set.limits));
    if (!read.ok()) return ToGrpc(read);
    return admin_.Change(*call, {.event = "vhost.limited", .vhost = request->vhost()},
                         std::move(set));
  }

 private:
  std::vector<std::shared_ptr<const cluster::Vhost>> Vhosts() const {
    std::vector<std::shared_ptr<const cluster::Vhost>> vhosts;
    admin_.context().LookAtState([&vhosts](const cluster::State& state) {
      for (const auto& [name, content] : state.vhosts()) vhosts.push_back(content.vhost);
    });
    return vhosts;
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeVhostAdmin(const AdminContext* admin) {
  return std::make_unique<VhostAdmin>(admin);
}

}  // namespace warren::server
