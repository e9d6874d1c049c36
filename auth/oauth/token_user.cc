#include "auth/oauth/token_user.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "auth/oauth/resource_server.h"
#include "auth/oauth/scope_pattern.h"
#include "base/status_macros.h"

namespace warren::auth::oauth {
namespace {

using broker::AccessRequest;
using broker::Right;

constexpr size_t kNameBytesMax = 255;
constexpr ptrdiff_t kPatternsBytesMax = 256 << 10;  // Of a token, with the values of variables.
constexpr uint64_t kStepsOfDecision = 100'000;      // For all regular expressions together.
constexpr absl::Duration kClockDifferenceMax = absl::Minutes(1);
constexpr std::array<std::string_view, 5> kTags = {"administrator", "monitoring", "policymaker",
                                                   "management", "impersonator"};

// A scope such as "write:shop/orders/eu.*".
struct Grant {
  std::string scope = {};
  Right right = Right::kRead;
  std::vector<ScopePattern> parts = {};  // The vhost, the name, and possibly the routing key.

  bool Allows(const AccessRequest& request, cluster::PatternBudget* budget) const {
    using Kind = AccessRequest::Kind;
    const std::string_view vhost = request.vhost;
    if (request.kind == Kind::kVhost) return parts[0].Matches(vhost, vhost, budget);
    const bool has_key = request.kind == Kind::kKey || request.kind == Kind::kEveryKey;
    if (request.right != right || (has_key && parts.size() < 3)) return false;
    if (request.kind == Kind::kEveryKey && !parts[2].matches_all()) return false;
    return parts[0].Matches(vhost, vhost, budget) &&
           parts[1].Matches(request.name, vhost, budget) &&
           (!has_key || parts[2].Matches(request.key, vhost, budget));
  }
};

class TokenUser final : public broker::Principal {
 public:
  TokenUser(broker::UserIdentity identity, absl::Time expiry)
      : identity_(std::move(identity)), expiry_(expiry) {}

  // Ignores scopes that are invalid or have no meaning for the broker.
  void Add(const std::string& scope, Syntax syntax, const json::object& claims) {
    const std::pair<std::string, std::string> halves =
        absl::StrSplit(scope, absl::MaxSplits(':', 1));
    const auto& [kind, rest] = halves;
    if (kind == "tag" && std::ranges::count(kTags, rest) > std::ranges::count(tags_, rest)) {
      tags_.push_back(rest);
    }
    const std::vector<std::string> texts = absl::StrSplit(rest, '/');
    for (const Right right : {Right::kConfigure, Right::kWrite, Right::kRead}) {
      if (kind != cluster::RightName(right) || texts.size() < 2 || texts.size() > 3) continue;
      Grant grant{.scope = scope, .right = right};
      for (const std::string& text : texts) {
        std::optional<ScopePattern> part = ScopePattern::Parse(text, syntax, claims, &bytes_left_);
        if (!part) return;
        grant.parts.push_back(*std::move(part));
      }
      grants_.push_back(std::move(grant));
    }
  }
  bool IsTooLarge() const { return bytes_left_ < 0; }

  const std::string& name() const override { return identity_.name; }
  std::string_view backend() const override { return kBackendName; }
  broker::UserIdentity identity() const override { return identity_; }
  std::vector<std::string> Tags(const broker::Topology&) const override { return tags_; }
  std::optional<absl::Time> expiry() const override { return expiry_; }

  broker::Decision Decide(const AccessRequest& request, const broker::Topology&,
                          cluster::AccessRules*) const override {
    return Find(request) != nullptr ? broker::Decision::kAllowed : broker::Decision::kRefused;
  }

  std::string Explain(const AccessRequest& request, const broker::Topology&) const override {
    constexpr size_t kShownMax = 10;
    if (const Grant* const grant = Find(request)) return "scope " + Quoted(grant->scope);
    if (grants_.empty()) return "the token has no scope for permissions; check scope_prefix";
    std::string text = "no scope matches; the token has";
    for (size_t i = 0; i < std::min(grants_.size(), kShownMax); ++i) {
      absl::StrAppend(&text, " ", Quoted(grants_[i].scope));
    }
    return grants_.size() > kShownMax ? text + " and more" : text;
  }

 private:
  const Grant* Find(const AccessRequest& request) const {
    cluster::PatternBudget budget(kStepsOfDecision);
    for (const Grant& grant : grants_) {
      if (grant.Allows(request, &budget)) return &grant;
    }
    return nullptr;
  }

  const broker::UserIdentity identity_;
  const absl::Time expiry_;
  std::vector<std::string> tags_;
  std::vector<Grant> grants_;
  ptrdiff_t bytes_left_ = kPatternsBytesMax;
};

// Returns nullopt if there is no such claim.
absl::StatusOr<std::optional<absl::Time>> TimeIn(const json::object& claims, const char* name) {
  constexpr double kLatest = 7'258'118'400;  // The year 2200 still fits in nanoseconds.
  const json::value* const value = claims.if_contains(name);
  if (value == nullptr) return std::nullopt;
  boost::system::error_code error;
  const auto seconds = value->to_number<double>(error);
  if (!error) return absl::FromUnixSeconds(static_cast<int64_t>(std::clamp(seconds, 0.0, kLatest)));
  return absl::UnauthenticatedError(absl::StrCat("the token's claim ", name, " is not a number"));
}

// Each provider has its own names. So has a claim that the operator has not chosen: a user might
// choose the id of another one as its name.
absl::StatusOr<broker::UserIdentity> IdentityIn(const json::object& claims,
                                                const ServerSettings& server) {
  broker::UserIdentity user{.backend = std::string(kBackendName)};
  if (server.has_own_provider) absl::StrAppend(&user.backend, "/", server.provider);
  for (const std::string& claim : server.name_claims) {
    if (user.name.empty()) user.name = TextIn(claims, claim);
  }
  for (const char* const claim : {"sub", "client_id"}) {
    if (!user.name.empty()) break;
    user.name = TextIn(claims, claim);
    if (!user.name.empty()) absl::StrAppend(&user.backend, "/", claim);
  }
  if (user.name.empty()) {
    return absl::UnauthenticatedError(
        "the token names no user; it needs sub, client_id, or a claim in "
        "auth_oauth2.preferred_username_claims");
  }
  if (user.name.size() <= kNameBytesMax) return user;
  return absl::UnauthenticatedError("the user name in the token has more than 255 bytes");
}

std::string TimeText(absl::Time time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", time, absl::UTCTimeZone());
}

}  // namespace

absl::StatusOr<broker::PrincipalPointer> MakeTokenUser(const json::object& claims,
                                                       const ServerSettings& server,
                                                       absl::Time now) {
  WARREN_ASSIGN_OR_RETURN(const std::optional<absl::Time> expiry, TimeIn(claims, "exp"));
  if (!expiry && server.requires_expiry == true) {
    return absl::UnauthenticatedError("the token has no claim exp; see auth_oauth2.require_exp");
  }
  if (expiry && *expiry <= now) {
    return absl::UnauthenticatedError("the token expired at " + TimeText(*expiry));
  }
  WARREN_ASSIGN_OR_RETURN(const broker::UserIdentity identity, IdentityIn(claims, server));
  WARREN_ASSIGN_OR_RETURN(const Scopes scopes, CollectScopes(server, claims));
  // Only a login with an expiry can be replaced by connection.update-secret.
  const auto user = std::make_shared<TokenUser>(identity, expiry.value_or(absl::InfiniteFuture()));
  const Syntax syntax = server.has_regex_scopes == true ? Syntax::kRegex : Syntax::kWildcard;
  for (const std::string& scope : scopes.plain) user->Add(scope, syntax, claims);
  for (const std::string& scope : scopes.rich) user->Add(scope, Syntax::kWildcard, claims);
  if (!user->IsTooLarge()) return broker::PrincipalPointer(user);
  return absl::UnauthenticatedError("with their variables, the scopes have more than 256 KiB");
}

absl::Status CheckNotBefore(const json::object& claims, absl::Time now) {
  WARREN_ASSIGN_OR_RETURN(const std::optional<absl::Time> begin, TimeIn(claims, "nbf"));
  if (!begin || *begin <= now + kClockDifferenceMax) return absl::OkStatus();
  return absl::UnauthenticatedError(absl::StrCat("the token is not valid before ", TimeText(*begin),
                                                 "; see warren.oauth.verify_nbf"));
}

}  // namespace warren::auth::oauth
