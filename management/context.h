// Context: the objects that the handlers use.
#pragma once

#include <string>

#include "broker/local_client.h"
#include "management/request.h"
#include "operations/context.h"

namespace warren::management {

namespace api = ::warren::admin::v1;
using reports::Question;

class LoginCheck;

// A handler must not keep the context after it has returned.
struct Context : operations::Context {
  const LoginCheck& logins;

  broker::LocalClient ClientOf(const Request& request, const std::string& vhost) const {
    return {&broker, request.peer, request.caller.principal, vhost};
  }
};

}  // namespace warren::management
