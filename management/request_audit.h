// Connects requests of the HTTP API with the audit log.
#pragma once

#include "broker/events/audit.h"
#include "management/request.h"
#include "management/route.h"

namespace warren::management {

broker::Actor ActorOf(const Route& route, const Request& request);

// Call when a request of a logged-in user has ended with this HTTP status. Records it if it may
// change something, unless its changes were already recorded where they were made. Also records
// exports of definitions, and requests that show messages.
void AuditRequest(const Route& route, const Request& request, int status);

}  // namespace warren::management
