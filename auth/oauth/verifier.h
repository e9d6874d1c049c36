// Verifier: decides whether a token is valid, with one version of the settings.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "auth/oauth/provider.h"
#include "auth/oauth/settings.h"
#include "broker/access/authenticator.h"

namespace warren::auth::oauth {

//   aud -> resource server -> provider -> key -> signature -> iss, nbf, exp -> scopes
//
// Thread safety: any thread.
class Verifier {
 public:
  // Reads the key files. Takes over the downloaded keys of `previous`, which may be null, for
  // providers whose settings are unchanged.
  static absl::StatusOr<Verifier> Create(Settings settings, const KeyDownload::Platform& platform,
                                         const Verifier* previous);

  enum class Attempt : uint8_t { kFirst, kAfterDownload };
  // Returns nullopt if a download may bring the token's key. Only the first attempt starts one.
  std::optional<broker::Login> Verify(std::string_view text, Attempt attempt, absl::Time now) const;
  // Downloads keys again when they are old, so that withdrawn keys become invalid.
  void RefreshKeys() const;

  const Settings& settings() const { return settings_; }

 private:
  struct Provider {
    KeySet fixed_keys = {};
    std::shared_ptr<KeyDownload> download = nullptr;
  };
  absl::Status AddProvider(const std::string& name, const KeyDownload::Platform& platform,
                           const Verifier* previous);
  // Returns null instead of nullopt. UNAVAILABLE: the token may be valid.
  absl::StatusOr<broker::PrincipalPointer> FindUser(std::string_view text, Attempt attempt,
                                                    absl::Time now) const;

  Settings settings_;
  std::vector<ServerSettings> servers_;
  std::map<std::string, Provider> providers_;  // Those that a server uses, by name.
};

}  // namespace warren::auth::oauth
