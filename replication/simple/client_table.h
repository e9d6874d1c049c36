// ClientTable: the results of recent commands, so that a repeated command is not applied again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "base/coding.h"
#include "raft/types.h"
#include "replication/simple/simple_call.h"

namespace warren::replication {

// Part of the replicated state (Raft thesis section 6.3). A client registers through the log, and
// numbers its commands. The table is bounded, so it forgets clients and results. It then refuses
// the commands that it may have applied. A registration is a log index and is never given out
// again, so a delayed message cannot make a forgotten client look new.
//
// Thread safety: a plain value.
class ClientTable {
 public:
  // Not configurable: all members must forget the same. The least recently used client goes first.
  static constexpr size_t kClientsMax = 1024;
  static constexpr size_t kResultBytesMax = size_t{1} << 20;  // Of all clients together.

  // Returns the registration of the client with this random id. `index` is that of the entry.
  uint64_t Register(uint64_t id, raft::Index index);

  // Returns the result of `apply`, or that of an earlier entry with the same command. Returns
  // ABORTED if the registration was forgotten, and UNKNOWN if the result may have been forgotten.
  absl::StatusOr<std::string> ApplyOnce(const SimpleCall& command, raft::Index index,
                                        absl::FunctionRef<std::string()> apply);

  void AppendTo(std::string* out) const;
  static std::optional<ClientTable> Decode(base::Reader& reader);

 private:
  struct Client {
    uint64_t id = 0;
    raft::Index used;
    uint64_t first_number = 0;                // Commands below it are refused.
    std::map<uint64_t, std::string> results;  // Of all applied commands from first_number on.
  };

  void Remember(Client& client, uint64_t number, std::string result);
  void ForgetBelow(Client& client, uint64_t number);
  void ForgetOldestResult();

  std::map<uint64_t, Client> clients_;  // By registration.
  size_t result_bytes_ = 0;
};

}  // namespace warren::replication
