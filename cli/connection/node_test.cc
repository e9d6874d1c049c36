#include "cli/connection/node.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/log/disk/testing/temp_dir.h"
#include "tests/support/status_matchers.h"

namespace warren::cli {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::warren::testing::StatusIs;

constexpr char kHere[] = "/data";

absl::StatusOr<NodeAddress> Find(const std::string& node, bool has_certificates = false) {
  return FindNode({.node = node, .data_directory = kHere, .has_certificates = has_certificates},
                  [] { return std::vector<LocalNode>(); });
}

TEST(CliNodeTest, DefaultIsTheLocalNode) {
  EXPECT_EQ(*Find(""), NodeAddress{.folder = kHere});
  for (const char* const node : {"rabbit@localhost", "rabbit", "warren"}) {
    EXPECT_EQ(*Find(node), NodeAddress{.folder = kHere}) << node;
  }
  EXPECT_EQ(*Find("db2"), NodeAddress{.host = "db2"});
}

TEST(CliNodeTest, PathSelectsADataDirectory) {
  EXPECT_EQ(*Find("build/up/data"), NodeAddress{.folder = "build/up/data"});
}

TEST(CliNodeTest, HostMayHaveANameAndAPort) {
  EXPECT_EQ(*Find("db.example", true), NodeAddress{.host = "db.example"});
  EXPECT_EQ(*Find("warren@db.example:9", true), (NodeAddress{.host = "db.example", .port = 9}));
  EXPECT_EQ(*Find("[::1]:9", true), (NodeAddress{.host = "[::1]", .port = 9}));
  EXPECT_EQ(*Find("localhost", true), NodeAddress{.host = "localhost"});
  EXPECT_THAT(Find("a:b", true), StatusIs(absl::StatusCode::kInvalidArgument));
}

std::vector<LocalNode> NodesOf(const std::string& second_cluster) {
  return {{.data_directory = "/a", .name = "n1", .cluster = "c"},
          {.data_directory = "/b", .name = "n2", .cluster = second_cluster}};
}

TEST(CliNodeTest, LocalNodesNeedNoCertificates) {
  const auto local = [] { return NodesOf("c"); };
  EXPECT_EQ(*FindNode({.node = "warren@n2"}, local), NodeAddress{.folder = "/b"});
  EXPECT_EQ(*FindNode({.node = "n3"}, local), NodeAddress{.host = "n3"});
  EXPECT_EQ(*FindNode({.node = "n2", .has_certificates = true}, local), NodeAddress{.host = "n2"});
}

// RabbitMQ's guide starts a cluster on one machine like this.
TEST(CliNodeTest, NodesOfOneHostAreSelectedByTheirPrefix) {
  const auto local = [] {
    return std::vector<LocalNode>{
        {.data_directory = "/a", .name = "localhost", .cluster = "warren"},
        {.data_directory = "/b", .name = "localhost", .cluster = "warren"},
        {.data_directory = "/c", .name = "fox", .cluster = "warren"}};
  };
  const auto name_of = [](const std::string& directory) -> std::string {
    return directory == "/a"   ? "rabbit@localhost"
           : directory == "/b" ? "hare@localhost"
                               : "warren@fox";
  };
  const auto find = [&](const std::string& node) {
    return FindNode({.node = node, .data_directory = "/a"}, local, name_of);
  };
  EXPECT_EQ(*find("rabbit@localhost"), NodeAddress{.folder = "/a"});
  EXPECT_EQ(*find("rabbit"), NodeAddress{.folder = "/a"});
  EXPECT_EQ(*find("hare@localhost"), NodeAddress{.folder = "/b"});
  EXPECT_EQ(*find("hare"), NodeAddress{.folder = "/b"});
  EXPECT_EQ(*find("fox@localhost"), NodeAddress{.folder = "/c"});
  EXPECT_THAT(find("warren@localhost"),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("-n /b")));
  EXPECT_THAT(find("mole@localhost"),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("is rabbit@localhost")));
}

// `await_startup` is called while the node starts.
TEST(CliNodeTest, NodeThatDoesNotAnswerCanHaveAnyPrefix) {
  const auto silent = [](const std::string&) { return std::string(); };
  const auto none = [] { return std::vector<LocalNode>(); };
  EXPECT_EQ(*FindNode({.node = "hare@localhost", .data_directory = kHere}, none, silent),
            NodeAddress{.folder = kHere});
}

// If its process belongs to another user, it is not among the local nodes.
TEST(CliNodeTest, DefaultNodeIsFoundByItsName) {
  const std::string directory = ::testing::TempDir() + "/named";
  std::filesystem::create_directories(directory);
  std::ofstream(directory + "/identity") << "name queue-1\n";
  const auto find = [&](const std::string& node) {
    return *FindNode({.node = node, .data_directory = directory},
                     [] { return std::vector<LocalNode>(); });
  };
  EXPECT_EQ(find("rabbit@queue-1"), NodeAddress{.folder = directory});
  EXPECT_EQ(find("rabbit@queue-2"), NodeAddress{.host = "queue-2"});
}

TEST(CliNodeTest, AnyMemberOfTheOnlyLocalClusterAnswers) {
  NodeChoice choice{.data_directory = kHere, .may_be_another = true};
  const auto cluster = [] { return NodesOf("c"); };
  EXPECT_EQ(*FindNode(choice, cluster), NodeAddress{.folder = "/a"});
  EXPECT_THAT(
      FindNode(choice, [] { return NodesOf("d"); }),
      StatusIs(absl::StatusCode::kInvalidArgument, AllOf(HasSubstr("-n /a"), HasSubstr("-n /b"))));
  choice.is_harmful = true;
  EXPECT_THAT(FindNode(choice, cluster), StatusIs(absl::StatusCode::kInvalidArgument));
  choice.may_be_another = false;
  EXPECT_EQ(*FindNode(choice, cluster), NodeAddress{.folder = kHere});
}

// Otherwise `stop --idempotent` would succeed although the only node keeps running.
TEST(CliNodeTest, HarmfulCommandsDoNotOverlookANodeInAnotherDirectory) {
  const log::TempDir usual;
  std::vector<LocalNode> nodes = {
      {.data_directory = "/other", .name = "", .cluster = "", .is_trusted = false}};
  const auto find = [&](bool is_harmful, const std::string& name = "") {
    return FindNode({.node = name,
                     .data_directory = usual.path(),
                     .may_be_another = true,
                     .is_harmful = is_harmful},
                    [&] { return nodes; });
  };
  const auto is_refused = StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("-n /other"));
  EXPECT_THAT(find(true), is_refused);
  EXPECT_EQ(*find(false), NodeAddress{.folder = usual.path()});
  nodes.push_back({.data_directory = "/own", .name = "own", .cluster = "c"});
  EXPECT_THAT(find(true), is_refused);
  EXPECT_EQ(*find(false), NodeAddress{.folder = "/own"});
  std::ofstream(usual.File("identity")) << "name earlier\n";
  EXPECT_THAT(find(true, "rabbit@earlier"), is_refused);
  nodes.erase(nodes.begin());
  EXPECT_EQ(*find(true, "rabbit@earlier"), NodeAddress{.folder = usual.path()});
  EXPECT_THAT(find(true), StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("-n /own")));
  nodes.clear();
  EXPECT_EQ(*find(true), NodeAddress{.folder = usual.path()});
}

TEST(CliNodeTest, HarmfulCommandsDoNotGuessTheNameOfAStartingNode) {
  const log::TempDir data;
  const auto find = [&] {
    return FindNode(
        {.node = "hare@localhost", .data_directory = data.path(), .is_harmful = true},
        [] { return std::vector<LocalNode>(); }, [](const std::string&) { return std::string(); });
  };
  const int lock = open(data.File("lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  EXPECT_EQ(flock(lock, LOCK_EX), 0);
  EXPECT_THAT(find(), StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr(data.path())));
  close(lock);
  EXPECT_EQ(*find(), NodeAddress{.folder = data.path()});
}

TEST(CliNodeTest, ConnectionErrorNamesTheNodeAndASolution) {
  const std::string folder = ::testing::TempDir();
  Node missing({.folder = folder + "/nobody"}, {}, absl::Seconds(5));
  EXPECT_THAT(missing.Connect(), StatusIs(absl::StatusCode::kUnavailable,
                                          AllOf(HasSubstr("/nobody"), HasSubstr("-n HOST"))));
  Node silent({.folder = folder}, {}, absl::Seconds(5));
  EXPECT_THAT(silent.Connect(),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("no node is running")));
}

TEST(CliNodeTest, TimeoutsOfTheNodeAreReportedUnchanged) {
  const grpc::Status status(grpc::StatusCode::DEADLINE_EXCEEDED, "queues are still led here");
  const Node patient({.folder = "/data"}, {}, absl::Hours(1));
  EXPECT_THAT(patient.Explained(status),
              StatusIs(absl::StatusCode::kDeadlineExceeded, HasSubstr("still led")));
  const Node hasty({.folder = "/data"}, {}, absl::ZeroDuration());
  EXPECT_THAT(hasty.Explained(status),
              StatusIs(absl::StatusCode::kDeadlineExceeded, HasSubstr("/data did not answer")));
}

TEST(CliNodeTest, ChangeThatTimesOutHasAnUnknownOutcome) {
  Node node({.folder = "/data"}, {}, absl::ZeroDuration());
  node.ExpectChanges();
  EXPECT_THAT(node.Explained(grpc::Status(grpc::StatusCode::DEADLINE_EXCEEDED, "")),
              StatusIs(absl::StatusCode::kDeadlineExceeded, HasSubstr("the outcome is unknown")));
}

TEST(CliNodeTest, RemoteNodesNeedCertificates) {
  Node node({.host = "db.example"}, {}, absl::Seconds(5));
  EXPECT_THAT(node.Connect(),
              StatusIs(absl::StatusCode::kInvalidArgument,
                       AllOf(HasSubstr("db.example:25673"), HasSubstr("--tls-ca-cert-file"))));
}

// The node neither listens nor has its id in the file, as in another container or on a full disk.
TEST(CliNodeTest, ANodeHasNotStoppedWhileItsDirectoryIsLocked) {
  const log::TempDir data;
  const auto node = [](const std::string& folder) {
    return Node({.folder = folder}, {}, absl::Milliseconds(200));
  };
  EXPECT_TRUE(node(data.path()).IsStopped());
  std::ofstream(data.File("lock")) << "99999999\n";
  const int lock = open(data.File("lock").c_str(), O_RDWR | O_CLOEXEC);
  EXPECT_EQ(flock(lock, LOCK_EX), 0);
  EXPECT_FALSE(node(data.path()).IsStopped());
  EXPECT_FALSE(node(data.File("admin.sock")).IsStopped());
  EXPECT_THAT(node(data.path()).AwaitEnd(), StatusIs(absl::StatusCode::kDeadlineExceeded));
  close(lock);
  EXPECT_TRUE(node(data.path()).IsStopped());
  EXPECT_TRUE(Node({.folder = data.path()}, {}, absl::Minutes(1)).AwaitEnd().ok());
}

TEST(CliNodeTest, ARemoteNodeHasStoppedOnlyIfItsHostRefusesConnections) {
  EXPECT_TRUE(Node({.host = "127.0.0.1", .port = 1}, {}, absl::Seconds(1)).IsStopped());
  EXPECT_TRUE(Node({.host = "[127.0.0.1]", .port = 1}, {}, absl::Seconds(1)).IsStopped());
  EXPECT_FALSE(Node({.host = "no..name", .port = 1}, {}, absl::Seconds(1)).IsStopped());
}

}  // namespace
}  // namespace warren::cli
