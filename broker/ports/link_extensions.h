// Names of the extensions of AMQP 0-9-1 that shovels and federation links use with a Warren broker.
// See docs/link-extensions.md.
#pragma once

#include <cstdint>
#include <string_view>

namespace warren::broker {

// As a server capability: the broker supports everything in this file. As a client capability:
// requests refusal reports, and enables kOnlyQueuesHeader.
inline constexpr std::string_view kLinksCapability = "warren_links";

// A property of `open` in AMQP 1.0: a link that reads a stream can have kLinkArgument,
// kLinkFamilyArgument and kLinkStartArgument as properties, and then continues at its position.
inline constexpr std::string_view kStreamPositionsCapability = "warren_stream_positions";

// Consumer argument: a string that identifies one link across connections and nodes.
// - Messages that the consumer returns never count towards the queue's delivery limit.
// - The consumer replaces those of the same queue, link and user on other connections: they end,
//   and their unacknowledged messages are ready again.
// - The end of the consumer does not delete an auto-delete queue.
inline constexpr std::string_view kLinkArgument = "x-warren-link";

// Consumer argument: a string that links share if any of them can continue the work of another. In
// a stream, a link continues at the position that these links have stored last, or else at its own.
inline constexpr std::string_view kLinkFamilyArgument = "x-warren-link-family";

// Consumer argument, like x-stream-offset: where a link begins if the stream has no position for
// it. Unlike x-stream-offset, it is no part of the position's name.
inline constexpr std::string_view kLinkStartArgument = "x-warren-link-start";
// Consumer argument, true: the link begins at kLinkStartArgument although it has a position.
inline constexpr std::string_view kLinkRewindArgument = "x-warren-link-rewind";
// Consumer arguments, like x-stream-offset: the link begins there if its stored position is later.
inline constexpr std::string_view kLinkLatestArgument = "x-warren-link-latest";
inline constexpr std::string_view kLinkLatestTimeArgument = "x-warren-link-latest-time";

// Consumer argument, true: the consumer receives no messages. With kLinkArgument, it makes the
// messages of the link's earlier consumers ready, so that the link can count them.
inline constexpr std::string_view kLinkIdleArgument = "x-warren-link-idle";

// Consumer argument: the name of an exchange. The broker cancels the consumer when this exchange is
// deleted after basic.consume-ok. So a link creates its bindings after its consumer.
inline constexpr std::string_view kLinkExchangeArgument = "x-warren-link-exchange";

// A binding report is a basic.return with this reply code and an empty body. A consumer with
// kLinkExchangeArgument gets one when a binding was removed that led to its queue, or to an
// exchange with the name of that queue, a space and one character. `exchange` is the source of the
// binding, `routing_key` its key, and the reply text its destination.
inline constexpr uint16_t kBindingReportCode = 404;

// A gap report is a basic.return with this reply code and an empty body. A consumer with
// kLinkArgument and without a filter gets one before the first message after a gap in a stream.
inline constexpr uint16_t kGapReportCode = 410;
// Its headers, int64: the first offset that the consumer does not get, and the number of them.
inline constexpr std::string_view kGapOffsetHeader = "x-warren-gap-offset";
inline constexpr std::string_view kGapMessagesHeader = "x-warren-gap-messages";

// A refusal report is a basic.return with this reply code and an empty body. It directly precedes
// the basic.nack of a message. Its reply text gives the reason.
inline constexpr uint16_t kRefusalReportCode = 506;
// Header of a refusal report, int64: the publish sequence number of the message.
inline constexpr std::string_view kPublishNumberHeader = "x-warren-publish-number";
// Header of a refusal report, array of strings: the queues that have not confirmed the message.
// Missing if the list is too long.
inline constexpr std::string_view kRefusedByHeader = "x-warren-refused-by";
// Header of a refusal report, true: the queues cannot check the position of the message, and have
// no other objection. That will not change.
inline constexpr std::string_view kUncheckableHeader = "x-warren-uncheckable";

// Header of a published message, array of strings: of the queues that the message is routed to,
// only those in this list receive it. The header is not stored. If the routing has changed, no
// queue may remain; only a mandatory message is returned then.
inline constexpr std::string_view kOnlyQueuesHeader = "x-warren-only-queues";

// Client property, string: all messages of the connection are moved messages for this queue; see
// ClientMessage::moved_to. Ignored unless the connection belongs to the node itself.
inline constexpr std::string_view kMoveToProperty = "x-warren-move-to";

// Client property, string: the link publishes what it consumes in the same vhost. So the connection
// may use Overdraft::kConsumer.
inline constexpr std::string_view kWithinVhostProperty = "x-warren-within-vhost";

}  // namespace warren::broker
