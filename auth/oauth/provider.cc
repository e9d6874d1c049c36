#include "auth/oauth/provider.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

#include "amqp/uri.h"
#include "base/status_macros.h"

namespace warren::auth::oauth {

const ProviderSettings* FindProvider(const Settings& settings, const std::string& name) {
  if (name.empty()) return &settings.provider;
  const auto found = settings.providers.find(name);
  return found == settings.providers.end() ? nullptr : &found->second;
}

std::string WithQuery(const std::string& url, const Parameters& parameters) {
  if (parameters.empty()) return url;
  return absl::StrCat(url, url.contains('?') ? "&" : "?",
                      net::EncodeForm({parameters.begin(), parameters.end()}));
}

std::string DiscoveryUrl(const ProviderSettings& provider) {
  return WithQuery(absl::StrCat(absl::StripSuffix(provider.issuer, "/"), "/",
                                absl::StripPrefix(provider.discovery_path, "/")),
                   provider.discovery_parameters);
}

net::HttpCall CallTo(std::string url, const ProviderSettings& provider, absl::Duration timeout) {
  return {.url = std::move(url),
          .fields = {{"accept", "application/json"}},
          .tls = provider.tls,
          .connect_timeout = timeout,
          .timeout = timeout};
}

absl::StatusOr<json::object> DocumentOf(const absl::StatusOr<net::HttpReply>& reply) {
  if (!reply.ok()) return absl::UnavailableError(reply.status().message());
  if (reply->status != 200) return absl::UnavailableError(absl::StrCat("status ", reply->status));
  std::optional<json::object> document = ParseObject(reply->body);
  if (!document) return absl::UnavailableError("the answer is not a JSON object");
  return *std::move(document);
}

Endpoints Complete(Endpoints endpoints, const json::object& discovery) {
  for (const auto& [url, name] : {std::pair(&endpoints.jwks, "jwks_uri"),
                                  {&endpoints.token, "token_endpoint"},
                                  {&endpoints.authorization, "authorization_endpoint"},
                                  {&endpoints.end_session, "end_session_endpoint"}}) {
    const std::string found = TextIn(discovery, name);
    if (url->empty() && found.starts_with("https://")) *url = found;
  }
  return endpoints;
}

KeyDownload::State KeyDownload::state() const {
  const std::lock_guard lock(mutex_);
  return state_;
}

void KeyDownload::TakeKeysOf(const KeyDownload& earlier) {
  if (DiscoveryUrl(earlier.provider_) != DiscoveryUrl(provider_) ||
      earlier.provider_.endpoints.jwks != provider_.endpoints.jwks) {
    return;
  }
  State known = earlier.state();
  known.is_running = false;
  const std::lock_guard lock(mutex_);
  state_ = std::move(known);
}

void KeyDownload::Begin(absl::Duration pause, absl::Duration timeout) {
  if (provider_.issuer.empty() && provider_.endpoints.jwks.empty()) return;
  {
    const std::lock_guard lock(mutex_);
    if (state_.is_running || (ended_ && clock_.Now() - *ended_ < pause)) return;
    state_.is_running = true;
  }
  if (!provider_.endpoints.jwks.empty()) return FetchKeys({}, timeout);
  platform_.http->Send(
      CallTo(DiscoveryUrl(provider_), provider_, timeout),
      [self = shared_from_this(), timeout](const absl::StatusOr<net::HttpReply>& reply) {
        const absl::StatusOr<json::object> discovery = DocumentOf(reply);
        if (discovery.ok()) return self->FetchKeys(*discovery, timeout);
        self->End(base::Annotate(discovery.status(), "discovery"), "");
      });
}

void KeyDownload::FetchKeys(const json::object& discovery, absl::Duration timeout) {
  const std::string url = Complete(provider_.endpoints, discovery).jwks;
  if (url.empty()) return End(absl::UnavailableError("discovery: no jwks_uri with https"), "");
  platform_.http->Send(
      CallTo(url, provider_, timeout),
      [self = shared_from_this(),
       issuer = TextIn(discovery, "issuer")](const absl::StatusOr<net::HttpReply>& reply) {
        const absl::StatusOr<json::object> document = DocumentOf(reply);
        self->End(document.ok() ? ParseKeySet(*document) : document.status(), issuer);
      });
}

void KeyDownload::End(absl::StatusOr<KeySet> keys, std::string issuer) {
  if (!keys.ok()) {
    const std::string& url = provider_.issuer.empty() ? provider_.endpoints.jwks : provider_.issuer;
    platform_.log.Warning("auth.oauth_keys_not_loaded",
                          {{"provider", amqp::WithoutCredentials(url)},
                           {"why", std::string(keys.status().message())}});
  }
  {
    const std::lock_guard lock(mutex_);
    ended_ = clock_.Now();
    state_.is_running = false;
    state_.status = keys.status();
    if (keys.ok()) {
      state_.keys = std::make_shared<const KeySet>(*std::move(keys));
      state_.issuer = std::move(issuer);
    }
  }
  platform_.on_end();
}

}  // namespace warren::auth::oauth
