// LoginCheck: authenticates users of the management API.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/base/thread_annotations.h"

#include "amqp/sasl.h"
#include "base/logging.h"
#include "broker/broker.h"
#include "management/request.h"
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
  LoginCheck(broker::Broker* broker, base::Logger log) : broker_(*broker), log_(std::move(log)) {}

  // Returns a caller without a principal, and logs the reason, if the credentials are refused.
  Caller Check(const amqp::Credentials& credentials, const broker::Peer& peer) const;

  // Returns how long the request must wait because of failed logins; see broker::LoginThrottle.
  absl::Duration DelayOf(const net::HttpRequest& request) const;

  struct Counts {
    uint64_t accepted = 0;
    uint64_t refused = 0;
  };
  Counts counts() const { return {.accepted = accepted_, .refused = refused_}; }

 private:
  broker::Broker& broker_;
  const base::Logger log_;
  mutable std::atomic<uint64_t> accepted_ = 0;
  mutable std::atomic<uint64_t> refused_ = 0;
};

}  // namespace warren::management
