#include "server/config/rabbitmq_files.h"

#include <unistd.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/plugins.h"
#include "server/config/text_file.h"

namespace warren::server {
namespace {

bool IsThere(const std::string& path) { return access(path.c_str(), F_OK) == 0; }

Remark WarningAbout(const std::string& path, std::string text) {
  return {.origin = {.kind = OriginKind::kFile, .file = path}, .key = "", .text = std::move(text)};
}

// Returns the plugins in a list of Erlang, such as "[rabbitmq_management,rabbitmq_mqtt].".
std::vector<std::string> PluginsIn(std::string_view list) {
  constexpr std::string_view kOfName = "abcdefghijklmnopqrstuvwxyz0123456789_";
  std::vector<std::string> names;
  while (true) {
    list.remove_prefix(std::min(list.find_first_of("%abcdefghijklmnopqrstuvwxyz"), list.size()));
    if (list.empty()) return names;
    if (list.front() == '%') {  // A comment.
      list.remove_prefix(std::min(list.find('\n'), list.size()));
      continue;
    }
    const std::string_view name = list.substr(0, list.find_first_not_of(kOfName));
    if (name.starts_with("rabbitmq_")) names.emplace_back(name);
    list.remove_prefix(name.size());
  }
}

}  // namespace

std::vector<Remark> ReadRabbitMqFiles(const std::string& folder, const std::string& plugins_file,
                                      std::vector<Setting>* settings) {
  std::vector<Remark> warnings;
  for (const char* const name : {"advanced.config", "rabbitmq.config"}) {
    const std::string path = absl::StrCat(folder, "/", name);
    if (!IsThere(path)) continue;
    warnings.push_back(WarningAbout(path,
                                    "has no effect here, because it contains Erlang terms; set the "
                                    "keys of docs/configuration.md instead"));
  }
  const std::string plugins =
      plugins_file.empty() ? absl::StrCat(folder, "/enabled_plugins") : plugins_file;
  const FileText list = ReadTextFile(plugins);
  if (!list.fault.empty() && MayExist(plugins))
    warnings.push_back(WarningAbout(plugins, "cannot be read: " + list.fault));
  std::vector<std::string> unknown;
  for (const std::string& name : PluginsIn(list.text)) {
    if (base::FindPlugin(name) == nullptr) {
      unknown.push_back(name);
      continue;
    }
    settings->push_back(
        {"warren.plugins." + name, "true", {.kind = OriginKind::kFile, .file = plugins}});
  }
  if (!unknown.empty()) {
    warnings.push_back(WarningAbout(
        plugins, absl::StrCat("Warren does not have the plugins ", absl::StrJoin(unknown, ", "))));
  }
  return warnings;
}

}  // namespace warren::server
