// The command `balance`, and the text for lost messages.
#pragma once

#include <string>

#include "cli/command.h"
#include "proto/message_admin.pb.h"

namespace warren::cli {

Command BalanceCommand();
// Returns one line, such as "2027-01-01T12:03:00.000Z  expired in 'sms': id 'a17', ...".
std::string LossText(const admin::v1::Loss& loss);

}  // namespace warren::cli
