// Where the messages have gone: the balances of queues and vhosts, and the latest losses.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "broker/accounting/loss_ledger.h"
#include "operations/context/context.h"
#include "proto/message_admin.pb.h"

namespace warren::operations {

// Loss rows have the properties of messages, so the caller decides which of them it may show.
using MayShowLoss = absl::FunctionRef<bool(const api::Loss&)>;

// Asks all nodes. With a queue, the result has only that queue, and only its losses.
absl::StatusOr<api::Balance> GetBalance(const Context& context,
                                        const api::GetBalanceRequest& request,
                                        MayShowLoss may_show);
// Adds the latest losses with this message id.
void FindLosses(const Context& context, const std::string& vhost, const std::string& message_id,
                MayShowLoss may_show, api::FoundMessages* found);

// The forms in which nodes send and store these values. Unknown names and surplus numbers are
// ignored.
reports::Account ToReport(const std::string& vhost, const broker::LossAccount& account);
broker::LossAccount FromReport(const reports::Account& account);
reports::Tallies ToReport(const queue::Balance& balance);
queue::Balance FromReport(const reports::Tallies& tallies);

}  // namespace warren::operations
