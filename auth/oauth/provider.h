// Requests to a provider: its discovery document (OpenID Connect Discovery 1.0) and its keys.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "auth/oauth/settings.h"
#include "auth/oauth/signing_key.h"
#include "base/clock.h"
#include "base/logging/logger.h"
#include "net/http_client.h"

namespace warren::auth::oauth {

// Returns the provider of a resource server. Null: `name` is unknown.
const ProviderSettings* FindProvider(const Settings& settings, const std::string& name);

std::string WithQuery(const std::string& url, const Parameters& parameters);
std::string DiscoveryUrl(const ProviderSettings& provider);
net::HttpCall CallTo(std::string url, const ProviderSettings& provider, absl::Duration timeout);
// Returns the JSON of a reply with status 200, and UNAVAILABLE otherwise.
absl::StatusOr<json::object> DocumentOf(const absl::StatusOr<net::HttpReply>& reply);
// Fills the empty members of `endpoints` from a discovery document. Takes only https URLs.
Endpoints Complete(Endpoints endpoints, const json::object& discovery);

// KeyDownload: the keys that a provider publishes. One download runs at a time. A download that
// fails leaves the keys unchanged.
//
// Thread safety: any thread.
class KeyDownload : public std::enable_shared_from_this<KeyDownload> {
 public:
  struct Platform {
    net::HttpClient* http = nullptr;
    base::Logger log{};
    std::function<void()> on_end = nullptr;  // Called after each download, on any thread.
  };
  KeyDownload(ProviderSettings provider, Platform platform)
      : provider_(std::move(provider)), platform_(std::move(platform)) {}

  struct State {
    std::shared_ptr<const KeySet> keys = nullptr;  // Null: no download has succeeded.
    std::string issuer = {};                       // From the discovery document.
    absl::Status status = {};                      // Of the last download.
    bool is_running = false;
  };
  State state() const;
  const ProviderSettings& provider() const { return provider_; }

  // Continues with the keys of `earlier`, if it downloads from the same place.
  void TakeKeysOf(const KeyDownload& earlier);
  // Has no effect if the provider has no URL, or if the last download ended less than `pause` ago.
  void Begin(absl::Duration pause, absl::Duration timeout);

 private:
  void FetchKeys(const json::object& discovery, absl::Duration timeout);
  void End(absl::StatusOr<KeySet> keys, std::string issuer);

  const ProviderSettings provider_;
  const Platform platform_;
  const base::SystemClock clock_{};
  mutable std::mutex mutex_;
  State state_;
  std::optional<base::MonotonicTime> ended_;
};

}  // namespace warren::auth::oauth
