#include "server/node/preflight.h"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/clock.h"
#include "net/sockets/listen.h"
#include "net/testing/certificates.h"
#include "server/config/load.h"
#include "server/node/server.h"
#include "server/node/translate.h"
#include "tests/support/status_matchers.h"

namespace warren::server {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
namespace fs = std::filesystem;

std::vector<std::string> FaultsAtStart(const Config& config) {
  Remarks remarks;
  CheckStart(Completed(config), &remarks);
  std::vector<std::string> texts;
  for (const Remark& fault : remarks.faults) texts.push_back(fault.ToText());
  return texts;
}

TEST(PreflightTest, InvalidDefinitionsAreErrors) {
  const fs::path file = fs::path(::testing::TempDir()) / "preflight.json";
  Config config;
  config.definitions.load_file = file.string();
  std::ofstream(file) << R"({"queues": [{"name": 5, "vhost": "/"}]})";
  EXPECT_THAT(FaultsAtStart(config), ElementsAre(HasSubstr("queues[0].name")));
  std::ofstream(file) << R"({"queues": [{"name": "q", "vhost": "nowhere"}]})";
  EXPECT_THAT(FaultsAtStart(config), ElementsAre(HasSubstr("nowhere")));
  std::ofstream(file) << R"({"queues": [{"name": "q", "vhost": "/"}]})";
  EXPECT_THAT(FaultsAtStart(config), IsEmpty());
  fs::remove(file);
}

TEST(PreflightTest, InvalidPolicyIsAnError) {
  Config config;
  config.definitions.operator_policies["p"].definition["max-length"] = -5;
  EXPECT_THAT(FaultsAtStart(config), ElementsAre(HasSubstr("maximum length")));
}

TEST(PreflightTest, InvalidShovelsAreErrors) {
  Config config;
  auto& shovel = config.shovels.by_name["orders"];
  shovel["src_uri"] = shovel["dest_uri"] = base::Secret("amqp://");
  EXPECT_THAT(FaultsAtStart(config), ElementsAre(HasSubstr("warren.shovel.orders: Must specify")));
  shovel["src_queue"] = base::Secret("q");
  EXPECT_THAT(FaultsAtStart(config), IsEmpty());
}

TEST(PreflightTest, InvalidCertificateIsAnError) {
  const net::TestCertificates certificates;
  Config config;
  config.cluster.listener.port = 25672;
  config.cluster.ca_file = certificates.ca();
  config.cluster.certificate_file = "docs/clusters.md";
  config.cluster.key_file = certificates.server_key();
  EXPECT_THAT(FaultsAtStart(config), ElementsAre(HasSubstr("docs/clusters.md")));
}

TEST(PreflightTest, PeerCertificateMustContainTheNameOfTheNode) {
  const net::TestCertificates certificates;
  Config config;
  config.cluster.listener.port = 25672;
  config.cluster.ca_file = certificates.ca();
  config.cluster.certificate_file = certificates.client();
  config.cluster.key_file = certificates.client_key();
  config.node.name = "alice";  // The common name does not count beside alternative names.
  EXPECT_THAT(FaultsAtStart(config), ElementsAre(::testing::AllOf(HasSubstr("is for alice.example"),
                                                                  HasSubstr("Add 'alice'"))));
  config.node.name = "alice.example";
  EXPECT_THAT(FaultsAtStart(config), IsEmpty());
}

TEST(PreflightTest, InvalidCertificateOfTheManagementApiIsAnError) {
  const net::TestCertificates certificates;
  Config config;
  config.management.tls_port = 15671;
  config.management_tls.certificate_file = "docs/clusters.md";
  config.management_tls.key_file = certificates.server_key();
  EXPECT_THAT(FaultsAtStart(config), ElementsAre(HasSubstr("management.ssl.certfile")));
}

// ---- Configurations in the documentation ------------------------------------------------------

struct DocumentedConfiguration {
  std::string document;
  std::string text;
};

// Returns the code blocks that contain only settings, includes and comments.
std::vector<DocumentedConfiguration> DocumentedConfigurations() {
  std::vector<DocumentedConfiguration> found;
  for (const auto& entry : fs::recursive_directory_iterator("docs")) {
    if (entry.path().extension() != ".md") continue;
    // tests/guides and tests/auth run the examples of these pages, with the files that they need.
    const fs::path name = entry.path().filename();
    if (name == "production.md" || name == "differences-from-rabbitmq.md" ||
        name == "authentication.md")
      continue;
    std::ifstream file(entry.path());
    const std::string page{std::istreambuf_iterator<char>(file), {}};
    const std::vector<std::string> parts = absl::StrSplit(page, "\n```");
    for (size_t block = 1; block < parts.size(); block += 2) {
      if (parts[block].starts_with("cpp\n")) continue;
      const std::string text = parts[block].substr(parts[block].find('\n') + 1) + "\n";
      const ConfText conf = ParseConf(text, "");
      if (conf.faults.empty() && !conf.settings.empty()) found.push_back({entry.path(), text});
    }
  }
  return found;
}

class DocumentedConfigurationTest : public ::testing::Test {
 protected:
  void SetUp() override { fs::create_directories(folder_); }
  void TearDown() override { fs::remove_all(folder_); }

  static uint16_t FreePort() {
    return net::Bind(*net::ParseAddress("127.0.0.1", 0), 1, {})->address.port();
  }

  // Replaces files, hosts and ports by ones that exist on this machine. Equal ports remain equal.
  std::string Localized(std::string text) const {
    const std::string peers = absl::StrCat(FreePort());
    text =
        std::regex_replace(text, std::regex(R"([a-z0-9.-]+\.svc(:25672)?)"), "127.0.0.1:" + peers);
    text = std::regex_replace(text, std::regex(R"(\$\(</run/secrets/[a-z-]+\))"), "secret");
    return absl::StrReplaceAll(text, {{"25672", peers},
                                      {"= 25673", "= 0"},
                                      {"= 5671", "= 0"},
                                      {"= 5672", "= 0"},
                                      {"rabbits.example.com", "localhost"},
                                      {"/etc/warren/admin-ca.pem", certificates_.ca()},
                                      {"/etc/warren/server.pem", certificates_.server()},
                                      {"/etc/warren/server.key", certificates_.server_key()}});
  }

  Assembled Load(const std::string& text) const {
    const std::string file = folder_ / "warren.conf";
    std::ofstream(file) << "listeners.tcp.default = 127.0.0.1:0\n" << Localized(text);
    return LoadConfig(
        {.file = file,
         .overrides = {absl::StrCat("data_dir=", (folder_ / "data").string()),
                       "prometheus.tcp.port=0", "shards=1", "max_message_size=100000",
                       "warren.storage.segment_size=8MiB", "warren.storage.reserve=0"}});
  }

  const net::TestCertificates certificates_;
  const fs::path folder_ = fs::path(::testing::TempDir()) / "documented_configuration";
};

TEST_F(DocumentedConfigurationTest, IsValidAndStarts) {
  const std::vector<DocumentedConfiguration> documented = DocumentedConfigurations();
  std::vector<std::string> documents;
  const base::SystemClock clock;
  for (const DocumentedConfiguration& each : documented) {
    SCOPED_TRACE(absl::StrCat(each.document, ":\n", each.text));
    documents.push_back(each.document);
    const Assembled loaded = Load(each.text);
    ASSERT_THAT(loaded.remarks.faults, IsEmpty());
    EXPECT_THAT(FaultsAtStart(loaded.config), IsEmpty());
    // The node would wait for its registry. tests/discovery starts such nodes.
    if (std::regex_search(each.text, std::regex("backend += (consul|etcd)"))) continue;
    const auto started = Server::Start(
        Completed(loaded.config),
        {.clock = &clock, .log = {}, .version = "1", .failed = [](const absl::Status&) {}});
    WARREN_EXPECT_OK(started.status());
    if (started.ok()) (*started)->Stop(absl::ZeroDuration());
    fs::remove_all(folder_ / "data");
  }
  for (const char* const page :
       {"docs/clusters.md", "docs/configuration.md", "docs/warrenctl.md"}) {
    EXPECT_THAT(documents, Contains(page));
  }
}

}  // namespace
}  // namespace warren::server
