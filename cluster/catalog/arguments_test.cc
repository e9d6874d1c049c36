#include "cluster/catalog/arguments.h"

#include <string>

#include "gtest/gtest.h"

namespace warren::cluster {
namespace {

using amqp::Table;

constexpr Subject kSubject = {.kind = "queue", .name = "q", .vhost = "/"};

std::string Check(QueueType type, const Table& arguments) {
  const Refusal refusal = CheckQueueArguments(type, arguments, kSubject);
  return refusal ? refusal->text : "";
}

std::string Invalid(const std::string& name, const std::string& fault) {
  return "PRECONDITION_FAILED - invalid arg '" + name + "' for queue 'q' in vhost '/': " + fault;
}

struct Case {
  QueueType type;
  const char* name;
  amqp::Value value;
  std::string fault;
};

constexpr QueueType kClassic = QueueType::kClassic;
constexpr QueueType kQuorum = QueueType::kQuorum;

// The texts were recorded from RabbitMQ 3.10.8.
TEST(QueueArgumentsTest, RefusesInvalidValues) {
  const Case cases[] = {
      {kClassic, "x-message-ttl", -1, "{value_negative,-1}"},
      {kClassic, "x-message-ttl", "a", "\"expected integer, got longstr\""},
      {kClassic, "x-message-ttl", int64_t{1'000'000'000'000'000},
       "{value_too_large,1000000000000000}"},
      {kClassic, "x-message-ttl", 1.5, "\"expected integer, got double\""},
      {kClassic, "x-expires", 0, "{value_zero,0}"},
      {kClassic, "x-expires", -1, "{value_negative,-1}"},
      {kClassic, "x-expires", int64_t{315'360'000'001}, "{value_too_large,315360000001}"},
      {kClassic, "x-max-length", -1, "{value_negative,-1}"},
      {kClassic, "x-max-length-bytes", "x", "\"expected integer, got longstr\""},
      {kClassic, "x-dead-letter-routing-key", "a", "routing_key_but_no_dlx_defined"},
      {kClassic, "x-dead-letter-routing-key", 1, "{unacceptable_type,signedint}"},
      {kClassic, "x-overflow", "foo", "invalid_overflow"},
      {kClassic, "x-overflow", 1, "{unacceptable_type,signedint}"},
      {kClassic, "x-max-priority", 256, "{max_value_exceeded,256}"},
      {kClassic, "x-max-priority", -1, "{value_negative,-1}"},
      {kClassic, "x-single-active-consumer", "a", "{unacceptable_type,longstr}"},
      {kClassic, "x-queue-version", 3, "\"unsupported queue version '3'\""},
      {kClassic, "x-queue-version", "a", "\"expected integer, got longstr\""},
      {kQuorum, "x-dead-letter-strategy", "foo", "invalid_dlx_strategy"},
      {kQuorum, "x-dead-letter-strategy", 4, "{unacceptable_type,signedint}"},
      {kQuorum, "x-quorum-initial-group-size", 0, "{value_zero,0}"},
      {kQuorum, "x-quorum-initial-group-size", -1, "{value_negative,-1}"},
      {kQuorum, "x-max-in-memory-length", -1, "{value_negative,-1}"},
      {kQuorum, "x-queue-leader-locator", "foo", "invalid_queue_locator_arg"},
      {kQuorum, "x-queue-leader-locator", 5, "{unacceptable_type,signedint}"},
      {kClassic, "x-message-deduplication", 1, "{unacceptable_type,signedint}"},
  };
  for (const Case& each : cases) {
    EXPECT_EQ(Check(each.type, {{each.name, each.value}}), Invalid(each.name, each.fault));
  }
}

TEST(QueueArgumentsTest, ArgumentsOfConsumersAreChecked) {
  const auto check = [](const char* name, const amqp::Value& value) {
    const Refusal refusal = CheckConsumerArguments(kQuorum, {{name, value}}, kSubject);
    return refusal ? refusal->text : "";
  };
  EXPECT_EQ(check("x-priority", -5), "");
  EXPECT_EQ(check("x-priority", "high"),
            Invalid("x-priority", "\"expected integer, got longstr\""));
  EXPECT_EQ(check("x-priority", int64_t{1} << 40), "");
  EXPECT_EQ(ConsumerPriorityOf({{"x-priority", int64_t{1} << 40}}), INT32_MAX);
  EXPECT_EQ(check("x-consumer-timeout", -1), "");
  EXPECT_EQ(ConsumerTimeoutOf({{"x-consumer-timeout", -1}}), std::nullopt);
  EXPECT_EQ(check("x-stream-filter", "a"), "");
  EXPECT_EQ(check("x-stream-offset", "last"),
            "PRECONDITION_FAILED - invalid arg 'x-stream-offset' for queue 'q' in vhost '/' of "
            "queue type rabbit_quorum_queue");
  EXPECT_EQ(check("x-of-the-client", "any"), "");
}

TEST(QueueArgumentsTest, TheDeadLetterExchangeHasItsOwnErrorText) {
  EXPECT_EQ(Check(kClassic, {{"x-dead-letter-exchange", 1}}),
            "PRECONDITION_FAILED - invalid type 'signedint' for arg 'x-dead-letter-exchange' in "
            "queue 'q' in vhost '/'");
}

TEST(QueueArgumentsTest, DeadLetterNamesAreLimitedToShortStrings) {
  const std::string longest(255, 'n');
  const std::string fault = "it has 256 bytes, at most 255 are possible";
  for (const QueueType type : {kClassic, kQuorum}) {
    EXPECT_EQ(
        Check(type, {{"x-dead-letter-exchange", longest}, {"x-dead-letter-routing-key", longest}}),
        "");
    EXPECT_EQ(Check(type, {{"x-dead-letter-exchange", longest + "n"}}),
              Invalid("x-dead-letter-exchange", fault));
    EXPECT_EQ(
        Check(type, {{"x-dead-letter-exchange", ""}, {"x-dead-letter-routing-key", longest + "n"}}),
        Invalid("x-dead-letter-routing-key", fault));
  }
}

TEST(QueueArgumentsTest, ArgumentsOfOtherQueueTypesAreRefused) {
  const auto refused = [](QueueType type, const char* name) {
    const std::string type_name(QueueTypeName(type));
    EXPECT_EQ(Check(type, {{name, 1}}), "PRECONDITION_FAILED - invalid arg '" + std::string(name) +
                                            "' for queue 'q' in vhost '/' of queue type rabbit_" +
                                            type_name + "_queue");
  };
  for (const char* name :
       {"x-dead-letter-strategy", "x-delivery-limit", "x-quorum-initial-group-size",
        "x-max-in-memory-length", "x-max-in-memory-bytes", "x-max-age",
        "x-stream-max-segment-size-bytes", "x-initial-cluster-size"}) {
    refused(kClassic, name);
  }
  for (const char* name : {"x-max-priority", "x-queue-mode", "x-queue-version", "x-max-age"}) {
    refused(kQuorum, name);
  }
}

TEST(QueueArgumentsTest, WhatOneVersionOfRabbitMqAcceptsNeedsAnUpgradedCluster) {
  const Case cases[] = {
      {kClassic, "x-queue-version", 1, ""},
      {kClassic, "x-queue-leader-locator", "min-masters", ""},
      {kClassic, "x-consumer-timeout", 1000, ""},
      {kClassic, "x-delayed-retry-min", 1000, "x-delayed-retry-min"},
      {kQuorum, "x-consumer-timeout", "1000", "x-consumer-timeout"},
      {kQuorum, "x-delivery-limit", "5", "x-delivery-limit"},
      {QueueType::kStream, "x-stream-max-segment-size-bytes", int64_t{1} << 33, ""},
  };
  for (const Case& each : cases) {
    const Table arguments = {{each.name, each.value}};
    EXPECT_EQ(Check(each.type, arguments), "");
    EXPECT_EQ(IgnoredQueueArguments(each.type, arguments), each.fault);
    EXPECT_TRUE(
        CheckQueueArguments(each.type, arguments, kSubject, replication::kProtocolUpgradingMachines)
            .has_value())
        << each.name;
  }
}

TEST(QueueArgumentsTest, SupportedArgumentsOfEachType) {
  EXPECT_EQ(Check(kClassic, {{"x-expires", 1},
                             {"x-message-ttl", 0},
                             {"x-dead-letter-exchange", ""},
                             {"x-dead-letter-routing-key", ""},
                             {"x-max-length", 0},
                             {"x-max-length-bytes", int64_t{1} << 40},
                             {"x-overflow", "reject-publish-dlx"},
                             {"x-max-priority", 255},
                             {"x-single-active-consumer", true},
                             {"x-queue-leader-locator", "balanced"},
                             {"x-queue-mode", "lazy"},
                             {"x-queue-version", 2},
                             {"x-unknown", 1},
                             {"x-cache-size", "somebody's own"}}),
            "");
  EXPECT_EQ(Check(kQuorum, {{"x-delivery-limit", -1},
                            {"x-dead-letter-strategy", "at-least-once"},
                            {"x-overflow", "reject-publish"},
                            {"x-quorum-initial-group-size", 3},
                            {"x-quorum-target-group-size", "never looked at"},
                            {"x-consumer-timeout", 1000},
                            {"x-delayed-retry-type", "failed"},
                            {"x-max-in-memory-length", 0},
                            {"x-message-deduplication", true},
                            {"x-cache-size", 10}}),
            "");
}

}  // namespace
}  // namespace warren::cluster
