// Table: an ordered map that is replicated by a stream. Format: docs/formats/mqtt_state.md.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/callback.h"
#include "base/coding.h"
#include "base/containers/ring.h"
#include "base/logging/logger.h"
#include "broker/ports/lifetime.h"
#include "broker/ports/platform.h"
#include "broker/ports/stream_handle.h"

namespace warren::broker::mqtt {

// Each node reads the whole stream and applies its changes, so all nodes have the same rows. A
// change can require the version of a row, and then takes effect on all nodes or on none.
//
// One node copies the rows into the stream from time to time, and later deletes what precedes the
// copy. A reader that starts after that loads the copy, and then applies the changes since its
// beginning:
//
//     deleted | change  BEGIN  change  rows  change  rows  END  change ...
//
// Callbacks are never called during a call. Thread safety: its shard only.
class Table final : private QueuePublisher, private StreamSubscription::Listener {
 public:
  // Readers may be this far behind without missing changes.
  static constexpr absl::Duration kKeepAfterCopy = absl::Minutes(1);
  static constexpr uint64_t kBytesBetweenCopiesMin = uint64_t{4} << 20;

  class Row {
   public:
    Row(std::string_view key, std::string_view value, uint64_t version);
    std::string_view key() const { return data_.view().substr(0, key_size_); }
    base::Bytes value() const { return data_.Slice(key_size_); }
    uint64_t version() const { return version_; }  // The offset of its change, plus 1.
    uint64_t MemoryBytes() const { return 2 * sizeof(Row) + data_.size(); }

   private:
    base::Bytes data_;
    size_t key_size_;
    uint64_t version_;
  };
  struct ByKey {
    using is_transparent = void;
    bool operator()(const Row& a, const Row& b) const { return a.key() < b.key(); }
    bool operator()(const Row& a, std::string_view b) const { return a.key() < b; }
    bool operator()(std::string_view a, const Row& b) const { return a < b.key(); }
  };
  using Rows = absl::btree_set<Row, ByKey>;

  // Steps that take effect together.
  class Change {
   public:
    Change& Require(std::string_view key, uint64_t version);  // 0: there is no such row.
    Change& Put(std::string_view key, std::string_view value);
    Change& Erase(std::string_view key);
    Change& EraseAll(std::string_view prefix);

   private:
    friend class Table;
    Change& Add(char kind, std::string_view key, std::string_view value);
    std::string steps_;
  };

  class Listener {
   public:
    virtual ~Listener() = default;
    // One of the rows may be null. Also called for the rows that are loaded.
    virtual void OnChanged(const Row* before, const Row* after) = 0;
    virtual void OnReady() = 0;  // The table has all changes that preceded its construction.
    // No calls follow. Must not destroy the table.
    virtual void OnEnd(const absl::Status& why) = 0;
  };

  // Both pointers must outlive the table.
  Table(const ClientPlatform* platform, const QueuePointer& stream, Listener* listener,
        base::Logger logger);
  ~Table() override;

  const Rows& rows() const { return rows_; }
  const Row* Find(std::string_view key) const;  // Returns null if there is none.
  uint64_t version() const { return next_; }    // Of the latest change.
  uint64_t bytes() const { return bytes_; }

  // Calls `done` with the version of the change when this table has applied it. ABORTED: a required
  // version differed. After any other error, the change may still take effect.
  using WrittenFn = base::Callback<void(absl::StatusOr<uint64_t>)>;
  void Write(const Change& change, WrittenFn done);
  // Calls `done` when the table has all changes that any node had applied before this call.
  using StatusFn = base::Callback<void(absl::Status)>;
  void CatchUp(StatusFn done);

  // Call about once a second. Usually, `compacts` is true on only one node.
  void Tick(bool compacts);
  void End(const absl::Status& why);  // Fails all requests.

 private:
  struct Barrier {
    uint64_t end = 0;
    std::vector<StatusFn> waiting;
  };
  // The copy that this node writes.
  struct Copying {
    uint64_t begin = 0;  // The version of its first record; 0 until that is applied.
    std::vector<Row> rest = {};
    uint64_t last_ticket = 0;
  };
  // The changes since the beginning of the copy that this node loads, with their versions.
  using Loading = std::vector<std::pair<uint64_t, std::string>>;

  uint64_t Append(std::string record);
  void SendUnsent();
  void Locate();
  void Read();
  void CheckGap(StreamChunk after);
  void ReadChunk(const StreamChunk& chunk);
  void ReadRecord(std::string_view record);
  void ReadChange(base::Reader* record);
  void ReadRows(base::Reader* record);
  void FinishLoading();
  bool Apply(std::string_view steps, uint64_t version);
  void Put(Row row);
  void Erase(std::string_view key);
  void PassBarriers();
  void ContinueCopying();
  void FailWrites(uint64_t first, uint64_t last, const absl::Status& why);

  void OnOutcome(QueueHandle& handle, PublishTicket first, PublishTicket last,
                 replication::PublishOutcome::Kind kind, queue::Refusal reason) override;
  void OnRoom(QueueHandle& /*handle*/) override { SendUnsent(); }
  void OnStarted(stream::Offset first) override;
  void OnChunks() override { Read(); }
  void OnEnd(StreamSubscription::End why) override;

  const ClientPlatform& platform_;
  Listener& listener_;
  const base::Logger logger_;
  const std::shared_ptr<QueueHandle> handle_;
  StreamHandle& stream_;
  std::unique_ptr<StreamSubscription> subscription_;  // Null after the end.
  const uint64_t writer_;                             // Random. Marks the records of this table.
  Rows rows_;
  uint64_t bytes_ = 0;
  uint64_t next_ = 0;  // The offset of the next record.
  bool is_reading_later_ = false;

  uint64_t last_ticket_ = 0;
  uint64_t answered_ticket_ = 0;
  base::Ring<std::string> unsent_;  // Up to last_ticket_.
  absl::btree_map<uint64_t, WrittenFn> writes_;
  std::vector<StatusFn> unlocated_;
  bool is_locating_ = false;
  base::Ring<Barrier> barriers_;

  uint64_t copy_begin_ = 0;  // Of the latest copy, while it is incomplete.
  uint64_t bytes_since_copy_ = 0;
  std::optional<Copying> copying_;
  std::optional<Loading> loading_;
  base::Ring<std::pair<base::MonotonicTime, stream::Offset>> floors_;  // When each may be stored.
  Lifetime lifetime_;
};

}  // namespace warren::broker::mqtt
