// Request: a request with its authenticated user.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/access/authorizer.h"
#include "broker/ports/peer.h"
#include "management/columns.h"
#include "management/url.h"
#include "net/http/http_handler.h"

namespace warren::management {

struct Request {
  const net::HttpRequest& http;
  broker::Login caller{};  // Has no user if the route needs no login.
  broker::Peer peer{};     // The client's address.
  Query query{};
  // The parameters for samples, in the format that NodeReporter expects.
  json::object sample_ranges{};
  // The path's arguments by name.
  std::vector<std::pair<std::string_view, std::string>> arguments{};

  // Sets sample_ranges from pairs of parameters, such as lengths_age and lengths_incr. Ignores
  // incomplete pairs. Returns an error message; empty: success.
  std::string ReadSampleRanges();

  // Requires: the route's path contains the argument.
  const std::string& Argument(std::string_view name) const;
  Columns columns() const;  // The columns that the caller wants.

  bool IsAdministrator() const;
  bool MayMonitor() const;
  bool MayMakePolicies() const;
};

}  // namespace warren::management
