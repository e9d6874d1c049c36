#include "protocols/stream/codec.h"

#include <string>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"

#include "base/bytes.h"
#include "tests/support/hex.h"

namespace warren::broker::stream_protocol {
namespace {

using ::warren::stream::NamedOffset;
using ::warren::stream::Offset;
using ::warren::stream::PublishingId;
using ::warren::testing::FromHex;

constexpr CorrelationId kCall{8};
constexpr PublisherId kPublisher{7};
constexpr SubscriptionId kSubscription{9};

template <typename Command>
std::string Encoded(const Command& command) {
  std::string bytes;
  AppendFrame(command, &bytes);
  return bytes;
}

// `hex` is a frame after its size field.
std::string WithSize(std::string_view hex) {
  std::string bytes = "size" + FromHex(hex);
  amqp::PutInteger(bytes.data(), static_cast<uint32_t>(bytes.size() - kSizeFieldBytes));
  return bytes;
}

// Returns the frame after decoding and encoding it, or the reason why it was refused.
template <typename List>
std::string Recoded(List list, std::string_view hex) {
  const std::string bytes = WithSize(hex);
  std::string again;
  const DispatchResult result = Dispatch(list, ParseFrame(bytes, 0).frame,
                                         [&](const auto& command) { again = Encoded(command); });
  if (result == DispatchResult::kHandled) return again;
  return result == DispatchResult::kMalformed ? "malformed" : "unknown";
}

template <typename Command>
void ExpectFromClient(const Command& command, std::string_view hex) {
  EXPECT_EQ(Encoded(command), WithSize(hex)) << hex;
  EXPECT_EQ(Recoded(ClientCommands(), hex), WithSize(hex)) << hex;
}

template <typename Command>
void ExpectFromServer(const Command& command, std::string_view hex) {
  EXPECT_EQ(Encoded(command), WithSize(hex)) << hex;
  EXPECT_EQ(Recoded(ServerCommands(), hex), WithSize(hex)) << hex;
}

TEST(StreamCodecTest, MatchesFramesCapturedFromRabbitMq) {
  const std::string hello = FromHex("005375a00568656c6c6f");
  EXPECT_EQ(Encoded(Publish{kPublisher, {{PublishingId(42), {hello}}}}),
            FromHex("0000001f 0002 0001 07 00000001 000000000000002a 0000000a") + hello);
  EXPECT_EQ(Encoded(PublishConfirm{kPublisher, {PublishingId(42)}}),
            FromHex("00000011 0003 0001 07 00000001 000000000000002a"));
  EXPECT_EQ(Encoded(SubscribeResponse{kCall}), FromHex("0000000a 8007 0001 00000008 0001"));
  EXPECT_EQ(Encoded(Tune{1 << 20, 60}), FromHex("0000000c 0014 0001 00100000 0000003c"));
  ExpectFromServer(CreditResponse{Code::kSubscriptionIdUnknown, SubscriptionId{0x4d}},
                   "8009 0001 0004 4d");
}

TEST(StreamCodecTest, CapturedDeliverHasNoTrailerAlthoughItsHeaderStatesOne) {
  const std::string bytes = FromHex(
      "00000043 0008 0001 09 50 00 0001 00000001 000001a2969d8695 0000000000000001 "
      "0000000000000000 7b2fd042 0000000e 0000000b 00 000000 0000000a 005375a00568656c6c6f");
  Deliver deliver;
  ASSERT_TRUE(Decode(ParseFrame(bytes, 0).frame, &deliver));
  EXPECT_EQ(deliver.subscription_id, kSubscription);
  EXPECT_EQ(deliver.chunk.header.trailer_bytes, 11u);
  EXPECT_TRUE(stream::IsIntact(deliver.chunk.header, deliver.chunk.data));
  EXPECT_EQ(Encoded(deliver), bytes);

  base::BytesBuilder head;
  AppendFrameHead(Deliver{kSubscription, {deliver.chunk.header}}, &head);
  EXPECT_EQ(head.Freeze(), bytes.substr(0, bytes.size() - 14));
  ExpectFromServer(DeliverV2{kSubscription, Offset(5), deliver.chunk},
                   "0008 0002 09 0000000000000005" + absl::BytesToHexString(bytes.substr(9)));
}

TEST(StreamCodecTest, CommandsOfConnections) {
  ExpectFromClient(PeerProperties{kCall, {{"a", "b"}}},
                   "0011 0001 00000008 00000001 000161 000162");
  ExpectFromServer(PeerPropertiesResponse{kCall}, "8011 0001 00000008 0001 00000000");
  ExpectFromClient(SaslHandshake{kCall}, "0012 0001 00000008");
  ExpectFromServer(SaslHandshakeResponse{kCall, Code::kOk, {"a"}},
                   "8012 0001 00000008 0001 00000001 000161");
  ExpectFromClient(SaslAuthenticate{kCall, "a", {"b"}}, "0013 0001 00000008 000161 0000000162");
  ExpectFromServer(SaslAuthenticateResponse{kCall}, "8013 0001 00000008 0001");
  ExpectFromServer(SaslAuthenticateResponse{kCall, Code::kSaslChallenge, {"a"}},
                   "8013 0001 00000008 000a 0000000161");
  ExpectFromServer(Tune{1, 2}, "0014 0001 00000001 00000002");
  ExpectFromClient(Tune{1, 2}, "0014 0001 00000001 00000002");
  ExpectFromClient(TuneResponse{1, 2}, "8014 0001 00000001 00000002");
  ExpectFromClient(Open{kCall, "/"}, "0015 0001 00000008 00012f");
  ExpectFromServer(OpenResponse{kCall, Code::kOk, {{{"a", "b"}}}},
                   "8015 0001 00000008 0001 00000001 000161 000162");
  ExpectFromServer(OpenResponse{kCall, Code::kVhostAccessRefused}, "8015 0001 00000008 000c");
  ExpectFromClient(ExchangeCommandVersions{kCall, {{Key::kDeliver, 1, 2}}},
                   "001b 0001 00000008 00000001 0008 0001 0002");
  ExpectFromServer(ExchangeCommandVersionsResponse{kCall, Code::kOk, {{Key::kPublish, 1, 2}}},
                   "801b 0001 00000008 0001 00000001 0002 0001 0002");
  ExpectFromClient(Heartbeat{}, "0017 0001");
  ExpectFromServer(Heartbeat{}, "0017 0001");
  ExpectFromClient(Close{kCall, Code::kOk, "a"}, "0016 0001 00000008 0001 000161");
  ExpectFromServer(Close{kCall, Code::kUnknownFrame, ""}, "0016 0001 00000008 000d 0000");
  ExpectFromClient(CloseResponse{kCall}, "8016 0001 00000008 0001");
  ExpectFromServer(CloseResponse{kCall}, "8016 0001 00000008 0001");
}

TEST(StreamCodecTest, CommandsOfPublishers) {
  const PublishingId id(42);
  ExpectFromClient(DeclarePublisher{kCall, kPublisher, "r", "s"},
                   "0001 0001 00000008 07 000172 000173");
  ExpectFromServer(DeclarePublisherResponse{kCall}, "8001 0001 00000008 0001");
  ExpectFromClient(DeletePublisher{kCall, kPublisher}, "0006 0001 00000008 07");
  ExpectFromServer(DeletePublisherResponse{kCall}, "8006 0001 00000008 0001");
  ExpectFromClient(QueryPublisherSequence{kCall, "r", "s"}, "0005 0001 00000008 000172 000173");
  ExpectFromServer(QueryPublisherSequenceResponse{kCall, Code::kOk, id},
                   "8005 0001 00000008 0001 000000000000002a");
  const stream::Entry batch = {"z", stream::SubBatch{stream::Compression::kGzip, 2, 28}};
  ExpectFromClient(Publish{kPublisher, {{id, batch}, {id + 1, {"a"}}}},
                   "0002 0001 07 00000002 000000000000002a 90 0002 0000001c 00000001 7a "
                   "000000000000002b 00000001 61");
  ExpectFromClient(PublishV2{kPublisher, {{id, "f", {"a"}}, {id + 1, std::nullopt, {"b"}}}},
                   "0002 0002 07 00000002 000000000000002a 000166 00000001 61 "
                   "000000000000002b ffff 00000001 62");
  ExpectFromServer(PublishConfirm{kPublisher, {id}}, "0003 0001 07 00000001 000000000000002a");
  ExpectFromServer(PublishError{kPublisher, {{id, Code::kPublisherDoesNotExist}}},
                   "0004 0001 07 00000001 000000000000002a 0012");
}

TEST(StreamCodecTest, CommandsOfConsumers) {
  ExpectFromClient(Subscribe{kCall, kSubscription, "s", NamedOffset::kFirst, 10},
                   "0007 0001 00000008 09 000173 0001 000a");
  ExpectFromClient(
      Subscribe{kCall, kSubscription, "s", Offset(5), 10, {{{"a", "b"}}}},
      "0007 0001 00000008 09 000173 0004 0000000000000005 000a 00000001 000161 000162");
  ExpectFromServer(SubscribeResponse{kCall}, "8007 0001 00000008 0001");
  ExpectFromClient(Unsubscribe{kCall, kSubscription}, "000c 0001 00000008 09");
  ExpectFromServer(UnsubscribeResponse{kCall}, "800c 0001 00000008 0001");
  ExpectFromClient(Credit{kSubscription, 1}, "0009 0001 09 0001");
  ExpectFromClient(StoreOffset{"r", "s", Offset(5)}, "000a 0001 000172 000173 0000000000000005");
  ExpectFromClient(QueryOffset{kCall, "r", "s"}, "000b 0001 00000008 000172 000173");
  ExpectFromServer(QueryOffsetResponse{kCall, Code::kNoOffset},
                   "800b 0001 00000008 0013 0000000000000000");
  ExpectFromClient(ResolveOffsetSpec{kCall, "s", stream::Timestamp{-1}},
                   "001f 0001 00000008 000173 0005 ffffffffffffffff 00000000");
  ExpectFromServer(ResolveOffsetSpecResponse{kCall, Code::kOk, Offset(5)},
                   "801f 0001 00000008 0001 0004 0000000000000005");
  ExpectFromServer(ConsumerUpdate{kCall, kSubscription, true}, "001a 0001 00000008 09 01");
  ExpectFromClient(ConsumerUpdateResponse{kCall}, "801a 0001 00000008 0001 0000");
  ExpectFromClient(ConsumerUpdateResponse{kCall, Code::kOk, NamedOffset::kLast},
                   "801a 0001 00000008 0001 0002");
  ExpectFromClient(ConsumerUpdateResponse{kCall, Code::kOk, NamedOffset::kNext},
                   "801a 0001 00000008 0001 0003");
}

TEST(StreamCodecTest, CommandsOfTheTopology) {
  ExpectFromClient(Create{kCall, "s", {{"a", "b"}}},
                   "000d 0001 00000008 000173 00000001 000161 000162");
  ExpectFromServer(CreateResponse{kCall, Code::kStreamExists}, "800d 0001 00000008 0005");
  ExpectFromClient(Delete{kCall, "s"}, "000e 0001 00000008 000173");
  ExpectFromServer(DeleteResponse{kCall}, "800e 0001 00000008 0001");
  ExpectFromClient(StreamStats{kCall, "s"}, "001c 0001 00000008 000173");
  ExpectFromServer(StreamStatsResponse{kCall, Code::kOk, {{"a", -1}}},
                   "801c 0001 00000008 0001 00000001 000161 ffffffffffffffff");
  ExpectFromClient(Metadata{kCall, {"s"}}, "000f 0001 00000008 00000001 000173");
  const NodeReference node{3};
  ExpectFromServer(
      MetadataResponse{
          kCall, {{node, "h", 5552}}, {{"s", Code::kOk, NodeReference::kNone, {node}}}},
      "800f 0001 00000008 00000001 0003 000168 000015b0 00000001 000173 0001 ffff 00000001 0003");
  ExpectFromServer(MetadataUpdate{.stream = "s"}, "0010 0001 0006 000173");
  ExpectFromClient(CreateSuperStream{kCall, "s", {"p"}, {"k"}},
                   "001d 0001 00000008 000173 00000001 000170 00000001 00016b 00000000");
  ExpectFromServer(CreateSuperStreamResponse{kCall}, "801d 0001 00000008 0001");
  ExpectFromClient(DeleteSuperStream{kCall, "s"}, "001e 0001 00000008 000173");
  ExpectFromServer(DeleteSuperStreamResponse{kCall}, "801e 0001 00000008 0001");
  ExpectFromClient(Route{kCall, "k", "s"}, "0018 0001 00000008 00016b 000173");
  ExpectFromServer(RouteResponse{kCall}, "8018 0001 00000008 0001 00000000");
  ExpectFromClient(Partitions{kCall, "s"}, "0019 0001 00000008 000173");
  ExpectFromServer(PartitionsResponse{kCall, Code::kOk, {"p"}},
                   "8019 0001 00000008 0001 00000001 000170");
}

TEST(StreamCodecTest, AcceptsTheVariantsOfOtherImplementations) {
  // Null strings and bytes.
  EXPECT_EQ(Recoded(ClientCommands(), "0013 0001 00000008 ffff ffffffff"),
            Encoded(SaslAuthenticate{kCall}));
  // An empty map instead of none.
  EXPECT_EQ(Recoded(ClientCommands(), "0007 0001 00000008 09 0000 0003 0000 00000000"),
            Encoded(Subscribe{kCall, kSubscription}));
  // A value behind an offset type that has none.
  EXPECT_EQ(Recoded(ClientCommands(), "801a 0001 00000008 0001 0003 0000000000000000"),
            Encoded(ConsumerUpdateResponse{kCall, Code::kOk, NamedOffset::kNext}));
  // A challenge with a size of 16 bits.
  EXPECT_EQ(Recoded(ServerCommands(), "8013 0001 00000008 000a 000161"),
            Encoded(SaslAuthenticateResponse{kCall, Code::kSaslChallenge, {"a"}}));
  // An error without the later fields.
  EXPECT_EQ(Recoded(ServerCommands(), "8018 0001 00000008 0002"),
            Encoded(RouteResponse{kCall, Code::kStreamDoesNotExist}));
}

TEST(StreamCodecTest, RefusesMalformedFields) {
  for (const char* hex : {
           "0009 0001 09 00",                                  // Truncated.
           "0009 0001 09 0001 00",                             // A byte too many.
           "0015 0001 00000008 fffe",                          // A negative size.
           "0015 0001 00000008 0002 61",                       // A string beyond the frame.
           "0002 0001 07 ffffffff 000000000000002a 00000000",  // A false count.
           "0007 0001 00000008 09 0000 0000 000a",             // No offset type.
           "0007 0001 00000008 09 0000 0006 000a",             // An unknown offset type.
       }) {
    EXPECT_EQ(Recoded(ClientCommands(), hex), "malformed") << hex;
  }
  EXPECT_EQ(Recoded(ServerCommands(), "8018 0001 00000008 0001"), "malformed");
  EXPECT_EQ(Recoded(ServerCommands(), "0008 0001 09" + std::string(96, '0')), "malformed");
}

TEST(StreamCodecTest, KeyVersionAndDirectionMustAllBeKnown) {
  for (const char* hex : {"0020 0001", "0017 0002", "8017 0001", "0003 0001 07 00000000"}) {
    EXPECT_EQ(Recoded(ClientCommands(), hex), "unknown") << hex;
  }
}

TEST(StreamCodecTest, DecodingAgainReplacesArrays) {
  const std::string two = Encoded(Metadata{kCall, {"a", "b"}});
  const std::string one = Encoded(Metadata{kCall, {"c"}});
  Metadata metadata;
  ASSERT_TRUE(Decode(ParseFrame(two, 0).frame, &metadata));
  ASSERT_TRUE(Decode(ParseFrame(one, 0).frame, &metadata));
  EXPECT_EQ(metadata.streams, Strings{"c"});
}

TEST(StreamCodecTest, LongStringIsTruncated) {
  const std::string reason(40'000, 'a');
  const std::string bytes = Encoded(Close{kCall, Code::kOk, reason});
  Close decoded;
  ASSERT_TRUE(Decode(ParseFrame(bytes, 0).frame, &decoded));
  EXPECT_EQ(decoded.reason.size(), kStringBytesMax);
}

}  // namespace
}  // namespace warren::broker::stream_protocol
