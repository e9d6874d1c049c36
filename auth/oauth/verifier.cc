#include "auth/oauth/verifier.h"

#include <algorithm>
#include <fstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

#include "auth/oauth/resource_server.h"
#include "auth/oauth/token_user.h"
#include "base/status_macros.h"

namespace warren::auth::oauth {
namespace {

absl::StatusOr<SigningKey> ReadKeyFile(const std::string& path) {
  std::ifstream file(path);
  std::string text(size_t{64} << 10, '\0');
  text.resize(static_cast<size_t>(file.read(text.data(), std::ssize(text)).gcount()));
  if (text.empty()) return absl::NotFoundError("the file is empty or cannot be read");
  return SigningKey::FromText(text);
}

const SigningKey* FindSigningKey(const KeySet* keys, const std::string& id) {
  return keys != nullptr && keys->contains(id) ? &keys->at(id) : nullptr;
}

// The discovery document may have another issuer if the node uses an internal name of the provider.
absl::Status CheckIssuer(const json::object& claims, const std::string& configured,
                         const std::string& discovered) {
  const std::string issuer = TextIn(claims, "iss");
  if (configured.empty() || (!issuer.empty() && issuer == discovered) ||
      absl::StripSuffix(issuer, "/") == absl::StripSuffix(configured, "/")) {
    return absl::OkStatus();
  }
  return absl::UnauthenticatedError(absl::StrCat("the token's issuer ", Quoted(issuer),
                                                 " is not the configured one; see "
                                                 "warren.oauth.verify_iss"));
}

}  // namespace

absl::StatusOr<Verifier> Verifier::Create(Settings settings, const KeyDownload::Platform& platform,
                                          const Verifier* previous) {
  Verifier verifier;
  WARREN_ASSIGN_OR_RETURN(verifier.servers_, ResolveServers(settings));
  verifier.settings_ = std::move(settings);
  for (const ServerSettings& server : verifier.servers_) {
    const std::string& name = server.provider;
    WARREN_RETURN_IF_ERROR(verifier.AddProvider(name, platform, previous),
                           name.empty() ? "auth_oauth2" : "auth_oauth2.oauth_providers." + name);
  }
  return verifier;
}

absl::Status Verifier::AddProvider(const std::string& name, const KeyDownload::Platform& platform,
                                   const Verifier* previous) {
  const ProviderSettings* const given = FindProvider(settings_, name);
  if (given == nullptr ||
      (given->issuer.empty() && given->endpoints.jwks.empty() && given->key_files.empty())) {
    return absl::InvalidArgumentError("set issuer, jwks_uri or signing_keys");
  }
  for (const std::string& algorithm : given->algorithms) {
    if (IsAlgorithm(algorithm)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("algorithms: '", algorithm, "' is unknown; use a name such as RS256"));
  }
  Provider provider{.download = std::make_shared<KeyDownload>(*given, platform)};
  for (const auto& [id, path] : given->key_files) {
    WARREN_ASSIGN_OR_RETURN(provider.fixed_keys[id], ReadKeyFile(path),
                            absl::StrCat("signing_keys.", id, " = ", path));
  }
  if (previous != nullptr && previous->providers_.contains(name)) {
    const std::shared_ptr<KeyDownload>& old = previous->providers_.at(name).download;
    provider.download->TakeKeysOf(*old);
    if (old->provider() == *given) provider.download = old;
  }
  providers_.emplace(name, std::move(provider));
  return absl::OkStatus();
}

std::optional<broker::Login> Verifier::Verify(std::string_view text, Attempt attempt,
                                              absl::Time now) const {
  const absl::StatusOr<broker::PrincipalPointer> user = FindUser(text, attempt, now);
  if (!user.ok()) {
    return broker::Login{.why_not = std::string(user.status().message()),
                         .is_error = absl::IsUnavailable(user.status())};
  }
  if (*user == nullptr) return std::nullopt;
  return broker::Login{.principal = *user};
}

absl::StatusOr<broker::PrincipalPointer> Verifier::FindUser(std::string_view text, Attempt attempt,
                                                            absl::Time now) const {
  WARREN_ASSIGN_OR_RETURN(const Token token, ParseToken(text));
  WARREN_ASSIGN_OR_RETURN(const ServerSettings* const server, ChooseServer(servers_, token.claims));
  const Provider& provider = providers_.at(server->provider);
  const ProviderSettings& given = provider.download->provider();
  if (given.algorithms.empty() ? !IsAlgorithm(token.algorithm)
                               : std::ranges::count(given.algorithms, token.algorithm) == 0) {
    return absl::UnauthenticatedError(
        absl::StrCat("the token's algorithm ", Quoted(token.algorithm), " is not allowed"));
  }
  const std::string& id = token.key_id.empty() ? given.default_key : token.key_id;
  const SigningKey* const fixed = FindSigningKey(&provider.fixed_keys, id);
  if (attempt == Attempt::kFirst && fixed == nullptr &&
      FindSigningKey(provider.download->state().keys.get(), id) == nullptr) {
    provider.download->Begin(settings_.key_retry_interval, settings_.request_timeout);
  }
  const KeyDownload::State download = provider.download->state();
  const SigningKey* key = FindSigningKey(download.keys.get(), id);
  if (key == nullptr) key = fixed;
  if (key == nullptr) {
    if (download.is_running) return broker::PrincipalPointer();
    WARREN_RETURN_IF_ERROR(download.status, "the provider's keys could not be downloaded");
    return absl::UnauthenticatedError("there is no signing key with the id " + Quoted(id));
  }
  WARREN_RETURN_IF_ERROR(key->Verify(token));
  if (settings_.verifies_issuer) {
    WARREN_RETURN_IF_ERROR(CheckIssuer(token.claims, given.issuer, download.issuer));
  }
  if (settings_.verifies_not_before) WARREN_RETURN_IF_ERROR(CheckNotBefore(token.claims, now));
  return MakeTokenUser(token.claims, *server, now);
}

void Verifier::RefreshKeys() const {
  for (const auto& [name, provider] : providers_) {
    const KeyDownload::State state = provider.download->state();
    if (state.keys == nullptr) continue;
    provider.download->Begin(
        state.status.ok() ? settings_.key_refresh_interval : settings_.key_retry_interval,
        settings_.request_timeout);
  }
}

}  // namespace warren::auth::oauth
