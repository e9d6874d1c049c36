#include <string>

#include "gmock/gmock.h"

#include "cluster/catalog/testing/catalog_fixture.h"

namespace warren::cluster::testing {
namespace {

using ::testing::HasSubstr;

class CatalogExchangeTest : public CatalogFixture {
 protected:
  static DeclareExchange AutoDelete(std::string name) {
    DeclareExchange declare = ExchangeOf(std::move(name));
    declare.auto_delete = true;
    return declare;
  }
};

TEST_F(CatalogExchangeTest, ANewVhostHasThePredeclaredExchanges) {
  for (const char* name : {"", "amq.direct", "amq.fanout", "amq.topic", "amq.headers", "amq.match",
                           "amq.rabbitmq.trace"}) {
    EXPECT_TRUE(HasExchange(name)) << name;
  }
  EXPECT_TRUE(FindExchange("amq.rabbitmq.trace").internal);
  EXPECT_EQ(FindExchange("amq.match").type, "headers");
}

TEST_F(CatalogExchangeTest, ASecondDeclarationReturnsTheExistingObject) {
  EXPECT_TRUE(Do(ExchangeOf("x")).made);
  EXPECT_FALSE(Do(ExchangeOf("x")).made);
  EXPECT_TRUE(changes_.empty());
  EXPECT_FALSE(Do(ExchangeOf("amq.direct")).made);
}

TEST_F(CatalogExchangeTest, ADifferentDeclarationIsRefused) {
  Do(ExchangeOf("x"));
  EXPECT_EQ(Refused(ExchangeOf("x", "fanout")),
            "PRECONDITION_FAILED - inequivalent arg 'type' for exchange 'x' in vhost '/': received "
            "'fanout' but current is 'direct'");
  DeclareExchange other = ExchangeOf("x");
  other.durable = false;
  EXPECT_THAT(Refused(other), HasSubstr("'durable' for exchange 'x'"));
  EXPECT_THAT(Refused(AutoDelete("x")), HasSubstr("'auto_delete' for exchange 'x'"));
  other = ExchangeOf("x");
  other.internal = true;
  EXPECT_THAT(Refused(other), HasSubstr("'internal' for exchange 'x'"));
  EXPECT_EQ(Refused(ExchangeOf("x", "direct", {{"alternate-exchange", "u"}})),
            "PRECONDITION_FAILED - inequivalent arg 'alternate-exchange' for exchange 'x' in vhost "
            "'/': received the value 'u' of type 'longstr' but current is none");
  Do(ExchangeOf("x", "direct", {{"mine", 1}}));
}

TEST_F(CatalogExchangeTest, RefusesReservedNames) {
  EXPECT_EQ(Refused(ExchangeOf("amq.x")),
            "ACCESS_REFUSED - exchange name 'amq.x' contains reserved prefix 'amq.*'");
  EXPECT_EQ(Refused(ExchangeOf("")),
            "ACCESS_REFUSED - operation not permitted on the default exchange");
  DeclareExchange restored = ExchangeOf("amq.x");
  restored.if_exists = IfExists::kKeep;
  Do(restored);
}

TEST_F(CatalogExchangeTest, ValidatesArgumentsByType) {
  EXPECT_EQ(Refused(ExchangeOf("x", "odd")), "PRECONDITION_FAILED - invalid exchange type 'odd'");
  EXPECT_EQ(
      Refused(ExchangeOf("x", "direct", {{"alternate-exchange", 4}})),
      "PRECONDITION_FAILED - invalid type 'signedint' for arg 'alternate-exchange' in exchange "
      "'x' in vhost '/'");
  EXPECT_EQ(Refused(ExchangeOf("x", "direct", {{"alternate-exchange", std::string(256, 'n')}})),
            "PRECONDITION_FAILED - invalid arg 'alternate-exchange' for exchange 'x' in vhost '/': "
            "it has 256 bytes, at most 255 are possible");
  EXPECT_EQ(Refused(ExchangeOf("x", "x-consistent-hash",
                               {{"hash-header", "h"}, {"hash-property", "message_id"}})),
            "PRECONDITION_FAILED - hash-header and hash-property are mutually exclusive");
  EXPECT_EQ(Refused(ExchangeOf("x", "x-consistent-hash", {{"hash-property", "foo"}})),
            "PRECONDITION_FAILED - Unsupported property: foo");
  EXPECT_THAT(Refused(ExchangeOf("x", "x-delayed-message")), HasSubstr("x-delayed-type"));
  EXPECT_THAT(
      Refused(ExchangeOf("x", "x-delayed-message", {{"x-delayed-type", "x-delayed-message"}})),
      HasSubstr("x-delayed-type"));
  EXPECT_THAT(Refused(ExchangeOf("x", "x-recent-history", {{"x-recent-history-length", 0}})),
              HasSubstr("positive integer"));
  Do(ExchangeOf("delayed", "x-delayed-message", {{"x-delayed-type", "x-consistent-hash"}}));
  Do(ExchangeOf("hash", "x-consistent-hash", {{"hash-header", "h"}}));
  for (const char* type : {"fanout", "topic", "headers", "x-modulus-hash", "x-random",
                           "x-local-random", "x-recent-history"}) {
    Do(ExchangeOf(type, type));
  }
}

TEST_F(CatalogExchangeTest, TheLimitIgnoresPredeclaredExchanges) {
  SetClusterSettings settings;
  settings.settings.exchanges_max = 1;
  Do(settings);
  Do(ExchangeOf("a"));
  EXPECT_EQ(Refused(ExchangeOf("b")),
            "PRECONDITION_FAILED - cannot declare exchange 'b': exchange limit in cluster (1) is "
            "reached");
}

TEST_F(CatalogExchangeTest, DeletingAnExchangeRemovesItsBindings) {
  Do(ExchangeOf("x"));
  Do(QueueOf("q"));
  Do(AddBinding{BindingOf("x", "q")});
  Do(AddBinding{ExchangeBindingOf("amq.topic", "x", "#")});
  EXPECT_EQ(Refused(DeleteExchange{.vhost = "/", .name = "x", .if_unused = true}),
            "PRECONDITION_FAILED - exchange 'x' in vhost '/' in use");
  Do(DeleteExchange{.vhost = "/", .name = "x", .if_unused = false});
  EXPECT_EQ(Count<BindingRemoved>(), 2u);
  EXPECT_EQ(Bindings(), 0u);
  EXPECT_EQ(Do(DeleteExchange{.vhost = "/", .name = "x", .if_unused = true}).exchange, nullptr);
}

TEST_F(CatalogExchangeTest, PredeclaredExchangesCannotBeDeleted) {
  EXPECT_EQ(Refused(DeleteExchange{.vhost = "/", .name = "amq.direct", .if_unused = false}),
            "ACCESS_REFUSED - deletion of system exchange 'amq.direct' in vhost '/' not allowed");
  EXPECT_EQ(Refused(DeleteExchange{.vhost = "/", .name = "", .if_unused = false}),
            "ACCESS_REFUSED - operation not permitted on the default exchange");
}

TEST_F(CatalogExchangeTest, AutoDeleteExchangesEndWithTheirLastBinding) {
  Do(AutoDelete("x"));
  Do(QueueOf("q"));
  Do(AddBinding{ExchangeBindingOf("amq.topic", "x", "#")});
  Do(RemoveBinding{ExchangeBindingOf("amq.topic", "x", "#")});
  EXPECT_TRUE(HasExchange("x"));  // It never had an outgoing binding.
  Do(AddBinding{BindingOf("x", "q", "a")});
  Do(AddBinding{BindingOf("x", "q", "b")});
  Do(RemoveBinding{BindingOf("x", "q", "a")});
  EXPECT_TRUE(HasExchange("x"));
  Do(RemoveBinding{BindingOf("x", "q", "b")});
  EXPECT_FALSE(HasExchange("x"));
  EXPECT_EQ(Count<ExchangeGone>(), 1u);
}

TEST_F(CatalogExchangeTest, AutoDeleteContinuesThroughChains) {
  const int length = 2000;  // Clients control the length, so the implementation must not recurse.
  Do(QueueOf("q"));
  for (int i = 0; i < length; ++i) Do(AutoDelete("x" + std::to_string(i)));
  for (int i = 0; i + 1 < length; ++i) {
    Do(AddBinding{ExchangeBindingOf("x" + std::to_string(i), "x" + std::to_string(i + 1))});
  }
  Do(AddBinding{BindingOf("x" + std::to_string(length - 1), "q")});
  Do(DeleteQueue{.vhost = "/", .name = "q", .group = {}});
  EXPECT_EQ(Count<ExchangeGone>(), static_cast<size_t>(length));
  EXPECT_EQ(Bindings(), 0u);
}

TEST_F(CatalogExchangeTest, AutoDeleteWorksWithCycles) {
  Do(AutoDelete("a"));
  Do(AutoDelete("b"));
  Do(QueueOf("q"));
  Do(AddBinding{ExchangeBindingOf("a", "b")});
  Do(AddBinding{ExchangeBindingOf("b", "a")});
  Do(AddBinding{ExchangeBindingOf("a", "a")});
  Do(AddBinding{BindingOf("a", "q")});
  Do(DeleteExchange{.vhost = "/", .name = "b", .if_unused = false});
  EXPECT_TRUE(HasExchange("a"));
  Do(RemoveBinding{BindingOf("a", "q")});
  EXPECT_TRUE(HasExchange("a"));  // It still has a binding to itself.
  Do(RemoveBinding{ExchangeBindingOf("a", "a")});
  EXPECT_FALSE(HasExchange("a"));
}

}  // namespace
}  // namespace warren::cluster::testing
