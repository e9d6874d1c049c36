#include "server/config/key_builder.h"

namespace warren::server {

void AddStandbyKeys(Keys* keys) {
  constexpr char kStandby[] = "Standby";
  using Role = StandbySettings::Role;
  const auto place = [](auto field) { return Place{&Config::standby, field}; };
  keys->push_back(CustomKey(
      {"warren.standby.listener", kStandby,
       "Listener for the other site. It is open only while the cluster is paired."},
      "a port, or address:port",
      [](const KeyNames&, std::string_view value, Config* config) {
        const std::optional<net::Endpoint> endpoint = ParseEndpoint(value);
        if (endpoint) config->standby.listener = *endpoint;
        return endpoint.has_value() && endpoint->port != 0;
      },
      [](const Config& config) { return config.standby.listener.ToText(); }));
  keys->push_back(TextKey({"warren.standby.mark_dir", kStandby,
                           "A folder outside the data directory, in which a node of a standby "
                           "keeps a file. A standby that has lost its data then refuses clients. "
                           "By default, the folder of the configuration file."},
                          place(&StandbySettings::mark_dir), "a directory"));
  keys->push_back(ChoiceKey(
      {"warren.standby.first_role", kStandby,
       "Pairs a cluster that has never been paired, like `warrenctl standby allow` or `follow`. "
       "Later roles are stored in the cluster, and these settings have no effect then. A cluster "
       "with queues does not become a standby in this way."},
      place(&StandbySettings::first_role),
      Choices<Role>{
          {"none", Role::kNone}, {"active", Role::kActive}, {"standby", Role::kStandby}}));
  keys->push_back(TextKey({"warren.standby.secret_file", kStandby,
                           "For the first role: a file with the secret of both sites, at least 32 "
                           "random bytes. White space around it is ignored."},
                          place(&StandbySettings::secret_file), "a file"));
  keys->push_back(TextKey({"warren.standby.peers", kStandby,
                           "For the first role: the listeners of the other site's nodes."},
                          place(&StandbySettings::peers), "host:port, separated by commas"));
  keys->push_back(TextKey({"warren.standby.kept_user", kStandby,
                           "For the first role: the user whose password and tags are not copied "
                           "from the other site. By default, the first administrator."},
                          place(&StandbySettings::kept_user), "a user"));
  keys->push_back(DurationKey({"warren.backup.max_age", "Backups",
                               "An older backup is reported as overdue. So is the lack of any "
                               "backup, when the node has run "
                               "for this long. With 0s, the limit is 26h after a single backup and "
                               "10m after `--follow`, and "
                               "a cluster that has never had a backup is not reported."},
                              Place{&Config::backup, &BackupSettings::age_max},
                              {.unit = absl::Seconds(1)}));
}

}  // namespace warren::server
