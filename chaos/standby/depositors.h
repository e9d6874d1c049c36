// The clients of the depots; see DepositBook.
#pragma once

#include "chaos/standby/site_user.h"
#include "cluster/catalog/records/records.h"

namespace warren::standby_sim {

// Adds publishers, and a consumer that is slower. From time to time, the publishers declare a
// further depot.
void AddDepositors(const UserGround& ground);
// Adds a consumer that receives the whole backlog of this depot, and releases its deposits.
void AddAuditor(const UserGround& ground, const cluster::Queue& depot);

}  // namespace warren::standby_sim
