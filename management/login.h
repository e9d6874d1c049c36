// LoginCheck: authenticates users of the management API.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "amqp/sasl.h"
#include "base/logging.h"
#include "broker/access/authorizer.h"
#include "broker/authorizer.h"
#include "broker/broker.h"
#include "net/http/http_handler.h"

namespace warren::management {

// Parses a header such as "Basic dXNlcjpwYXNz". Returns nullopt if it is malformed.
std::optional<amqp::Credentials> ParseBasic(std::string_view authorization);
bool IsBasic(std::string_view authorization);

// Returns the credentials in the body of POST /api/login; nullopt if the form is too long.
std::optional<amqp::Credentials> ParseLoginForm(std::string_view body);

broker::Peer PeerOf(const net::HttpRequest& request);

// Uses the same users and password hashes as AMQP logins. Users who may only connect from the local
// machine (loopback_users) are restricted here, too.
//
// Thread safety: any thread.
class LoginCheck {
 public:
  LoginCheck(broker::Broker* broker, base::Logger log);

  // Returns a login without a user, and logs the reason, if the credentials are refused.
  broker::Login Check(const amqp::Credentials& credentials, const broker::Peer& peer) const;

  // Returns how long the request must wait because of failed logins; see broker::LoginThrottle.
  absl::Duration DelayOf(const net::HttpRequest& request) const;

  struct Counts {
    uint64_t accepted = 0;
    uint64_t refused = 0;
  };
  Counts counts() const {
    const absl::MutexLock lock(&mutex_);
    return counts_;
  }

 private:
  broker::Broker& broker_;
  const broker::BrokerConfig config_;
  const base::Logger log_;
  mutable absl::Mutex mutex_;
  const std::unique_ptr<broker::Authorizer> authorizer_ ABSL_PT_GUARDED_BY(mutex_);
  mutable Counts counts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::management
