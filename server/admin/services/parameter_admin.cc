#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/parameters/component.h"
#include "cluster/parameters/json_text.h"
#include "cluster/parameters/migration.h"
#include "operations/definitions/accounts.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

absl::StatusOr<boost::json::value> ParseValue(const std::string& text) {
  absl::StatusOr<boost::json::value> value = cluster::ParseJson(text, cluster::kObjectLimits);
  if (value.ok()) return value;
  return absl::InvalidArgumentError(
      absl::StrCat("the value is not JSON: ", value.status().message()));
}

class ParameterAdmin final : public api::ParameterAdmin::Service {
 public:
  explicit ParameterAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListParameters(ServerContext*, const api::ListParametersRequest* request,
                              grpc::ServerWriter<api::Parameter>* writer) override {
    std::vector<std::shared_ptr<const cluster::Parameter>> parameters;
    grpc::Status found = ToGrpc(
        admin_.context().LookAtVhost(request->vhost(), [&](const cluster::VhostContent& content) {
          for (const auto& [key, parameter] : content.parameters) parameters.push_back(parameter);
          const boost::json::object limits = operations::LimitsToJson(content.vhost->limits);
          if (limits.empty()) return;
          parameters.push_back(std::make_shared<const cluster::Parameter>(
              cluster::Parameter{.vhost = request->vhost(),
                                 .component = "vhost-limits",
                                 .name = "limits",
                                 .value_json = boost::json::serialize(limits)}));
        }));
    if (!found.ok()) return found;
    return WriteAll(writer, parameters, [request](const auto& parameter) {
      api::Parameter row;
      row.set_vhost(parameter->vhost);
      row.set_component(parameter->component);
      row.set_name(parameter->name);
      const bool hides = request->hide_secrets() || (cluster::BelongsToMigration(parameter->name) &&
                                                     !request->for_migration());
      row.mutable_value()->set_text(hides ? boost::json::serialize(cluster::WithoutUriSecretsIn(
                                                cluster::ParseStoredJson(parameter->value_json)))
                                          : parameter->value_json);
      return row;
    });
  }

  grpc::Status SetParameter(ServerContext* call, const api::Parameter* request,
                            api::Done*) override {
    const absl::StatusOr<boost::json::value> value = ParseValue(request->value().text());
    if (!value.ok()) return ToGrpc(value.status());
    const cluster::ParameterCheck check =
        cluster::CheckNewParameter(request->vhost(), request->component(), request->name(), *value);
    if (!check.ok()) {
      return {grpc::StatusCode::INVALID_ARGUMENT,
              absl::StrCat("Validation failed\n\n", check.ToText())};
    }
    return admin_.Change(*call,
                         {.event = "parameter.set",
                          .vhost = request->vhost(),
                          .name = absl::StrCat(request->component(), "/", request->name())},
                         cluster::PutParameter{{.vhost = request->vhost(),
                                                .component = request->component(),
                                                .name = request->name(),
                                                .value_json = request->value().text()}});
  }

  grpc::Status ClearParameter(ServerContext* call, const api::ClearParameterRequest* request,
                              api::Done*) override {
    return admin_.Change(
        *call,
        {.event = "parameter.cleared",
         .vhost = request->vhost(),
         .name = absl::StrCat(request->component(), "/", request->name())},
        cluster::DeleteParameter{
            .vhost = request->vhost(), .component = request->component(), .name = request->name()});
  }

  grpc::Status ListGlobalParameters(ServerContext*, const api::ListGlobalParametersRequest*,
                                    grpc::ServerWriter<api::GlobalParameter>* writer) override {
    std::vector<std::shared_ptr<const cluster::GlobalParameter>> parameters;
    admin_.context().LookAtState([&parameters](const cluster::State& state) {
      for (const auto& [name, parameter] : state.global_parameters()) {
        parameters.push_back(parameter);
      }
    });
    return WriteAll(writer, parameters, [](const auto& parameter) {
      api::GlobalParameter row;
      row.set_name(parameter->name);
      row.mutable_value()->set_text(parameter->value_json);
      return row;
    });
  }

  grpc::Status SetGlobalParameter(ServerContext* call, const api::GlobalParameter* request,
                                  api::Done*) override {
    const absl::StatusOr<boost::json::value> value = ParseValue(request->value().text());
    if (!value.ok()) return ToGrpc(value.status());
    const AuditEntry entry{.event = "parameter.global_set", .name = request->name()};
    const cluster::PutGlobalParameter command{
        {.name = request->name(), .value_json = request->value().text()}};
    if (!entry.name.starts_with("warren-migration-stream "))
      return admin_.Change(*call, entry, command);
    // `migrate follow` stores its position there.
    broker::Auditor silent(nullptr, {.user = admin_.calls().AuditorOf(*call)->user()});
    return admin_.DoneRepeatedly(*call, entry, admin_.broker().Submit(command, &silent));
  }

  grpc::Status ClearGlobalParameter(ServerContext* call,
                                    const api::ClearGlobalParameterRequest* request,
                                    api::Done*) override {
    return admin_.Change(*call, {.event = "parameter.global_cleared", .name = request->name()},
                         cluster::DeleteGlobalParameter{.name = request->name()});
  }

 private:
  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeParameterAdmin(const AdminContext* admin) {
  return std::make_unique<ParameterAdmin>(admin);
}

}  // namespace warren::server
