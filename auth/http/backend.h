// The backend that asks a web server about users and permissions.
#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "auth/http/settings.h"
#include "broker/access/authenticator.h"
#include "net/http_client.h"

namespace warren::auth::http {

// Sends the requests of RabbitMQ's rabbitmq_auth_backend_http. Only the answers "allow" and "deny"
// with the status 200 or 201 are valid.
//
// Thread safety: any thread.
class Backend final : public broker::AuthBackend, public std::enable_shared_from_this<Backend> {
 public:
  // Borrows `client`.
  Backend(Settings settings, net::HttpClient* client)
      : client_(*client), settings_(std::move(settings)) {}

  void Reload(Settings settings);

  std::string_view name() const override { return "http"; }
  void LogIn(const broker::Credentials& credentials, const broker::Peer& peer,
             broker::LoginFn done) override;
  void Stop() override { client_.Stop(); }

 private:
  class User;
  // `tags` is the text after "allow".
  using VerdictFn = base::Callback<void(broker::Answer answer, const std::string& tags)>;
  void Request(std::string Settings::*url, const net::HttpFields& parameters, VerdictFn done) const;

  net::HttpClient& client_;
  mutable std::mutex mutex_;
  Settings settings_;  // Guarded by mutex_.
};

}  // namespace warren::auth::http
