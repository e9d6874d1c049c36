#include "cluster/definitions/import.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "cluster/catalog/catalog.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/testing/catalog_fixture.h"

namespace warren::cluster {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

ImportOptions Options() {
  ImportOptions options;
  options.members = {NodeId(7)};
  options.user = "importer";
  return options;
}

std::vector<std::string> PathsOf(const std::vector<DefinitionFault>& faults) {
  std::vector<std::string> paths;
  for (const DefinitionFault& fault : faults) paths.push_back(fault.path);
  return paths;
}

// The format of RabbitMQ 3.10.8 with the additions of later versions.
constexpr const char* kWhole = R"({
  "rabbit_version": "4.1.0", "rabbitmq_version": "4.1.0", "product_name": "RabbitMQ",
  "rabbitmq_definition_format": "cluster", "original_cluster_name": "c",
  "explanation": "whatever",
  "users": [
    {"name": "ann", "password_hash": "hRNqYceBcVYxkyKCdK3onkIxqhMQgyoytoA32gKPuBtzfYsm",
     "hashing_algorithm": "rabbit_password_hashing_sha256", "tags": ["administrator", "mine"],
     "limits": {"max-connections": 5, "max-channels": -1}},
    {"name": "bob", "password_hash": "", "tags": "monitoring, policymaker", "limits": []}
  ],
  "vhosts": [
    {"name": "/", "limits": [], "metadata": {"description": "Default", "tags": []}},
    {"name": "v", "description": "old", "tags": ["t"], "default_queue_type": "quorum",
     "metadata": {"description": "new", "tags": ["t", "u"], "default_queue_type": "quorum"}}
  ],
  "permissions": [{"user": "ann", "vhost": "v", "configure": ".*", "write": ".*", "read": "^r"}],
  "topic_permissions": [
    {"user": "ann", "vhost": "v", "exchange": "amq.topic", "write": "^{username}", "read": ""}],
  "parameters": [
    {"value": {"max-queues": 1, "max-connections": -1}, "vhost": "v", "component": "vhost-limits",
     "name": "limits"},
    {"value": {"pattern": "^q", "definition": {"max-length": 7}, "priority": 2,
     "apply-to": "queues"}, "vhost": "v", "component": "operator_policy", "name": "op"},
    {"value": {"uri": "amqp://", "max-hops": 2}, "vhost": "v", "component": "federation-upstream",
     "name": "up"}
  ],
  "global_parameters": [{"name": "cluster_name", "value": "c"}],
  "policies": [{"vhost": "v", "name": "p", "pattern": "^q", "apply-to": "quorum_queues",
    "definition": {"max-length": 9, "delivery-limit": 3}, "priority": 1}],
  "queues": [
    {"name": "q1", "vhost": "v", "durable": true, "auto_delete": false,
     "arguments": {"x-queue-type": "quorum", "x-max-length": 100}},
    {"name": "c1", "vhost": "v", "type": "classic", "durable": true, "auto_delete": false,
     "arguments": {"x-max-priority": 3}}
  ],
  "exchanges": [
    {"name": "x", "vhost": "v", "type": "topic", "durable": true, "auto_delete": false,
     "internal": true, "arguments": {"alternate-exchange": "amq.fanout"}},
    {"name": "amq.mine", "vhost": "v", "type": "direct"}
  ],
  "bindings": [
    {"source": "x", "vhost": "v", "destination": "q1", "destination_type": "queue",
     "routing_key": "a.#", "arguments": {}},
    {"source": "amq.topic", "vhost": "v", "destination": "x", "destination_type": "exchange",
     "routing_key": "#", "arguments": {"x-match": "all"}, "properties_key": "whatever"},
    {"source": "", "vhost": "v", "destination": "q1", "destination_type": "queue",
     "routing_key": "q1", "arguments": {}}
  ]
})";

TEST(ImportTest, ImportsACompleteFile) {
  const Import import = ParseDefinitions(kWhole, Options());
  ASSERT_THAT(import.faults, IsEmpty()) << ToText(import.faults);
  EXPECT_EQ(import.paths.size(), import.batch.steps.size());
  Catalog catalog;
  std::vector<Change> changes;
  const Outcome outcome = catalog.Apply(import.batch, &changes);
  ASSERT_TRUE(outcome.ok()) << import.paths[outcome.step] << ": " << outcome.error->text;
  catalog.state().CheckInvariants();

  const State& state = catalog.state();
  const User& ann = **state.FindUser("ann");
  EXPECT_TRUE(VerifyPassword(ann.password, base::Secret("x")));
  EXPECT_THAT(ann.tags, ElementsAre("administrator", "mine"));
  EXPECT_EQ(ann.limits.max_connections, 5u);
  EXPECT_EQ(ann.limits.max_channels, -1);
  EXPECT_THAT((*state.FindUser("bob"))->tags, ElementsAre("monitoring", "policymaker"));
  const VhostContent& v = *state.FindVhost("v");
  EXPECT_EQ(v.vhost->description, "new");
  EXPECT_EQ(v.vhost->limits.max_queues, 1u);  // Both queues are imported despite this limit.
  EXPECT_EQ(v.permissions.at("ann")->read, "^r");
  EXPECT_EQ(v.topics.size(), 1u);
  const Queue& q1 = *v.queues.at("q1");
  EXPECT_EQ(q1.type, QueueType::kQuorum);
  EXPECT_EQ(q1.config.max_length, 7u);
  EXPECT_EQ(q1.config.delivery_limit, 3u);
  EXPECT_EQ(q1.user, "importer");
  EXPECT_THAT(q1.members, ElementsAre(NodeId(7)));
  EXPECT_EQ(v.queues.at("c1")->type, QueueType::kClassic);
  EXPECT_TRUE(v.exchanges.contains("amq.mine"));
  EXPECT_TRUE(v.exchanges.at("x")->internal);
  EXPECT_EQ(v.bindings.size(), 2u);
  EXPECT_THAT(import.left_out, IsEmpty());
  EXPECT_EQ(v.parameters.at({"federation-upstream", "up"})->value_json,
            R"({"uri":"amqp://","max-hops":2})");
  EXPECT_EQ(state.global_parameters().at("cluster_name")->value_json, "\"c\"");
}

TEST(ImportTest, TheHistoryOfQueuesIsNotSetBack) {
  const Import import = ParseDefinitions(
      R"({"global_parameters": [{"name": "queue_history", "value": "before the recovery"}]})",
      Options());
  EXPECT_THAT(import.faults, IsEmpty());
  EXPECT_THAT(import.batch.steps, IsEmpty());
}

TEST(ImportTest, ASecondImportHasNoEffect) {
  const Import import = ParseDefinitions(kWhole, Options());
  Catalog catalog;
  std::vector<Change> changes;
  ASSERT_TRUE(catalog.Apply(import.batch, &changes).ok());
  const std::string once = EncodeSnapshot(catalog.state());
  changes.clear();
  ASSERT_TRUE(catalog.Apply(import.batch, &changes).ok());
  EXPECT_EQ(EncodeSnapshot(catalog.state()), once);
  EXPECT_EQ(changes.size(), 0u);
}

TEST(ImportTest, ExistingQueuesAndExchangesAreNotChanged) {
  Catalog catalog;
  std::vector<Change> changes;
  DeclareQueue declare = testing::QueueOf("q");
  declare.durable = false;
  ASSERT_TRUE(catalog.Apply(declare, &changes).ok());
  const Import import = ParseDefinitions(
      R"({"queues": [{"name": "q", "vhost": "/", "durable": true, "arguments": {"x-expires": 9}}]})",
      Options());
  ASSERT_TRUE(catalog.Apply(import.batch, &changes).ok());
  EXPECT_FALSE((*catalog.state().FindQueue("/", "q"))->durable);
}

TEST(ImportTest, ReportsAllErrorsWithTheirPaths) {
  const Import import = ParseDefinitions(R"({
    "users": [{"name": 5}, {"name": "u", "password_hash": "a!", "tags": [1]},
              {"name": "w", "password": "clear"}, "text"],
    "vhosts": {},
    "permissions": [{"user": "u", "vhost": "/", "configure": "(", "write": ".*", "read": ".*"}],
    "policies": [{"vhost": "/", "name": "p", "pattern": "^q", "definition": {"max-length": -1}},
                 {"vhost": "/", "name": "p", "pattern": "^q", "definition": {"max-length": 1},
                  "apply-to": "nothing"}],
    "queues": [{"name": "q", "vhost": "/", "arguments": {"x-expires": 0}},
               {"name": "s", "vhost": "/", "arguments": {"x-queue-type": "odd"}},
               {"name": "n"}],
    "exchanges": [{"name": "x", "vhost": "/", "type": "odd"}, {"vhost": "/", "type": "topic"}],
    "bindings": [{"source": "x", "vhost": "/", "destination": "q", "destination_type": "odd",
                  "arguments": [1]}]
  })",
                                         Options());
  EXPECT_THAT(PathsOf(import.faults),
              ElementsAre("vhosts", "users[0].name", "users[1].password_hash", "users[1].tags[0]",
                          "users[2].password", "users[3]", "users[3].name", "policies[1].apply-to",
                          "exchanges[1].name", "queues[2].vhost", "bindings[0].arguments",
                          "bindings[0].destination_type", "permissions[0]", "policies[0]",
                          "exchanges[0]", "queues[0]", "queues[1]"));
  EXPECT_THAT(ToText(import.faults), HasSubstr("queues[0]: PRECONDITION_FAILED - invalid arg"));
  EXPECT_THAT(ToText(import.faults), ::testing::Not(HasSubstr("clear\"")));
}

TEST(ImportTest, UnsupportedObjectsCanBeSkippedWithTheirBindings) {
  ImportOptions options = Options();
  options.unsupported = Unsupported::kLeaveOut;
  const Import import = ParseDefinitions(R"({
    "vhosts": [{"name": "/", "default_queue_type": "odd"}],
    "exchanges": [{"name": "odd", "vhost": "/", "type": "x-odd"},
                  {"name": "x", "vhost": "/", "type": "fanout"}],
    "queues": [{"name": "s", "vhost": "/", "type": "odd"},
               {"name": "m", "vhost": "/", "type": "rabbit_mqtt_qos0_queue"},
               {"name": "q", "vhost": "/", "type": "classic"}],
    "bindings": [
      {"source": "x", "vhost": "/", "destination": "q", "destination_type": "queue"},
      {"source": "x", "vhost": "/", "destination": "s", "destination_type": "queue"},
      {"source": "x", "vhost": "/", "destination": "odd", "destination_type": "exchange"},
      {"source": "odd", "vhost": "/", "destination": "q", "destination_type": "queue"}]
  })",
                                         options);
  EXPECT_THAT(import.faults, IsEmpty()) << ToText(import.faults);
  EXPECT_THAT(import.paths, ElementsAre("vhosts[0]", "exchanges[1]", "queues[2]", "bindings[0]"));
  EXPECT_THAT(PathsOf(import.left_out),
              ElementsAre("vhosts[0]", "exchanges[0]", "queues[0]", "queues[1]", "bindings[1]",
                          "bindings[2]", "bindings[3]"));
  EXPECT_THAT(ToText(import.left_out),
              HasSubstr("queues[0]: queue 's' in vhost '/' is of the type 'odd'"));
}

TEST(ImportTest, StreamsAreImported) {
  const Import import = ParseDefinitions(R"({
    "vhosts": [{"name": "/", "metadata": {"default_queue_type": "stream"}}],
    "queues": [{"name": "s", "vhost": "/", "type": "stream", "durable": true,
                "arguments": {"x-max-age": "7D", "x-queue-type": "stream"}}]
  })",
                                         Options());
  EXPECT_THAT(import.faults, IsEmpty()) << ToText(import.faults);
  EXPECT_THAT(import.paths, ElementsAre("vhosts[0]", "queues[0]"));
}

TEST(ImportTest, BindingsOfFederationAreSkippedWithoutTheirExchange) {
  const Import import = ParseDefinitions(R"({
    "exchanges": [{"name": "federation: x -> b A", "vhost": "/", "type": "fanout", "internal": true}],
    "bindings": [
      {"source": "amq.fanout", "vhost": "/", "destination": "federation: x -> a A", "destination_type": "exchange"},
      {"source": "federation: x -> a A", "vhost": "/", "destination": "q", "destination_type": "queue"},
      {"source": "amq.fanout", "vhost": "/", "destination": "federation: x -> b A", "destination_type": "exchange"}]
  })",
                                         Options());
  EXPECT_THAT(import.faults, IsEmpty()) << ToText(import.faults);
  EXPECT_THAT(PathsOf(import.left_out), ElementsAre("bindings[0]", "bindings[1]"));
}

TEST(ImportTest, QueuesWithGeneratedNamesAreSkipped) {
  const Import import = ParseDefinitions(R"({
    "queues": [{"name": "amq.gen-1", "vhost": "/"}, {"name": "q", "vhost": "/"}],
    "bindings": [{"source": "amq.fanout", "vhost": "/", "destination": "amq.gen-1"}]
  })",
                                         Options());
  EXPECT_THAT(import.faults, IsEmpty()) << ToText(import.faults);
  EXPECT_THAT(import.paths, ElementsAre("queues[1]"));
  EXPECT_THAT(PathsOf(import.left_out), ElementsAre("queues[0]", "bindings[0]"));
}

TEST(ImportTest, ParametersWithoutEffectAreSkipped) {
  const Import import = ParseDefinitions(R"({
    "parameters": [{"vhost": "/", "component": "odd", "name": "s", "value": {}}]
  })",
                                         Options());
  EXPECT_THAT(import.faults, IsEmpty()) << ToText(import.faults);
  EXPECT_THAT(PathsOf(import.left_out), ElementsAre("parameters[0]"));
}

TEST(ImportTest, InvalidUpstreamsAreErrors) {
  const Import import = ParseDefinitions(R"({
    "parameters": [{"vhost": "/", "component": "federation-upstream", "name": "u",
                    "value": {"uri": "http://a", "max-hops": "2"}}],
    "policies": [{"vhost": "/", "name": "p", "pattern": "^b",
                  "definition": {"federation-upstream-set": "all", "federation-upstream": "u"}}]
  })",
                                         Options());
  EXPECT_THAT(PathsOf(import.faults),
              ElementsAre("parameters[0].value", "parameters[0].value", "policies[0]"));
}

TEST(ImportTest, InvalidJsonIsASingleError) {
  for (const char* text : {"", "{", "[]", "5", "{\"a\":1,}"}) {
    EXPECT_EQ(ParseDefinitions(text, Options()).faults.size(), 1u) << text;
  }
  const std::string deep = std::string(100'000, '[');
  EXPECT_EQ(ParseDefinitions(deep, Options()).faults.size(), 1u);
}

TEST(ImportTest, ImportsAFileOfOneVhost) {
  ImportOptions options = Options();
  options.vhost = "w";
  const Import import = ParseDefinitions(R"({
    "policies": [{"name": "p", "pattern": ".*", "definition": {"max-length": 1}}],
    "queues": [{"name": "q"}], "exchanges": [{"name": "x", "type": "fanout"}],
    "bindings": [{"source": "x", "destination": "q", "routing_key": ""}]})",
                                         options);
  ASSERT_THAT(import.faults, IsEmpty()) << ToText(import.faults);
  Catalog catalog;
  std::vector<Change> changes;
  EXPECT_EQ(catalog.Apply(import.batch, &changes).error->code, amqp::ReplyCode::kNotFound);
  PutVhost vhost;
  vhost.name = "w";
  ASSERT_TRUE(catalog.Apply(vhost, &changes).ok());
  ASSERT_TRUE(catalog.Apply(import.batch, &changes).ok());
  EXPECT_EQ((*catalog.state().FindQueue("w", "q"))->policy, "p");
  EXPECT_EQ(ParseDefinitions(R"({"users": [{"name": "u"}]})", options).faults.size(), 1u);
}

TEST(ImportTest, PlainPasswordsNeedASalt) {
  ImportOptions options = Options();
  options.new_salt = [] { return Salt{'a', 'b', 'c', 'd'}; };
  const Import import =
      ParseDefinitions(R"({"users": [{"name": "u", "password": "p", "tags": ""}]})", options);
  ASSERT_THAT(import.faults, IsEmpty());
  const auto& put = std::get<PutUser>(import.batch.steps.at(0));
  EXPECT_TRUE(VerifyPassword(*put.password, base::Secret("p")));
  EXPECT_THAT(*put.tags, IsEmpty());
}

TEST(ImportTest, TheHashLengthDeterminesAMissingAlgorithm) {
  const Import import = ParseDefinitions(
      R"({"users": [{"name": "u", "password_hash": "AQIDBDgk9ci8Lfh6CKE9Y0AUfmU="}]})", Options());
  ASSERT_THAT(import.faults, IsEmpty());
  EXPECT_EQ(std::get<PutUser>(import.batch.steps.at(0)).password->algorithm, HashAlgorithm::kMd5);
}

}  // namespace
}  // namespace warren::cluster
