#include "cli/building.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using admin::v1::ListPermissionsRequest;
using Permissions = admin::v1::PermissionAdmin::Stub;

constexpr Argument kGrantee{"user", "the user's name"};
constexpr Argument kMayWrite{"write", "regular expression: names that the user may write to"};
constexpr Argument kMayRead{"read", "regular expression: names that the user may read from"};
constexpr Argument kMayPublish{"write", "regular expression: routing keys for publishing"};
constexpr Argument kMayBind{"read", "regular expression: routing keys for bindings"};

void InThatVhost(const Call& call, ListPermissionsRequest* request) {
  request->set_vhost(call.vhost());
}

absl::Status SetPermissionsEverywhere(Call& call) {
  std::vector<std::string> vhosts;
  WARREN_RETURN_IF_ERROR(call.node().Read(
      &admin::v1::VhostAdmin::Stub::ListVhosts, admin::v1::ListVhostsRequest(),
      [&vhosts](const admin::v1::Vhost& vhost) { vhosts.push_back(vhost.name()); }));
  admin::v1::Permission permission;
  WARREN_RETURN_IF_ERROR(call.Fill(&permission));
  admin::v1::Done done;
  for (const std::string& vhost : vhosts) {
    permission.set_vhost(vhost);
    WARREN_RETURN_IF_ERROR(call.node().Ask(&Permissions::SetPermission, permission, &done));
  }
  call.PrintResult(done);
  return absl::OkStatus();
}

}  // namespace

CommandGroup PermissionCommands() {
  const Argument may_configure = {"configure",
                                  "regular expression: names that the user may declare and delete"};
  return {
      "Permissions",
      {
          Lists({.name = "list_permissions",
                 .help = "List user permissions in a virtual host.",
                 .columns = {"user", "configure", "write", "read"}},
                &Permissions::ListPermissions, InThatVhost),
          Lists({.name = "list_user_permissions",
                 .help = "List the permissions of a user in all virtual hosts.",
                 .arguments = {kGrantee},
                 .columns = {"vhost", "configure", "write", "read"}},
                &Permissions::ListPermissions),
          Changes({.name = "set_permissions",
                   .help = "Grant a user access to a virtual host with these permissions.",
                   .arguments = {kGrantee, may_configure, kMayWrite, kMayRead},
                   .done = "permissions of user '{user}' in virtual host '{vhost}' are set"},
                  &Permissions::SetPermission),
          {.name = "set_permissions_globally",
           .help = "Grant a user access to all existing virtual hosts with these permissions.",
           .arguments = {kGrantee, may_configure, kMayWrite, kMayRead},
           .done = "permissions of user '{user}' in all virtual hosts are set",
           .run = SetPermissionsEverywhere},
          Changes({.name = "clear_permissions",
                   .help = "Revoke a user's access to a virtual host.",
                   .arguments = {kGrantee},
                   .done = "user '{user}' has no permissions in virtual host '{vhost}'",
                   .is_harmful = true},
                  &Permissions::ClearPermission),
          Lists({.name = "list_topic_permissions",
                 .help = "List topic permissions in a virtual host.",
                 .columns = {"user", "exchange", "write", "read"}},
                &Permissions::ListTopicPermissions, InThatVhost),
          Lists({.name = "list_user_topic_permissions",
                 .help = "List the topic permissions of a user in all virtual hosts.",
                 .arguments = {kGrantee},
                 .columns = {"vhost", "exchange", "write", "read"}},
                &Permissions::ListTopicPermissions),
          Changes(
              {.name = "set_topic_permissions",
               .help = "Restrict the routing keys that a user may use with a topic exchange.",
               .arguments = {kGrantee, {"exchange", "name of the exchange"}, kMayPublish, kMayBind},
               .done = "topic permissions of user '{user}' on exchange '{exchange}' are set"},
              &Permissions::SetTopicPermission),
          Changes({.name = "clear_topic_permissions",
                   .help = "Delete topic permissions of a user, which allows all routing keys.",
                   .arguments = {kGrantee,
                                 {"exchange", "name of the exchange; default: all exchanges",
                                  Count::kOptional}},
                   .done = "topic permissions of user '{user}' were deleted",
                   .is_harmful = true},
                  &Permissions::ClearTopicPermission),
      }};
}

}  // namespace warren::cli
