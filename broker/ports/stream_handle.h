// StreamHandle: the operations of a stream that other queues do not have.

#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/callback.h"
#include "base/identity.h"
#include "broker/ports/queue_handle.h"
#include "broker/ports/stream_status.h"
#include "formats/stream/chunk.h"
#include "formats/stream/offset_spec.h"

namespace warren::amqp10 {
class Filter;
}  // namespace warren::amqp10

namespace warren::broker {

inline constexpr size_t kReferenceBytesMax = 255;  // Names of publishers, offsets and groups.
inline constexpr size_t kFilterValuesMax = 1024;

// The position of a shovel or a federation link is a stored offset with this prefix and 1 to 16
// hexadecimal digits. Only the link and operators may change it.
inline constexpr std::string_view kLinkPositionPrefix = "warren-link-";
inline bool IsLinkPosition(std::string_view reference) {
  if (!reference.starts_with(kLinkPositionPrefix)) return false;
  const std::string_view id = reference.substr(kLinkPositionPrefix.size());
  return !id.empty() && id.size() <= 16 &&
         id.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}
// The fingerprint of a link's user, or of the link if it has no user. None if it is unknown.
using LinkOwner = base::Identity<struct LinkOwnerTag>;

// The chunks that a consumer wants.
struct StreamSelection {
  stream::OffsetSpec start = stream::NamedOffset::kNext;
  std::vector<std::string> filter_values = {};  // Empty: all chunks. At most kFilterValuesMax.
  bool matches_unfiltered = false;

  // ---- Only for QueueHandle::Consume()
  uint32_t properties_bytes_max = UINT32_MAX;              // See amqp10::ToAmqp091::Options.
  bool wants_envelopes = false;                            // See MessageHead.
  std::shared_ptr<const amqp10::Filter> filter = nullptr;  // Selects messages within the chunks.
  // If not empty, the stream stores under this name how far the consumer has acknowledged, and a
  // later consumer with this name continues there. Requires: IsLinkPosition().
  std::string resume_as = {};
  // A second such name. The consumer stores both, and reads this one if `resume_as` has no
  // position.
  std::string else_resume_as = {};
  bool is_rewound = false;  // The consumer begins at `start` although a position is stored.
  std::vector<stream::OffsetSpec> resume_limits = {};  // Each replaces a later stored position.
  LinkOwner owner = {};
};

// The header states neither a filter nor a trailer.
struct StreamChunk {
  stream::ChunkHeader header;
  base::Bytes data;
  queue::Era era = {};
};

// A consumer of whole chunks. It reads only a little ahead of Next(), so a consumer that does not
// call Next() causes no work. Destroy it to unsubscribe, which is allowed during calls of the
// listener. It must be destroyed before the last pointer to its handle.
class StreamSubscription {
 public:
  enum class End : uint8_t {
    kDeleted,      // The stream was deleted.
    kUnavailable,  // The stream has had no leader for too long, so the consumer could not start.
    kRefused,      // See GroupRole::kRefused. Also if this shard has too many group members.
  };

  // Never called during a call into the subscription or the handle.
  class Listener {
   public:
    virtual ~Listener() = default;
    // Only for members of a group. The first call says that the stream has added the member. After
    // `true`, call Start(). After a later `false`, call Stop() when the client has stopped: the
    // next member waits for that, unless this node is cut off from the stream.
    virtual void OnTurn(bool /*is_active*/) {}
    // Start() has found the first wanted message, at `first`. Next() may be called.
    virtual void OnStarted(stream::Offset first) = 0;
    virtual void OnChunks() = 0;      // Next() has a chunk again after it had none.
    virtual void OnEnd(End why) = 0;  // No calls follow.
  };

  virtual ~StreamSubscription() = default;
  // Starts reading, or starts again at another position. OnStarted() or OnEnd() follows, unless
  // Stop() or Start() comes first.
  virtual void Start(const StreamSelection& selection) = 0;
  // Stops reading. A member of a group also gives up its turn.
  virtual void Stop() = 0;
  // Returns the next chunk, or nullopt. The first one may begin before the requested offset.
  virtual std::optional<StreamChunk> Next() = 0;
  // The first offset of the stream's last chunk, as of the latest read.
  virtual stream::Offset last_chunk() const = 0;
};

// Obtained from QueueHandle::AsStream(), and valid as long as that handle. All calls of one handle
// take effect in their order. Callbacks are never called during a call, and the caller may have
// been destroyed by then. Errors: NOT_FOUND if the stream was deleted, and UNAVAILABLE if it has
// had no leader for too long.
//
// Thread safety: owned by one shard.
class StreamHandle {
 public:
  virtual ~StreamHandle() = default;

  // Returns whether Append() and StoreOffset() may be called. If not, QueuePublisher::OnRoom()
  // follows. One check is enough for the entries of one frame.
  virtual bool HasRoomFor(QueuePublisher* publisher) = 0;

  struct NewEntry {
    stream::Entry entry;  // Requires: stream::IsAcceptable(entry). It is copied.
    std::optional<std::string_view> filter_value = {};
    // If not empty, the entry is stored only if `id` is higher than all earlier ids of this
    // publisher. It is confirmed in both cases. At most kReferenceBytesMax bytes.
    std::string_view reference = {};
    stream::PublishingId id = {};
    std::string_view chunk_filter = {};  // Of the chunk that it comes from, which has no values.
    // The time at which another broker has stored it. Times never decrease, and a stream keeps only
    // ChunkTimes::kPeriodsMax of them. Requires: replication::kProtocolMirroredQueues.
    std::optional<stream::Timestamp> time = {};
  };
  // The outcome arrives in QueuePublisher::OnOutcome(); see also QueueHandle::Forget().
  virtual void Append(QueuePublisher* publisher, PublishTicket ticket, const NewEntry& entry) = 0;
  // Requires: `reference` has 1 to kReferenceBytesMax bytes. The offset is lost if the stream has
  // no leader for too long.
  virtual void StoreOffset(std::string_view reference, stream::Offset offset) = 0;

  template <typename T>
  using AnswerFn = base::Callback<void(absl::StatusOr<T>)>;
  enum class Tracked : uint8_t { kPublishingId, kOffset };
  // Returns nullopt for an unknown reference.
  virtual void FindTracked(Tracked what, std::string_view reference,
                           AnswerFn<std::optional<uint64_t>> done) = 0;
  virtual void ListTracked(AnswerFn<StreamTracking> done) = 0;
  // Returns the first offset of the chunk at which a consumer would start.
  virtual void Locate(const stream::OffsetSpec& start, AnswerFn<stream::Offset> done) = 0;
  // Does not wait for earlier calls. Returns UNAVAILABLE if no leader answers within `timeout`.
  virtual void GetStatus(absl::Duration timeout, AnswerFn<StreamStatus> done) = 0;

  // Adds a consumer, which reads nothing before Start(). `listener` must outlive it.
  virtual std::unique_ptr<StreamSubscription> Subscribe(StreamSubscription::Listener* listener,
                                                        std::optional<ConsumerGroupName> group) = 0;
};

}  // namespace warren::broker
