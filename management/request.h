// Request: a request with its authenticated user.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/containers/fair_queue.h"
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

// The kinds of requests that have threads of their own.
enum class Lane : uint8_t {
  kRead,
  kChange,        // May wait 30 seconds for a queue or a catalog without a majority.
  kCostlyChange,  // May need megabytes, or seconds of work.
  kHealthCheck,
  kWatch,      // Repeated by LiveUpdates.
  kLargeRead,  // Of a tenant with so many clients that a list of them needs megabytes.
};
inline constexpr size_t kLanes = 6;

// The facts about a request that are known before it gets a thread.
struct Reception {
  std::optional<Caller> login = {};  // The result for its credentials, if they were checked.
  base::Share share = {};
  Lane lane = Lane::kRead;
  bool may_wait_for_backend = false;
  const net::HttpReplier* replier = nullptr;  // Tells whether the client still waits. May be null.
};

struct Request {
  const net::HttpRequest& http;
  const Reception* reception = nullptr;  // Never null.
  Caller caller{};                       // Has no principal if the route needs no login.
  broker::Peer peer{};                   // The client's address.
  Query query{};
  reports::SampleRanges sample_ranges{};
  // The path's arguments by name.
  std::vector<std::pair<std::string_view, std::string>> arguments{};
  std::shared_ptr<broker::Auditor> auditor{};  // Null without a login.
  mutable bool has_failed_check = false;       // A backend could not decide about a permission.
  size_t list_bytes_max = SIZE_MAX;            // A longer list is refused.
  bool is_dry_run = false;  // The handler must change nothing, and answer with a preview.

  // Sets sample_ranges from pairs of parameters, such as lengths_age and lengths_incr. Ignores
  // incomplete pairs. Returns an error message; empty: success.
  std::string ReadSampleRanges();

  // Requires: the route's path contains the argument.
  const std::string& Argument(std::string_view name) const;
  Columns columns() const;  // The columns that the caller wants.

  // Returns whether the connection or channel is the caller's. Nodes of older versions name no
  // backend; their clients count as those of internal users.
  template <typename Row>
  bool Owns(const Row& row) const {
    if (!row.identity().empty()) return row.identity() == caller.identity;
    return broker::UserIdentity{.name = row.user()}.ToText() == caller.identity;
  }
  bool IsAdministrator() const;
  bool MayMonitor() const;
  bool MayMakePolicies() const;
};

}  // namespace warren::management
