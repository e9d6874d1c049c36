// LoginCheck: authenticates users of the management API.
#pragma once

#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "amqp/sasl.h"
#include "base/callback.h"
#include "base/logging/logger.h"
#include "broker/broker.h"
#include "management/request.h"
#include "net/http/http_handler.h"

namespace warren::management {

// Parses a header such as "Basic dXNlcjpwYXNz". Returns nullopt if it is malformed.
std::optional<amqp::Credentials> ParseBasic(std::string_view authorization);
bool IsBasic(std::string_view authorization);
// Returns the token in a header such as "Bearer eyJ...". Empty: another scheme.
std::string_view ParseBearer(std::string_view authorization);

enum class Scheme : uint8_t { kBasic, kBearer };

// Returns the credentials in the body of POST /api/login; nullopt if the form is too long.
std::optional<amqp::Credentials> ParseLoginForm(std::string_view body);

broker::Peer PeerOf(const net::HttpRequest& request);

// Uses the node's authentication backends. Users who may only connect from the local
// machine (loopback_users) are restricted here, too.
//
// Thread safety: any thread.
class LoginCheck {
 public:
  // `weakest`: with Scheme::kBearer, requests cannot log in with a password.
  LoginCheck(broker::Broker* broker, base::Logger log, Scheme weakest = Scheme::kBasic)
      : broker_(*broker), log_(std::move(log)), weakest_(weakest) {}

  // Returns a caller without a principal, and logs the reason, if the credentials are refused.
  Caller Check(const amqp::Credentials& credentials, const broker::Peer& peer) const;
  Caller CheckToken(std::string_view token, const broker::Peer& peer) const;
  // Returns false if the login of the request, or its permissions, would have to be waited for.
  // Does not block.
  bool AnswersAtOnce(const net::HttpRequest& request) const;
  // Returns the identity of the last login with the request's credentials; empty if there was none.
  // Use it only for accounting.
  std::string LastIdentityOf(const net::HttpRequest& request) const;
  // Like Check() and CheckToken(), but does not block. `is_form`: the credentials are in the body.
  // Calls `done` once, on any thread, possibly after this object was destroyed. Passes nullopt if
  // the request has no credentials that can be checked.
  void Begin(const net::HttpRequest& request, bool is_form,
             base::Callback<void(std::optional<Caller>)> done) const;
  // Logs and counts a refusal. It delays later logins, unless a backend has failed.
  void OnRefusal(const broker::Login& login, const std::string& user,
                 const broker::Peer& peer) const;

  bool accepts_basic() const { return weakest_ == Scheme::kBasic; }
  // Return the responses to a request without a login, with a refused one, and with a password
  // although only tokens are accepted.
  net::HttpResponse AskForLogin(net::HttpResponse response) const;
  net::HttpResponse Refuse(const Caller& caller, Scheme scheme) const;
  net::HttpResponse RefuseBasic() const;
  // The number of requests that are waiting for an OAuth provider.
  std::atomic<int>& provider_calls() const { return counters_->provider_calls; }

  // Returns how long the request must wait because of failed logins; see broker::LoginThrottle.
  absl::Duration DelayOf(const net::HttpRequest& request) const;

  struct Counts {
    uint64_t accepted = 0;
    uint64_t refused = 0;
  };
  Counts counts() const { return {.accepted = counters_->accepted, .refused = counters_->refused}; }

 private:
  struct Counters {
    std::atomic<int> provider_calls = 0;
    std::atomic<uint64_t> accepted = 0;
    std::atomic<uint64_t> refused = 0;
  };
  struct Identities {
    absl::Mutex mutex;
    std::map<size_t, std::string> by_hash ABSL_GUARDED_BY(mutex);  // Of the header authorization.
  };
  void Remember(size_t hash, const Caller& caller) const;
  Caller LogIn(const broker::Credentials& credentials, const broker::Peer& peer) const;
  // Counts and logs the result of a login as `user`.
  Caller OnLogin(const broker::Login& login, const std::string& user,
                 const broker::Peer& peer) const;

  broker::Broker& broker_;
  const base::Logger log_;
  const Scheme weakest_;
  const std::shared_ptr<Counters> counters_ = std::make_shared<Counters>();  // Shared by copies.
  const std::shared_ptr<Identities> identities_ = std::make_shared<Identities>();
};

}  // namespace warren::management
