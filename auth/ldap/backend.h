// Backend: logs users in with an LDAP directory.
#pragma once

#include <memory>
#include <string_view>

#include "absl/status/statusor.h"

#include "auth/ldap/settings.h"
#include "base/logging/logger.h"
#include "broker/access/authenticator.h"

namespace warren::auth::ldap {

class Pool;

// Thread safety: any thread.
class Backend final : public broker::AuthBackend {
 public:
  // Checks the settings, and reads the TLS files. Contacts no server, and starts no thread.
  static absl::StatusOr<std::shared_ptr<Backend>> Create(Settings settings, base::Logger log);
  explicit Backend(std::shared_ptr<Pool> pool);
  ~Backend() override;

  // Also applies to users who are logged in, except for their tags. An error changes nothing.
  absl::Status Reload(Settings settings);

  std::string_view name() const override;
  void LogIn(const broker::Credentials& credentials, const broker::Peer& peer,
             broker::LoginFn done) override;
  void Stop() override;

 private:
  const std::shared_ptr<Pool> pool_;
};

}  // namespace warren::auth::ldap
