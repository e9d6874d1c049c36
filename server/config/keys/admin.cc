// Keys: remote access to the admin API.
#include "server/config/key_builder.h"

namespace warren::server {

void AddAdminKeys(Keys* keys) {
  constexpr char kAdmin[] = "Administration";
  const auto place = [](auto field) { return Place{&Config::admin, field}; };
  Key listener = CustomKey(
      {"warren.admin.listener", kAdmin,
       "Listener for warrenctl on other machines, with mutual TLS; the usual port is 25673. On the "
       "same machine warrenctl uses the socket admin.sock in the data directory."},
      "a port, or address:port",
      [](const KeyNames&, std::string_view value, Config* config) {
        config->admin.remote = ParseEndpoint(value);
        return config->admin.remote.has_value();
      },
      [](const Config& config) {
        return config.admin.remote ? config.admin.remote->ToText() : std::string();
      });
  listener.default_text = "none";
  keys->push_back(std::move(listener));
  keys->push_back(TextKey(
      {"warren.admin.cacertfile", kAdmin,
       "CA certificate to verify administrators with (PEM). Every certificate issued by this CA "
       "gives full control of the node: use a CA that issues no other certificates."},
      place(&AdminSettings::ca_file), "a file"));
  keys->push_back(TextKey({"warren.admin.certfile", kAdmin,
                           "Server certificate of this listener with its chain (PEM)."},
                          place(&AdminSettings::certificate_file), "a file"));
  keys->push_back(TextKey({"warren.admin.keyfile", kAdmin, "Private key of the certificate (PEM)."},
                          place(&AdminSettings::key_file), "a file"));
}

}  // namespace warren::server
