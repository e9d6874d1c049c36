// BrowserLogin: gets tokens for the web UI, with the authorization code flow and PKCE (RFC 7636).
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "auth/oauth/settings.h"
#include "auth/oauth/token.h"
#include "net/http_client.h"

namespace warren::auth::oauth {

// The node sends all requests to the provider, and the browser only visits its pages. So the client
// secret stays on the node, and the web UI needs no connections to other hosts. The browser keeps
// the state, so each step may reach another node.
//
// The callers have not logged in. They cannot choose a URL, a client, a grant type or a scope
// (GHSA-cfvg-5q96-8mhm). Errors: NOT_FOUND for an unknown server, INVALID_ARGUMENT if the request
// or the grant is refused, UNAVAILABLE if the provider fails.
//
// Thread safety: immutable. Begin() and Redeem() block until the provider has answered.
class BrowserLogin {
 public:
  static absl::StatusOr<BrowserLogin> Create(const Settings& settings, net::HttpClient* http);

  // Returns the login methods for GET /api/auth.
  json::object Describe() const;
  bool AcceptsPostedTokens() const;

  // Returns the `url` that the browser must visit, and the `state` and `code_verifier` to keep.
  absl::StatusOr<json::object> Begin(const std::string& server,
                                     const std::string& redirect_uri) const;
  // `grant` has a refresh_token, or else code, code_verifier and redirect_uri. `origin` is the
  // browser's header. Returns access_token, refresh_token, expires_in and logout_url.
  absl::StatusOr<json::object> Redeem(const std::string& server, const json::object& grant,
                                      const std::string& origin) const;

 private:
  struct Client {
    ClientSettings settings = {};
    ProviderSettings provider = {};
  };
  absl::StatusOr<const Client*> Find(const std::string& server) const;
  absl::StatusOr<Endpoints> Discover(const Client& client) const;

  net::HttpClient* http_ = nullptr;
  absl::Duration timeout_;
  bool hides_password_form_ = false;
  std::vector<Client> clients_;
};

}  // namespace warren::auth::oauth
