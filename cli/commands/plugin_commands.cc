// The commands of rabbitmq-plugins. They also work while the node is stopped.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/plugins.h"
#include "cli/building.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"
#include "replication/log/disk/posix_file_system.h"
#include "replication/log/disk/replace_file.h"

namespace warren::cli {
namespace {

using PluginControl = admin::v1::ControlAdmin::Stub;

struct PluginList {
  bool is_running = false;
  std::vector<admin::v1::Plugin> plugins;
};

// Returns whether the node is stopped. It then reads the change from its data directory at the next
// start.
bool IsOffline(const Call& call, const absl::Status& connected) {
  const bool is_local = call.node().where().host.empty();
  return call.Has("offline") || (is_local && !call.Has("online") && absl::IsUnavailable(connected));
}

absl::StatusOr<PluginList> ReadPlugins(Call& call) {
  PluginList list;
  const absl::Status connected = call.node().Connect();
  if (!IsOffline(call, connected)) {
    list.is_running = true;
    WARREN_RETURN_IF_ERROR(call.node().Read(
        &PluginControl::ListPlugins, admin::v1::ListPluginsRequest(),
        [&list](const admin::v1::Plugin& plugin) { list.plugins.push_back(plugin); }));
    return list;
  }
  const base::PluginChoices choices = base::ReadPluginChoices(call.node().where().folder);
  for (const base::Plugin& plugin : base::AllPlugins()) {
    admin::v1::Plugin& row = list.plugins.emplace_back();
    row.set_name(std::string(plugin.name));
    const base::PluginState state = base::StateOf(plugin.name, choices);
    row.set_enabled(state != base::PluginState::kDisabled);
    row.set_implicit(state == base::PluginState::kImplicit);
    row.set_description(std::string(plugin.description));
  }
  return list;
}

absl::Status List(Call& call) {
  WARREN_ASSIGN_OR_RETURN(PluginList list, ReadPlugins(call));
  const std::string pattern = call.Get("pattern");
  std::erase_if(list.plugins, [&](const admin::v1::Plugin& plugin) {
    const bool is_explicit = plugin.enabled() && !plugin.implicit();
    const bool is_hidden = (call.Has("enabled") && !is_explicit) ||
                           (call.Has("implicitly-enabled") && !plugin.enabled());
    return is_hidden || !plugin.name().contains(pattern);
  });
  Output& output = call.output();
  if (!output.WritesText()) {
    output.BeginRows(ColumnsOf(call.command(), {}));
    for (const admin::v1::Plugin& plugin : list.plugins) output.AddRow(plugin);
    output.EndRows("");
    return absl::OkStatus();
  }
  const bool is_minimal = call.Has("minimal");
  if (!is_minimal) {
    output.Remark(" Configured: E = enabled; e = implicitly enabled");
    output.Remark(absl::StrCat(" | Status: * = running on ", call.node().ToText()));
    output.Remark(" |/");
  }
  for (const admin::v1::Plugin& plugin : list.plugins) {
    const std::string state = plugin.enabled() ? absl::StrCat(plugin.implicit() ? "[e" : "[E",
                                                              list.is_running ? "*] " : " ] ")
                                               : "[  ] ";
    output.Write(absl::StrCat(is_minimal ? "" : state, plugin.name(),
                              call.Has("verbose") ? absl::StrCat("  ", plugin.description()) : "",
                              "\n"));
  }
  return absl::OkStatus();
}

std::vector<std::string> NamesOf(const Call& call) {
  std::vector<std::string> names = call.line().values.at("plugins");
  if (call.Has("all")) {
    for (const base::Plugin& plugin : base::AllPlugins()) {
      if (!plugin.is_built_in) names.emplace_back(plugin.name);
    }
  }
  return names;
}

void ReportSwitch(base::PluginSwitch to, std::vector<std::string> names, const std::string& when,
                  Call& call) {
  const bool enables = to == base::PluginSwitch::kEnable;
  std::erase_if(names, [&](const std::string& name) {
    if (enables || !base::FindPlugin(name)->is_built_in) return false;
    call.output().Warn(absl::StrCat("the plugin '", name,
                                    "' is built in and still works; it is now implicitly enabled"));
    return true;
  });
  if (names.empty()) return;
  call.output().Remark(
      absl::StrCat(absl::StrJoin(names, ", "), enables ? ": enabled" : ": disabled", when));
}

absl::Status SaveChoices(const std::string& directory, const base::PluginChoices& choices) {
  // The node may run as another user, for example if root prepares an image.
  log::PosixFileSystem files(/*permissions=*/0644);
  return log::ReplaceFile(&files, directory, base::kPluginChoicesFile, base::TextOf(choices));
}

absl::Status SwitchTo(base::PluginSwitch to, const std::vector<std::string>& names, Call& call) {
  if (names.empty())
    return absl::InvalidArgumentError("no plugin given: pass plugin names, or --all");
  const absl::Status connected = call.node().Connect();
  if (IsOffline(call, connected)) {
    const std::string& directory = call.node().where().folder;
    const base::PluginChoices before = base::ReadPluginChoices(directory);
    WARREN_ASSIGN_OR_RETURN(const base::PluginChoices now, base::Switch(before, names, to));
    // The configuration may enable a plugin that is disabled by default.
    const bool has_effect = std::any_of(names.begin(), names.end(), [&](const std::string& name) {
      return base::FindPlugin(name)->by_default == base::PluginState::kDisabled ||
             base::StateOf(name, now) != base::StateOf(name, before);
    });
    if (has_effect) WARREN_RETURN_IF_ERROR(SaveChoices(directory, now));
    ReportSwitch(to, names, absl::StrCat(" for the next start with the data directory ", directory),
                 call);
    return absl::OkStatus();
  }
  admin::v1::SwitchPluginsRequest request;
  request.mutable_names()->Assign(names.begin(), names.end());
  request.set_enable(to == base::PluginSwitch::kEnable);
  admin::v1::Done done;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&PluginControl::SwitchPlugins, request, &done));
  ReportSwitch(to, names, "", call);
  return absl::OkStatus();
}

// Enables exactly these plugins, of those that can be disabled. RabbitMQ's cluster operator repeats
// the command until it succeeds, so an unknown plugin is only a warning.
absl::Status SetPlugins(Call& call) {
  std::vector<std::string> unknown = NamesOf(call);
  std::vector<std::string> wanted;
  std::vector<std::string> rest;
  for (const base::Plugin& plugin : base::AllPlugins()) {
    if (std::erase(unknown, plugin.name) > 0) {
      wanted.emplace_back(plugin.name);
    } else if (!plugin.is_built_in) {
      rest.emplace_back(plugin.name);
    }
  }
  for (const std::string& name : unknown) {
    call.output().Warn(absl::StrCat("Warren has no plugin '", name,
                                    "', so it is not enabled; list shows the plugins"));
  }
  // Plugins that a wanted one needs keep running.
  std::erase_if(rest, [&wanted](const std::string& name) {
    return std::ranges::any_of(wanted, [&name](const std::string& each) {
      return std::ranges::count(base::FindPlugin(each)->needs, name) > 0;
    });
  });
  if (!wanted.empty()) WARREN_RETURN_IF_ERROR(SwitchTo(base::PluginSwitch::kEnable, wanted, call));
  return rest.empty() ? absl::OkStatus() : SwitchTo(base::PluginSwitch::kDisable, rest, call);
}

absl::Status IsEnabled(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const PluginList list, ReadPlugins(call));
  for (const std::string& name : NamesOf(call)) {
    const auto found = std::find_if(list.plugins.begin(), list.plugins.end(),
                                    [&](const auto& plugin) { return plugin.name() == name; });
    if (found == list.plugins.end() || !found->enabled()) {
      return absl::UnavailableError(absl::StrCat("the plugin '", name, "' is not enabled"));
    }
  }
  call.output().Remark("enabled");
  return absl::OkStatus();
}

constexpr Option kOffline{"offline", "", "do not contact the node; use its data directory"};
constexpr Option kOnline{"online", "", "fail if the node is not running"};
constexpr Option kAllPlugins{"all", "", "all plugins that can be disabled"};

}  // namespace

CommandGroup PluginCommands() {
  const Argument plugins = {"plugins", "plugin names", Count::kAny};
  return {"Plugins",
          {
              {.name = "list",
               .help = "List the plugins and whether they are enabled.",
               .arguments = {{"pattern", "part of the plugin name", Count::kOptional}},
               .options = {{"enabled", "", "show explicitly enabled plugins", 'E'},
                           {"implicitly-enabled", "", "show all enabled plugins", 'e'},
                           {"minimal", "", "show names only", 'm'},
                           {"verbose", "", "show descriptions", 'v'},
                           kOffline,
                           kOnline},
               .row = admin::v1::Plugin::descriptor(),
               .run = List},
              {.name = "enable",
               .help = "Enable plugins, also for future starts. Fails for plugins that Warren does "
                       "not have.",
               .arguments = {plugins},
               .options = {kAllPlugins, kOffline, kOnline},
               .run =
                   [](Call& call) {
                     return SwitchTo(base::PluginSwitch::kEnable, NamesOf(call), call);
                   }},
              {.name = "disable",
               .help = "Disable plugins, also for future starts. Built-in plugins keep working, "
                       "and are listed as implicitly enabled.",
               .arguments = {plugins},
               .options = {kAllPlugins, kOffline, kOnline},
               .is_harmful = true,
               .run =
                   [](Call& call) {
                     return SwitchTo(base::PluginSwitch::kDisable, NamesOf(call), call);
                   }},
              {.name = "set",
               .help = "Enable exactly these plugins, and disable all others that can be disabled. "
                       "Warns about plugins that Warren does not have.",
               .arguments = {plugins},
               .options = {kOffline, kOnline},
               .is_harmful = true,
               .run = SetPlugins},
              {.name = "is_enabled",
               .help = "Check that all of these plugins are enabled.",
               .arguments = {plugins},
               .options = {kOffline, kOnline},
               .run = IsEnabled},
          }};
}

}  // namespace warren::cli
