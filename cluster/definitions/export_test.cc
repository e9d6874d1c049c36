#include "cluster/definitions/export.h"

#include <cmath>
#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/rng.h"
#include "cluster/catalog/catalog.h"
#include "cluster/catalog/state_of.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "cluster/catalog/testing/random_command.h"
#include "cluster/definitions/import.h"
#include "cluster/definitions/table_json.h"

namespace warren::cluster {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr const char* kHash = "hRNqYceBcVYxkyKCdK3onkIxqhMQgyoytoA32gKPuBtzfYsm";

class ExportTest : public ::testing::Test {
 protected:
  void SetUp() override {
    Do(PutUser{.name = "ann",
               .password = *FromBase64(HashAlgorithm::kSha256, kHash),
               .tags = std::vector<std::string>{"administrator"},
               .limits = UserLimits{.max_connections = 3, .max_channels = {}}});
    Do(PutPermission{{.user = "ann", .vhost = "/", .configure = ".*", .write = "", .read = ".*"}});
    Do(PutTopicPermission{
        {.user = "ann", .vhost = "/", .exchange = "amq.topic", .write = "a", .read = "b"}});
    Do(SetVhostLimits{.vhost = "/", .limits = {.max_connections = 9, .max_queues = 99}});
    Do(PutPolicy{PolicyKind::kUser, Limit("p", 5)});
    Do(PutPolicy{PolicyKind::kOperator, Limit("op", 4)});
    Do(PutParameter{{.vhost = "/", .component = "shovel", .name = "s", .value_json = "{\"a\":1}"}});
    Do(PutGlobalParameter{{.name = "cluster_name", .value_json = "\"here\""}});
    Do(PutGlobalParameter{{.name = kImportedDigest, .value_json = "\"0123abc\""}});
    Do(testing::ExchangeOf("x", "topic"));
    Do(testing::QueueOf("q", {{"x-queue-type", "quorum"}, {"x-expires", 1000}}));
    DeclareQueue mine = testing::QueueOf("mine");
    mine.exclusive = testing::OwnerOf(1);
    Do(mine);
    Do(AddBinding{testing::BindingOf("x", "q", "k.#")});
    Do(AddBinding{testing::BindingOf("x", "mine", "k")});
  }

  static Policy Limit(const char* name, int64_t length) {
    return testing::PolicyOf(name, "^q", {{"max-length", length}}).policy;
  }

  void Do(const Command& command) {
    std::vector<Change> changes;
    const Outcome outcome = catalog_.Apply(command, &changes);
    ASSERT_TRUE(outcome.ok()) << outcome.error->text;
  }

  ExportOptions Options(PasswordHashes hashes) {
    return {.vhost = {},
            .hashes = hashes,
            .rabbit_version = "4.3.0",
            .product_version = "0.1",
            .cluster_name = "c"};
  }

  Catalog catalog_;
};

TEST_F(ExportTest, WritesTheFormatOfRabbitMq) {
  const std::string text = ExportDefinitions(catalog_.state(), Options(PasswordHashes::kWrite));
  for (
      const char* part : {
          R"("rabbit_version":"4.3.0")",
          R"("users":[{"name":"ann","password_hash":"hRNqYceBcVYxkyKCdK3onkIxqhMQgyoytoA32gKPuBtzfYsm","hashing_algorithm":"rabbit_password_hashing_sha256","tags":["administrator"],"limits":{"max-connections":3}}])",
          R"("permissions":[{"user":"ann","vhost":"/","configure":".*","write":"","read":".*"}])",
          R"({"value":{"max-connections":9,"max-queues":99},"vhost":"/","component":"vhost-limits","name":"limits"})",
          R"({"value":{"pattern":"^q","apply-to":"all","definition":{"max-length":4},"priority":0},"vhost":"/","component":"operator_policy","name":"op"})",
          R"({"value":{"a":1},"vhost":"/","component":"shovel","name":"s"})",
          R"("global_parameters":[{"name":"cluster_name","value":"here"}])",
          R"("policies":[{"vhost":"/","name":"p","pattern":"^q","apply-to":"all","definition":{"max-length":5},"priority":0}])",
          R"("queues":[{"name":"q","vhost":"/","type":"quorum","durable":true,"auto_delete":false,"arguments":{"x-queue-type":"quorum","x-expires":1000}}])",
          R"("exchanges":[{"name":"x","vhost":"/","type":"topic","durable":true,"auto_delete":false,"internal":false,"arguments":{}}])",
          R"("bindings":[{"source":"x","vhost":"/","destination":"q","destination_type":"queue","routing_key":"k.#","arguments":{}}])",
      }) {
    EXPECT_THAT(text, HasSubstr(part));
  }
}

TEST_F(ExportTest, PasswordHashesAreOptional) {
  const std::string text = ExportDefinitions(catalog_.state(), Options(PasswordHashes::kLeaveOut));
  EXPECT_THAT(text, Not(HasSubstr("hash")));
  EXPECT_THAT(text, HasSubstr(R"("name":"ann")"));
}

TEST_F(ExportTest, ExportedDefinitionsCanBeImported) {
  Do(PutParameter{{.vhost = "/",
                   .component = "shovel",
                   .name = "s",
                   .value_json = R"({"src-uri":"amqp://","src-queue":"q","dest-uri":"amqp://"})",
                   .user = "ann"}});
  const std::string text = ExportDefinitions(catalog_.state(), Options(PasswordHashes::kWrite));
  ImportOptions options;
  options.members = {NodeId(1)};
  const Import import = ParseDefinitions(text, options);
  ASSERT_THAT(import.faults, IsEmpty()) << ToText(import.faults);
  Catalog other;
  std::vector<Change> changes;
  const Outcome outcome = other.Apply(import.batch, &changes);
  ASSERT_TRUE(outcome.ok()) << import.paths[outcome.step] << ": " << outcome.error->text;
  EXPECT_EQ(ExportDefinitions(other.state(), Options(PasswordHashes::kWrite)), text);
  EXPECT_THAT(text, HasSubstr(R"("name":"s","user":"ann")"));
}

TEST_F(ExportTest, TheExportOfOneVhostOmitsItsName) {
  // This value is no valid shovel, so the import would refuse it.
  Do(DeleteParameter{.vhost = "/", .component = "shovel", .name = "s"});
  ExportOptions options = Options(PasswordHashes::kWrite);
  options.vhost = "/";
  const std::string text = ExportDefinitions(catalog_.state(), options);
  EXPECT_THAT(text, HasSubstr(R"("rabbitmq_definition_format":"single_virtual_host")"));
  EXPECT_THAT(text, HasSubstr(R"("original_vhost_name":"/")"));
  EXPECT_THAT(text, HasSubstr(R"("limits":{"max-connections":9,"max-queues":99})"));
  EXPECT_THAT(text, Not(HasSubstr("\"vhost\"")));
  EXPECT_THAT(text, Not(HasSubstr("users")));
  ImportOptions import_options;
  import_options.members = {NodeId(1)};
  import_options.vhost = "copy";
  const Import import = ParseDefinitions(text, import_options);
  EXPECT_THAT(import.faults, IsEmpty()) << ToText(import.faults);
}

TEST_F(ExportTest, AStateCreatedFromChangesIsExportedEqually) {
  std::vector<Change> description;
  catalog_.Describe(&description);
  const std::unique_ptr<const State> copy = StateOf(description);
  copy->CheckInvariants();
  const ExportOptions options = Options(PasswordHashes::kWrite);
  EXPECT_EQ(ExportDefinitions(*copy, options), ExportDefinitions(catalog_.state(), options));
}

// Any value that a client can send, with a preference for those that JSON lacks.
amqp::Value AnyValue(base::Rng& rng, int depth) {
  const std::vector<amqp::Value> simple = {amqp::Value(),
                                           true,
                                           int8_t{-1},
                                           int64_t{INT64_MIN},
                                           0.1F,
                                           0.1 + 0.2,
                                           std::nan(""),
                                           amqp::Decimal{.scale = 255, .unscaled = 1},
                                           "text",
                                           std::string(1000, '\xff'),
                                           amqp::ByteArray{"\xff"},
                                           amqp::Timestamp{uint64_t{1} << 63}};
  amqp::Value value = simple[rng.Below(simple.size())];
  for (int i = 0; i < depth; ++i) {
    const std::string name = rng.Below(8) == 0 ? std::string(255, '\xfe') : "a";
    value = rng.Below(2) == 0 ? amqp::Value(amqp::Array{value})
                              : amqp::Value(amqp::Table{{name, value}});
  }
  return value;
}

// The declaration may be refused; whatever is accepted must survive.
void AddOddArguments(base::Rng& rng, Step* step) {
  amqp::Table odd;
  const int depth = rng.Below(2) == 0 ? 0 : static_cast<int>(rng.Below(amqp::kTableDepthMax + 1));
  odd.Set("note", AnyValue(rng, depth));
  const uint64_t more = rng.Below(20) == 0 ? 1022 + rng.Below(2) : 0;
  for (uint64_t i = 0; i < more; ++i) odd.Set(std::to_string(i), true);
  const char* const suffix = rng.Below(10) == 0 ? "\xff" : "";
  if (auto* const queue = std::get_if<DeclareQueue>(step)) {
    queue->arguments = odd;
    queue->name += suffix;
  } else if (auto* const exchange = std::get_if<DeclareExchange>(step)) {
    exchange->arguments = odd;
    exchange->name += suffix;
  } else if (auto* const bind = std::get_if<AddBinding>(step)) {
    bind->binding.arguments = odd;
    bind->binding.key += suffix;
  }
}

TEST(ExportPropertyTest, EveryCatalogSurvivesExportAndImport) {
  ExportOptions options;
  options.hashes = PasswordHashes::kWrite;
  ImportOptions import_options;
  import_options.members = {NodeId(1)};
  int exact_forms = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    base::Rng rng(seed);
    Catalog catalog;
    std::vector<Change> changes;
    for (int i = 0; i < 200; ++i) {
      Step step = testing::AnyStep(rng);
      // The interfaces check the values of parameters, and every new catalog has the vhost "/".
      if (std::holds_alternative<PutParameter>(step) || std::holds_alternative<DeleteVhost>(step)) {
        continue;
      }
      if (rng.Below(2) == 0) AddOddArguments(rng, &step);
      catalog.Apply(ToCommand(step), &changes);
    }
    const std::string text = ExportDefinitions(catalog.state(), options);
    exact_forms += text.find("arguments_amqp") == std::string::npos ? 0 : 1;
    const Import import = ParseDefinitions(text, import_options);
    ASSERT_THAT(import.faults, IsEmpty()) << "seed " << seed << ": " << ToText(import.faults);
    Catalog other;
    const Outcome outcome = other.Apply(import.batch, &changes);
    ASSERT_TRUE(outcome.ok()) << "seed " << seed << ": " << outcome.error->text;
    ASSERT_EQ(ExportDefinitions(other.state(), options), text) << "seed " << seed;
  }
  EXPECT_GT(exact_forms, 20);
}

TEST(ExportPropertyTest, EditedArgumentsTakePrecedenceOverTheirExactForm) {
  const std::string exact = ToExactForm({{"at", amqp::Timestamp{5}}});
  EXPECT_EQ(FromExactForm(exact, {{"at", 5}}), (amqp::Table{{"at", amqp::Timestamp{5}}}));
  EXPECT_EQ(FromExactForm(exact, {{"at", 6}}), std::nullopt);
}

}  // namespace
}  // namespace warren::cluster
