// The settings of the chain of backends, and of its cache.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "absl/time/time.h"

namespace warren::auth {

enum class Kind : uint8_t { kInternal, kInternalLoopback, kLdap, kOauth, kHttp, kCache };

std::string_view NameOf(Kind kind);
// Accepts RabbitMQ's short names and the names of its modules.
std::optional<Kind> FindKind(std::string_view name);

// One backend, or one that checks credentials and one that has the permissions.
struct Entry {
  std::optional<Kind> both = {};  // Excludes the other two.
  std::optional<Kind> authn = {};
  std::optional<Kind> authz = {};

  // A missing half is the same as the other half.
  Kind Authn() const { return both.value_or(authn.value_or(authz.value_or(Kind::kInternal))); }
  Kind Authz() const { return both.value_or(authz.value_or(Authn())); }
  bool Has(Kind kind) const { return Authn() == kind || Authz() == kind; }
};

struct Settings {
  std::map<uint64_t, Entry> chain;       // By number. Empty: the internal users.
  std::map<uint64_t, Entry> http_chain;  // For the HTTP API. Empty: `chain`.

  Entry cached;  // The backends behind Kind::kCache.
  absl::Duration cache_time = absl::Seconds(15);
  bool caches_refusals = false;

  // For each backend. Calls beyond these limits fail at once.
  absl::Duration timeout = absl::Seconds(30);
  uint32_t pending_logins_max = 2048;
  uint32_t pending_logins_per_address_max = 256;
  // How often the permissions of connected clients are asked for again.
  absl::Duration refresh_interval = absl::Seconds(60);

  bool Uses(Kind kind) const;
};

}  // namespace warren::auth
