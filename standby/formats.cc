#include "standby/formats.h"

#include <zstd.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/crc32c.h"
#include "queue/messages/message_chunk.h"
#include "replication/protocol/field_codec.h"

namespace warren::standby {
namespace {

using replication::codec_internal::FieldCodec;
using replication::codec_internal::For;
using replication::codec_internal::MessageParser;
using replication::codec_internal::MessageWriter;

// No call to a stream begins with this byte.
constexpr uint8_t kFormatVersion = 0x41;
constexpr uint64_t kIndexMax = queue::MessageChunk::kEntryMax / 2;
constexpr uint64_t kTermWithBranch = uint64_t{1} << 63;

template <typename Io>
class Fields : public FieldCodec<Fields<Io>, Io> {
 public:
  using Base = FieldCodec<Fields<Io>, Io>;
  using Base::All;
  using Base::io;
  using Base::Of;
  template <typename T>
  using Ref = For<Io, T>&;

  explicit Fields(Io* stream) : Base(stream) {}

  void Of(Ref<uint8_t> byte) { io().Byte(byte); }
  void Of(Ref<BranchId> id) { io().LongName(id); }
  void Of(Ref<History> history) {
    std::string bytes = history.Encode();
    Of(bytes);
    if constexpr (Io::kReads) {
      std::optional<History> read = History::Decode(bytes);
      Require(read && read->last().value() <= kIndexMax, "a history is invalid");
      if (read) history = *std::move(read);
    }
  }
  void Of(Ref<Index> index) {
    io().Place(index);
    if constexpr (Io::kReads) Require(index.value() <= kIndexMax, "an index is too large");
  }
  void Of(Ref<base::IntervalSet> set) {
    std::string bytes = set.empty() ? std::string() : set.Serialize();
    Of(bytes);
    if constexpr (Io::kReads) {
      if (bytes.empty()) return;
      absl::StatusOr<base::IntervalSet> read = base::IntervalSet::Deserialize(bytes);
      Require(read.ok() && read->Last().value_or(0) <= kIndexMax, "a set is invalid");
      if (read.ok()) set = *std::move(read);
    }
  }
  void Of(Ref<raft::NodeSet> set) {
    std::vector<raft::NodeId> nodes(set.begin(), set.end());
    All(nodes);
    if constexpr (Io::kReads) {
      for (const raft::NodeId node : nodes) set.Insert(node);
    }
  }
  // The checksum is the one from the publisher's node.
  void Of(Ref<raft::Entry> v) {
    All(v.id.index, v.id.term, v.time, v.payload);
    io().Choice(v.type, raft::EntryType::kConfig);
    uint32_t crc = v.PayloadCrc();
    const uint32_t expected = crc;
    io().Fixed32(crc);
    if constexpr (Io::kReads) {
      Require(crc == expected, "an entry is damaged");
      v.crc = crc;
      v.crc_known = true;
    }
  }

  // ---- The flow

  void Of(Ref<Position> v) {
    uint64_t term = v.term.value() | (v.branch.IsNone() ? 0 : kTermWithBranch);
    All(v.through, v.as_of, term);
    if constexpr (Io::kReads) v.term = raft::Term(term & ~kTermWithBranch);
    if ((term & kTermWithBranch) != 0) All(v.branch);
  }
  void Of(Ref<Piece> v) {
    io().Choice(v.kind, Piece::Kind::kKept);
    All(v.queue, v.from, v.to, v.entries, v.live, v.state);
    if (FlagAndMore(v.restarts, !v.history.empty())) All(v.history, v.backlog_bytes);
    All(v.digest);
    if (v.kind == Piece::Kind::kKept) {
      All(v.kept);
      Require(v.kept.size() == v.live.size() && v.entries.empty(), "a piece has an invalid map");
    }
    if constexpr (Io::kReads) {
      Index previous = v.from.through;
      for (const raft::Entry& entry : v.entries) {
        Require(entry.id.index > previous, "the entries of a piece are not in order");
        previous = entry.id.index;
      }
      Require(previous <= v.to.through, "a piece ends before its entries");
    }
  }
  void Of(Ref<Deletion> v) { All(v.queue); }
  void Of(Ref<RoundEnd> v) { All(v.is_safe, v.time, v.incomplete); }
  void Of(Ref<Definitions> v) { All(v.is_first, v.is_last, v.steps); }
  void Of(Ref<SourceState> v) { All(v.catalog, v.lost); }
  void Of(Ref<Round> v) { All(v.generation, v.number); }
  void Of(Ref<Cut> v) { All(v.round, v.time, v.incomplete); }

  // ---- Messages

  void Of(Ref<QueuePosition> v) { All(v.queue, v.position); }
  void Of(Ref<Greeting> v) {
    All(v.protocol, v.id, v.role, v.epoch);
    if (FlagAndMore(v.is_planned, v.set_aside != 0)) All(v.set_aside);
    All(v.taken_from, v.taken);
  }
  void Of(Ref<Refusal> v) { All(v.why); }
  void Of(Ref<FullCopy> v) { All(v.queue, v.entries); }
  void Of(Ref<Start> v) {
    All(v.positions, v.skipped);
    if (io().HasTail(!v.full.empty() || v.wants_branches)) All(v.full, v.wants_branches);
  }
  void Of(Ref<Batch> v) {
    All(v.now, v.bytes_behind, v.items);
    const bool has_last_fields = v.standby_cut || !v.doubted.empty();
    if (!io().HasTail(v.clock_correction_us != 0 || v.acknowledged != 0 || !v.consumed.empty() ||
                      has_last_fields))
      return;
    auto correction = static_cast<uint64_t>(v.clock_correction_us);
    All(correction, v.acknowledged);
    if constexpr (Io::kReads) v.clock_correction_us = static_cast<int64_t>(correction);
    if (!io().HasTail(!v.consumed.empty() || has_last_fields)) return;
    All(v.consumed);
    if (io().HasTail(has_last_fields)) All(v.standby_cut);
    if (io().HasTail(!v.doubted.empty())) All(v.doubted);
  }
  void Of(Ref<Progress> v) {
    All(v.batches, v.cut);
    if (io().HasTail(v.unkept.has_value())) All(v.unkept);
  }
  void Of(Ref<HandOver> v) { All(v.timeout_us); }
  void Of(Ref<QueueDigest> v) { All(v.queue, v.index, v.digest); }
  void Of(Ref<Digests> v) { All(v.queues); }
  void Of(Ref<Ready>) {}

  // ---- Calls between the sites

  void Of(Ref<KnownLog> v) { All(v.group, v.history); }
  void Of(Ref<CompareLogs> v) { All(v.logs); }
  void Of(Ref<LogVerdict> v) { All(v.shared, v.is_gone); }
  void Of(Ref<ListTaken>) {}
  void Of(Ref<TakenLog> v) { All(v.source, v.own); }
  void Of(Ref<TakenLogs> v) { All(v.from, v.epoch, v.catalog, v.queues); }
  void Of(Ref<queue::NewMessage> v) {
    All(v.priority, v.ttl, v.delay, v.size, v.persistent, v.deduplication_id);
  }
  void Of(Ref<ReturnedMessage> v) { All(v.sequence, v.message, v.content, v.filter); }
  void Of(Ref<AppendReturned> v) {
    All(v.declaration, v.producer, v.stores_chunks, v.waits_for_standby, v.messages);
  }
  void Of(Ref<SiteCall> v) { All(v.id, v.request); }
  void Of(Ref<SiteAnswer> v) { All(v.id, v.code, v.why, v.result.verdicts, v.result.taken); }

  // ---- Notes

  void Of(Ref<ReplyAddress> v) { All(v.shard, v.reader, v.request); }
  void Of(Ref<Cursor> v) { All(v.table, v.version, v.mark); }
  void Of(Ref<Coverage::Behind> v) { All(v.queue, v.time); }
  void Of(Ref<CoverageNews> v) {
    All(v.gateway, v.polled_at, v.marks, v.coverage.time, v.coverage.behind);
    Require(std::ranges::is_sorted(v.coverage.behind, {}, &Coverage::Behind::queue),
            "the queues of a coverage are not in order");
  }
  void Of(Ref<StandbyNews> v) {  // The last field of its note.
    All(v.cut, v.cut_age_us, v.bytes_behind);
    if (io().HasTail(v.covered.has_value())) All(v.covered);
  }
  void Of(Ref<Poll> v) {
    All(v.reply_to, v.cursors);
    io().Flags(v.wants_digests, v.wants_branches);
    All(v.news);
  }
  void Of(Ref<ReplicaState> v) {
    All(v.term);
    if (FlagAndMore(v.leads, !v.applied_branch.IsNone())) All(v.applied_branch);
    All(v.applied, v.applied_term, v.voters);
  }
  void Of(Ref<ReplicaRow> v) { All(v.group, v.state); }
  void Of(Ref<ShardReport> v) {
    io().Flags(v.is_whole, v.holds_confirms, v.serves_clients, v.is_quiet);
    All(v.cursor, v.replicas, v.digests);
  }
  void Of(Ref<PollAnswer> v) { All(v.reply_to, v.shards); }
  void Of(Ref<Read> v) {
    All(v.reply_to, v.queue, v.from);
    if (!io().HasTail(v.full_entries || v.wants_branches || v.is_of_copy)) return;
    All(v.full_entries);
    io().Flags(v.wants_branches, v.is_of_copy);
  }
  void Of(Ref<ReadAnswer> v) {
    All(v.reply_to, v.piece, v.bytes_behind);
    if (io().HasTail(v.is_consumed)) All(v.is_consumed);
  }

  // ---- Copies

  void Of(Ref<RoundPiece> v) { All(v.round, v.piece); }
  void Of(Ref<TakeOverOptions> v) {
    All(v.now);
    io().Flags(v.is_planned, v.keeps_letters);
    All(v.ttl_extension_us);
  }
  void Of(Ref<SalvageRequest> v) { All(v.after, v.bytes_max, v.now); }
  void Of(Ref<SalvagePage> v) { All(v.messages, v.first, v.next); }
  void Of(Ref<CopyCall> v) {
    All(v.generation, v.pieces, v.release);
    if (FlagAndMore(v.wants_digest,
                    v.wants_histories || v.keeps_removals || v.needs_bytes != 0 || v.salvage)) {
      io().Flags(v.wants_histories, v.keeps_removals);
      All(v.needs_bytes, v.salvage);
    }
    All(v.take_over);
  }
  void Of(Ref<CopyAnswer> v) {
    All(v.position, v.applied, v.kept, v.digest, v.fault);
    if (!io().HasTail(v.entries != 0 || v.lacks_room || !v.own_history.empty() || v.page ||
                      v.has_own_state || v.lacks_kept))
      return;
    All(v.entries, v.lacks_room, v.history, v.own_history, v.page);
    io().Flags(v.has_own_state, v.lacks_kept);
  }
  void Of(Ref<Succession> v) { All(v.own, v.source); }
  void Of(Ref<IndexMap> v) {
    All(v.source, v.own);
    Require(v.source.size() == v.own.size(), "an invalid map");
  }
  void Of(Ref<CopyRecord> v) { All(v.call, v.contents); }
  void Of(Ref<LooseEntry> v) { All(v.index, v.time, v.crc, v.bytes); }
  void Of(Ref<Copy::Held> v) { All(v.round, v.through, v.entries, v.state, v.digest); }
  void Of(Ref<Copy::Image> v) { All(v.generation, v.position, v.applied, v.held, v.ahead); }
  void Of(Ref<CopyImage> v) {
    All(v.applied, v.machine, v.copy, v.map, v.loose, v.unfinished_record);
    const bool was_queue = v.copy.own_through != Index() || !v.dropped.empty();
    if (io().HasTail(!v.copy.history.empty() || was_queue)) All(v.copy.history);
    if (io().HasTail(was_queue)) All(v.copy.own_through, v.copied, v.dropped);
  }

 private:
  // A flag whose byte also tells whether fields follow that earlier versions lack. Returns that.
  bool FlagAndMore(Ref<bool> flag, bool has_more) {
    io().Flags(flag, has_more);
    return has_more;
  }

  void Require(bool holds, const char* fault) {
    if constexpr (Io::kReads) {
      if (!holds) io().Fail(fault);
    }
  }
};

}  // namespace

template <typename T>
base::BytesChain Encode(const T& value) {
  MessageWriter out;
  out.Byte(kFormatVersion);
  Fields<MessageWriter>(&out).Of(value);
  return out.Finish();
}

template <typename T>
absl::StatusOr<T> Decode(const base::Bytes& bytes) {
  MessageParser in(bytes);
  const uint8_t version = in.Byte();
  if (version > kFormatVersion)
    return absl::UnimplementedError("a later version of Warren has written the data");
  if (version != kFormatVersion) in.Fail("unknown format");
  T value{};
  Fields<MessageParser>(&in).Of(value);
  in.ExpectEnd();
  if (!in.ok()) return absl::DataLossError(absl::StrCat("invalid data: ", in.fault()));
  return value;
}

#define WARREN_STANDBY_FORMAT(T)              \
  template base::BytesChain Encode(const T&); \
  template absl::StatusOr<T> Decode(const base::Bytes&)
WARREN_STANDBY_FORMAT(Message);
WARREN_STANDBY_FORMAT(Note);
WARREN_STANDBY_FORMAT(CopyCall);
WARREN_STANDBY_FORMAT(CopyAnswer);
WARREN_STANDBY_FORMAT(CopyRecord);
WARREN_STANDBY_FORMAT(CopyImage);
WARREN_STANDBY_FORMAT(Succession);
WARREN_STANDBY_FORMAT(IndexMap);
#undef WARREN_STANDBY_FORMAT

size_t SizeOf(const Piece& piece) {
  size_t bytes = raft::kEntryOverheadBytes + piece.state.size();
  for (const raft::Entry& entry : piece.entries) bytes += raft::AccountedBytes(entry);
  return bytes;
}

std::string Compress(std::string_view bytes) {
  const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(ZSTD_createCCtx(),
                                                                   ZSTD_freeCCtx);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, 1);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
  std::string result(ZSTD_compressBound(bytes.size()), '\0');
  const size_t size =
      ZSTD_compress2(context.get(), result.data(), result.size(), bytes.data(), bytes.size());
  WARREN_CHECK(ZSTD_isError(size) == 0);
  result.resize(size);
  return result;
}

absl::StatusOr<base::Bytes> Decompress(std::string_view bytes) {
  const uint64_t size = ZSTD_getFrameContentSize(bytes.data(), bytes.size());
  if (size <= kMessageBytesMax) {  // The values for errors are larger.
    base::BytesBuilder result(size + 1);
    if (ZSTD_decompress(result.Extend(size), size, bytes.data(), bytes.size()) == size)
      return result.Freeze();
  }
  return absl::DataLossError("invalid compressed data");
}

}  // namespace warren::standby
