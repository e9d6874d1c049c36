// The settings of the OAuth 2 backend, and of logins to the web UI through a provider.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "base/secret.h"
#include "net/client_tls.h"

namespace warren::auth::oauth {

using Parameters = std::map<std::string, std::string>;

// The URLs of a provider. Empty: the one in its discovery document.
struct Endpoints {
  std::string jwks = {};
  std::string token = {};
  std::string authorization = {};
  std::string end_session = {};

  friend bool operator==(const Endpoints&, const Endpoints&) = default;
};

// A server that issues tokens.
struct ProviderSettings {
  std::string issuer = {};  // Empty: no discovery, and `iss` is not checked.
  std::string discovery_path = "/.well-known/openid-configuration";
  Parameters discovery_parameters = {};
  Endpoints endpoints = {};
  net::ClientTls tls = {};
  std::map<std::string, std::string> key_files = {};  // By key id.
  std::string default_key = {};                       // The key id for tokens without one.
  std::vector<std::string> algorithms = {};           // Empty: all that fit the key.

  friend bool operator==(const ProviderSettings&, const ProviderSettings&) = default;
};

struct ScopeAlias {
  std::string alias = {};
  std::string scopes = {};  // Separated by spaces.
};

// A name under which tokens address the broker, with the rules for these tokens. Members that are
// empty or nullopt have the value of Settings::server.
struct ServerSettings {
  std::string id = {};
  std::string provider = {};                       // Empty: Settings::provider.
  std::optional<std::string> scope_prefix = {};    // Default: the id and a dot.
  std::string scope_claims = {};                   // Paths of further claims, separated by spaces.
  std::map<std::string, ScopeAlias> aliases = {};  // By their name in the configuration.
  std::vector<std::string> name_claims = {};       // Default: sub, client_id.
  std::string type = {};                           // Of rich requests. Empty: they are ignored.
  std::optional<bool> has_regex_scopes = {};       // Default: false.
  std::optional<bool> verifies_audience = {};      // Default: true.
  std::optional<bool> requires_expiry = {};        // Default: true.
  bool has_own_provider = false;                   // Set by ResolveServers().
};

// How the web UI gets a token for one resource server. Members that are empty or nullopt have the
// value of BrowserSettings::common.
struct ClientSettings {
  std::string server = {};  // The id of the resource server. Empty: the name in the configuration.
  std::string label = {};
  std::optional<bool> is_disabled = {};
  std::optional<bool> begins_at_provider = {};  // The provider's portal posts a token.
  std::string client_id = {};
  base::Secret client_secret = {};
  std::string scopes = {};        // Default: "openid profile".
  std::string provider_url = {};  // Replaces the issuer.
  std::string metadata_url = {};  // Replaces the URL of the discovery document.
  Parameters authorization_parameters = {};
  Parameters token_parameters = {};
};

struct BrowserSettings {
  bool is_enabled = false;
  bool hides_password_form = true;
  ClientSettings common = {};
  std::map<std::string, ClientSettings> clients = {};  // By their name in the configuration.
};

struct Settings {
  ServerSettings server = {};                          // Is a resource server if it has an id.
  std::map<std::string, ServerSettings> servers = {};  // By name, which is the default of the id.
  ProviderSettings provider = {};
  std::map<std::string, ProviderSettings> providers = {};  // By name.
  BrowserSettings browser = {};

  bool verifies_issuer = true;
  bool verifies_not_before = true;
  absl::Duration request_timeout = absl::Seconds(5);  // For each request to a provider.
  absl::Duration key_refresh_interval = absl::Minutes(10);
  // The time between two downloads if a token has an unknown key id, or if a download has failed.
  absl::Duration key_retry_interval = absl::Seconds(10);
};

}  // namespace warren::auth::oauth
