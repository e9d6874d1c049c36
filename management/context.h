// Context: the objects that the handlers use.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "broker/local_client.h"
#include "management/request.h"
#include "operations/context/context.h"

namespace warren::management {

namespace api = ::warren::admin::v1;
using operations::Absence;
using reports::Question;

class LoginCheck;
class PolicyTurns;

// A handler must not keep the context after it has returned.
struct Context : operations::Context {
  const LoginCheck& logins;
  PolicyTurns& policy_turns;
  broker::Auditor* auditor = nullptr;                 // That of the request.
  const operations::MissingNodes* missing = nullptr;  // In the reports for the request so far.

  // Handlers must use this instead of the broker's function, so that the caller is named.
  absl::Status Submit(cluster::Command command) const {
    return broker.Submit(std::move(command), auditor);
  }
  // Calls Broker::AwaitPolicies(), and adds its warning to the response.
  net::HttpResponse AwaitPolicies(std::string_view vhost, net::HttpResponse response) const {
    if (const auto warning = broker.AwaitPolicies(vhost)) {
      response.headers.Add("x-warren-warning", *warning);
    }
    return response;
  }
  broker::LocalClient ClientOf(const Request& request, const std::string& vhost) const {
    return {&broker, request.peer, request.caller.principal, vhost, request.auditor};
  }
};

}  // namespace warren::management
