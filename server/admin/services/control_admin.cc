// ControlAdmin: commands for the process, and settings that can be changed at run time.
#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/feature_flags.h"
#include "broker/settings/cluster_name.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"
#include "server/config/value.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

absl::Status NoSize(const std::string& text) {
  return absl::InvalidArgumentError(
      absl::StrCat("'", text, "' is not a size; expected for example 2000000000, 2GB or 512MiB"));
}
absl::Status NoFraction(const std::string& text) {
  return absl::InvalidArgumentError(
      absl::StrCat("'", text, "' is not valid; expected for example 0.4"));
}

class ControlAdmin final : public api::ControlAdmin::Service {
 public:
  explicit ControlAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status Stop(ServerContext* call, const api::StopRequest*, api::Done*) override {
    admin_.platform().process.stop();
    return admin_.Done(*call, {.event = "node.stopped_by_operator"}, absl::OkStatus());
  }

  grpc::Status SuspendListeners(ServerContext* call, const api::SuspendListenersRequest*,
                                api::Done*) override {
    return admin_.Done(*call, {.event = "listeners.suspended"},
                       admin_.platform().accept_clients(false));
  }
  grpc::Status ResumeListeners(ServerContext* call, const api::ResumeListenersRequest*,
                               api::Done*) override {
    return admin_.Done(*call, {.event = "listeners.resumed"},
                       admin_.platform().accept_clients(true));
  }

  grpc::Status SetMemoryLimit(ServerContext* call, const api::SetLimitRequest* request,
                              api::Done*) override {
    const bool is_absolute = request->limit() == "absolute";
    const auto bytes = is_absolute ? ParseSize(request->amount()) : std::nullopt;
    const auto fraction = is_absolute ? std::nullopt : ParseFraction(request->limit());
    if (is_absolute && !bytes) return ToGrpc(NoSize(request->amount()));
    if (!is_absolute && (!fraction || *fraction > 1)) return ToGrpc(NoFraction(request->limit()));
    admin_.broker().ChangeAlarmLimits([&](broker::AlarmConfig* limits) {
      limits->memory_absolute = bytes;
      if (!fraction) return;
      limits->memory_relative = *fraction;
      // The broker treats 0 as no limit. In RabbitMQ, it blocks publishers immediately.
      if (*fraction == 0) limits->memory_absolute = 0;
    });
    return admin_.Done(*call, {.event = "memory_limit.set", .name = TextOf(*request)},
                       absl::OkStatus());
  }

  grpc::Status SetDiskLimit(ServerContext* call, const api::SetLimitRequest* request,
                            api::Done*) override {
    const bool is_relative = request->limit() == "mem_relative";
    const auto fraction = is_relative ? ParseFraction(request->amount()) : std::nullopt;
    const auto bytes = is_relative ? std::nullopt : ParseSize(request->limit());
    if (is_relative && !fraction) return ToGrpc(NoFraction(request->amount()));
    if (!is_relative && !bytes) return ToGrpc(NoSize(request->limit()));
    admin_.broker().ChangeAlarmLimits([&](broker::AlarmConfig* limits) {
      limits->disk_free_relative = fraction;
      if (bytes) limits->disk_free_absolute = *bytes;
    });
    return admin_.Done(*call, {.event = "disk_limit.set", .name = TextOf(*request)},
                       absl::OkStatus());
  }

  grpc::Status SetLogLevel(ServerContext* call, const api::SetLogLevelRequest* request,
                           api::Done*) override {
    const std::optional<LevelMin> level = ParseLevel(request->level());
    if (!level) {
      return {grpc::StatusCode::INVALID_ARGUMENT,
              absl::StrCat("'", request->level(),
                           "' is not a log level; expected debug, info, warning, error or none")};
    }
    return admin_.Done(*call, {.event = "log.level_set", .name = request->level()},
                       admin_.platform().process.set_log_level(*level));
  }

  grpc::Status RotateLogs(ServerContext* call, const api::RotateLogsRequest*, api::Done*) override {
    return admin_.Done(*call, {.event = "log.reopened"}, admin_.platform().process.reopen_log());
  }

  grpc::Status SetClusterName(ServerContext* call, const api::SetClusterNameRequest* request,
                              api::Done*) override {
    if (request->name().empty() || request->name().size() > 255) {
      return {grpc::StatusCode::INVALID_ARGUMENT, "the name must have 1 to 255 bytes"};
    }
    return admin_.Change(*call, {.event = "cluster.named", .name = request->name()},
                         broker::NameCluster(request->name()));
  }

  grpc::Status ListMemoryUse(ServerContext*, const api::ListMemoryUseRequest*,
                             grpc::ServerWriter<api::MemoryUse>* writer) override {
    const uint64_t resident = ReadProcessUse().resident_bytes;
    const log::LogStats log = admin_.broker().node().LogStatistics();
    const struct mallinfo2 heap = mallinfo2();
    const uint64_t allocated = heap.uordblks + heap.hblkhd;
    const uint64_t messages = log.cache_bytes + log.memory_bytes;
    const uint64_t program = ProgramBytes();
    std::vector<std::pair<const char*, uint64_t>> parts = {
        {"recent_messages", log.cache_bytes},
        {"queues_in_memory", log.memory_bytes},
        {"other_allocated", allocated - std::min(allocated, messages)},
        {"allocated_unused", heap.fordblks},
        {"program", program}};
    uint64_t known = 0;
    for (const auto& [name, bytes] : parts) known += bytes;
    parts.emplace_back("stacks_and_other", resident - std::min(resident, known));
    parts.emplace_back("total", resident);
    return WriteAll(writer, parts, [resident](const auto& part) {
      api::MemoryUse row;
      row.set_name(part.first);
      row.set_bytes(part.second);
      row.set_percentage(100.0 * static_cast<double>(part.second) /
                         static_cast<double>(std::max<uint64_t>(resident, 1)));
      return row;
    });
  }

  grpc::Status ListFeatureFlags(ServerContext*, const api::ListFeatureFlagsRequest*,
                                grpc::ServerWriter<api::FeatureFlag>* writer) override {
    return WriteAll(writer, base::AllFeatureFlags(), [](const base::FeatureFlag& flag) {
      api::FeatureFlag row;
      row.set_name(std::string(flag.name));
      row.set_state("enabled");
      row.set_stability("stable");
      row.set_desc(std::string(flag.description));
      return row;
    });
  }
  grpc::Status EnableFeatureFlag(ServerContext*, const api::EnableFeatureFlagRequest* request,
                                 api::Done*) override {
    const auto flags = base::AllFeatureFlags();
    const bool is_known =
        request->flag() == "all" ||
        std::any_of(flags.begin(), flags.end(),
                    [&](const base::FeatureFlag& flag) { return flag.name == request->flag(); });
    if (is_known) return grpc::Status::OK;
    return {grpc::StatusCode::NOT_FOUND,
            absl::StrCat("no feature flag '", request->flag(), "'; list_feature_flags lists all")};
  }

  grpc::Status ListPlugins(ServerContext*, const api::ListPluginsRequest*,
                           grpc::ServerWriter<api::Plugin>* writer) override {
    return WriteAll(writer, base::AllPlugins(), [this](const base::Plugin& plugin) {
      api::Plugin row;
      row.set_name(std::string(plugin.name));
      row.set_enabled(admin_.platform().plugins->IsEnabled(plugin.name));
      row.set_implicit(admin_.platform().plugins->StateOf(plugin.name) ==
                       base::PluginState::kImplicit);
      row.set_description(std::string(plugin.description));
      return row;
    });
  }
  grpc::Status SwitchPlugins(ServerContext* call, const api::SwitchPluginsRequest* request,
                             api::Done*) override {
    const absl::Status status = admin_.platform().plugins->Switch(
        {request->names().begin(), request->names().end()},
        request->enable() ? base::PluginSwitch::kEnable : base::PluginSwitch::kDisable,
        admin_.platform().plugins_switched);
    AuditEntry entry{.event = "plugins.disabled", .name = absl::StrJoin(request->names(), ", ")};
    if (request->enable()) entry.event = "plugins.enabled";
    return admin_.Done(*call, entry, status);
  }

 private:
  static std::string TextOf(const api::SetLimitRequest& request) {
    return absl::StrCat(request.limit(), request.amount().empty() ? "" : " ", request.amount());
  }

  // Returns the resident size of the code and files that are mapped into the process.
  static uint64_t ProgramBytes() {
    std::ifstream statm("/proc/self/statm");
    uint64_t total = 0;
    uint64_t resident = 0;
    uint64_t shared = 0;
    statm >> total >> resident >> shared;
    return shared * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeControlAdmin(const AdminContext* admin) {
  return std::make_unique<ControlAdmin>(admin);
}

}  // namespace warren::server
