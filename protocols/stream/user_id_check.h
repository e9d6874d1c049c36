// UserIdCheck: refuses entries with a message that has the user-id of another user.
#pragma once

#include <string_view>

#include "broker/access/principal.h"
#include "formats/stream/entry.h"
#include "protocols/stream/connection.h"

namespace warren::broker::stream_protocol {

// Decompresses nothing: a small frame could then occupy the shard for seconds. Compressed and
// malformed messages pass, unless Config::refuses_unreadable is set. Consumers of other protocols
// never get a user-id from them.
//
// Lives for one frame. Thread safety: its shard only.
class UserIdCheck {
 public:
  explicit UserIdCheck(const Connection* connection) : connection_(*connection) {}

  bool Allows(const stream::Entry& entry);
  const Refusal& refusal() const { return refusal_; }  // Set after Allows() has returned false.

 private:
  bool Read(std::string_view message);  // Returns false if it is malformed.

  const Connection& connection_;
  std::string_view allowed_;  // The last user-id that was checked. Borrowed from the frame.
  Refusal refusal_;
};

}  // namespace warren::broker::stream_protocol
