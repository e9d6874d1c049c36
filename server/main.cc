// warrend, the server.
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <functional>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/mutex.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "base/process/read_password.h"
#include "base/status_macros.h"
#include "broker/limits/memory_in_use.h"
#include "replication/transport/grpc/peer_authenticator.h"
#include "server/cluster/background_calls.h"
#include "server/command_line.h"
#include "server/config/check.h"
#include "server/config/load.h"
#include "server/config/print.h"
#include "server/crash_report.h"
#include "server/file_watch.h"
#include "server/logging/audit_log.h"
#include "server/logging/server_log.h"
#include "server/node/preflight.h"
#include "server/node/server.h"
#include "server/node/translate.h"
#include "server/process.h"
#include "server/service_notifier.h"

extern char** environ;

namespace warren::server {
namespace {

constexpr char kVersion[] = WARREN_VERSION;
// Exit codes: 2 for an invalid request, 1 for a valid one that has failed.
constexpr int kBadRequest = 2;
constexpr int kFailed = 1;
// Time beyond the configured shutdown timeout after which the process is assumed to hang.
constexpr absl::Duration kStopGrace = absl::Seconds(5);

void Complain(const std::string& text) { std::cerr << "warrend: " << text << "\n"; }

std::vector<std::string> Environment() {
  std::vector<std::string> variables;
  for (char** each = environ; *each != nullptr; ++each) variables.emplace_back(*each);
  return variables;
}

ConfigSources SourcesOf(const CommandLine& line) {
  ConfigSources sources;
  sources.file = line.config_file;
  sources.environment = Environment();
  sources.overrides = line.overrides;
  sources.development = line.development;
  return sources;
}

// Returns false if there are faults.
bool Report(const Remarks& remarks) {
  for (const Remark& warning : remarks.warnings) Complain("warning: " + warning.ToText());
  for (const Remark& fault : remarks.faults) Complain("error: " + fault.ToText());
  return remarks.faults.empty();
}

int CheckConfigFile(const CommandLine& line) {
  ConfigSources sources;
  sources.file = line.config_file;
  sources.environment = Environment();
  sources.only_files = true;
  Assembled assembled = LoadConfig(sources);
  if (assembled.remarks.faults.empty()) {
    // The certificate must contain the name that the node would have in this environment.
    sources.only_files = false;
    if (const Assembled started = LoadConfig(sources); started.remarks.faults.empty()) {
      assembled.config.node.name = started.config.node.name;
    }
    CheckStart(Completed(assembled.config), &assembled.remarks);
  }
  const bool is_good = Report(assembled.remarks);
  if (is_good) {
    const size_t warnings = assembled.remarks.warnings.size();
    std::cout << line.config_file << ": no errors, " << warnings
              << (warnings == 1 ? " warning\n" : " warnings\n");
  } else {
    const size_t faults = assembled.remarks.faults.size();
    Complain(absl::StrCat(faults, faults == 1 ? " error" : " errors"));
  }
  return is_good ? 0 : kBadRequest;
}

// The log of the process.
class ProcessLog {
 public:
  absl::Status Open(const Config& config) {
    auto sink = ServerLog::Open(config.log, config.node.data_dir);
    if (!sink.ok()) return sink.status();
    sink_ = *std::move(sink);
    base::LogConfig log_config;
    log_config.level_min = sink_->LowestLevel();
    const absl::MutexLock lock(&mutex_);
    settings_ = config.log;
    pipeline_ = std::make_unique<base::LogPipeline>(log_config, sink_.get(), &clock_);
    audit_ = std::make_unique<AuditLog>(AuditLog::Platform{.node = FullNodeName(config),
                                                           .data_dir = config.node.data_dir,
                                                           .clock = &clock_,
                                                           .log = logger()},
                                        config.log);
    return absl::OkStatus();
  }
  base::Logger logger() const { return base::Logger(pipeline_.get()); }
  base::AgreedClock& clock() { return clock_; }
  AuditLog* audit() const { return audit_.get(); }
  LineBuffer* lines() const { return &sink_->lines(); }

  void ReportHeldBack() { pipeline_->ReportHeldBack(); }

  // Thread safety: any thread.
  absl::Status Reopen(const LogSettings& settings) {
    const absl::MutexLock lock(&mutex_);
    return ReopenLocked(settings);
  }
  absl::Status ReopenAsItIs() {
    const absl::MutexLock lock(&mutex_);
    return ReopenLocked(settings_);
  }
  // Sets the level of all outputs until the configuration is reloaded.
  absl::Status SetLevel(LevelMin level) {
    const absl::MutexLock lock(&mutex_);
    LogSettings settings = settings_;
    for (LogOutput* const output : {&settings.console, &settings.file, &settings.exchange}) {
      output->level = level;
    }
    return ReopenLocked(settings);
  }

 private:
  absl::Status ReopenLocked(const LogSettings& settings) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    WARREN_RETURN_IF_ERROR(sink_->Reopen(settings));
    pipeline_->SetLevelMin(sink_->LowestLevel());
    settings_ = settings;
    return audit_->Reopen(settings);
  }

  base::SystemClock machine_clock_;
  base::AgreedClock clock_{&machine_clock_};
  absl::Mutex mutex_;
  LogSettings settings_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<ServerLog> sink_;
  std::unique_ptr<base::LogPipeline> pipeline_;
  std::unique_ptr<AuditLog> audit_;
};

// Returns the data directory; empty if a file has set it. The node's user may be able to edit that
// file, and must not choose which of root's folders it gets.
std::string DirectoryToGive(const Assembled& assembled) {
  for (const EffectiveSetting& setting : assembled.effective) {
    if (setting.key == "data_dir" && setting.origin.kind == OriginKind::kFile) return "";
  }
  return assembled.config.node.data_dir;
}

// If root has started the node with warren.user, starts it again as that user, so that nothing that
// root has read is used or stays in memory. Returns false after an error.
bool LeaveRoot(const Assembled& read_by_root) {
  const uid_t before = geteuid();
  absl::Status status = ContinueAs(read_by_root.config.node.user, DirectoryToGive(read_by_root));
  if (status.ok() && geteuid() != before) status = ExecuteAgain();
  if (!status.ok()) Complain(absl::StrCat("error: ", status.message()));
  return status.ok();
}

// Never destroyed: only the end of the process releases the lock.
const SharedDataLock& ProcessDataLock() {
  static const auto* const lock =
      new SharedDataLock(std::make_shared<SharedDataLock::element_type>());
  return *lock;
}

// DNS and opening the log can take long, and warrenctl must see the node meanwhile. After an
// error, the server tries again and explains it.
void LockEarly(const std::string& directory) {
  absl::StatusOr<log::DataLock> lock = log::DataLock::Take(directory);
  if (lock.ok()) *ProcessDataLock() = *std::move(lock);
}

ServerPlatform PlatformOf(ProcessLog& log) {
  return {.clock = &log.clock(),
          .agreed_clock = &log.clock(),
          .log = log.logger(),
          .version = kVersion,
          .log_lines = log.lines(),
          .audit = log.audit(),
          .process = {.stop = [] { kill(getpid(), SIGTERM); },
                      .set_log_level = [&log](LevelMin level) { return log.SetLevel(level); },
                      .reopen_log = [&log] { return log.ReopenAsItIs(); }},
          .failed =
              [logger = log.logger()](const absl::Status& status) {
                logger.Error("disk.failed", {{"reason", status}});
                std::_Exit(kFailed);
              },
          .data_lock = ProcessDataLock()};
}

bool AskPassword(const std::string& admin, base::Secret* password) {
  if (admin.empty()) {
    Complain("error: --bootstrap-admin requires a user name");
    return false;
  }
  *password = base::Secret(base::ReadPassword(absl::StrCat("password for ", admin, ": ")));
  if (password->empty()) Complain("error: standard input contains no password");
  return !password->empty();
}

int BootstrapAdmin(const CommandLine& line, const base::Secret& password, const Config& config,
                   ProcessLog& log) {
  const EndAtSignal end_at_signal([] {});
  const absl::Status put = Server::PutAdministrator(config, PlatformOf(log), line.admin, password);
  if (!put.ok()) {
    Complain(absl::StrCat("error: ", put.message()));
    return kFailed;
  }
  std::cout << "administrator " << line.admin << " can log in when the node is running\n";
  return 0;
}

std::vector<std::string> FilesToWatch(const Assembled& assembled, const Config& config) {
  std::vector<std::string> paths = assembled.referenced_files;
  paths.push_back(config.decoder.passphrase_file);
  for (const NamedFile& file : ServerTlsFiles(config)) paths.push_back(file.path);
  return paths;
}

// Copies the settings that the server accepts to `after_reset`. Returns false if it refuses some.
bool ReloadServer(const Config& read, Server& server, const base::Logger& logger,
                  Config* after_reset) {
  const absl::Status tls = server.ReloadTls(read);
  if (tls.ok()) {
    for (auto part : {&Config::tls, &Config::http_tls, &Config::management_tls,
                      &Config::web_amqp_tls, &Config::web_mqtt_tls, &Config::web_stomp_tls}) {
      after_reset->*part = read.*part;
    }
  } else {
    logger.Error("tls.not_reloaded", {{"reason", tls}});
  }
  const absl::Status backends = server.ReloadBackends(read);
  if (backends.ok()) {
    after_reset->auth_http = read.auth_http;
    after_reset->ldap = read.ldap;
    after_reset->oauth = read.oauth;
  } else {
    logger.Error("auth.not_reloaded", {{"reason", backends}});
  }
  return tls.ok() && backends.ok();
}

// The settings that a reload changes. They stay in force after a reset.
struct Reloaded {
  SettingsInForce& settings;
  replication::PeerSecrets& secrets;
  Config& config;
};

// Handles SIGHUP: applies the settings that can be changed at run time.
void Reload(const Assembled& assembled, Server& server, ProcessLog& log, const Reloaded& kept) {
  const base::Logger logger = log.logger();
  if (!assembled.remarks.faults.empty()) {
    for (const Remark& fault : assembled.remarks.faults) {
      logger.Error("config.fault", {{"what", fault.ToText()}});
    }
    logger.Error("config.not_reloaded", {{"faults", assembled.remarks.faults.size()}});
    return;
  }
  // An empty secret would admit everybody. It is valid if the configuration has no cluster anymore.
  const ClusterSettings& cluster = assembled.config.cluster;
  if (!cluster.secret.empty() && kept.secrets.Set(cluster.secret, cluster.accepted_secret)) {
    logger.Info("cluster.secrets_changed", {{"accepts_second", !cluster.accepted_secret.empty()}});
  }
  const absl::Status reopened = log.Reopen(assembled.config.log);
  if (!reopened.ok()) logger.Error("log.not_reopened", {{"reason", reopened}});
  if (!ReloadServer(assembled.config, server, logger, &kept.config) || !reopened.ok()) return;
  logger.Info("config.reloaded");
  const std::vector<std::string> waiting = kept.settings.Reload(assembled.effective);
  if (waiting.empty()) return;
  logger.Warning("config.needs_restart", {{"changed", absl::StrJoin(waiting, ", ")}});
}

absl::StatusOr<std::unique_ptr<Server>> Start(const Config& config, ServerPlatform platform) {
  // A recovery may take minutes. If it is interrupted, the next start continues it.
  const EndAtSignal end_at_signal(
      [logger = platform.log] { logger.Info("server.stopped_while_starting"); });
  return Server::Start(config, std::move(platform));
}

void LogReady(const Server& server, const base::Logger& logger) {
  if (!server.HasUsers()) {
    logger.Warning("user.none", {{"hint",
                                  "no user exists: create one with warrenctl add_user, then "
                                  "grant it permissions with warrenctl set_permissions"}});
  }
  // Testcontainers and many scripts wait for these words of RabbitMQ's log.
  logger.Info(
      "server.ready",
      {{"version", kVersion}, {"ports", server.Ports()}, {"note", "Server startup complete"}});
  // NOLINT: flushed, because other programs wait for this line.
  std::cout << "ready " << server.Ports() << std::endl;
}

// Returns false if a signal has stopped the node, and true if an operator has requested a reset.
// Calls `reload` for each SIGHUP, and when a watched file was replaced.
bool ServeOn(const Signals& signals, ProcessLog& log, const std::atomic<bool>& begins_anew,
             FileWatch& files, const std::function<void()>& reload) {
  constexpr absl::Duration kReportInterval = absl::Seconds(10);
  FreeMemoryReleaser free_memory(broker::ReadResidentBytes);
  absl::Duration waited;
  int signal = 0;
  while ((signal == 0 || signal == SIGHUP) && !begins_anew) {
    signal = signals.Wait(FreeMemoryReleaser::kInterval);
    free_memory.Check();
    waited += FreeMemoryReleaser::kInterval;
    if (signal == 0 && waited < kReportInterval) continue;
    waited = absl::ZeroDuration();
    if (signal == SIGHUP || files.HasChanged()) reload();
    log.ReportHeldBack();
  }
  return signal == 0 || signal == SIGHUP;
}

// After a reset, the new node runs in the same process, so that service managers notice nothing.
int Serve(const CommandLine& line, Config config, const Assembled& assembled, ProcessLog& log,
          const Signals& signals) {
  const auto settings = std::make_shared<SettingsInForce>(assembled.effective);
  const auto secrets = std::make_shared<replication::PeerSecrets>(config.cluster.secret,
                                                                  config.cluster.accepted_secret);
  config.cluster.reloaded_secrets = secrets;
  const base::Logger logger = log.logger();
  const auto heartbeats = std::make_shared<LoopHeartbeats>();
  const ServiceNotifier service(ReadServiceManager(), [&log, heartbeats] {
    return heartbeats->LongestSilence(log.clock().Now()) <= LoopHeartbeats::kDeadAfter;
  });
  FileWatch files(FilesToWatch(assembled, config));  // Before the start, which may take long.
  bool goes_on = true;
  while (goes_on) {
    std::atomic<bool> begins_anew = false;
    ServerPlatform platform = PlatformOf(log);
    platform.settings = settings;
    platform.heartbeats = heartbeats;
    platform.planted_bug = line.planted_bug;
    platform.restart_for_reset = [&begins_anew] {
      begins_anew = true;
      Signals::Wake();
    };
    std::optional<EndAfter> end_after;
    const auto limit_stop = [&] {
      end_after.emplace(config.node.shutdown_timeout + kStopGrace,
                        [logger] { logger.Error("server.stop_timeout"); });
    };
    platform.prolongs_stop = [&] {
      limit_stop();
      const absl::Duration more = config.node.shutdown_timeout + 2 * kStopGrace;
      service.Send(absl::StrCat("EXTEND_TIMEOUT_USEC=", absl::ToInt64Microseconds(more)));
    };
    auto started = Start(config, std::move(platform));
    if (!started.ok()) {
      if (begins_anew) continue;
      if (line.detached) logger.Error("server.not_started", {{"reason", started.status()}});
      Complain(absl::StrCat("error: ", started.status().message()));
      return kFailed;
    }
    LogReady(**started, logger);
    service.Send(absl::StrCat("READY=1\nSTATUS=serves ", (*started)->Ports()));
    goes_on = ServeOn(signals, log, begins_anew, files, [&] {
      const Assembled changed = LoadConfig(SourcesOf(line));
      files.Add(FilesToWatch(changed, changed.config));
      Reload(changed, **started, log, {*settings, *secrets, config});
    });
    logger.Info("server.stopping", {{"within", config.node.shutdown_timeout}});
    service.Send(goes_on ? "STATUS=restarting after a reset" : "STOPPING=1\nSTATUS=stopping");
    limit_stop();
    (*started)->Stop(config.node.shutdown_timeout);
    started->reset();
    logger.Info("server.stopped");
  }
  return 0;
}

int Main(int argc, const char* const* argv) {
  NameProcess("warrend");
  const auto parsed = ParseCommandLine(argc, argv, kVersion);
  if (const auto* const end = std::get_if<EndOfProgram>(&parsed)) {
    std::cout << end->to_stdout;
    std::cerr << end->to_stderr;
    return end->code;
  }
  const auto& line = std::get<CommandLine>(parsed);
  if (line.action == CommandLine::Action::kDocumentConfig) {
    std::cout << DocumentConfig();
    return 0;
  }
  if (line.action == CommandLine::Action::kCheckConfig) return CheckConfigFile(line);

  const bool only_prints = line.action == CommandLine::Action::kPrintConfig;
  // The node's user may be able to replace configuration files with links. So root opens them only
  // if neither the environment nor --set names that user.
  ConfigSources of_caller = SourcesOf(line);
  of_caller.without_files = true;
  if (!only_prints && !LeaveRoot(LoadConfig(of_caller))) return kFailed;
  const Assembled assembled = LoadConfig(SourcesOf(line));
  if (!only_prints && !LeaveRoot(assembled)) return kFailed;
  if (!Report(assembled.remarks)) return kBadRequest;
  if (only_prints) {
    std::cout << PrintConfig(assembled.effective);
    return 0;
  }
  const bool makes_admin = line.action == CommandLine::Action::kBootstrapAdmin;
  base::Secret password;  // Requested before signals are blocked, so that Ctrl-C works.
  if (makes_admin && !AskPassword(line.admin, &password)) return kBadRequest;
  const bool is_detached = line.detached && !makes_admin;
  // Keeps the directory for relative paths. The output would keep the caller's pipes open.
  if (is_detached && daemon(/*nochdir=*/1, /*noclose=*/0) != 0) {
    Complain(absl::StrCat("error: cannot run in the background: ", std::strerror(errno)));
    return kFailed;
  }
  const Signals signals;
  signals.Block();
  ReapOrphans();
  TuneAllocator();
  TuneLibraries();
  RaiseDescriptorLimit();
  LockEarly(assembled.config.node.data_dir);
  Config config = Completed(assembled.config);
  // Hides the log lines of the start from the operator who types the password.
  if (makes_admin) config.log.console.level = LevelMin::kWarning;
  if (is_detached) config.log.file.enabled = true;
  ProcessLog log;
  const absl::Status opened = log.Open(config);
  if (!opened.ok()) {
    Complain(absl::StrCat("error: ", opened.message()));
    return kFailed;
  }
  if (makes_admin) return BootstrapAdmin(line, password, config, log);
  for (const SettingsOfSource& each : SettingsBySource(assembled.effective)) {
    log.logger().Info("config.read", {{"from", each.source}, {"settings", each.settings}});
  }
  if (!line.planted_bug.empty()) {
    log.logger().Warning("server.planted_bug", {{"bug", line.planted_bug}});
  }
  return Serve(line, std::move(config), assembled, log, signals);
}

}  // namespace
}  // namespace warren::server

int main(int argc, char** argv) {
  try {
    warren::server::ReportCrashes(argv[0]);
    const int code = warren::server::Main(argc, argv);
    if (!warren::server::BackgroundCalls::IsAnyRunning()) return code;
    std::fflush(nullptr);
    std::_Exit(code);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "warrend: %s\n", error.what());
    return 1;
  }
}
