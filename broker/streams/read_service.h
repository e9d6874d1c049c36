// ReadService: reads the chunks of one replica for consumers on any node.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"

#include "base/clock.h"
#include "broker/streams/asker.h"
#include "broker/streams/read_share.h"
#include "broker/streams/segments.h"
#include "replication/host/group/group.h"

namespace warren::broker::streams {

// One answer compares at most so many filter values with chunks.
inline constexpr size_t kFilterStepsMax = 4096;

// Knows no consumer, only pending calls: each call states its position. So a consumer can continue
// on another replica at any time. A call at the end of the stream waits, and gets the next chunks
// without a read of the log.
//
// Thread safety: owned by the group's shard.
class ReadService {
 public:
  using FindShareFn = std::function<std::shared_ptr<ReadShare>()>;  // That of the stream's vhost.

  // All pointers must outlive it.
  // NOLINTNEXTLINE(readability-function-size): one parameter for each member.
  ReadService(replication::Group* group, const Segments* segments, const ChunkTimes* chunk_times,
              const base::Clock* clock, FindShareFn find_share, PlantedBug bug)
      : group_(group),
        segments_(*segments),
        chunk_times_(*chunk_times),
        clock_(*clock),
        find_share_(std::move(find_share)),
        bug_(bug) {}
  ~ReadService();
  ReadService(const ReadService&) = delete;
  ReadService& operator=(const ReadService&) = delete;

  void Read(const Asker& asker, ReadCall call);
  // Searches by bisection, which takes one read for each bit of the number of entries in a segment.
  // A time in `start` is a log time.
  void Locate(const Asker& asker, const stream::OffsetSpec& start);

  void OnApplied(const raft::Entry& entry);
  void OnRestored() { has_all_fresh_ = false; }
  void OnRead(uint64_t tag, const absl::StatusOr<std::vector<raft::Entry>>& entries);
  void Flush(uint64_t consumers);  // Of the stream, on all nodes.

  size_t waiting_bytes() const { return waiting_bytes_; }  // Approximate.

 private:
  struct Reading {
    Asker asker;
    ReadCall call;
    std::vector<raft::Entry> entries = {};  // Those before the holes that it has passed.
    size_t bytes = 0;
    size_t reads = 0;
  };
  struct Search {
    Asker asker;
    stream::OffsetSpec start;
    stream::Offset wanted;  // If `start` is an offset: at most the end of the stream.
    Segments::Range range;
    raft::Index middle = {};
    raft::Index probe = {};  // Behind `middle` if the entries before it were not the stream's.
  };
  struct Waiting {
    ReadCall call;
    base::MonotonicTime since;
    size_t bytes = 0;
    bool lacks_filter = false;  // It was too large to keep. The consumer must ask again.
  };

  bool HasChunksFrom(raft::Index index) const {
    return segments_.has_chunks() && index <= segments_.last_chunk().index;
  }
  ReadShare& share();
  uint64_t ReadLog(raft::Index first, raft::Index last, size_t bytes_max, size_t kept_bytes);
  bool MaySend(const Asker& asker, size_t bytes);  // Refuses the call if not.
  void Wait(const Asker& asker, ReadCall call);
  void SweepWaiting(base::MonotonicTime now);
  void RefuseWaitingSince(base::MonotonicTime latest);
  void ReadFrom(raft::Index index, Reading reading);
  void Continue(Reading reading, const std::vector<raft::Entry>& entries);
  void Answer(const Reading& reading, std::span<const raft::Entry> entries);
  void OnUnreadable(Reading reading, const absl::Status& why);
  void Bisect(Search search);
  void Probe(Search search);
  void OnProbed(Search search, const absl::StatusOr<std::vector<raft::Entry>>& entries);

  replication::Group* const group_;
  const Segments& segments_;
  const ChunkTimes& chunk_times_;
  const base::Clock& clock_;
  const FindShareFn find_share_;
  const PlantedBug bug_;
  std::shared_ptr<ReadShare> share_;
  size_t largest_entry_ = 0;  // As far as it has seen them.
  std::map<uint64_t, Reading> readings_;
  std::map<uint64_t, Search> searches_;
  std::map<Asker, Waiting> waiting_;
  size_t waiting_bytes_ = 0;
  base::MonotonicTime swept_at_;
  std::vector<raft::Entry> fresh_;  // Applied during this pass, while calls were waiting.
  bool has_all_fresh_ = true;
};

}  // namespace warren::broker::streams
