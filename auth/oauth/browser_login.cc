#include "auth/oauth/browser_login.h"

#include <openssl/rand.h>
#include <openssl/sha.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "auth/oauth/provider.h"
#include "auth/oauth/resource_server.h"
#include "base/check.h"
#include "base/status_macros.h"

namespace warren::auth::oauth {
namespace {

std::string RandomText() {
  std::string bytes(32, '\0');
  WARREN_CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), 32) == 1);
  return EncodeBase64Url(bytes);
}

std::string ChallengeOf(const std::string& verifier) {
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(verifier.data()), verifier.size(),
         reinterpret_cast<unsigned char*>(hash.data()));
  return EncodeBase64Url(hash);
}

ClientSettings InheritClient(ClientSettings client, const ClientSettings& common) {
  // A secret belongs to its client id.
  if (client.client_secret.empty() &&
      (client.client_id.empty() || client.client_id == common.client_id)) {
    client.client_secret = common.client_secret;
  }
  for (const auto member : {&ClientSettings::client_id, &ClientSettings::scopes,
                            &ClientSettings::provider_url, &ClientSettings::metadata_url}) {
    if ((client.*member).empty()) client.*member = common.*member;
  }
  for (const auto member :
       {&ClientSettings::authorization_parameters, &ClientSettings::token_parameters}) {
    if ((client.*member).empty()) client.*member = common.*member;
  }
  if (!client.begins_at_provider) client.begins_at_provider = common.begins_at_provider;
  if (client.scopes.empty()) client.scopes = "openid profile";
  if (client.label.empty()) client.label = client.server;
  return client;
}

// Copies only the members of the two grants that a browser needs.
absl::StatusOr<Parameters> FormOf(const json::object& grant) {
  const std::string type = TextIn(grant, "grant_type");
  if (type != "authorization_code" && type != "refresh_token") {
    return absl::InvalidArgumentError("grant_type must be authorization_code or refresh_token");
  }
  Parameters form = {{"grant_type", type}};
  using Names = std::vector<std::string>;
  for (const std::string& name :
       type == "refresh_token" ? Names{type} : Names{"code", "code_verifier", "redirect_uri"}) {
    form[name] = TextIn(grant, name);
    if (form[name].empty()) return absl::InvalidArgumentError(name + " is missing");
  }
  return form;
}

}  // namespace

absl::StatusOr<BrowserLogin> BrowserLogin::Create(const Settings& settings, net::HttpClient* http) {
  BrowserLogin login;
  login.http_ = http;
  login.timeout_ = settings.request_timeout;
  const BrowserSettings& browser = settings.browser;
  if (!browser.is_enabled) return login;
  login.hides_password_form_ = browser.hides_password_form;
  WARREN_ASSIGN_OR_RETURN(const std::vector<ServerSettings> servers, ResolveServers(settings));
  std::map<std::string, ClientSettings> given;  // By the id of the server.
  for (const auto& [name, client] : browser.clients) {
    const std::string& id = client.server.empty() ? name : client.server;
    given[id] = client;
    if (std::ranges::count(servers, id, &ServerSettings::id) > 0) continue;
    return absl::InvalidArgumentError(absl::StrCat("management.oauth_resource_servers.", name,
                                                   ": auth_oauth2 has no server '", id, "'"));
  }
  for (const ServerSettings& server : servers) {
    given[server.id].server = server.id;
    const ProviderSettings* const provider = FindProvider(settings, server.provider);
    if (provider == nullptr || given[server.id].is_disabled == true) continue;
    Client client{InheritClient(given[server.id], browser.common), *provider};
    const ClientSettings& own = client.settings;
    if (!own.provider_url.empty()) client.provider.issuer = own.provider_url;
    const Endpoints& urls = provider->endpoints;
    const bool has_issuer = !client.provider.issuer.empty();
    const bool has_urls = has_issuer || !own.metadata_url.empty() ||
                          (!urls.authorization.empty() && !urls.token.empty());
    if (own.begins_at_provider == true ? has_issuer : has_urls && !own.client_id.empty()) {
      login.clients_.push_back(std::move(client));
    }
  }
  if (!login.clients_.empty()) return login;
  return absl::InvalidArgumentError(
      "management.oauth_enabled needs management.oauth_client_id, and auth_oauth2.issuer or "
      "management.oauth_provider_url");
}

json::object BrowserLogin::Describe() const {
  json::array servers;
  for (const Client& client : clients_) {
    json::object server{{"id", client.settings.server}, {"label", client.settings.label}};
    if (client.settings.begins_at_provider == true) server["portal_url"] = client.provider.issuer;
    servers.push_back(std::move(server));
  }
  return {{"oauth_enabled", !clients_.empty()},
          {"oauth_disable_basic_auth", hides_password_form_},
          {"oauth_resource_servers", std::move(servers)}};
}

bool BrowserLogin::AcceptsPostedTokens() const {
  return std::ranges::any_of(
      clients_, [](const Client& client) { return client.settings.begins_at_provider == true; });
}

absl::StatusOr<const BrowserLogin::Client*> BrowserLogin::Find(const std::string& server) const {
  for (const Client& client : clients_) {
    if (client.settings.server == server && client.settings.begins_at_provider != true) {
      return &client;
    }
  }
  return absl::NotFoundError("the web UI has no login for this resource server");
}

absl::StatusOr<Endpoints> BrowserLogin::Discover(const Client& client) const {
  Endpoints endpoints = client.provider.endpoints;
  if (!endpoints.authorization.empty() && !endpoints.token.empty()) return endpoints;
  const std::string& metadata_url = client.settings.metadata_url;
  const std::string url = metadata_url.empty() ? DiscoveryUrl(client.provider) : metadata_url;
  WARREN_ASSIGN_OR_RETURN(const json::object discovery,
                          DocumentOf(http_->SendAndWait(CallTo(url, client.provider, timeout_))),
                          "discovery");
  endpoints = Complete(std::move(endpoints), discovery);
  if (!endpoints.authorization.empty() && !endpoints.token.empty()) return endpoints;
  return absl::UnavailableError(
      "discovery: no authorization_endpoint or token_endpoint with https");
}

absl::StatusOr<json::object> BrowserLogin::Begin(const std::string& server,
                                                 const std::string& redirect_uri) const {
  WARREN_ASSIGN_OR_RETURN(const Client* const client, Find(server));
  WARREN_ASSIGN_OR_RETURN(const Endpoints endpoints, Discover(*client));
  const std::string verifier = RandomText();
  Parameters query = {{"response_type", "code"},        {"client_id", client->settings.client_id},
                      {"redirect_uri", redirect_uri},   {"scope", client->settings.scopes},
                      {"state", RandomText()},          {"code_challenge", ChallengeOf(verifier)},
                      {"code_challenge_method", "S256"}};
  query.merge(Parameters(client->settings.authorization_parameters));
  return json::object{{"url", WithQuery(endpoints.authorization, query)},
                      {"state", query["state"]},
                      {"code_verifier", verifier}};
}

absl::StatusOr<json::object> BrowserLogin::Redeem(const std::string& server,
                                                  const json::object& grant,
                                                  const std::string& origin) const {
  WARREN_ASSIGN_OR_RETURN(const Client* const client, Find(server));
  WARREN_ASSIGN_OR_RETURN(Parameters form, FormOf(grant));
  WARREN_ASSIGN_OR_RETURN(const Endpoints endpoints, Discover(*client));
  const ClientSettings& own = client->settings;
  net::HttpCall call = CallTo(endpoints.token, client->provider, timeout_);
  call.method = "POST";
  call.fields.emplace_back("content-type", "application/x-www-form-urlencoded");
  form["client_id"] = own.client_id;
  if (!own.client_secret.empty()) {
    form["client_secret"] = own.client_secret.Reveal();
  } else if (!origin.empty()) {
    call.fields.emplace_back("origin", origin);  // Entra ID requires it for clients in a browser.
  }
  form.merge(Parameters(own.token_parameters));
  call.body = net::EncodeForm({form.begin(), form.end()});
  const absl::StatusOr<net::HttpReply> reply = http_->SendAndWait(std::move(call));
  if (reply.ok() && reply->status >= 400 && reply->status <= 403) {
    // Only the code of the error is shown. Its description might repeat the request.
    const std::string error = TextIn(ParseObject(reply->body).value_or(json::object()), "error");
    const bool is_code = error.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == error.npos;
    return absl::InvalidArgumentError("the provider refuses: " + Quoted(is_code ? error : ""));
  }
  WARREN_ASSIGN_OR_RETURN(json::object answer, DocumentOf(reply), "token endpoint");
  if (TextIn(answer, "access_token").empty()) {
    return absl::UnavailableError("token endpoint: the answer has no access_token");
  }
  Parameters logout = {{"client_id", own.client_id}};
  if (answer.contains("id_token")) logout["id_token_hint"] = TextIn(answer, "id_token");
  return json::object{
      {"access_token", TextIn(answer, "access_token")},
      {"refresh_token", TextIn(answer, "refresh_token")},
      {"expires_in", answer["expires_in"]},
      {"logout_url",
       endpoints.end_session.empty() ? "" : WithQuery(endpoints.end_session, logout)}};
}

}  // namespace warren::auth::oauth
