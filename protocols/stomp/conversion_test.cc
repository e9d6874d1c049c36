#include "protocols/stomp/conversion.h"

#include <string>

#include "gtest/gtest.h"

namespace warren::broker::stomp {
namespace {

std::string Route(std::string_view destination) {
  const absl::StatusOr<Address> address = ParseDestination(destination, {});
  if (address.ok()) return address->exchange + "|" + address->key;
  return absl::IsNotFound(address.status()) ? "unknown" : "invalid";
}

Frame With(decltype(Frame::headers) headers) {
  return {.command = "SUBSCRIBE", .headers = std::move(headers), .body = {}};
}

TEST(StompConversionTest, DestinationNamesAnExchangeAndAKey) {
  EXPECT_EQ(Route("q"), "|q");
  EXPECT_EQ(Route("/queue/a%2Fb"), "|a/b");
  EXPECT_EQ(Route("/amq/queue/q"), "|q");
  EXPECT_EQ(Route("/topic/a.*"), "amq.topic|a.*");
  EXPECT_EQ(Route("/exchange/x"), "x|");
  EXPECT_EQ(Route("/exchange/x/k"), "x|k");
  EXPECT_EQ(Route("/reply-queue/a/b"), "|a/b");
  EXPECT_EQ(Route("/queues/q"), "unknown");
  for (const char* each : {"", "/queue/", "/topic/a/b", "/exchange/x/k/l"})
    EXPECT_EQ(Route(each), "invalid") << each;
}

TEST(StompConversionTest, DestinationOfAMessageIsEncoded) {
  EXPECT_EQ(DestinationOf("", "a/b%", {}), "/queue/a%2Fb%25");
  EXPECT_EQ(DestinationOf("amq.topic", "k", {}), "/topic/k");
  EXPECT_EQ(DestinationOf("x", "", {}), "/exchange/x");
}

TEST(StompConversionTest, DurableSubscriptionHasTheQueueNameOfRabbitMq) {
  const auto queue = QueueFor(*ParseDestination("/topic/dur", {}),
                              With({{"id", "my"}, {"durable", "true"}, {"auto-delete", "false"}}));
  EXPECT_EQ(queue->name, "stomp-subscription-1WD_7ZgySqu2ZPD63f8uJg");
  EXPECT_TRUE(queue->durable && !queue->auto_delete && !queue->exclusive);
}

TEST(StompConversionTest, PropertiesBecomeTheSameHeadersAgain) {
  const auto properties = PropertiesOf(With({{"amqp-message-id", "m"},
                                             {"destination", "q"},
                                             {"own", "v"},
                                             {"persistent", "true"},
                                             {"priority", "3"},
                                             {"reply-to", "r"}}));
  std::string head;
  AppendHeaders(*properties, &head);
  EXPECT_EQ(head,
            "reply-to:/reply-queue/r\namqp-message-id:m\npersistent:true\npriority:3\nown:v\n");
}

TEST(StompConversionTest, ValuesThatDoNotFitAreRefused) {
  const std::string long_text(256, 'x');
  for (const Frame& frame :
       {With({{"priority", "300"}}), With({{"timestamp", "now"}}), With({{"message-id", "m"}}),
        With({{"type", long_text}}), With({{long_text, ""}})}) {
    EXPECT_FALSE(PropertiesOf(frame).ok());
  }
  EXPECT_FALSE(QueueFor({}, With({{"x-max-length", "many"}})).ok());
}

TEST(StompConversionTest, HeadersCannotPoseAsThoseOfTheBroker) {
  amqp::Properties properties;
  properties.headers = {{"user-id", "admin"}, {"content-length", "1"}, {"n", 7}, {"flag", true}};
  std::string head;
  AppendHeaders(properties, &head);
  EXPECT_EQ(head, "n:7\n");
}

}  // namespace
}  // namespace warren::broker::stomp
