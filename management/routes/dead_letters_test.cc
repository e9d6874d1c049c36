// The producers of a redrive. tests/warrenctl/messages.py tests the rest with real nodes.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "broker/messages/message.h"
#include "management/testing/test_api.h"
#include "operations/messages/batch_publisher.h"

namespace warren::management::testing {
namespace {

class RedriveProducerTest : public ApiTest {
 protected:
  // Creates the queue "dead" with two letters from the queue "work".
  void SetUp() override {
    ApiTest::SetUp();
    Put("/api/queues/orders/dead", R"({"durable":true})");
    Put("/api/queues/orders/work", R"({"durable":true})");
    for (const char* const payload : {"first", "second"}) {
      Post("/api/exchanges/orders/amq.default/publish",
           absl::StrCat(R"({"routing_key":"dead","payload_encoding":"string","payload":")", payload,
                        R"(","properties":{"headers":{"x-death":[)",
                        R"({"queue":"work","reason":"rejected"}]}}})"));
    }
  }

  // Stores the first letter in "work", like a redrive that has crashed before its acknowledgement.
  // Queues remember the name of the producer, so later versions must not change it.
  void ReturnFirstLetter(uint64_t epoch) {
    broker::QueuePointer dead;
    broker::QueuePointer work;
    ASSERT_TRUE(reporter_->context().FindQueue("orders", "dead", &dead).ok());
    ASSERT_TRUE(reporter_->context().FindQueue("orders", "work", &work).ok());
    uint64_t era = 0;
    broker_->node().Do(broker_->node().ShardOfGroup(dead->group), [&](replication::Shard& shard) {
      era = static_cast<const replication::GroupHandle*>(shard.Find(dead->group))->nonce();
    });
    const std::string name = absl::StrCat("redrive//", dead->group.value(), "/0-", absl::Hex(era));
    const std::string properties = amqp::Properties().Encode();
    std::vector<operations::BatchPublisher::Copy> copies(1);
    copies[0].message.producer =
        queue::ProducerStamp{.producer = broker::ProducerId(broker::ProducerOwner(), name),
                             .epoch = epoch,
                             .sequence = 2};
    copies[0].content =
        broker::PackMessage({.exchange = "", .routing_key = "work", .properties = properties},
                            base::BytesChain(base::Bytes::Copy("first")));
    operations::BatchPublisher publisher(broker_.get());
    ASSERT_EQ(publisher.Publish(work, std::move(copies)).at(0).kind,
              replication::PublishOutcome::Kind::kConfirmed);
  }

  void ExpectEachLetterOnceAfterARedrive() {
    const Reply reply = Post("/api/queues/orders/dead/redrive", R"({"queue":"work"})");
    ASSERT_EQ(reply.status, 200) << reply.text;
    EXPECT_EQ(NumberAt(reply.body.as_object(), "returned"), 2);
    std::vector<std::string> payloads;
    const Reply work = Get("/api/queues/orders/work/messages");
    for (const json::value& each : work.body.as_array()) {
      payloads.push_back(TextAt(each.as_object(), "payload"));
    }
    EXPECT_EQ(payloads, (std::vector<std::string>{"first", "second"}));
    EXPECT_EQ(Get("/api/queues/orders/dead/messages").text, "[]");
  }
};

TEST_F(RedriveProducerTest, LetterThatIsInBothQueuesIsOnlyRemoved) {
  ReturnFirstLetter(/*epoch=*/0);
  ExpectEachLetterOnceAfterARedrive();
}

TEST_F(RedriveProducerTest, LaterEpochIsFoundAndKept) {
  ReturnFirstLetter(/*epoch=*/3);
  ExpectEachLetterOnceAfterARedrive();
}

}  // namespace
}  // namespace warren::management::testing
