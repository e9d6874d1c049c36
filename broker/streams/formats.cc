#include "broker/streams/formats.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "queue/command_codec.h"
#include "replication/protocol/field_codec.h"

namespace warren::broker::streams {
namespace {

using replication::codec_internal::FieldCodec;
using replication::codec_internal::For;
using replication::codec_internal::MessageParser;
using replication::codec_internal::MessageWriter;

// An era does not raise the version of its entry, because the `warrenctl backup` of an older
// version must still recognise the entry as a chunk.
constexpr uint8_t kEraMark = 0xFF;

// Returns the earliest version that can express the value.
template <typename T>
uint32_t VersionOf(const T&) {
  return kFirstVersion;
}
uint32_t VersionOf(const Image& image) { return image.version; }
uint32_t VersionOf(const Call& call) {
  const auto* const batch = std::get_if<AppendCall>(&call);
  if (batch != nullptr && batch->time) return kThirdVersion;
  return batch == nullptr || batch->positions.empty() ? kFirstVersion : kSecondVersion;
}
uint32_t VersionOf(const ReadResult& result) {
  const auto has_era = [](const StreamChunk& chunk) { return !chunk.era.IsNone(); };
  return std::ranges::any_of(result.chunks, has_era) ? kFourthVersion : kFirstVersion;
}
uint32_t VersionOf(const Record& record) {
  const auto* const batch = std::get_if<Appended>(&record.change);
  return batch == nullptr || batch->positions.empty() ? kFirstVersion : kSecondVersion;
}

template <typename Io>
class Fields : public FieldCodec<Fields<Io>, Io> {
 public:
  using Base = FieldCodec<Fields<Io>, Io>;
  using Base::All;
  using Base::io;
  using Base::Of;
  template <typename T>
  using Ref = For<Io, T>&;

  Fields(Io* stream, uint32_t version) : Base(stream), version_(version) {}

  void Of(Ref<GroupRole> value) { io().Choice(value, GroupRole::kRefused); }
  void Of(Ref<stream::NamedOffset> value) { io().Choice(value, stream::NamedOffset::kNext); }
  void Of(Ref<stream::Timestamp> value) {
    auto ms = static_cast<uint64_t>(value.ms);
    io().Number(ms);
    if constexpr (Io::kReads) value.ms = static_cast<int64_t>(ms);
  }
  void Of(Ref<base::IntervalSet> set) {
    std::string bytes;
    if constexpr (!Io::kReads) bytes = set.Serialize();
    Of(bytes);
    if constexpr (Io::kReads) {
      absl::StatusOr<base::IntervalSet> read = base::IntervalSet::Deserialize(bytes);
      if (!read.ok()) return io().Fail("invalid set");
      set = *std::move(read);
    }
  }

  // ---- Parts

  void Of(Ref<TrackedValue> v) { All(v.reference, v.value); }
  void Of(Ref<LinkPosition> v) { All(v.reference, v.offset, v.owner); }
  void Of(Ref<ConsumerGroupName> v) { All(v.name, v.partition); }
  void Of(Ref<Attendance::Member> v) { All(v.id, v.group, v.released); }
  void Of(Ref<Attendance> v) { All(v.consumers, v.members); }
  void Of(Ref<queue::ProducerStamp> v) { All(v.producer, v.epoch, v.sequence, v.floor); }
  void Of(Ref<Position> v) { All(v.index, v.offset); }
  void Of(Ref<Content> v) {
    All(v.entries, v.records);
    io().Fixed32(v.crc);
    All(v.filter, v.data);
  }

  // ---- Calls and their results

  void Of(Ref<AppendCall::Named> v) { All(v.reference, v.first, v.ids); }
  void Of(Ref<AppendCall::Stamped> v) { All(v.entry, v.stamp); }
  void Of(Ref<AppendCall> v) {
    All(v.writer, v.incarnation, v.number, v.previous, v.named, v.stamped, v.offsets, v.attendance,
        v.content);
    Since2(v.positions);
    if (version_ >= kThirdVersion) Of(v.time);
  }
  void Of(Ref<queue::RefusedMessage> v) {
    Of(v.slot);
    io().Choice(v.reason, queue::Refusal::kRemoved);
  }
  void Of(Ref<AppendResult> v) { All(v.is_unknown, v.refused); }
  void Of(Ref<StatusCall>) {}
  void Of(Ref<StreamStatus> v) {
    All(v.leader, v.first, v.next, v.last_chunk, v.first_time, v.last_time, v.bytes, v.segments,
        v.consumers);
  }
  void Of(Ref<TrackingCall>) {}
  void Of(Ref<StreamGroupMember> v) { All(v.group, v.node, v.role); }
  void Of(Ref<StreamTracking> v) { All(v.publishers, v.offsets, v.members); }
  void Of(Ref<TrackedCall> v) {
    io().Choice(v.what, StreamHandle::Tracked::kOffset);
    Of(v.reference);
  }
  void Of(Ref<TrackedResult> v) { Of(v.value); }
  void Of(Ref<LocateCall> v) { Of(v.start); }
  void Of(Ref<LocateResult> v) { All(v.chunk, v.message); }
  void Of(Ref<WatchCall> v) { All(v.writer, v.version); }
  void Of(Ref<WatchResult::Role> v) { All(v.id, v.role, v.turn); }
  void Of(Ref<WatchResult> v) { All(v.version, v.is_attending, v.roles); }
  void Of(Ref<ReadCall> v) { All(v.from, v.bytes_max, v.filter_values, v.matches_unfiltered); }
  void Of(Ref<StreamChunk> v) {  // Without the data.
    auto& header = v.header;
    All(header.entries, header.records, header.timestamp, header.epoch, header.first_offset);
    io().Fixed32(header.crc);
    if (version_ >= kFourthVersion) Of(v.era);
  }
  void Of(Ref<ReadResult> v) { All(v.next, v.last_chunk, v.chunks); }

  // ---- Log entries and snapshots

  void Of(Ref<queue::Tick>) {}
  void Of(Ref<queue::Remove>) {}
  void Of(Ref<queue::Upgrade> v) {
    Of(v.version);
    if constexpr (Io::kReads) {
      if (v.version < kSecondVersion || v.version > kFourthVersion) io().Fail("unknown version");
    }
  }
  void Of(Ref<queue::Configure> v) {
    std::string bytes;
    if constexpr (!Io::kReads) queue::EncodeCommand(v, &bytes);
    Of(bytes);
    if constexpr (Io::kReads) {
      const queue::Command command = queue::DecodeCommand(bytes).value_or(queue::Tick());
      if (const auto* const found = std::get_if<queue::Configure>(&command)) v = *found;
      if (!v.config.stream || !v.config.Validate().ok()) io().Fail("invalid settings");
    }
  }
  void Of(Ref<Appended> v) {
    All(v.writer, v.node, v.incarnation, v.number, v.has_refusals, v.publishers, v.stamps,
        v.offsets, v.attendance);
    Since2(v.positions);
  }
  void Of(Ref<Expelled> v) { All(v.node, v.incarnation); }
  void Of(Ref<ClockSetting> v) { All(v.logged, v.shown, v.is_slow); }
  void Of(Ref<ClockPeriod> v) { All(v.after, v.floor, v.setting); }
  void Of(Ref<Lost> v) { All(v.first, v.end); }
  void Of(Ref<Found> v) { All(v.first, v.end); }
  void Of(Ref<RecordHead> v) {
    All(v.offset, v.content);
    if (!io().HasMark(kEraMark, !v.era.IsNone())) return;
    Of(v.era);
    if constexpr (Io::kReads) {
      if (v.era.IsNone()) io().Fail("the era is 0");
    }
  }
  void Of(Ref<Record> v) { All(v.head, v.change); }
  void Of(Ref<Segment> v) {
    All(v.first, v.first_time, v.last_time, v.bytes, v.gap);
    Since2(v.other_bytes);
  }
  void Of(Ref<Attendant> v) { All(v.writer, v.node, v.incarnation, v.consumers); }
  void Of(Ref<GroupMember> v) { All(v.writer, v.group, v.role); }
  void Of(Ref<Image> v) {
    All(v.config, v.now, v.end, v.last_chunk, v.segments, v.bytes_after_last_chunk, v.batches,
        v.refused_batches, v.publishers, v.offsets, v.producers, v.groups_version, v.attendants,
        v.members);
    Since2(v.holes, v.debt_bytes, v.positions, v.forgotten_offsets, v.forgotten_publishers, v.lost);
    if constexpr (Io::kReads) v.version = version_;
    if (io().HasTail(!v.clock.empty())) Of(v.clock);
  }

 private:
  template <typename... Values>
  void Since2(Values&... values) {
    if (version_ >= kSecondVersion) All(values...);
  }

  const uint32_t version_;
};

}  // namespace

template <typename T>
base::Bytes Encode(const T& value) {
  MessageWriter out;
  const uint32_t version = VersionOf(value);
  out.Byte(static_cast<uint8_t>(version));
  Fields(&out, version).Of(value);
  return out.Finish().Flatten();
}

template <typename T>
std::optional<T> Decode(const base::Bytes& bytes) {
  MessageParser in(bytes);
  const uint32_t version = in.Byte();
  if (version < kFirstVersion || version > kFourthVersion) return std::nullopt;
  T value{};
  Fields(&in, version).Of(value);
  if (!std::is_same_v<T, RecordHead>) in.ExpectEnd();
  return in.ok() ? std::optional(std::move(value)) : std::nullopt;
}

#define WARREN_STREAM_FORMAT(T)          \
  template base::Bytes Encode(const T&); \
  template std::optional<T> Decode(const base::Bytes&)
WARREN_STREAM_FORMAT(Call);
WARREN_STREAM_FORMAT(AppendResult);
WARREN_STREAM_FORMAT(StreamStatus);
WARREN_STREAM_FORMAT(StreamTracking);
WARREN_STREAM_FORMAT(TrackedResult);
WARREN_STREAM_FORMAT(LocateResult);
WARREN_STREAM_FORMAT(WatchResult);
WARREN_STREAM_FORMAT(RecordHead);
WARREN_STREAM_FORMAT(Record);
WARREN_STREAM_FORMAT(Image);
#undef WARREN_STREAM_FORMAT

replication::MachineParts EncodeChunks(ReadResult result) {
  replication::MachineParts answer;
  answer.parts.reserve(result.chunks.size() + 1);
  answer.parts.push_back(Encode(result));
  for (StreamChunk& chunk : result.chunks) answer.parts.push_back(std::move(chunk.data));
  return answer;
}

std::optional<ReadResult> DecodeChunks(replication::MachineParts answer) {
  if (answer.parts.empty()) return std::nullopt;
  std::optional<ReadResult> result = Decode<ReadResult>(answer.parts.front());
  if (!result || result->chunks.size() + 1 != answer.parts.size()) return std::nullopt;
  for (size_t i = 0; i < result->chunks.size(); ++i) {
    StreamChunk& chunk = result->chunks[i];
    chunk.data = std::move(answer.parts[i + 1]);
    chunk.header.data_bytes = static_cast<uint32_t>(chunk.data.size());
  }
  return result;
}

}  // namespace warren::broker::streams
