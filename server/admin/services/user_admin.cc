#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/access/password.h"
#include "operations/clients/access.h"
#include "operations/definitions/accounts.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/json.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using cluster::LimitsOf;
using grpc::ServerContext;

template <typename Texts>
std::vector<std::string> WordsOf(const Texts& texts) {
  return {texts.begin(), texts.end()};
}

class UserAdmin final : public api::UserAdmin::Service {
 public:
  explicit UserAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListUsers(ServerContext*, const api::ListUsersRequest*,
                         grpc::ServerWriter<api::User>* writer) override {
    return WriteAll(writer, operations::ListUsers(admin_.context()), [](const auto& user) {
      api::User row;
      row.set_user(user->name);
      for (const std::string& tag : user->tags) row.add_tags(tag);
      return row;
    });
  }

  grpc::Status AddUser(ServerContext* call, const api::AddUserRequest* request,
                       api::Done*) override {
    if (admin_.FindUser(request->user()).ok()) {
      return {grpc::StatusCode::ALREADY_EXISTS,
              absl::StrCat("user '", request->user(), "' already exists")};
    }
    cluster::PutUser put{.name = request->user(), .password = {}, .tags = {}, .limits = {}};
    put.presence = cluster::Presence::kMustBeNew;
    return PutWithPassword(*call, {.event = "user.added", .user = request->user()},
                           request->password(), std::move(put));
  }

  grpc::Status ChangeUser(ServerContext* call, const api::ChangeUserRequest* request,
                          api::Done*) override {
    cluster::PutUser put{.name = request->user(), .password = {}, .tags = {}, .limits = {}};
    put.presence = cluster::Presence::kMustExist;
    if (request->has_tags()) put.tags = WordsOf(request->tags().tags());
    const AuditEntry entry{.event = "user.changed", .user = put.name};
    if (!request->has_password()) return admin_.Change(*call, entry, std::move(put));
    return PutWithPassword(*call, entry, request->password(), std::move(put));
  }

  grpc::Status DeleteUser(ServerContext* call, const api::DeleteUserRequest* request,
                          api::Done*) override {
    return admin_.Change(*call, {.event = "user.deleted", .user = request->user()},
                         cluster::DeleteUser{.name = request->user()});
  }

  grpc::Status AuthenticateUser(ServerContext* call, const api::AuthenticateUserRequest* request,
                                api::Done*) override {
    net::Peer peer;
    peer.address = "127.0.0.1";
    const broker::Login login = admin_.broker().LogIn(
        {.user = request->user(), .secret = base::Secret(request->password())}, peer);
    if (login.principal != nullptr) return grpc::Status::OK;
    admin_.calls().AuditorOf(*call)->Record({.event = "login.refused", .user = request->user()},
                                            absl::UnauthenticatedError(login.why_not));
    return {grpc::StatusCode::UNAUTHENTICATED,
            absl::StrCat("user '", request->user(), "' cannot log in with this password")};
  }

  grpc::Status ExplainAccess(ServerContext*, const api::ExplainAccessRequest* request,
                             grpc::ServerWriter<api::AccessStep>* writer) override {
    const auto steps = operations::ExplainAccess(admin_.context(), *request);
    if (!steps.ok()) return ToGrpc(steps.status());
    return WriteAll(writer, *steps, [](const api::AccessStep& step) { return step; });
  }

  grpc::Status ClearAuthCache(ServerContext* call, const api::ClearAuthCacheRequest*,
                              api::Done*) override {
    return ToGrpc(operations::ClearAuthCache(admin_.For(*call)));
  }

  grpc::Status HashPassword(ServerContext*, const api::HashPasswordRequest* request,
                            api::Password::Hashed* hashed) override {
    const auto hash = admin_.broker().HashPassword(base::Secret(request->password()));
    if (!hash.ok()) return ToGrpc(hash.status());
    hashed->set_base64(cluster::ToBase64(*hash));
    hashed->set_algorithm(std::string(cluster::AlgorithmName(hash->algorithm)));
    return grpc::Status::OK;
  }

  grpc::Status ListUserLimits(ServerContext*, const api::ListUserLimitsRequest* request,
                              grpc::ServerWriter<api::UserLimits>* writer) override {
    auto users = operations::ListUsers(admin_.context());
    if (request->has_user()) {
      if (grpc::Status missing = admin_.FindUser(request->user()); !missing.ok()) return missing;
      std::erase_if(users, [&](const auto& user) { return user->name != request->user(); });
    } else {
      std::erase_if(users, [](const auto& user) { return user->limits == cluster::UserLimits(); });
    }
    return WriteAll(writer, users, [](const auto& user) {
      api::UserLimits row;
      row.set_user(user->name);
      WriteJson(operations::LimitsToJson(user->limits), row.mutable_limits());
      return row;
    });
  }

  grpc::Status SetUserLimits(ServerContext* call, const api::UserLimits* request,
                             api::Done*) override {
    cluster::UserLimits given;
    const absl::Status read = ReadLimits(request->limits(), LimitsOf(&given));
    if (!read.ok()) return ToGrpc(read);
    std::vector<std::string> names;
    for (const Limit& limit : LimitsOf(&given)) {
      if (*limit.value) names.emplace_back(limit.name);
    }
    return names.empty() ? admin_.FindUser(request->user())
                         : ChangeLimits(*call, request->user(), given, std::move(names));
  }

  grpc::Status ClearUserLimits(ServerContext* call, const api::ClearUserLimitsRequest* request,
                               api::Done*) override {
    cluster::UserLimits none;
    std::vector<std::string> names;
    for (const Limit& limit : LimitsOf(&none)) {
      if (request->limit() == "all" || request->limit() == limit.name)
        names.emplace_back(limit.name);
    }
    if (!names.empty()) return ChangeLimits(*call, request->user(), none, std::move(names));
    return {grpc::StatusCode::INVALID_ARGUMENT,
            absl::StrCat("'", request->limit(),
                         "' is not a limit; expected max-connections, max-channels or all")};
  }

 private:
  grpc::Status PutWithPassword(const ServerContext& call, const AuditEntry& entry,
                               const api::Password& password, cluster::PutUser put) const {
    absl::StatusOr<cluster::PasswordHash> hash = operations::HashOf(admin_.context(), password);
    if (!hash.ok()) return ToGrpc(absl::InvalidArgumentError(hash.status().message()));
    put.password = *std::move(hash);
    return admin_.Change(call, entry, std::move(put));
  }

  // The command contains the other limits, too, because nodes of older versions replace all.
  grpc::Status ChangeLimits(const ServerContext& call, const std::string& name,
                            const cluster::UserLimits& wanted,
                            std::vector<std::string> names) const {
    const std::shared_ptr<const broker::Topology> topology = admin_.broker().topology();
    const cluster::User* const user = topology->FindUser(name);
    if (user == nullptr) return admin_.FindUser(name);
    const cluster::UserLimits limits = cluster::WithLimits(user->limits, wanted, names);
    cluster::SetUserLimits set{.user = name, .limits = limits, .only = std::move(names)};
    return admin_.Change(call, {.event = "user.limited", .user = name}, std::move(set));
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeUserAdmin(const AdminContext* admin) {
  return std::make_unique<UserAdmin>(admin);
}

}  // namespace warren::server
