#include <iostream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "cli/building.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using admin::v1::AddUserRequest;
using admin::v1::AuthenticateUserRequest;
using admin::v1::ChangeUserRequest;
using Users = admin::v1::UserAdmin::Stub;

constexpr Argument kUser{"user", "the user's name"};
constexpr Argument kPassword{"password", "default: read from the standard input", Count::kOptional};
constexpr Option kHashed{"pre-hashed-password", "",
                         "the password is given as its salted hash: the output of hash_password"};

template <typename Request>
void PutPassword(const Call& call, Request* request) {
  if (call.Has(kHashed.name)) {
    request->mutable_password()->mutable_hashed()->set_base64(call.password().Reveal());
  } else {
    request->mutable_password()->set_clear(call.password().Reveal());
  }
}

// Returns the command with a step before it that reads the password.
Command WithPassword(Command command) {
  command.run = [run = std::move(command.run)](Call& call) -> absl::Status {
    WARREN_RETURN_IF_ERROR(call.ReadPassword());
    return run(call);
  };
  return command;
}

absl::Status ShowHash(Call& call) {
  admin::v1::HashPasswordRequest request;
  request.set_password(call.password().Reveal());
  admin::v1::Password::Hashed hash;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Users::HashPassword, request, &hash));
  const std::string wanted = absl::StrReplaceAll(call.Get("hashing-algorithm"), {{"-", ""}});
  if (!absl::EndsWithIgnoreCase(hash.algorithm(), wanted)) {
    return absl::FailedPreconditionError(absl::StrCat("the node uses ", hash.algorithm(),
                                                      "; password_hashing_module selects another"));
  }
  call.output().Write(absl::StrCat(hash.base64(), "\n"));
  return absl::OkStatus();
}

std::vector<Command> AccountCommands() {
  return {
      Lists({.name = "list_users", .help = "List users and their tags."}, &Users::ListUsers),
      WithPassword(
          Changes({.name = "add_user",
                   .help = "Create a user without permissions. A user with the password \"\" can "
                           "only log in with a certificate.",
                   .arguments = {kUser, kPassword},
                   .options = {kHashed},
                   .done = "user '{user}' was created; grant permissions with set_permissions"},
                  &Users::AddUser, PutPassword<AddUserRequest>)),
      WithPassword({.name = "hash_password",
                    .help = "Show the salted hash of a password, for add_user "
                            "--pre-hashed-password and for definitions files.",
                    .arguments = {kPassword},
                    .options = {{"hashing-algorithm", "name",
                                 "fail unless the node uses this algorithm: sha256 or sha512"}},
                    .run = ShowHash}),
      Changes({.name = "delete_user",
               .help = "Delete a user and its permissions, and close its connections.",
               .arguments = {kUser},
               .done = "user '{user}' was deleted",
               .is_harmful = true},
              &Users::DeleteUser),
      WithPassword(Changes({.name = "change_password",
                            .help = "Change a user's password.",
                            .arguments = {kUser, kPassword},
                            .options = {kHashed},
                            .done = "the password of user '{user}' was changed"},
                           &Users::ChangeUser, PutPassword<ChangeUserRequest>)),
      Changes({.name = "clear_password",
               .help = "Delete a user's password, which disables password login.",
               .arguments = {kUser},
               .done = "the password of user '{user}' was deleted",
               .is_harmful = true},
              &Users::ChangeUser,
              [](const Call&, ChangeUserRequest* request) { request->mutable_password(); }),
      WithPassword(Changes({.name = "authenticate_user",
                            .help = "Check a user name and password.",
                            .arguments = {kUser, kPassword},
                            .done = "the password of user '{user}' is correct"},
                           &Users::AuthenticateUser,
                           [](const Call& call, AuthenticateUserRequest* request) {
                             request->set_password(call.password().Reveal());
                           })),
      Changes({.name = "set_user_tags",
               .help = "Replace the tags of a user. The tag \"administrator\" grants full access "
                       "to the management API.",
               .arguments = {kUser, {"tags", "new tags; none: delete all tags", Count::kAny}},
               .done = "tags of user '{user}' are set"},
              &Users::ChangeUser),
  };
}

std::vector<Command> BackendCommands() {
  Command explain = Lists(
      {.name = "explain_access",
       .help = "Show what each authentication backend answers about a user, why, and how fast.",
       .arguments = {kUser},
       .options = {{"queue", "name", "also ask for the rights to this queue"},
                   {"exchange", "name", "also ask for the rights to this exchange"},
                   {"key", "key", "also ask for this routing key of the exchange"},
                   {"client-id", "id", "ask for an MQTT client with this id"},
                   {"right", "right", "ask only for configure, write or read"},
                   {"password", "text",
                    "log in with this password; -: read it from the standard input. Without it, "
                    "the user is only looked up"},
                   {"token", "text", "the same for a token"},
                   {"http", "", "ask the backends of the HTTP API"}}},
      &Users::ExplainAccess, [](const Call& call, admin::v1::ExplainAccessRequest* request) {
        if (call.Has("token")) request->set_password(call.Get("token"));
        if (request->password() == "-") {
          request->clear_password();
          std::getline(std::cin, *request->mutable_password());
        }
      });
  return {std::move(explain),
          Changes({.name = "clear_auth_backend_cache",
                   .help = "Clear the cache of the authentication backends on all nodes. Connected "
                           "clients ask again for their permissions.",
                   .done = "the caches are cleared"},
                  &Users::ClearAuthCache)};
}

Command ListUserLimits() {
  Command command =
      Lists({.name = "list_user_limits",
             .help = "List the limits of users.",
             .options = {{"user", "name", "show only this user's limits, as a JSON object"},
                         {"global", "", "the limits of all users; the default"}},
             .if_none = "no user has limits"},
            &Users::ListUserLimits);
  command.run = [rows = std::move(command.run)](Call& call) -> absl::Status {
    if (!call.Has("user") || !call.output().WritesText()) return rows(call);
    admin::v1::ListUserLimitsRequest request;
    request.set_user(call.Get("user"));
    return ShowLimits(call, &Users::ListUserLimits, request);
  };
  return command;
}

std::vector<Command> LimitCommands() {
  return {
      ListUserLimits(),
      Changes({.name = "set_user_limits",
               .help = "Set limits on a user's connections and channels. Limits that are not given "
                       "stay unchanged.",
               .arguments = {kUser,
                             {"limits",
                              "{\"max-connections\": 10, \"max-channels\": 100}; a negative number "
                              "removes the limit"}},
               .done = "limits of user '{user}' are set"},
              &Users::SetUserLimits),
      Changes({.name = "clear_user_limits",
               .help = "Delete limits of a user.",
               .arguments = {kUser, {"limit", "max-connections, max-channels or all"}},
               .done = "limit '{limit}' of user '{user}' was deleted",
               .is_harmful = true},
              &Users::ClearUserLimits),
  };
}

}  // namespace

CommandGroup UserCommands() {
  CommandGroup group{"Users", AccountCommands()};
  for (Command& command : BackendCommands()) group.commands.push_back(std::move(command));
  for (Command& command : LimitCommands()) group.commands.push_back(std::move(command));
  return group;
}

}  // namespace warren::cli
