#include "protocols/amqp10/address.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::broker::amqp10_protocol::address_test {
namespace {

using Kind = Address::Kind;

std::optional<Address> Parse(std::string_view text) {
  return Address::Parse(text, Address::Versions::kBoth);
}

TEST(Amqp10AddressTest, V2IsPercentEncoded) {
  EXPECT_EQ(Parse("/queues/a%2Fb"), (Address{Kind::kQueue, "", "a/b"}));
  EXPECT_EQ(Parse("/exchanges/x%20y/a.b"), (Address{Kind::kExchange, "x y", "a.b"}));
  EXPECT_EQ(Parse("/exchanges/x"), (Address{Kind::kExchange, "x", ""}));
  EXPECT_EQ(Parse(Address::OfQueue("a b/%"))->key, "a b/%");
  for (const char* const wrong : {"", "/queues/", "/queues/a/b", "/queues/a b", "/queues/%zz",
                                  "/exchanges/amq.default/q", "/exchanges/x/a/b", "/other"})
    EXPECT_EQ(Parse(wrong), std::nullopt) << wrong;
}

TEST(Amqp10AddressTest, V1HasItsOwnForms) {
  EXPECT_EQ(Parse("q"), (Address{Kind::kQueueToDeclare, "", "q", true}));
  EXPECT_EQ(Parse("/queue/a%2Fb"), (Address{Kind::kQueueToDeclare, "", "a/b", true}));
  EXPECT_EQ(Parse("/amq/queue/q"), (Address{Kind::kQueue, "", "q", true}));
  EXPECT_EQ(Parse("/topic/a.*"), (Address{Kind::kExchange, "amq.topic", "a.*", true}));
  EXPECT_EQ(Parse("/exchange/x"), (Address{Kind::kExchangeBySubject, "x", "", true}));
  EXPECT_EQ(Address::Parse("q", Address::Versions::kOnlyV2), std::nullopt);
}

}  // namespace
}  // namespace warren::broker::amqp10_protocol::address_test
