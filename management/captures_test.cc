// Compares responses with captured responses of RabbitMQ: the status, the fields and their types
// must be the same. Tables contain the intended differences.
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/text/percent_encoding.h"
#include "management/testing/test_api.h"

namespace warren::management::testing {
namespace {

constexpr char kCaptures[] = "../shared/data/management";
constexpr char kHiddenVhost[] = "User not authorised to access virtual host";

// Fields that only RabbitMQ has. They belong to Erlang, to mirrored queues or to old stores, or are
// statistics that Warren does not count for each object.
const std::set<std::string>& FieldsLeftOut() {
  static const auto* const fields = new std::set<std::string>{
      // Erlang's processes and tables.
      "garbage_collection", "reductions", "reductions_details", "gc_num", "gc_num_details",
      "gc_bytes_reclaimed", "gc_bytes_reclaimed_details", "context_switches",
      "context_switches_details", "metrics_gc_queue_length", "cowboy_opts", "ssl_opts", "binary",
      // RabbitMQ's old stores.
      "backing_queue_status", "mnesia_disk_tx_count", "mnesia_disk_tx_count_details",
      "mnesia_ram_tx_count", "mnesia_ram_tx_count_details", "msg_store_read_count",
      "msg_store_read_count_details", "msg_store_write_count", "msg_store_write_count_details",
      "queue_index_read_count", "queue_index_read_count_details", "queue_index_write_count",
      "queue_index_write_count_details", "io_read_avg_time", "io_read_avg_time_details",
      "io_read_bytes", "io_read_bytes_details", "io_read_count", "io_read_count_details",
      "io_reopen_count", "io_reopen_count_details", "io_seek_avg_time", "io_seek_avg_time_details",
      "io_seek_count", "io_seek_count_details", "io_sync_avg_time", "io_sync_avg_time_details",
      "io_write_avg_time", "io_write_avg_time_details", "ra_open_file_metrics",
      "messages_paged_out", "message_bytes_paged_out", "messages_ready_ram",
      "messages_unacknowledged_ram", "disk_reads", "disk_reads_details", "disk_writes",
      "disk_writes_details",
      // Warren has the fields of mirrored queues only for queues with mirrors.
      "queue_slave_procs", "recoverable_slaves", "slave_nodes", "synchronised_slave_nodes",
      // Removed from newer versions of RabbitMQ.
      "release_series_support_status", "single_active_consumer_ctag",
      // Resources of a node that are not sampled, so that their rates are unknown.
      "fd_used_details", "sockets_used_details", "proc_used_details", "io_write_count_details",
      "io_write_bytes_details", "io_sync_count_details",
      // Not counted for each object.
      "message_stats", "idle_since", "recv_cnt", "send_cnt", "recv_oct", "recv_oct_details",
      "send_oct", "send_oct_details"};
  return *fields;
}

// Objects whose fields depend on clients or on earlier events.
bool IsOpen(std::string_view name) {
  static const auto* const names =
      new std::set<std::string, std::less<>>{"client_properties",
                                             "arguments",
                                             "definition",
                                             "effective_policy_definition",
                                             "value",
                                             "limits",
                                             "cluster_state",
                                             "socket_opts",
                                             "message_stats",
                                             "open_files",
                                             "readers"};
  return names->contains(name);
}

const char* KindOf(const json::value& value) {
  if (value.is_number()) return "number";
  if (value.is_string()) return "string";
  if (value.is_bool()) return "boolean";
  if (value.is_array()) return "array";
  return value.is_object() ? "object" : "null";
}

// Appends the fields that `ours` lacks, or that have another type.
void Compare(const std::string& path, const json::value& theirs, const json::value& ours,
             std::vector<std::string>* differences) {
  // null means "not set". Erlang writes an empty object as [].
  if (theirs.is_null() || ours.is_null()) return;
  if (theirs.is_array() && theirs.get_array().empty() && !ours.is_array()) return;
  if (std::string_view(KindOf(theirs)) != KindOf(ours)) {
    differences->push_back(absl::StrCat(path, " is a ", KindOf(theirs), ", ours a ", KindOf(ours)));
  } else if (theirs.is_object()) {
    for (const auto& field : theirs.get_object()) {
      const std::string name(field.key().data(), field.key().size());
      const json::value* const our_field = ours.get_object().if_contains(name);
      if (our_field != nullptr && IsOpen(name)) {
        Compare(absl::StrCat(path, ".", name), json::array(), *our_field, differences);
      } else if (our_field != nullptr) {
        Compare(absl::StrCat(path, ".", name), field.value(), *our_field, differences);
      } else if (!FieldsLeftOut().contains(name)) {
        differences->push_back(absl::StrCat(path, ".", name, " is missing"));
      }
    }
  } else if (theirs.is_array() && !theirs.get_array().empty() && !ours.get_array().empty()) {
    Compare(path + "[]", theirs.at(0), ours.at(0), differences);
  }
}

// Returns whether a difference is intended. Some differences come from newer versions of RabbitMQ.
// Other differences exist because Warren only returns the requested columns.
bool IsOnPurpose(std::string_view path, std::string_view difference) {
  if (path == "/api/definitions/orders") return difference.ends_with(".vhost is missing");
  if (path == "/api/login") return true;  // Newer versions return an object.
  if (difference == ".login_session_timeout is missing") return true;  // There are no sessions.
  // Without TLS there is no certificate that could expire.
  if (path.starts_with("/api/health/checks/certificate-")) return true;
  if (path.starts_with("/api/health/")) return difference == ".protocol is missing";
  return path.starts_with("/api/overview?columns=") && difference.starts_with(".queue_totals.");
}

json::value ReadCaptures(const std::filesystem::path& path) {
  std::ifstream file(path);
  std::stringstream text;
  text << file.rdbuf();
  return json::parse(text.str());
}

class CapturesTest : public ApiTest {
 protected:
  void SetUp() override {
    ApiTest::SetUp();
    if (!std::filesystem::exists(kCaptures)) GTEST_SKIP() << "there is no " << kCaptures;
  }

  // Creates the objects that existed when the responses were captured.
  void CreateCapturedObjects() {
    const auto put = [this](const std::string& path, const std::string& body) {
      const Reply reply = Put(path, body);
      ASSERT_TRUE(reply.status == 201 || reply.status == 204) << path << ": " << reply.text;
    };
    put("/api/vhosts/a%2Fb", "{}");
    put("/api/vhosts/scratch", "{}");
    for (const char* const user : {"nobody", "shovel", "certonly"}) {
      put(absl::StrCat("/api/users/", user), R"({"password":"example","tags":"management"})");
    }
    put("/api/user-limits/app/max-channels", R"({"value":200})");
    put("/api/vhost-limits/orders/max-queues", R"({"value":1000})");
    put("/api/topic-permissions/orders/app", R"({"exchange":"events","write":"^o","read":".*"})");
    put("/api/exchanges/orders/events", R"({"type":"topic","durable":true})");
    put("/api/exchanges/orders/dlx", R"({"type":"fanout","durable":true})");
    put("/api/exchanges/orders/route",
        R"({"type":"headers","durable":true,"arguments":{"alternate-exchange":"dlx"}})");
    for (const char* const queue : {"classic", "classic.args", "dead", "sac", "aliveness-test",
                                    "with%20space%2Fand%20slash"}) {
      put(absl::StrCat("/api/queues/orders/", queue), R"({"durable":true})");
    }
    put("/api/queues/orders/quorum", R"({"durable":true,"arguments":{"x-queue-type":"quorum"}})");
    put("/api/queues/%2F/default", R"({"durable":true})");
    put("/api/policies/orders/lazy",
        R"({"pattern":"^lazy","definition":{"max-length":5},"priority":1,"apply-to":"queues"})");
    put("/api/operator-policies/orders/cap",
        R"({"pattern":".*","definition":{"max-length":500000},"apply-to":"queues"})");
    put("/api/queues/orders/stream", R"({"arguments":{"x-queue-type":"stream"}})");
    put("/api/global-parameters/g1", R"({"value":5})");
    put("/api/traces/orders/all-messages",
        R"({"format":"json","pattern":"#","max_payload_bytes":1000})");
    put("/api/parameters/federation-upstream/%2F/upstream-1",
        R"({"value":{"uri":"amqp://federation:s3cret@127.0.0.1:1/orders","ack-mode":"on-confirm",)"
        R"("expires":3600000,"max-hops":2,"reconnect-delay":5}})");
    const auto bind = [this](const char* path, const char* body) {
      ASSERT_EQ(Post(path, body).status, 201) << path;
    };
    bind("/api/bindings/orders/e/events/q/classic", R"({"routing_key":"order.#"})");
    bind("/api/bindings/orders/e/events/q/classic", R"({"routing_key":"order.created"})");
    bind("/api/bindings/orders/e/events/e/route", R"({"routing_key":"order.#"})");
    bind("/api/bindings/orders/e/dlx/q/dead", "{}");
    bind("/api/bindings/orders/e/events/q/with%20space%2Fand%20slash",
         R"({"routing_key":"a b/c~d%e"})");
    ASSERT_EQ(Put("/api/cluster-name", R"({"name":"example-cluster"})").status, 204);
    client_ = Connect();
    client_->Call<amqp::BasicConsumeOk>(
        amqp::BasicConsume{.queue = "classic", .consumer_tag = "classic-consumer"});
    client_->Call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = "excl", .exclusive = true});
    reporter_->statistics().TakeSample();
  }

  // Replaces the names of connections by those of this test.
  static std::string WithOurNames(const std::string& captured) {
    // This test has only one node.
    std::string path = absl::StrReplaceAll(captured, {{"rabbit@node2", "rabbit@node1"}});
    net::Peer local;
    local.address = "127.0.0.1";
    static const std::string* const kOurs =
        new std::string(base::EncodePercent(broker::NameOf(local)));
    const size_t begin = path.find("127.0.0.1%3A");
    if (begin == std::string::npos) return path;
    size_t end = path.find_first_of("/?", begin);
    const size_t number = path.find("%20%28", begin);  // " (1)" is the channel's number.
    if (number != std::string::npos) end = number;
    return path.replace(begin, end == std::string::npos ? end : end - begin, *kOurs);
  }

  Reply Replay(const json::object& request) const {
    Call call{.method = TextAt(request, "method"),
              .path = WithOurNames(TextAt(request, "path")),
              .user = TextAt(request, "user")};
    if (request.contains("password")) call.password = TextAt(request, "password");
    if (request.contains("raw_body")) call.body = TextAt(request, "raw_body");
    if (request.contains("body")) call.body = json::serialize(request.at("body"));
    for (const auto& header : ObjectAt(request, "headers")) {
      if (!header.value().is_string()) continue;
      call.headers.emplace_back(
          std::string(header.key().data(), header.key().size()),
          TextAt(ObjectAt(request, "headers"), {header.key().data(), header.key().size()}));
    }
    return Ask(call);
  }

  // Returns the differences, one per line. `expected`: intended differences of the status.
  std::string ReplayFile(const std::string& name,
                         const std::map<std::string, int>& expected) const {
    std::string report;
    const json::value file = ReadCaptures(absl::StrCat(kCaptures, "/", name));
    for (const json::value& each : file.at("captures").get_array()) {
      const json::object& capture = each.get_object();
      const json::object& request = ObjectAt(capture, "request");
      const std::string path = TextAt(request, "path");
      const std::string body = request.contains("body") ? json::serialize(request.at("body"))
                                                        : TextAt(request, "raw_body");
      const std::string title = absl::StrCat(TextAt(request, "method"), " ", path, " ",
                                             TextAt(request, "user"), " ", body);
      const Reply reply = Replay(request);
      const auto on_purpose = expected.find(title);
      int status = static_cast<int>(NumberAt(capture, "status"));
      // Newer versions of RabbitMQ hide vhosts in which the user has no permissions.
      if (TextAt(ObjectAt(capture, "body"), "reason") == kHiddenVhost) status = 404;
      if (on_purpose != expected.end()) status = on_purpose->second;
      // Some server errors of RabbitMQ are client errors here.
      if (status == 500 && reply.status >= 400 && reply.status < 500) continue;
      if (reply.status != status) {
        absl::StrAppend(&report, title, "\n    status ", status, ", ours ", reply.status, " ",
                        reply.text.substr(0, 200), "\n");
        continue;
      }
      std::vector<std::string> differences;
      const json::value* const theirs = capture.if_contains("body");
      if (theirs != nullptr && status < 300) Compare("", *theirs, reply.body, &differences);
      for (const std::string& difference : differences) {
        if (IsOnPurpose(path, difference)) continue;
        absl::StrAppend(&report, title, "\n    ", difference, "\n");
      }
    }
    return report;
  }

  std::unique_ptr<broker::testing::NodeClient> client_;
};

TEST_F(CapturesTest, ObjectsHaveRabbitMqsFields) {
  CreateCapturedObjects();
  const std::map<std::string, int> expected = {
      // Newer versions of RabbitMQ answer the same.
      {"GET /api/connections/nosuch/channels admin ", 404},
      {"GET /api/nodes/nosuch admin ", 404},
      {"GET /api/user-limits manager ", 401},
      // Hashes of arguments differ. The test has no connections between nodes and no certificates.
      {"GET /api/bindings/orders/e/route/q/classic.args/~RfArsQ admin ", 404},
      {"GET /api/bindings/orders/e/route/q/classic.args/rk~ZhZMSw admin ", 404},
      {"GET /api/connections/%3Crabbit%40node1.1797821333.31876.0%3E admin ", 404},
      {"GET /api/health/checks/certificate-expiration/2/years admin ", 200},
      // The test has no shovels.
      {"GET /api/shovels/vhost/%2F/dynamic-copy admin ", 404},
      // Erlang's tables.
      {"GET /api/nodes/rabbit@node1/memory/ets/management/relative admin ", 404},
      {"GET /api/nodes/rabbit@node1/memory/ets/management admin ", 404},
      {"GET /api/nodes/rabbit@node1/memory/ets/relative admin ", 404},
      {"GET /api/nodes/rabbit@node1/memory/ets admin ", 404}};
  std::string report;
  std::set<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(std::string(kCaptures) + "/get")) {
    files.insert(entry.path().filename());
  }
  for (const std::filesystem::path& file : files) {
    absl::StrAppend(&report, ReplayFile("get/" + file.string(), expected));
  }
  EXPECT_EQ(report, "");
}

TEST_F(CapturesTest, ResponsesToChangesMatchRabbitMq) {
  CreateCapturedObjects();
  const std::string long_name(300, 'x');
  const std::map<std::string, int> expected = {
      // Newer versions of RabbitMQ answer the same.
      {R"(PUT /api/vhosts/scratch admin {"default_queue_type":"nosuch"})", 400},
      {"DELETE /api/shovels/vhost/scratch/nosuch admin ", 204},
      {R"(POST /api/exchanges/scratch/nosuch/publish admin {"properties":{},"routing_key":"q1",)"
       R"("payload":"x","payload_encoding":"string"})",
       404},
      // AMQP does not support such long names.
      {absl::StrCat("PUT /api/vhosts/", long_name, " admin {}"), 400},
      {absl::StrCat("DELETE /api/vhosts/", long_name, " admin "), 404},
      // There is only one node.
      {R"(PUT /api/queues/scratch/q4 admin {"node":"rabbit@node2"})", 400},
      // Erlang writes an empty object as [].
      {R"(POST /api/exchanges/scratch/amq.default/publish admin {"properties":[],)"
       R"("routing_key":"q1","payload":"x","payload_encoding":"string"})",
       200},
      // Definitions may omit empty fields.
      {R"(POST /api/definitions admin {"users":[{"name":"x"}]})", 204},
      {"DELETE /api/shovels/vhost/%2F/dynamic-copy/restart admin ", 404}};
  ASSERT_EQ(Delete("/api/vhosts/scratch").status, 204);
  std::string report = ReplayFile("write/vhosts.json", expected);
  Put("/api/vhosts/scratch", "{}");
  Put("/api/permissions/scratch/policymaker", R"({"configure":"","write":"","read":""})");
  absl::StrAppend(&report, ReplayFile("write/queues.json", expected));
  for (const char* const file :
       {"exchanges", "exchanges-publish", "queues-get", "queues-contents-actions", "bindings",
        "users", "permissions", "policies", "parameters", "limits", "definitions"}) {
    // These queues existed before each file was captured.
    Put("/api/queues/scratch/q1", R"({"durable":true})");
    Put("/api/queues/scratch/q2", R"({"durable":true})");
    Put("/api/queues/scratch/ss", R"({"arguments":{"x-queue-type":"stream"}})");
    absl::StrAppend(&report, ReplayFile(absl::StrCat("write/", file, ".json"), expected));
  }
  EXPECT_EQ(report, "");
}

TEST_F(CapturesTest, QueriesAndOtherRequestsMatchRabbitMq) {
  CreateCapturedObjects();
  for (int number = 0; number < 30; ++number) {
    Put(absl::StrCat("/api/queues/a%2Fb/page.", absl::Dec(number, absl::kZeroPad2)),
        R"({"durable":true})");
  }
  std::map<std::string, int> expected = {
      // Newer versions of RabbitMQ answer the same.
      {"GET /api/queues/orders?sort=name&sort_reverse=yes&columns=name admin ", 200},
      // There is no user guest.
      {"GET /api/whoami guest ", 401},
      // RabbitMQ has failed to start this trace.
      {R"(PUT /api/traces/scratch/t1 admin {"format":"text","pattern":"#"})", 201},
      {"DELETE /api/trace-files/t1.log admin ", 204}};
  // Other handlers serve pages and redirects: see StaticFilesTest and PathPrefixHandlerTest.
  for (const char* const page : {"/", "/api", "/api/", "/api/index.html", "/cli/",
                                 "/cli/index.html", "/cli/rabbitmqadmin", "/doc/stats.html"}) {
    expected[absl::StrCat("GET ", page, " admin ")] = 404;
  }
  std::string report;
  for (const char* const file :
       {"query/columns", "query/name-filter", "query/pagination", "query/rates", "query/sort",
        "http", "cors", "write/misc", "write/connections"}) {
    absl::StrAppend(&report, ReplayFile(absl::StrCat(file, ".json"), expected));
  }
  EXPECT_EQ(report, "");
}

}  // namespace
}  // namespace warren::management::testing
