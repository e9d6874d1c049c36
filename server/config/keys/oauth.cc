// Keys: the OAuth 2 backend, and logins to the web UI through a provider.
#include <functional>
#include <string>
#include <utility>

#include "server/config/key_builder.h"

namespace warren::server {
namespace {

namespace oauth = auth::oauth;

constexpr char kOauth[] = "OAuth 2";

// Adds keys that exist once for all servers or providers, and once for each of them.
template <typename Part>
struct OauthKeys {
  Keys* keys = nullptr;
  std::string prefix = {};
  std::function<Part&(const KeyNames&, Config*)> place = nullptr;

  // `set` gets the part, the word of the last wildcard, and the value.
  template <typename Set>
  Key& Add(const char* name, const char* help, const char* expects, Set set) const {
    return keys->emplace_back(CustomKey(
        {prefix + name, kOauth, help}, expects,
        [of = place, set](const KeyNames& names, std::string_view value, Config* config) {
          return set(of(names, config), names.empty() ? "" : names.back(), std::string(value));
        }));
  }
  using Word = const std::string&;
  template <typename Field>
  Key& Text(const char* name, const char* help, Field Part::*field) const {
    return Add(name, help, "a text", [field](Part& part, Word, Word value) {
      part.*field = Field(value);
      return true;
    });
  }
  template <typename Field>
  void Url(const char* name, const char* help, Field field) const {
    Add(name, help, "a URL that begins with https://", [field](Part& part, Word, Word value) {
      return (std::invoke(field, part) = value).starts_with("https://");
    });
  }
  Key& Flag(const char* name, const char* help, std::optional<bool> Part::*field) const {
    return Add(name, help, "true or false", [field](Part& part, Word, Word value) {
      return (part.*field = ParseFlag(value)).has_value();
    });
  }
  void Map(const char* name, const char* help, oauth::Parameters Part::*field) const {
    Add(name, help, "a text", [field](Part& part, Word word, Word value) {
      (part.*field)[word] = value;
      return true;
    });
  }
  Key& List(const char* name, const char* help, std::vector<std::string> Part::*field) const {
    return Add(name, help, "a name", [field](Part& part, Word, Word value) {
      return !(part.*field).emplace_back(value).empty();
    });
  }
};

void AddResourceServerKeys(const OauthKeys<oauth::ServerSettings>& add) {
  using Server = oauth::ServerSettings;
  using Word = const std::string&;
  add.Text("scope_prefix", "Only scopes with this prefix count. '': no prefix.",
           &Server::scope_prefix)
      .default_text = "the id and a dot";
  add.Text("additional_scopes_key",
           "Further claims with scopes, separated by spaces, such as realm_access.roles.",
           &Server::scope_claims);
  add.List("preferred_username_claims.$n", "The first of these claims is the user's name.",
           &Server::name_claims)
      .default_text = "sub, client_id";
  add.Text("resource_server_type", "Accept rich authorization requests of this type.",
           &Server::type);
  add.Flag("verify_aud", "The claim aud must contain the id.", &Server::verifies_audience)
      .default_text = "true";
  add.Flag("require_exp", "Refuse tokens without the claim exp.", &Server::requires_expiry)
      .default_text = "true";
  add.Add("scope_pattern_syntax", "The syntax of the patterns in scopes.", "wildcard or regex",
          [](Server& server, Word, Word value) {
            server.has_regex_scopes = value != "wildcard";
            return value == "wildcard" || value == "regex" || value == "regexpr";
          })
      .default_text = "wildcard";
  add.Add("scope_aliases.$alias", "The scopes that a token with this scope or role gets.",
          "scopes, separated by spaces", [](Server& server, Word alias, Word value) {
            server.aliases[alias] = {.alias = alias, .scopes = value};
            return !value.empty();
          });
  add.Add("scope_aliases.$n.alias", "An alias that contains dots or slashes.", "a text",
          [](Server& server, Word n, Word value) {
            return !(server.aliases[n].alias = value).empty();
          });
  add.Add("scope_aliases.$n.scope", "The scopes of that alias.", "scopes, separated by spaces",
          [](Server& server, Word n, Word value) {
            return !(server.aliases[n].scopes = value).empty();
          });
}

void AddProviderKeys(const OauthKeys<oauth::ProviderSettings>& add) {
  using Provider = oauth::ProviderSettings;
  const auto endpoint = [&add](const char* name, const char* help, auto field) {
    add.Url(name, help, [field](Provider& p) -> std::string& { return p.endpoints.*field; });
    add.keys->back().default_text = "from discovery";
  };
  add.Url("issuer", "The provider's URL, for discovery. The claim iss must be equal to it.",
          &Provider::issuer);
  add.Text("discovery_endpoint_path", "The path of the discovery document below the issuer.",
           &Provider::discovery_path)
      .default_text = Provider().discovery_path;
  add.Map("discovery_endpoint_params.$name", "A parameter for the request of that document.",
          &Provider::discovery_parameters);
  endpoint("jwks_uri", "The URL of the signing keys.", &oauth::Endpoints::jwks);
  endpoint("token_endpoint", "Issues tokens for the web UI.", &oauth::Endpoints::token);
  endpoint("authorization_endpoint", "The login page.", &oauth::Endpoints::authorization);
  endpoint("end_session_endpoint", "The logout page.", &oauth::Endpoints::end_session);
  add.Map("signing_keys.$kid", "A file with a fixed key: PEM, or a JSON Web Key.",
          &Provider::key_files);
  add.Text("default_key", "The id of the key for tokens without kid.", &Provider::default_key);
  add.List("algorithms.$n", "An allowed algorithm, such as RS256.", &Provider::algorithms)
      .default_text = "all that fit the key";
  AddTlsClientKeys(add.keys, kOauth, add.prefix + "https.",
                   [of = add.place](const KeyNames& names, Config* config) -> net::ClientTls& {
                     return of(names, config).tls;
                   });
}

void AddBrowserClientKeys(const OauthKeys<oauth::ClientSettings>& add) {
  using Client = oauth::ClientSettings;
  using Word = const std::string&;
  add.Text("oauth_client_id", "The web UI's client id at the provider.", &Client::client_id);
  add.Text("oauth_client_secret", "Its secret. Browsers never receive it.", &Client::client_secret)
      .is_secret = true;
  add.Text("oauth_scopes", "The scopes that the web UI asks for.", &Client::scopes).default_text =
      "openid profile";
  add.Url("oauth_provider_url", "Replaces the issuer for logins to the web UI.",
          &Client::provider_url);
  add.Url("oauth_metadata_url", "Replaces the URL of the discovery document for these logins.",
          &Client::metadata_url);
  add.Map("oauth_authorization_endpoint_params.$name", "A further parameter for the login page.",
          &Client::authorization_parameters);
  add.Map("oauth_token_endpoint_params.$name", "A further parameter for token requests.",
          &Client::token_parameters);
  add.keys->back().is_secret = true;
  add.Add("oauth_response_type", "Only the authorization code flow is supported.", "code",
          [](Client&, Word, Word value) { return value == "code"; })
      .default_text = "code";
  add.Add("oauth_initiated_logon_type",
          "idp_initiated: users log in at oauth_provider_url, which posts a token to /login.",
          "sp_initiated or idp_initiated",
          [](Client& client, Word, Word value) {
            client.begins_at_provider = value == "idp_initiated";
            return value == "sp_initiated" || value == "idp_initiated";
          })
      .default_text = "sp_initiated";
}

// A field of the settings for the web UI.
struct BrowserPlace {
  bool oauth::BrowserSettings::*field = nullptr;
  bool& Of(Config& config) const { return config.oauth.browser.*field; }
  bool Of(const Config& config) const { return config.oauth.browser.*field; }
};

void AddBrowserKeys(Keys* keys) {
  using Client = oauth::ClientSettings;
  keys->push_back(FlagKey({"management.disable_basic_auth", kOauth,
                           "true: the HTTP API accepts only bearer tokens, and no passwords."},
                          Place{&Config::management, &ManagementSettings::refuses_basic_auth}));
  keys->push_back(
      FlagKey({"management.oauth_enabled", kOauth, "The web UI offers a login at the provider."},
              BrowserPlace{&oauth::BrowserSettings::is_enabled}));
  keys->push_back(FlagKey({"management.oauth_disable_basic_auth", kOauth,
                           "true: it then hides its password form. The API still takes passwords."},
                          BrowserPlace{&oauth::BrowserSettings::hides_password_form}));
  AddBrowserClientKeys({keys, "management.", [](const KeyNames&, Config* config) -> Client& {
                          return config->oauth.browser.common;
                        }});
  const OauthKeys<Client> each{keys, "management.oauth_resource_servers.$server.",
                               [](const KeyNames& names, Config* config) -> Client& {
                                 return config->oauth.browser.clients[names[0]];
                               }};
  each.Text("id", "The id of the resource server, if it is not the name.", &Client::server);
  each.Text("label", "Its name on the login page.", &Client::label);
  each.Flag("disabled", "true: the login page does not offer it.", &Client::is_disabled);
  AddBrowserClientKeys(each);
}

void AddOwnOauthKeys(Keys* keys) {
  using oauth::Settings;
  const auto place = [](auto field) { return Place{&Config::oauth, field}; };
  const DurationRange range{.unit = absl::Seconds(1), .min = absl::Milliseconds(10)};
  keys->push_back(FlagKey({"warren.oauth.verify_iss", kOauth,
                           "Compare the claim iss with the issuer. RabbitMQ does not."},
                          place(&Settings::verifies_issuer)));
  keys->push_back(FlagKey({"warren.oauth.verify_nbf", kOauth,
                           "Refuse tokens whose claim nbf is more than a minute in the future. "
                           "RabbitMQ does not."},
                          place(&Settings::verifies_not_before)));
  keys->push_back(
      DurationKey({"warren.oauth.request_timeout", kOauth, "For each request to a provider."},
                  place(&Settings::request_timeout), range));
  keys->push_back(DurationKey(
      {"warren.oauth.key_refresh_interval", kOauth, "How often signing keys are downloaded again."},
      place(&Settings::key_refresh_interval), range));
  keys->push_back(DurationKey({"warren.oauth.key_retry_interval", kOauth,
                               "The pause between downloads if a token has an unknown key id, or "
                               "after an error."},
                              place(&Settings::key_retry_interval), range));
}

}  // namespace

void AddOauthKeys(Keys* keys) {
  using Provider = oauth::ProviderSettings;
  using Server = oauth::ServerSettings;
  const OauthKeys<Server> root{
      keys, "auth_oauth2.",
      [](const KeyNames&, Config* config) -> Server& { return config->oauth.server; }};
  root.Text("resource_server_id", "The broker's name in the claim aud.", &Server::id);
  root.Text("default_oauth_provider", "The name of a provider for all servers.", &Server::provider);
  AddResourceServerKeys(root);
  AddProviderKeys({keys, "auth_oauth2.", [](const KeyNames&, Config* config) -> Provider& {
                     return config->oauth.provider;
                   }});
  keys->push_back(AliasKey("auth_oauth2.jwks_url", "auth_oauth2.jwks_uri"));
  keys->push_back(AliasKey("auth_oauth2.https.peer_verification", "auth_oauth2.https.verify"));
  AddOwnOauthKeys(keys);
  const OauthKeys<Server> each{keys, "auth_oauth2.resource_servers.$server.",
                               [](const KeyNames& names, Config* config) -> Server& {
                                 return config->oauth.servers[names[0]];
                               }};
  each.Text("id", "A further name in the claim aud. Its other keys default to those above.",
            &Server::id);
  each.Text("oauth_provider_id", "The name of its provider.", &Server::provider);
  AddResourceServerKeys(each);
  AddProviderKeys({keys, "auth_oauth2.oauth_providers.$provider.",
                   [](const KeyNames& names, Config* config) -> Provider& {
                     return config->oauth.providers[names[0]];
                   }});
  AddBrowserKeys(keys);
}

}  // namespace warren::server
