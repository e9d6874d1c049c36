// The settings of the HTTP backend: auth_http.*
#pragma once

#include <string>

#include "absl/time/time.h"

#include "net/client_tls.h"

namespace warren::auth::http {

struct Settings {
  bool posts = false;  // Otherwise the parameters are in the query of a GET request.
  std::string user_url = "http://localhost:8000/auth/user";
  std::string vhost_url = "http://localhost:8000/auth/vhost";
  std::string resource_url = "http://localhost:8000/auth/resource";
  std::string topic_url = "http://localhost:8000/auth/topic";
  absl::Duration connect_timeout = absl::Seconds(15);
  absl::Duration timeout = absl::Seconds(15);
  net::ClientTls tls;
};

}  // namespace warren::auth::http
