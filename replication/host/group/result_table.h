// ResultTable: the results of the requests that a group has executed recently.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "replication/protocol/message.h"
#include "replication/protocol/ticket.h"

namespace warren::replication {

// Each replica fills its own table while it applies entries, and stores it in its snapshots. The
// table decides no entry's effect, so replicas may forget results at different times.
//
// Invariant: the ticket of each applied entry is in the table, or MayHaveForgotten() is true for
// it. The result of the oldest ticket is forgotten first.
//
// Thread safety: a plain value. Format: docs/formats/requests.md.
class ResultTable {
 public:
  // Beyond these limits, results are forgotten at once.
  static constexpr size_t kResultsMax = 16'384;
  static constexpr size_t kBytesMax = size_t{1} << 20;

  void Add(Ticket ticket, const Reply& result);
  std::optional<Reply> Find(Ticket ticket) const;
  bool MayHaveForgotten(Ticket ticket) const { return ticket <= forgotten_; }
  // Forgets the results up to `last`, but keeps the newest `kept` results in any case.
  void Forget(Ticket last, size_t kept);

  size_t size() const { return results_.size(); }
  uint64_t version() const { return version_; }  // The highest of all tickets. Never forgotten.
  Ticket newest() const { return results_.empty() ? forgotten_ : results_.rbegin()->first; }

  // Returns the table with the newest results that fit into about `bytes_max`. Returns nothing if
  // no result was ever added.
  std::string Encode(size_t bytes_max) const;
  // Accepts any bytes.
  static std::optional<ResultTable> Decode(std::string_view bytes);

 private:
  void Insert(Ticket ticket, std::string result);
  void ForgetOldest();

  std::map<Ticket, std::string> results_;  // Encoded, because a Reply takes far more memory.
  size_t bytes_ = 0;
  Ticket forgotten_;
  uint64_t version_ = 0;
};

}  // namespace warren::replication
