// Fuzz target: OAuth 2 tokens, their claims, and published keys. No input may crash the backend.
// A token has one spelling, and a user who may use every routing key may use each one.
//
// The input is used as a token. Hardly any mutation has a valid signature, so the input is also
// used as the claims of a verified token, and as a key set that verifies wrong signatures.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "auth/oauth/resource_server.h"
#include "auth/oauth/signing_key.h"
#include "auth/oauth/token_user.h"
#include "base/check.h"

namespace warren::auth::oauth {
namespace {

void UseAsClaims(const json::object& claims, const ServerSettings& server) {
  using Kind = broker::AccessRequest::Kind;
  const absl::Time now = absl::FromUnixSeconds(1000);
  CheckNotBefore(claims, now).IgnoreError();
  const auto user = MakeTokenUser(claims, server, now);
  if (!user.ok()) return;
  WARREN_CHECK((*user)->expiry() > now && !(*user)->name().empty());
  const auto topology = broker::Topology::Empty();
  const std::string name = TextIn(claims, "name");
  const auto allows = [&](Kind kind) {
    const broker::AccessRequest request{kind, broker::Right::kWrite, "shop", name, name};
    WARREN_CHECK(!(*user)->Explain(request, *topology).empty());
    return (*user)->Decide(request, *topology, nullptr) == broker::Decision::kAllowed;
  };
  const bool is_monotonic = allows(Kind::kEveryKey) <= allows(Kind::kKey) &&
                            allows(Kind::kKey) <= allows(Kind::kExchange) &&
                            allows(Kind::kExchange) <= allows(Kind::kVhost);
  WARREN_CHECK(is_monotonic || server.has_regex_scopes == true);  // Their budget may run out.
}

void UseAsKeys(const json::object& document) {
  const absl::StatusOr<KeySet> keys = ParseKeySet(document);
  if (!keys.ok()) return;
  for (const auto& [id, key] : *keys) {
    for (const char* const algorithm : {"RS256", "PS256", "ES256", "EdDSA", "HS256", "none"}) {
      WARREN_CHECK(!key.Verify({.algorithm = algorithm, .signature = std::string(64, 'x')}).ok());
    }
  }
}

void Use(std::string_view text) {
  std::optional<json::object> object = ParseObject(text);
  if (const absl::StatusOr<Token> token = ParseToken(text); token.ok()) {
    WARREN_CHECK(token->signed_text + "." + EncodeBase64Url(token->signature) == text);
    object = token->claims;
  }
  if (!object) return;
  UseAsKeys(*object);
  const auto servers = ResolveServers({.server = {.id = "mq",
                                                  .scope_claims = "roles realm.roles",
                                                  .aliases = {{"1", {"admin", "mq.write:*/*"}}},
                                                  .type = "broker"},
                                       .servers = {{"regex", {.has_regex_scopes = true}}}});
  const auto server = ChooseServer(*servers, *object);
  if (server.ok()) UseAsClaims(*object, **server);
}

}  // namespace
}  // namespace warren::auth::oauth

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::auth::oauth::Use({reinterpret_cast<const char*>(data), size});
  return 0;
}
