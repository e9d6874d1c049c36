#include "server/config/assemble.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "server/config/check.h"

namespace warren::server {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::UnorderedElementsAre;

Assembled Of(const std::string& text) {
  const ConfText conf = ParseConf(text, "f");
  EXPECT_THAT(conf.faults, IsEmpty());
  return Assemble(conf.settings);
}

std::vector<std::string> Texts(const std::vector<Remark>& remarks) {
  std::vector<std::string> texts;
  for (const Remark& remark : remarks) texts.push_back(remark.ToText());
  return texts;
}

TEST(ConfigAssembleTest, EmptyConfigurationGivesTheDefaults) {
  const Assembled assembled = Assemble({});
  EXPECT_THAT(Texts(assembled.remarks.faults), IsEmpty());
  EXPECT_THAT(Texts(assembled.remarks.warnings), IsEmpty());
  EXPECT_EQ(assembled.config.listeners.tcp.at("default").port, 5672);
  EXPECT_EQ(assembled.config.protocol.heartbeat, absl::Seconds(60));
  EXPECT_THAT(assembled.config.access.default_user, IsEmpty());
}

TEST(ConfigAssembleTest, EachGroupOfKeysSetsItsFields) {
  const Assembled assembled =
      Of("listeners.tcp.a = 127.0.0.1:5673\nlisteners.tcp.b = [::1]:5673\nheartbeat = 30\n"
         "max_message_size = 1MiB\nmax_connections = 100\nchannel_max = 9\n"
         "vm_memory_high_watermark.relative = 0.4\ndisk_free_limit.absolute = 2GB\n"
         "default_user = admin\ndefault_pass = secret\ndefault_user_tags.monitoring = true\n"
         "default_users.bob.password = p\ndefault_users.bob.tags = monitoring, policymaker\n"
         "auth_mechanisms.1 = EXTERNAL\nloopback_users.guest = false\n"
         "default_queue_type = quorum\nconsumer_timeout = infinity\n"
         "deprecated_features.permit.global_qos = false\n"
         "log.console.level = debug\nlog.file = false\nlog.connection.level = error\n"
         "prometheus.tcp.port = 9090\nprometheus.tcp.ip = ::1\nnode_name = n1\nshards = 2\n"
         "default_limits.vhosts.1.pattern = ^dev\ndefault_limits.vhosts.1.max_queues = 10\n"
         "default_policies.operator.p.max_length_bytes = 1MB\n");
  EXPECT_THAT(Texts(assembled.remarks.faults), IsEmpty());
  const Config& config = assembled.config;
  EXPECT_THAT(config.listeners.tcp, SizeIs(2));
  EXPECT_EQ(config.listeners.tcp.at("b").address, "::1");
  EXPECT_EQ(config.protocol.heartbeat, absl::Seconds(30));
  EXPECT_EQ(config.protocol.message_bytes_max, 1u << 20);
  EXPECT_EQ(config.protocol.channels_per_connection_max, 9);
  EXPECT_EQ(config.limits.connections_max, 100u);
  EXPECT_DOUBLE_EQ(config.resources.memory_relative, 0.4);
  EXPECT_EQ(config.resources.disk_free_absolute, 2'000'000'000u);
  EXPECT_EQ(config.storage.reserve_bytes, 2 * config.storage.segment_bytes);
  EXPECT_EQ(config.access.default_password.Reveal(), "secret");
  EXPECT_TRUE(config.access.default_tags.at("monitoring"));
  EXPECT_THAT(config.access.users.at("bob").tags, ElementsAre("monitoring", "policymaker"));
  EXPECT_THAT(config.access.mechanisms, ElementsAre("EXTERNAL"));
  EXPECT_FALSE(config.access.loopback_users.at("guest"));
  EXPECT_EQ(config.queues.default_kind, QueueKind::kQuorum);
  EXPECT_EQ(config.queues.consumer_timeout, std::nullopt);
  EXPECT_FALSE(config.queues.deprecated_permitted.at("global_qos"));
  EXPECT_EQ(config.log.console.level, LevelMin::kDebug);
  EXPECT_EQ(config.log.areas.at("connection"), LevelMin::kError);
  EXPECT_EQ(config.http.PlainEndpoint()->ToText(), "[::1]:9090");
  EXPECT_EQ(config.definitions.vhost_limits.at("1").max_queues, 10);
  EXPECT_EQ(config.definitions.operator_policies.at("p").definition.at("max-length-bytes"),
            1'000'000);
}

TEST(ConfigAssembleTest, AllErrorsAreReportedTogether) {
  const Assembled assembled =
      Of("heartbeat = never\nhartbeat = 1\nlisteners.tcp.default = 99999\nshards = 1000\n"
         "xyzzy = 1\ndefault_user = a\n");
  EXPECT_THAT(
      Texts(assembled.remarks.faults),
      ::testing::UnorderedElementsAre(
          AllOf(HasSubstr("f:1: heartbeat: 'never' is not a duration"), HasSubstr("seconds")),
          "f:2: hartbeat: unknown key; did you mean heartbeat?",
          "f:3: listeners.tcp.default: '99999' is not a port, or address:port",
          "f:4: shards: '1000' is not a number from 0 to 256", "f:5: xyzzy: unknown key",
          HasSubstr("default_pass: is not set, but default_user is")));
}

TEST(ConfigAssembleTest, LaterSettingsOverrideEarlierOnes) {
  const Assembled assembled =
      Of("heartbeat = 1\nheartbeat = 2\nchannel_max = 3\n"
         "max_channels_per_connection = 4\n");
  EXPECT_EQ(assembled.config.protocol.heartbeat, absl::Seconds(2));
  EXPECT_EQ(assembled.config.protocol.channels_per_connection_max, 4);
  EXPECT_THAT(Texts(assembled.remarks.warnings),
              ElementsAre("f:2: heartbeat: replaces the value in line 1",
                          "f:4: max_channels_per_connection: replaces the value in line 3"));
}

TEST(ConfigAssembleTest, ListsAreSortedByTheirNumbers) {
  const Assembled assembled = Of(
      "ssl_options.ciphers.10 = B\nssl_options.ciphers.9 = A\nssl_options.versions.1 = tlsv1.3\n");
  EXPECT_THAT(assembled.config.tls.ciphers, ElementsAre("A", "B"));
  EXPECT_THAT(assembled.config.tls.versions, ElementsAre(net::TlsVersion::k1_3));
}

TEST(ConfigAssembleTest, NoneOverridesNames) {
  const Assembled assembled = Of("listeners.tcp = none\nlisteners.tcp.default = 5672\n");
  EXPECT_THAT(assembled.config.listeners.tcp, IsEmpty());
  EXPECT_THAT(Texts(assembled.remarks.warnings), ElementsAre(HasSubstr("no AMQP listener")));
}

TEST(ConfigAssembleTest, EachTlsServerNeedsAuthoritiesToVerifyClients) {
  for (const std::string section : {"ssl_options", "management.ssl"}) {
    const std::string server =
        "listeners.ssl.a = 5671\nmanagement.ssl.port = 15671\n"
        "ssl_options.certfile = a\nssl_options.keyfile = a\n"
        "management.ssl.certfile = a\nmanagement.ssl.keyfile = a\n";
    EXPECT_THAT(Texts(Of(server + section + ".fail_if_no_peer_cert = true\n").remarks.faults),
                ElementsAre(HasSubstr(section + ".fail_if_no_peer_cert: is true, but")));
    EXPECT_THAT(Texts(Of(server + section + ".verify = verify_peer\n").remarks.faults),
                ElementsAre(HasSubstr(section + ".verify: is verify_peer, but")));
  }
}

TEST(ConfigAssembleTest, FilesOfAllTlsServersAreWatched) {
  const auto watched = [](const std::string& text) {
    std::vector<std::string> paths;
    for (const NamedFile& file : ServerTlsFiles(Of(text).config)) paths.push_back(file.path);
    return paths;
  };
  const std::string files =
      "ssl_options.certfile = a\nssl_options.keyfile = b\nssl_options.cacertfile = c\n"
      "management.ssl.certfile = d\nmanagement.ssl.keyfile = e\nmanagement.ssl.cacertfile = f\n";
  EXPECT_THAT(watched(files), IsEmpty());
  EXPECT_THAT(watched(files + "management.ssl.port = 15671\n"), ElementsAre("d", "e", "f"));
  EXPECT_THAT(watched(files + "management.ssl.port = 15671\nlisteners.ssl.a = 5671\n"),
              ElementsAre("a", "b", "c", "d", "e", "f"));
}

TEST(ConfigAssembleTest, PathPrefixesBeginWithASlashAndDoNotEndWithOne) {
  const auto prefix = [](const std::string& value) {
    return Of("management.path_prefix = " + value + "\n").config.management.path_prefix;
  };
  EXPECT_EQ(prefix("/rabbit"), "/rabbit");
  EXPECT_EQ(prefix("a/b/"), "/a/b");
  EXPECT_EQ(prefix("/"), "");
  EXPECT_THAT(Texts(Of("management.path_prefix = /a b\n").remarks.faults), SizeIs(1));
}

TEST(ConfigAssembleTest, KeysWithoutEffectAreWarnings) {
  const Assembled assembled =
      Of("num_acceptors.tcp = 10\ncluster_formation.aws.region = c\n"
         "log.syslog.ip = 10.0.0.1\nmanagement.tcp.compress = false\n"
         "warren.consumer_read_ahead = 32\n");
  EXPECT_THAT(Texts(assembled.remarks.faults), IsEmpty());
  EXPECT_THAT(assembled.remarks.warnings, SizeIs(5));
  EXPECT_THAT(assembled.remarks.warnings[0].ToText(), HasSubstr("has no effect here"));
}

TEST(ConfigAssembleTest, ShortSecretWithoutTlsIsAWarning) {
  const std::string cluster = "warren.cluster.listener = 25672\nwarren.cluster.secret = ";
  EXPECT_THAT(Texts(Of(cluster + "oreo\n").remarks.warnings),
              ElementsAre(HasSubstr("warren.cluster.secret: is shorter than 12 characters")));
  EXPECT_THAT(Texts(Of(cluster + "QWERTYUIOPASDFGHJKLZ\n").remarks.warnings), IsEmpty());
}

TEST(ConfigAssembleTest, TheOlderManagementListenerCanHaveTls) {
  const std::string files =
      "management.listener.ssl_opts.certfile = a.pem\nmanagement.listener.ssl_opts.keyfile = b\n";
  const std::string port = "management.listener.port = 15671\n";
  const std::string tls = "management.listener.ssl = true\n";
  const Assembled with_tls = Of(port + tls + files);
  EXPECT_THAT(Texts(with_tls.remarks.faults), IsEmpty());
  EXPECT_EQ(with_tls.config.management.tls_port, 15671);
  EXPECT_EQ(with_tls.config.management_tls.certificate_file, "a.pem");
  EXPECT_FALSE(with_tls.config.management.PlainEndpoint().has_value());
  EXPECT_EQ(Of(tls + files).config.management.tls_port, 15672);
  EXPECT_EQ(Of(port + files).config.management.port, 15671);
  EXPECT_FALSE(Of(port + files).config.management.TlsEndpoint().has_value());
  EXPECT_THAT(Of(port + tls).remarks.faults, SizeIs(2));
}

TEST(ConfigAssembleTest, TheOlderManagementListenerDoesNotWeakenTheNewerOne) {
  const std::string both =
      "management.ssl.port = 15671\nmanagement.ssl.certfile = a\nmanagement.ssl.keyfile = b\n"
      "management.ssl.cacertfile = c\nmanagement.ssl.verify = verify_peer\n"
      "management.listener.ssl_opts.verify = verify_none\n";
  EXPECT_THAT(Texts(Of(both).remarks.faults), IsEmpty());
  EXPECT_TRUE(Of(both).config.management_tls.verify_peer);
  EXPECT_THAT(Of(both + "management.listener.ssl = true\n").remarks.faults, SizeIs(1));
}

TEST(ConfigAssembleTest, TheMasterLocatorCountsUnlessThereIsALeaderLocator) {
  const std::string master = "queue_master_locator = min-masters\n";
  const std::string leader = "queue_leader_locator = client-local\n";
  EXPECT_TRUE(Of(master).config.cluster.balances_homes);
  EXPECT_FALSE(Of(master + leader).config.cluster.balances_homes);
  EXPECT_FALSE(Of(leader + master).config.cluster.balances_homes);
}

TEST(ConfigAssembleTest, RevocationListsForLinksAreAnError) {
  EXPECT_THAT(Of("amqp_client.ssl_options.crl_check = true\n").remarks.faults, SizeIs(1));
}

TEST(ConfigAssembleTest, UnsupportedProtectionIsAnError) {
  const Assembled assembled =
      Of("ssl_options.psk_identity = a\nauth_backends.1 = amqp\ntrust_store.directory = a\n");
  EXPECT_THAT(assembled.remarks.faults, SizeIs(3));
  EXPECT_THAT(
      Texts(Of("ssl_options.crl_check = false\nauth_backends.1 = internal\n").remarks.faults),
      IsEmpty());
}

TEST(ConfigAssembleTest, SecretsAreNeverPrinted) {
  const Assembled assembled =
      Of("default_user = a\ndefault_pass = hunter2\ndefault_users.b.password = hunter2\n"
         "ssl_options.password = hunter2\nanonymous_login_pass = encrypted:hunter2\n");
  EXPECT_THAT(assembled.remarks.faults, SizeIs(1));
  for (const Remark& remark : assembled.remarks.faults) {
    EXPECT_EQ(remark.ToText().find("hunter2"), std::string::npos);
  }
  for (const EffectiveSetting& setting : assembled.effective) {
    EXPECT_EQ(setting.value.find("hunter2"), std::string::npos) << setting.key;
  }
}

TEST(ConfigAssembleTest, ContradictingSettingsAreErrors) {
  EXPECT_THAT(Texts(Of("listeners.ssl.default = 5671\n").remarks.faults),
              ElementsAre(HasSubstr("ssl_options.certfile: is not set"),
                          HasSubstr("ssl_options.keyfile: is not set")));
  EXPECT_THAT(Texts(Of("ssl_options.verify = verify_peer\n").remarks.faults),
              ElementsAre(HasSubstr("f:1: ssl_options.verify")));
  EXPECT_THAT(Texts(Of("prometheus.tcp.port = 5672\n").remarks.faults),
              ElementsAre(HasSubstr("is already used by listeners.tcp.default")));
  EXPECT_THAT(Texts(Of("frame_max = 8192\ninitial_frame_max = 16384\n").remarks.faults),
              ElementsAre(HasSubstr("f:2: initial_frame_max: is above frame_max")));
}

TEST(ConfigAssembleTest, TwoListenersCannotHaveOneAddress) {
  const auto faults = [](const std::string& text) { return Texts(Of(text).remarks.faults); };
  EXPECT_THAT(faults("listeners.tcp.a = 5672\nlisteners.tcp.b = 127.0.0.1:5672\n"), SizeIs(1));
  EXPECT_THAT(faults("listeners.tcp.a = 0.0.0.0:5672\nlisteners.tcp.b = 127.0.0.1:5672\n"),
              SizeIs(1));
  EXPECT_THAT(faults("listeners.tcp.a = 0.0.0.0:5672\nlisteners.tcp.b = [::1]:5672\n"), IsEmpty());
  EXPECT_THAT(faults("listeners.tcp.a = 127.0.0.1:5672\nlisteners.tcp.b = 127.0.0.2:5672\n"),
              IsEmpty());
}

TEST(ConfigAssembleTest, InvalidPatternsAreErrorsWithTheirLocation) {
  const Assembled assembled = Of(
      "default_permissions.write = (\ndefault_users.bob.read = [\ndefault_users.bob.password = p\n"
      "default_limits.vhosts.1.pattern = *\ndefault_policies.operator.p.queue_pattern = (\n"
      "default_policies.operator.p.vhost_pattern = ^ok$\n");
  EXPECT_THAT(
      Texts(assembled.remarks.faults),
      ElementsAre(
          HasSubstr("f:1: default_permissions.write: '(' is not a valid regular expression"),
          HasSubstr("f:2: default_users.bob.read: '['"),
          HasSubstr("f:4: default_limits.vhosts.1.pattern: '*'"),
          HasSubstr("f:5: default_policies.operator.p.queue_pattern: '('")));
}

TEST(ConfigAssembleTest, ValidRabbitMqConfigurationsStart) {
  const Assembled assembled =
      Of("log.file.rotation.size = 0\nlog.file.rotation.count = 0\nvhost_max = 100\n"
         "http_dispatch.tcp.ip = 127.0.0.1\ndisk_free_limit.absolute = 1PB\n"
         "max_message_size = 512MiB\nvm_memory_high_watermark.absolute = 0\n"
         "tcp_listen_options.linger.timeout = 5\ndefault_users.bob.tags = monitoring\n");
  EXPECT_THAT(Texts(assembled.remarks.faults), IsEmpty());
  EXPECT_THAT(Texts(assembled.remarks.warnings),
              UnorderedElementsAre(HasSubstr("vhost_max: has no effect"),
                                   HasSubstr("http_dispatch.tcp.ip: has no effect"),
                                   HasSubstr("f:6: max_message_size: exceeds the maximum"),
                                   HasSubstr("f:8: tcp_listen_options.linger.timeout: has no"),
                                   HasSubstr("default_users.bob.password: is not set")));
  EXPECT_EQ(assembled.config.protocol.message_bytes_max, uint64_t{255} << 20);
}

TEST(ConfigAssembleTest, ValuesWithoutALimitInRabbitMqAreAccepted) {
  const Assembled assembled =
      Of("prometheus.tcp.max_connections = infinity\nmanagement.tcp.max_connections = 100000\n"
         "handshake_timeout = infinity\ncollect_statistics_interval = 300000\n"
         "ssl_options.depth = 255\ndefault_policies.operator.p.expires = 1h\n"
         "default_policies.operator.p.message_ttl = 500\n");
  EXPECT_THAT(Texts(assembled.remarks.faults), IsEmpty());
  EXPECT_EQ(assembled.config.http_limits.connections_max, 65'535u);
  EXPECT_EQ(assembled.config.management_limits.connections_max, 65'535u);
  EXPECT_EQ(assembled.config.sockets.handshake_timeout, absl::Minutes(10));
  EXPECT_EQ(assembled.config.management.statistics_interval, absl::Minutes(1));
  const auto& policy = assembled.config.definitions.operator_policies.at("p").definition;
  EXPECT_EQ(policy.at("expires"), 3'600'000);
  EXPECT_EQ(policy.at("message-ttl"), 500);
}

TEST(ConfigAssembleTest, MetricsWithTlsCloseThePlaintextPortUnlessItIsSet) {
  const std::string tls =
      "prometheus.ssl.port = 15691\nprometheus.ssl.certfile = a\nprometheus.ssl.keyfile = b\n"
      "prometheus.ssl.compress = true\n";
  const Assembled only_tls = Of(tls);
  EXPECT_THAT(Texts(only_tls.remarks.faults), IsEmpty());
  EXPECT_EQ(only_tls.config.http.TlsEndpoint()->port, 15691);
  EXPECT_EQ(only_tls.config.http.PlainEndpoint(), std::nullopt);
  EXPECT_EQ(Of(tls + "prometheus.tcp.port = 1\n").config.http.PlainEndpoint()->port, 1);
  EXPECT_THAT(Texts(Of("prometheus.ssl.port = 15691\n").remarks.faults),
              ElementsAre(HasSubstr("prometheus.ssl.certfile: is not set"),
                          HasSubstr("prometheus.ssl.keyfile: is not set")));
}

TEST(ConfigAssembleTest, OldTlsVersionsAreNotEnabled) {
  const Assembled mixed =
      Of("ssl_options.versions.1 = tlsv1.2\nssl_options.versions.2 = tlsv1.1\n");
  EXPECT_THAT(Texts(mixed.remarks.faults), IsEmpty());
  EXPECT_THAT(Texts(mixed.remarks.warnings),
              ElementsAre(HasSubstr("f:2: ssl_options.versions.2: has no effect here: TLS 1.2")));
  EXPECT_THAT(mixed.config.tls.versions, ElementsAre(net::TlsVersion::k1_2));
  EXPECT_THAT(Texts(Of("ssl_options.versions.1 = tlsv1.1\n").remarks.faults),
              ElementsAre(HasSubstr("ssl_options.versions: enables no supported version")));
}

TEST(ConfigAssembleTest, ADefaultPasswordAloneIsForGuest) {
  const Assembled assembled = Of("default_pass = hunter2\n");
  EXPECT_THAT(Texts(assembled.remarks.faults), IsEmpty());
  EXPECT_EQ(assembled.config.access.default_user, "guest");
}

TEST(ConfigAssembleTest, LargestMessageFitsIntoTheLog) {
  EXPECT_GE(Of("max_message_size = 128MiB\n").config.storage.segment_bytes, uint64_t{512} << 20);
  EXPECT_THAT(Texts(Of("warren.storage.segment_size = 16MiB\n").remarks.faults),
              ElementsAre(HasSubstr("a message of max_message_size")));
}

}  // namespace
}  // namespace warren::server
