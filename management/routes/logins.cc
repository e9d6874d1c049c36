// Routes with which browsers log in. No node stores a session: the browser sends its password or
// its token with each later request.
#include <atomic>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

#include "auth/backends.h"
#include "auth/oauth/backend.h"
#include "auth/oauth/browser_login.h"
#include "base/text/text.h"
#include "management/http/reply.h"
#include "management/login.h"
#include "management/route.h"

namespace warren::management {
namespace {

using auth::oauth::BrowserLogin;
using auth::oauth::TextIn;
using net::HttpResponse;

constexpr int kProviderCallsMax = 8;  // Each holds a thread, and anyone can cause one.
// Browsers keep cookies of 4096 bytes. Without a Path, it belongs to the folder of the web UI.
constexpr size_t kCookieTokenBytesMax = 4000;
constexpr char kCookie[] = "warren_token=";
constexpr char kCookieAttributes[] = "; HttpOnly; SameSite=Strict; Max-Age=";

json::object DescribeUser(const Caller& user) {
  json::array tags;
  for (const std::string& tag : user.tags) tags.push_back(Text(tag));
  return {{"name", Text(user.user)},
          {"tags", std::move(tags)},
          {"is_internal_user", user.principal->backend() == broker::kInternalBackend}};
}

HttpResponse GetWhoami(const Context&, const Request& request) {
  return Json(200, json::value(DescribeUser(request.caller)));
}

HttpResponse LogInWithForm(const Context& context, const Request& request) {
  const std::optional<amqp::Credentials> form = ParseLoginForm(request.http.body);
  if (!form) return BadRequest("the form is too long");
  if (!context.logins.accepts_basic()) return context.logins.RefuseBasic();
  const std::optional<Caller>& checked = request.reception->login;
  const Caller login = checked ? *checked : context.logins.Check(*form, request.peer);
  if (login.principal == nullptr) return context.logins.Refuse(login, Scheme::kBasic);
  const std::string token =
      absl::Base64Escape(absl::StrCat(form->username, ":", form->password.Reveal()));
  return Json(200, json::value(json::object{
                       {"token", json::object{{"type", "basic"}, {"value", Text(token)}}},
                       {"user", DescribeUser(login)}}));
}

HttpResponse LogOut(const Context&, const Request&) { return Empty(204); }

std::shared_ptr<const BrowserLogin> BrowserLoginOf(const Context& context) {
  const std::shared_ptr<auth::oauth::Backend> backend = context.host.backends().oauth();
  return backend == nullptr ? std::make_shared<BrowserLogin>() : backend->browser_login();
}

HttpResponse GetAuth(const Context& context, const Request&) {
  json::object methods = BrowserLoginOf(context)->Describe();
  if (!context.logins.accepts_basic()) methods["oauth_disable_basic_auth"] = true;
  methods.insert({{"enable_uaa", false}, {"uaa_client_id", ""}, {"uaa_location", ""}});
  return Json(200, json::value(std::move(methods)));
}

// Runs ask(login, server, body), which waits for the provider.
template <typename Ask>
HttpResponse AskProvider(const Context& context, const Request& request, Ask ask) {
  const std::optional<json::object> body = auth::oauth::ParseObject(request.http.body);
  if (!body) return BadRequest("the body must be a JSON object");
  std::atomic<int>& calls = context.logins.provider_calls();
  if (++calls > kProviderCallsMax) {
    --calls;
    return RefuseRequest(503, "other logins are waiting for the provider; try again");
  }
  const absl::StatusOr<json::object> answer =
      ask(*BrowserLoginOf(context), TextIn(*body, "server"), *body);
  --calls;
  if (answer.ok()) return Json(200, json::value(*answer));
  const std::string why(answer.status().message());
  if (absl::IsNotFound(answer.status())) return NotFound(why);
  const bool is_error = absl::IsUnavailable(answer.status());
  context.logins.OnRefusal({.why_not = why, .is_error = is_error}, "", request.peer);
  if (!is_error) return BadRequest(why);
  return Failure(502, "bad_gateway", Text("The provider has failed. The node's log says why."));
}

HttpResponse BeginOauthLogin(const Context& context, const Request& request) {
  return AskProvider(context, request,
                     [](const BrowserLogin& login, const auto& server, const json::object& body) {
                       return login.Begin(server, TextIn(body, "redirect_uri"));
                     });
}

HttpResponse RedeemOauthGrant(const Context& context, const Request& request) {
  const std::string origin(request.http.headers.Get("origin"));
  return AskProvider(context, request,
                     [&](const BrowserLogin& login, const auto& server, const json::object& body) {
                       return login.Redeem(server, body, origin);
                     });
}

// The token goes to the page in a cookie, because a URL would stay in the browser's history.
HttpResponse AcceptPostedToken(const Context& context, const Request& request) {
  if (!BrowserLoginOf(context)->AcceptsPostedTokens()) return NotFound();
  const bool is_small = request.http.body.size() <= 2 * kCookieTokenBytesMax;
  const std::string token = is_small ? Query(request.http.body).Get("access_token") : "";
  if (token.size() > kCookieTokenBytesMax || !auth::oauth::ParseToken(token).ok()) {
    return BadRequest("access_token must be a JSON Web Token of up to 4000 bytes");
  }
  const Caller login = context.logins.CheckToken(token, request.peer);
  if (login.principal == nullptr) return context.logins.Refuse(login, Scheme::kBearer);
  HttpResponse response = Empty(303);
  response.headers.Add("location", "./#/portal");
  response.headers.Add("set-cookie", absl::StrCat(kCookie, token, kCookieAttributes, 30,
                                                  request.http.is_tls ? "; Secure" : ""));
  return response;
}

HttpResponse TakePostedToken(const Context&, const Request& request) {
  for (absl::string_view cookie :
       absl::StrSplit(base::Text(request.http.headers.Get("cookie")), "; ")) {
    if (!absl::ConsumePrefix(&cookie, kCookie)) continue;
    HttpResponse response =
        Json(200, json::value(json::object{{"access_token", std::string(cookie)}}));
    response.headers.Add("set-cookie", absl::StrCat(kCookie, kCookieAttributes, 0));
    return response;
  }
  return NotFound();
}

}  // namespace

void AddLoginRoutes(Routes* routes) {
  routes->insert(
      routes->end(),
      {{"GET", "/api/whoami", Access::kManagement, GetWhoami, "The current user"},
       {"GET", "/api/auth", Access::kPublic, GetAuth, "The login methods for browsers"},
       {"POST", "/api/login", Access::kPublic, LogInWithForm,
        "Checks the username and password of a login form"},
       {"DELETE", "/api/login", Access::kPublic, LogOut, "Has no effect: there are no sessions"},
       {"POST", "/api/auth/oauth/authorize", Access::kPublic, BeginOauthLogin,
        "Warren only: begins a login to the web UI at a provider: server, redirect_uri"},
       {"POST", "/api/auth/oauth/token", Access::kPublic, RedeemOauthGrant,
        "Warren only: gets the token of such a login: server, grant_type, and refresh_token or "
        "code, code_verifier, redirect_uri"},
       {"POST", "/api/auth/oauth/portal", Access::kPublic, AcceptPostedToken,
        "Serves POST /login: opens the web UI with the form field access_token"},
       {"DELETE", "/api/auth/oauth/portal", Access::kPublic, TakePostedToken,
        "Serves DELETE /login: returns that token to the web UI, once"}});
}

}  // namespace warren::management
