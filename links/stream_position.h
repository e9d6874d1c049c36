// StreamPosition: where a link continues in a stream whose broker has no position for it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/time.h"

#include "amqp/table.h"

namespace warren::links {

// An attempt asks for a message that it knows: the oldest unsettled one, or else the latest one. If
// another message has that offset, the stream was replaced.
//
// Thread safety: a plain value.
class StreamPosition {
 public:
  struct Message {
    int64_t offset = 0;   // From 0 to INT64_MAX - 1.
    uint64_t digest = 0;  // See DigestOf().
    bool is_settled = false;
    friend bool operator==(const Message&, const Message&) = default;
  };
  static uint64_t DigestOf(std::string_view id, std::string_view body);

  // `stream` is a name, or an address of AMQP 1.0. `offset` may be null.
  static uint64_t HashOf(std::string_view stream, const amqp::Value* offset);

  // After a failover or a restore, the source may have a position of which the link knows nothing.
  struct Losses {
    std::array<uint64_t, 2> seen{};  // Hashes of the cluster's and the vhost's RecordOfLoss().
    std::optional<int64_t> since{};  // The start of the lost time, in seconds since 1970.
    // The source has a position for each State::stream that the link has had.
    struct Source {
      uint64_t stream = 0;
      uint64_t period = 0;
      bool is_trusted = false;  // It has had a consumer since the latest loss.
      // Where the link has left it, if its start depends on time. Like the fields of State.
      std::optional<int64_t> read_until{};
      std::optional<int64_t> forgotten{};
      friend bool operator==(const Source&, const Source&) = default;
    };
    static constexpr size_t kSourcesMax = 8;
    std::vector<Source> sources{};  // The latest one is last.

    void Add(int64_t start);
    void Remember(const Source& source);
    // Returns an untrusted one with the period 0 if the link does not remember it.
    Source Find(uint64_t stream) const;
    // Returns whether the source's position may be from the lost time.
    bool Concern(uint64_t stream) const { return since && !Find(stream).is_trusted; }
    friend bool operator==(const Losses&, const Losses&) = default;
  };

  // The part that outlasts an attempt.
  struct State {
    uint64_t stream = 0;           // HashOf() its name and the definition's x-stream-offset.
    bool depends_on_time = false;  // The definition's x-stream-offset does.
    // Where the first consumer began, if that depends on time. In seconds since 1970.
    std::optional<int64_t> since{};
    bool may_be_new = false;  // The stream, after ForgetOffsets().
    std::optional<Message> known{};
    // Warren may have a position that is missing, or too late. Until the next delivery, like the
    // next.
    bool is_rewound = false;
    bool is_elsewhere = false;  // `known` is from other addresses, which may be the same server.
    // The epoch of the latest failover. It is part of the link's identity, because the lost site
    // may still store its position under the earlier one.
    uint64_t period = 0;
    // No message that the stream has stored since this time was delivered. In seconds since 1970.
    std::optional<int64_t> read_until{};
    std::optional<int64_t> forgotten{};  // The next offset before ForgetOffsets().
    bool may_be_restored = false;        // See OnRestart(). Until the next delivery.
    // A failover has not changed `period`. So the source's position can always be too late.
    bool shares_identity = false;
    Losses losses{};
    friend bool operator==(const State&, const State&) = default;
  };
  StreamPosition() = default;
  explicit StreamPosition(State state) : state_(std::move(state)) {}
  State state() const;
  bool empty() const;
  // Returns what the link keeps when it gets another stream or offset, or is deleted.
  Losses LossesAfterLeaving() const;

  // Call for each attempt, with the x-stream-offset of the link's definition, if it has one. With
  // another stream or offset, the link has no position.
  void Begin(std::string_view stream, const amqp::Value* offset);
  // Returns the x-stream-offset for a consumer that starts now; nullopt for that of the definition.
  std::optional<amqp::Value> OnConsume(absl::Time now);
  void OnConsuming(absl::Time now);  // The source has accepted the consumer.

  // Returns the known message until the attempt has had a delivery.
  std::optional<Message> Awaited() const { return has_delivery_ ? std::nullopt : state_.known; }
  enum class Finding : uint8_t {
    kNew,
    kSettled,   // The link has moved it before.
    kAfterGap,  // It is new, but the stream no longer has earlier new messages.
    kReplaced,  // Call ForgetOffsets(), and begin another attempt.
  };
  // Call before OnDelivered() if the consumer has asked for the known message.
  Finding Check(const Message& delivered) const;
  // Returns whether this is the link's first message, and follows where its definition begins.
  bool BeginsLater(int64_t offset) const;
  // Tags increase within an attempt.
  void OnDelivered(uint64_t tag, const Message& delivered, absl::Time now);
  void OnSettled(uint64_t tag) { unsettled_.erase(tag); }
  // The stream may have been deleted, and the offsets of its successor begin again. If it was not,
  // messages are repeated.
  void ForgetOffsets();

  // The link has another user or other URIs. Warren stores positions for each user.
  void OnOtherLogin(bool has_same_server);
  // The link's cluster may have lost the latest moved messages.
  void OnRewound() { state_.is_rewound = true; }
  // The node has started since this position was stored. It cannot tell whether the whole cluster
  // was started from snapshots of its volumes, and so lacks messages that the link has moved.
  void OnRestart() { state_.may_be_restored = true; }
  // The latest start that skips nothing after such a restore, or after a loss. The time matters if
  // the stream has been replaced since. `stream` is HashOf() the definition.
  struct LatestStart {
    std::optional<amqp::Value> offset{};
    std::optional<amqp::Value> time{};
  };
  LatestStart FindLatestStart(uint64_t stream) const;
  // Returns where the link begins if it is rewound, or if Warren has no position for it; nullopt
  // for the x-stream-offset of the definition. A missing position means that the stream is new.
  std::optional<amqp::Value> FindStartAtWarren() const;

 private:
  std::optional<amqp::Value> FindStartInNewStream() const;
  int64_t FindTimeOfStart(absl::Time now) const;
  bool HasBegun() const { return state_.known || state_.read_until; }

  State state_;  // Its `known` is the latest message, and counts as settled.
  amqp::Value start_{"next"};
  bool has_delivery_ = false;
  std::map<uint64_t, Message> unsettled_;  // By delivery tag.
};

}  // namespace warren::links
