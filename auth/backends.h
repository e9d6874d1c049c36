// Backends: the authentication backends of a node.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "auth/counters.h"
#include "auth/http/settings.h"
#include "auth/ldap/settings.h"
#include "auth/oauth/settings.h"
#include "auth/settings.h"
#include "base/clock.h"
#include "base/logging/logger.h"
#include "broker/access/authenticator.h"
#include "net/http_client.h"

namespace warren::auth {

namespace http {
class Backend;
}
namespace ldap {
class Backend;
}
namespace oauth {
class Backend;
}
class CacheBackend;
class GuardedBackend;

struct ServerSettings {
  const http::Settings& http;
  const ldap::Settings& ldap;
  const oauth::Settings& oauth;
};

// One answer of one entry of the chain.
struct Step {
  std::string backend;                             // "ldap", or "ldap+internal" for a pair.
  const broker::AccessRequest* request = nullptr;  // Null: the login.
  broker::Answer answer = {};
  absl::Duration duration = {};
};

// Returns ClientConfig::backend_of_plain_names: LDAP if it has users, else HTTP, else OAuth 2.
std::string BackendOfPlainNames(const Settings& settings, const oauth::Settings& oauth);

// Creates each backend that the settings name once, and combines them to chains.
//
// Thread safety: any thread after Chains(). Must outlive the broker.
class Backends {
 public:
  // Contacts no server. Borrows `clock`.
  static absl::StatusOr<std::unique_ptr<Backends>> Create(Settings settings,
                                                          const ServerSettings& servers,
                                                          const base::Clock* clock,
                                                          const base::Logger& log);
  ~Backends();

  broker::AuthChains Chains(const broker::TopologyFn& topology);  // Call it once.
  // Changes the settings of the servers, but not the chain.
  absl::Status Reload(const ServerSettings& servers);
  void ClearCache();
  std::vector<BackendCounters> Counters() const;

  // Asks each entry of the chain to log the user in, without the cache, until one accepts. Then
  // asks that one for each of `requests`. Waits for the answers.
  std::vector<Step> Explain(const broker::Credentials& credentials,
                            std::span<const broker::AccessRequest> requests) const;

  std::shared_ptr<oauth::Backend> oauth() const { return oauth_; }  // Null if it is not used.
  net::HttpClient& http() { return client_; }

 private:
  Backends(Settings settings, const base::Clock* clock, base::Logger log);
  enum class Cache : uint8_t { kUse, kBypass };
  std::shared_ptr<broker::AuthBackend> BackendOf(Kind kind, Cache cache) const;
  std::shared_ptr<broker::AuthBackend> BackendOf(const Entry& entry, Cache cache) const;
  std::string Describe(const Entry& entry) const;
  Step Ask(const broker::Principal& user, const broker::AccessRequest& request) const;

  Settings settings_;
  const base::Clock& clock_;
  const base::Logger log_;
  broker::TopologyFn topology_;
  net::HttpClient client_;
  std::shared_ptr<http::Backend> http_;
  std::shared_ptr<ldap::Backend> ldap_;
  size_t ldap_places_ = 0;  // The size of its pool at the start.
  std::shared_ptr<oauth::Backend> oauth_;
  std::map<Kind, std::shared_ptr<GuardedBackend>> guarded_;
  std::shared_ptr<CacheBackend> cache_;
};

}  // namespace warren::auth
