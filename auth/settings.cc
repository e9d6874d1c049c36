#include "auth/settings.h"

#include <algorithm>
#include <array>
#include <utility>

#include "broker/access/principal.h"

namespace warren::auth {
namespace {

// The first name of a kind is the one that is shown.
constexpr auto kKindNames = std::to_array<std::pair<std::string_view, Kind>>({
    {broker::kInternalBackend, Kind::kInternal},
    {"internal_loopback", Kind::kInternalLoopback},
    {"ldap", Kind::kLdap},
    {"oauth2", Kind::kOauth},
    {"oauth", Kind::kOauth},
    {"http", Kind::kHttp},
    {"cache", Kind::kCache},
});

}  // namespace

std::string_view NameOf(Kind kind) {
  return std::ranges::find(kKindNames, kind, [](const auto& each) { return each.second; })->first;
}

std::optional<Kind> FindKind(std::string_view name) {
  constexpr std::string_view kModule = "rabbit_auth_backend_";
  if (name.starts_with(kModule)) name.remove_prefix(kModule.size());
  for (const auto& [known, kind] : kKindNames) {
    if (known == name) return kind;
  }
  return std::nullopt;
}

bool Settings::Uses(Kind kind) const {
  const auto has = [&](const auto& each) {
    return each.second.Has(kind) || (each.second.Has(Kind::kCache) && cached.Has(kind));
  };
  if (chain.empty() && kind == Kind::kInternal) return true;
  return std::ranges::any_of(chain, has) || std::ranges::any_of(http_chain, has);
}

}  // namespace warren::auth
