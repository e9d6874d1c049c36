#include <utility>

#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

api::Permission ToRow(const cluster::Permission& permission) {
  api::Permission row;
  row.set_user(permission.user);
  row.set_vhost(permission.vhost);
  row.set_configure(permission.configure);
  row.set_write(permission.write);
  row.set_read(permission.read);
  return row;
}

api::TopicPermission ToRow(const cluster::TopicPermission& permission) {
  api::TopicPermission row;
  row.set_user(permission.user);
  row.set_vhost(permission.vhost);
  row.set_exchange(permission.exchange);
  row.set_write(permission.write);
  row.set_read(permission.read);
  return row;
}

class PermissionAdmin final : public api::PermissionAdmin::Service {
 public:
  explicit PermissionAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListPermissions(ServerContext*, const api::ListPermissionsRequest* request,
                               grpc::ServerWriter<api::Permission>* writer) override {
    return List(*request, writer, &cluster::VhostContent::permissions);
  }
  grpc::Status ListTopicPermissions(ServerContext*, const api::ListPermissionsRequest* request,
                                    grpc::ServerWriter<api::TopicPermission>* writer) override {
    return List(*request, writer, &cluster::VhostContent::topics);
  }

  grpc::Status SetPermission(ServerContext* call, const api::Permission* request,
                             api::Done*) override {
    return admin_.Change(
        *call, {.event = "permission.set", .user = request->user(), .vhost = request->vhost()},
        cluster::PutPermission{{.user = request->user(),
                                .vhost = request->vhost(),
                                .configure = request->configure(),
                                .write = request->write(),
                                .read = request->read()}});
  }
  grpc::Status ClearPermission(ServerContext* call, const api::ClearPermissionRequest* request,
                               api::Done*) override {
    return admin_.Change(
        *call, {.event = "permission.cleared", .user = request->user(), .vhost = request->vhost()},
        cluster::ClearPermission{.user = request->user(), .vhost = request->vhost()});
  }

  grpc::Status SetTopicPermission(ServerContext* call, const api::TopicPermission* request,
                                  api::Done*) override {
    return admin_.Change(*call,
                         {.event = "permission.topic_set",
                          .user = request->user(),
                          .vhost = request->vhost(),
                          .name = request->exchange()},
                         cluster::PutTopicPermission{{.user = request->user(),
                                                      .vhost = request->vhost(),
                                                      .exchange = request->exchange(),
                                                      .write = request->write(),
                                                      .read = request->read()}});
  }
  grpc::Status ClearTopicPermission(ServerContext* call,
                                    const api::ClearTopicPermissionRequest* request,
                                    api::Done*) override {
    cluster::ClearTopicPermission clear{
        .user = request->user(), .vhost = request->vhost(), .exchange = {}};
    if (request->has_exchange()) clear.exchange = request->exchange();
    return admin_.Change(*call,
                         {.event = "permission.topic_cleared",
                          .user = request->user(),
                          .vhost = request->vhost(),
                          .name = request->exchange()},
                         std::move(clear));
  }

 private:
  // `all` is the member of VhostContent that contains the permissions.
  template <typename Row, typename Map>
  grpc::Status List(const api::ListPermissionsRequest& request, grpc::ServerWriter<Row>* writer,
                    const Map cluster::VhostContent::*all) const {
    if (request.has_vhost()) {
      if (grpc::Status missing = admin_.FindVhost(request.vhost()); !missing.ok()) return missing;
    }
    if (request.has_user()) {
      if (grpc::Status missing = admin_.FindUser(request.user()); !missing.ok()) return missing;
    }
    std::vector<typename Map::mapped_type> found;
    admin_.context().LookAtState([&](const cluster::State& state) {
      for (const auto& [name, content] : state.vhosts()) {
        if (request.has_vhost() && request.vhost() != name) continue;
        for (const auto& [key, permission] : content.*all) found.push_back(permission);
      }
    });
    if (request.has_user()) {
      std::erase_if(found, [&](const auto& each) { return each->user != request.user(); });
    }
    return WriteAll(writer, found, [](const auto& permission) { return ToRow(*permission); });
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakePermissionAdmin(const AdminContext* admin) {
  return std::make_unique<PermissionAdmin>(admin);
}

}  // namespace warren::server
