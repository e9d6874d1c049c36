#include "management/testing/test_api.h"

#include <google/protobuf/text_format.h>

#include <boost/json/parse.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace warren::management::testing {
namespace {

broker::FirstUser User(std::string name, std::vector<std::string> tags, std::string vhost) {
  return {.name = std::move(name),
          .password = base::Secret("example"),
          .tags = std::move(tags),
          .vhost = std::move(vhost)};
}

}  // namespace

double NumberAt(const json::object& object, std::string_view name) {
  const json::value* const value = object.if_contains({name.data(), name.size()});
  return value != nullptr && value->is_number() ? value->to_number<double>() : 0;
}

std::string TextAt(const json::object& object, std::string_view name) {
  const json::value* const value = object.if_contains({name.data(), name.size()});
  if (value == nullptr || !value->is_string()) return {};
  return {value->get_string().data(), value->get_string().size()};
}

const json::object& ObjectAt(const json::object& object, std::string_view name) {
  static const auto* const empty = new json::object();
  const json::value* const value = object.if_contains({name.data(), name.size()});
  return value != nullptr && value->is_object() ? value->get_object() : *empty;
}

FakeHost::FakeHost()
    : auth_backends(
          *auth::Backends::Create({}, {.http = {}, .ldap = {}, .oauth = {}}, &clock, {})) {
  for (const auto& [protocol, port] : {std::pair("amqp", 5672U), {"http", 15672U}}) {
    api::Listener& listener = listeners.emplace_back();
    listener.set_node(node.name);
    listener.set_protocol(protocol);
    listener.set_interface("127.0.0.1");
    listener.set_port(port);
  }
}

void FakeHost::AddOther(const std::string& name, const std::string& report) {
  reports::Report parsed;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(report, &parsed));
  others.push_back({.node = name, .messages = {parsed.SerializeAsString()}});
}

ApiTest::ApiTest() {
  broker::BrokerConfig config;
  config.first_users = {User("admin", {"administrator"}, "/"),
                        User("admin", {"administrator"}, "orders"),
                        User("policymaker", {"policymaker"}, "orders"),
                        User("manager", {"management"}, "orders"),
                        User("app", {}, "/"),
                        User("app", {}, "orders")};
  config.first_users[3].configure = "^manager\\.";
  config.alarms.disk_free_absolute = 0;
  config.alarms.memory_relative = 0;
  replication::NodeConfig node;
  node.directory = directory_.File("node");
  host_.node.data_directory = node.directory;
  node.cluster = "test";
  node.name = "node1";
  node.shards = 2;
  node.log.segment_bytes = 8 << 20;
  node.log.disk_free_min = 0;
  node.log.reserve_bytes = 1 << 20;
  auto opened = broker::Broker::Open(std::move(config), std::move(node), {});
  EXPECT_TRUE(opened.ok()) << opened.status();
  if (!opened.ok()) return;
  broker_ = *std::move(opened);
  host_.auth_backends->Chains([this] { return broker_->topology(); });
  const auto hash = broker_->HashPassword(base::Secret("example"));
  EXPECT_TRUE(hash.ok()) << hash.status();
  const absl::Status put = broker_->Submit(cluster::PutUser{
      .name = "monitor", .password = *hash, .tags = {{"monitoring"}}, .limits = {}});
  EXPECT_TRUE(put.ok()) << put;
  reporter_ =
      std::make_unique<operations::Reporter>(broker_.get(), &host_, &clock_, base::Logger());
  api_ = std::make_unique<Api>(Api::Platform{.reporter = reporter_.get()});
  host_.http = api_.get();
}

ApiTest::~ApiTest() { api_.reset(); }

Reply ApiTest::Ask(const Call& call) const {
  net::HttpRequest request;
  request.method = call.method;
  const size_t question = call.path.find('?');
  request.path = call.path.substr(0, question);
  if (question != std::string::npos) request.query = call.path.substr(question + 1);
  request.body = call.body;
  request.peer_address = "127.0.0.1";
  if (!call.user.empty()) {
    const std::string credentials = absl::StrCat(call.user, ":", call.password);
    request.headers.Add("Authorization", "Basic " + absl::Base64Escape(credentials));
  }
  for (const auto& [name, value] : call.headers) request.headers.Add(name, value);
  net::HttpResponse response = api_->Answer(request);
  Reply reply{.status = response.status,
              .headers = std::move(response.headers),
              .text = std::move(response.body),
              .body = {}};
  boost::system::error_code error;
  json::value body = json::parse(reply.text, error);
  if (!error) reply.body = std::move(body);
  return reply;
}

std::unique_ptr<broker::testing::NodeClient> ApiTest::Connect() {
  auto client = std::make_unique<broker::testing::NodeClient>(
      broker_.get(), broker::testing::NodeClient::Options{
                         .user = "app", .password = "example", .vhost = "orders"});
  EXPECT_TRUE(client->Open());
  return client;
}

}  // namespace warren::management::testing
