// Keys: users, logins and permissions.
#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kAccess[] = "Users and authentication";

void AddMechanismKeys(Keys* keys) {
  Key mechanisms =
      CustomKey({"auth_mechanisms.$n", kAccess,
                 "Enabled authentication mechanisms in order of preference, one per key. EXTERNAL "
                 "takes the user name from the client's certificate. ANONYMOUS accepts clients "
                 "without credentials; RabbitMQ enables it by default, Warren does not."},
                "one of PLAIN, AMQPLAIN, EXTERNAL, ANONYMOUS",
                [](const KeyNames&, std::string_view value, Config* config) {
                  constexpr std::array<std::string_view, 4> kKnown = {"PLAIN", "AMQPLAIN",
                                                                      "EXTERNAL", "ANONYMOUS"};
                  if (std::find(kKnown.begin(), kKnown.end(), value) == kKnown.end()) return false;
                  config->access.mechanisms.emplace_back(value);
                  return true;
                });
  mechanisms.begin = [](Config* config) { config->access.mechanisms.clear(); };
  mechanisms.default_text = "PLAIN and AMQPLAIN";
  keys->push_back(std::move(mechanisms));
  keys->push_back(TextKey({"anonymous_login_user", kAccess, "User that ANONYMOUS logs in as."},
                          Place{&Config::access, &AccessSettings::anonymous_user}));
  keys->push_back(SecretKey({"anonymous_login_pass", kAccess, "Password of anonymous_login_user."},
                            Place{&Config::access, &AccessSettings::anonymous_password}));
  keys->push_back(CustomKey(
      {"loopback_users.$user", kAccess, "true: the user can only connect from this machine."},
      "true or false", [](const KeyNames& names, std::string_view value, Config* config) {
        const auto flag = ParseFlag(value);
        if (flag.has_value()) config->access.loopback_users[names[0]] = *flag;
        return flag.has_value();
      }));
  keys->back().default_text = "loopback_users.guest = true";
  keys->push_back(CustomKey(
      {"loopback_users", kAccess, "none: all users can connect from any address."}, "none",
      [](const KeyNames&, std::string_view value, Config* config) {
        config->access.loopback_enabled = value != "none";
        return value == "none";
      },
      [](const Config& config) -> std::string {
        return config.access.loopback_enabled ? "" : "none";
      }));
  keys->push_back(ChoiceKey<Place<AccessSettings, std::string>, std::string>(
      {"password_hashing_module", kAccess, "Hash function for passwords of new users."},
      Place{&Config::access, &AccessSettings::password_hashing},
      {{"sha256", "sha256"},
       {"sha512", "sha512"},
       {"rabbit_password_hashing_sha256", "sha256"},
       {"rabbit_password_hashing_sha512", "sha512"}}));
}

void AddPasswordKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::access, field}; };
  keys->push_back(ChoiceKey<decltype(place(&AccessSettings::password_check)), PasswordCheck>(
      {"credential_validator.validation_backend", kAccess,
       "How to check the passwords that operators set."},
      place(&AccessSettings::password_check),
      {{"rabbit_credential_validator_accept_everything", PasswordCheck::kNone},
       {"rabbit_credential_validator_min_password_length", PasswordCheck::kLength},
       {"rabbit_credential_validator_password_regexp", PasswordCheck::kPattern}}));
  keys->push_back(NumberKey({"credential_validator.min_length", kAccess,
                             "Minimum length of a password in bytes, for "
                             "rabbit_credential_validator_min_password_length."},
                            place(&AccessSettings::password_bytes_min), {.max = 1024}));
  keys->push_back(TextKey({"credential_validator.regexp", kAccess,
                           "Pattern that a password must match, for "
                           "rabbit_credential_validator_password_regexp."},
                          place(&AccessSettings::password_pattern), "a regular expression"));
}

void AddDefaultUserKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::access, field}; };
  Key user = TextKey({"default_user", kAccess,
                      "Administrator to create when the node starts and no user exists, neither in "
                      "its data nor in load_definitions. RabbitMQ creates guest/guest; Warren "
                      "creates no user unless warrend runs with --dev."},
                     place(&AccessSettings::default_user), "a user's name");
  user.default_text = "guest if default_pass is set, otherwise none";
  keys->push_back(std::move(user));
  keys->push_back(SecretKey({"default_pass", kAccess, "Password of the default user."},
                            place(&AccessSettings::default_password)));
  keys->push_back(TextKey({"default_vhost", kAccess,
                           "Virtual host to create with the default user, who gets permissions "
                           "there. Clients of AMQP 1.0 use it unless they name another."},
                          place(&AccessSettings::default_vhost)));
  constexpr char kRegex[] = "a regular expression";
  keys->push_back(TextKey({"default_permissions.configure", kAccess,
                           "Names that the default user may declare and delete."},
                          place(&AccessSettings::default_configure), kRegex));
  keys->push_back(
      TextKey({"default_permissions.write", kAccess, "Names that the default user may write to."},
              place(&AccessSettings::default_write), kRegex));
  keys->push_back(
      TextKey({"default_permissions.read", kAccess, "Names that the default user may read from."},
              place(&AccessSettings::default_read), kRegex));
  Key tags =
      CustomKey({"default_user_tags.$tag", kAccess, "Tags of the default user."}, "true or false",
                [](const KeyNames& names, std::string_view value, Config* config) {
                  const auto flag = ParseFlag(value);
                  if (flag.has_value()) config->access.default_tags[names[0]] = *flag;
                  return flag.has_value();
                });
  tags.default_text = "default_user_tags.administrator = true";
  keys->push_back(std::move(tags));
}

Key NamedUserKey(KeyDescription description, std::string expects, std::string NamedUser::*field) {
  return CustomKey(std::move(description), std::move(expects),
                   [field](const KeyNames& names, std::string_view value, Config* config) {
                     config->access.users[names[0]].*field = std::string(value);
                     return true;
                   });
}

void AddNamedUserKeys(Keys* keys) {
  constexpr char kRegex[] = "a regular expression";
  Key password =
      CustomKey({"default_users.$name.password", kAccess,
                 "Password of an additional user. The user is created together with the first "
                 "virtual host that it has permissions in, and not changed afterwards."},
                "a text", [](const KeyNames& names, std::string_view value, Config* config) {
                  config->access.users[names[0]].password = base::Secret(std::string(value));
                  return true;
                });
  password.is_secret = true;
  keys->push_back(std::move(password));
  keys->push_back(NamedUserKey({"default_users.$name.vhost_pattern", kAccess,
                                "Virtual hosts in which the user gets permissions."},
                               kRegex, &NamedUser::vhost_pattern));
  keys->push_back(NamedUserKey(
      {"default_users.$name.configure", kAccess, "Names that the user may declare and delete."},
      kRegex, &NamedUser::configure));
  keys->push_back(
      NamedUserKey({"default_users.$name.write", kAccess, "Names that the user may write to."},
                   kRegex, &NamedUser::write));
  keys->push_back(
      NamedUserKey({"default_users.$name.read", kAccess, "Names that the user may read from."},
                   kRegex, &NamedUser::read));
  keys->push_back(CustomKey(
      {"default_users.$name.tags", kAccess, "Tags of the user."}, "words separated by commas",
      [](const KeyNames& names, std::string_view value, Config* config) {
        const absl::string_view text(value.data(), value.size());
        std::vector<std::string> tags = absl::StrSplit(text, ',', absl::SkipWhitespace());
        for (std::string& tag : tags) absl::StripAsciiWhitespace(&tag);
        config->access.users[names[0]].tags = std::move(tags);
        return true;
      }));
}

}  // namespace

void AddAccessKeys(Keys* keys) {
  AddMechanismKeys(keys);
  AddPasswordKeys(keys);
  AddDefaultUserKeys(keys);
  AddNamedUserKeys(keys);
}

}  // namespace warren::server
