// Sessions: decides which connection owns each client id of a vhost, and ends sessions.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"

#include "broker/mqtt/retained.h"
#include "broker/mqtt/vhost_context.h"
#include "broker/mqtt/wills.h"

namespace warren::broker::mqtt {

// Each change of a session requires the version of its row. So a connection can change nothing
// after its takeover, and any node may end a session without asking the others.
//
//   connected  --Release(), or its node is lost-->  offline  --expiry-->  ending  -->  erased
//       ^--------------------- Take() ----------------+---------------------+
//
// Thread safety: its shard only.
class Sessions {
 public:
  Sessions(const VhostContext* context, Wills* wills, const Retained* retained)
      : context_(*context), wills_(*wills), retained_(*retained) {}

  // Release() must follow, also after an error and before the answer.
  void Take(Claim claim, AnswerFn<Claimed> done);
  void Release(uint64_t connection, const Farewell& farewell);
  // These two return ABORTED if the connection no longer owns its session.
  // After a takeover, the message is still stored unless its topic has changed since.
  void Retain(uint64_t connection, const base::Bytes& message, AnswerFn<Done> done);
  // Without a value, erases the part.
  void SetPart(uint64_t connection, const std::string& name,
               const std::optional<std::string>& value, AnswerFn<queue::ProducerStamp> done);
  void EvictAll();

  std::vector<SessionInfo> List(const std::string& after) const;  // Returns some; none at the end.
  void Delete(const std::string& client_id, AnswerFn<Done> done);

  void OnSessionChanged(const Table::Row* before, const Table::Row* after);
  void OnPartChanged(const Table::Row* before, const Table::Row* after, bool is_news);
  uint64_t index_bytes() const { return index_bytes_; }  // The memory beside the rows.
  void Tick();

 private:
  // A connection of this node.
  struct Local {
    Claim claim;
    uint64_t version = 0;  // Of its row; 0 until the claim is applied.
    std::optional<Farewell> farewell = {};
    uint64_t taken_at = 0;  // The version of the change by which another connection took over.
    uint32_t retains = 0;   // Calls of Retain() that have no answer yet.
    std::vector<base::Bytes> late = {};  // The retained messages that the takeover has preceded.
  };
  struct Offline {
    uint64_t left_ms = 0;
    base::MonotonicTime left;  // So later steps of the wall clock have no effect.
    std::optional<base::MonotonicTime> due;
  };
  using Ids = std::set<std::string, std::less<>>;

  absl::Status Admit(const Claim& claim, const Table::Row* row) const;
  bool Endangers(const Claim& claim, const Table::Row* row) const;
  void DropCancelledWill(std::string_view client_id, SessionRecord* record,
                         Table::Change* change) const;
  void TryToTake(uint64_t connection, AnswerFn<Claimed> done);
  void OnTaken(uint64_t connection, uint64_t version, Claimed claimed, AnswerFn<Claimed> done);
  void TryToRelease(uint64_t connection);
  void EndIfTakenOver(uint64_t connection);
  absl::Status RequireOwner(uint64_t connection, Table::Change* change) const;
  absl::Duration OfflineFor(std::string_view client_id) const;
  // Returns the node under which the session is in elsewhere_.
  std::optional<cluster::NodeId> PlaceOf(const SessionRecord& record) const;
  void TrackOffline(const std::string& client_id, const SessionRecord* record);
  void StoreDoubts();
  void Review(const std::string& client_id);
  void Advance(const Table::Row& row, SessionRecord record, AnswerFn<Done> done);
  void DeleteQueues(std::vector<QueuePointer> queues, Table::Change last, AnswerFn<Done> done);
  void DeleteUnusedShares();

  const VhostContext& context_;
  Wills& wills_;
  const Retained& retained_;
  absl::flat_hash_map<uint64_t, Local> locals_;               // By connection.
  absl::flat_hash_map<std::string, uint64_t> latest_claims_;  // Unanswered ones, by client id.
  std::vector<uint64_t> failed_releases_;
  // The connected sessions that have no Local, by their nodes. Those of another origin have none.
  std::map<cluster::NodeId, Ids> elsewhere_;
  absl::flat_hash_map<std::string, Offline> offline_;
  std::set<std::pair<base::MonotonicTime, std::string>> due_;
  absl::flat_hash_set<std::string> reviewed_;                 // Review() waits for their changes.
  absl::flat_hash_map<std::string, uint64_t> share_members_;  // By queue.
  // True if this node has seen the last member leave. Otherwise the queue may come from a restore.
  std::map<std::string, bool> unused_shares_;
  uint64_t index_bytes_ = 0;
  uint64_t stored_history_ = 0;  // The rows of all offline sessions reflect it.
  bool has_searched_shares_ = false;
  bool is_deleting_shares_ = false;
  Lifetime lifetime_;
};

}  // namespace warren::broker::mqtt
