// Request: a request with its authenticated user.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/access/principal.h"
#include "broker/ports/peer.h"
#include "management/http/columns.h"
#include "management/http/url.h"
#include "net/http/http_handler.h"
#include "proto/reports.pb.h"

namespace warren::broker {
class Auditor;
}

namespace warren::management {

namespace reports = ::warren::reports::v1;

struct Caller {
  broker::PrincipalPointer principal = nullptr;  // Null: not logged in.
  std::string user = {};                         // For people.
  std::string identity = {};                     // See broker::UserIdentity::ToText().
  std::vector<std::string> tags = {};
  bool is_undecided = false;  // The login has failed because a backend has.
};

struct Request {
  const net::HttpRequest& http;
  Caller caller{};      // Has no principal if the route needs no login.
  broker::Peer peer{};  // The client's address.
  Query query{};
  reports::SampleRanges sample_ranges{};
  // The path's arguments by name.
  std::vector<std::pair<std::string_view, std::string>> arguments{};
  std::shared_ptr<broker::Auditor> auditor{};  // Null without a login.
  mutable bool has_failed_check = false;       // A backend could not decide about a permission.
  bool is_dry_run = false;  // The handler must change nothing, and answer with a preview.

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
