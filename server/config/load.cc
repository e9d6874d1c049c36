#include "server/config/load.h"

#include <glob.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <set>
#include <span>
#include <string>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "base/process/data_directory.h"
#include "server/config/decoder.h"
#include "server/config/environment.h"
#include "server/config/key.h"
#include "server/config/rabbitmq_environment.h"
#include "server/config/rabbitmq_files.h"
#include "server/config/references.h"
#include "server/config/text_file.h"

namespace warren::server {
namespace {

constexpr int kIncludeDepthMax = 8;
constexpr size_t kFilesMax = 256;
constexpr char kPrefix[] = "WARREN_";

// Returns whether a variable is not a setting: tests, builds and Kubernetes set such variables.
bool IsForeign(const std::string& name) {
  const bool of_kubernetes = absl::StrContains(name, "_SERVICE_") ||
                             absl::EndsWith(name, "_PORT") || absl::StrContains(name, "_PORT_");
  return of_kubernetes || name == "WARREN_CONFIG";
}

// Returns whether this process can write to the folder, or can create it.
bool CanWriteTo(std::filesystem::path folder) {
  while (access(folder.c_str(), W_OK) != 0) {
    if (errno != ENOENT || !folder.has_relative_path()) return false;
    folder = folder.parent_path();
  }
  return true;
}

class Loader {
 public:
  Assembled Load(const ConfigSources& sources) {
    TakeDataDirectory(sources.state_folder);
    if (sources.development) TakeDevelopment(sources);
    const std::vector<std::string> variables =
        sources.only_files ? std::vector<std::string>() : sources.environment;
    RabbitMqEnvironment rabbitmq = ReadRabbitMqEnvironment(variables);
    if (!sources.without_files) TakeAllFiles(sources, rabbitmq);
    if (rabbitmq.listener && !HasListeners()) settings_.push_back(*std::move(rabbitmq.listener));
    Take(std::move(rabbitmq.overrides));
    for (const std::string& variable : variables) TakeVariable(variable);
    for (const std::string& variable : sources.environment) {  // The files may need a passphrase.
      if (sources.only_files && KeyOfVariable(variable).starts_with(kDecoderKeys)) {
        TakeVariable(variable);
      }
    }
    for (const std::string& text : sources.overrides) TakeOverride(text);
    // Assemble() would open the files that other settings name, such as that of a passphrase.
    std::erase_if(settings_, [&sources](const Setting& setting) {
      return sources.without_files && setting.key != "warren.user" && setting.key != "data_dir";
    });
    Assembled assembled = Assemble(settings_, FileCheck::kReadable);
    const auto prepend = [](std::vector<Remark>* to, std::vector<Remark> from) {
      to->insert(to->begin(), std::make_move_iterator(from.begin()),
                 std::make_move_iterator(from.end()));
    };
    prepend(&assembled.remarks.faults, std::move(remarks_.faults));
    prepend(&assembled.remarks.warnings, std::move(remarks_.warnings));
    prepend(&assembled.remarks.warnings, std::move(rabbitmq.warnings));
    return assembled;
  }

 private:
  void Fault(Origin origin, std::string text) {
    remarks_.faults.push_back({std::move(origin), "", std::move(text)});
  }

  void Take(std::vector<Setting> settings) {
    std::move(settings.begin(), settings.end(), std::back_inserter(settings_));
  }

  // Also takes the defaults from `rabbitmq`, which override the cookie file.
  void TakeAllFiles(const ConfigSources& sources, RabbitMqEnvironment& rabbitmq) {
    const std::string named = sources.file.empty() ? rabbitmq.config_file : sources.file;
    // On a developer's machine, the files of an installed RabbitMQ are not meant for Warren.
    const size_t defaults =
        std::min(sources.default_files.size(), sources.development ? size_t{1} : SIZE_MAX);
    const std::string file =
        named.empty() ? FindDefault(std::span(sources.default_files).first(defaults)) : named;
    const bool is_ours = !sources.file.empty() ||
                         (!sources.default_files.empty() && file == sources.default_files.front());
    const bool has_defaults = !sources.development && !sources.default_files.empty();
    const std::string beside = file.empty() && has_defaults ? sources.default_files.back() : file;
    if (!beside.empty() || !rabbitmq.plugins_file.empty()) {
      const std::string folder =
          std::filesystem::absolute(beside.empty() ? rabbitmq.plugins_file : beside).parent_path();
      remarks_.warnings = ReadRabbitMqFiles(folder, rabbitmq.plugins_file, &settings_);
    }
    if (!is_ours && !sources.development)
      TakeCookie(absl::StrCat(sources.state_folder, "/rabbitmq/.erlang.cookie"));
    Take(std::move(rabbitmq.defaults));
    std::vector<std::string> files =
        rabbitmq.config_files.empty() ? PartsOf(file) : FilesOf(rabbitmq.config_files);
    // RabbitMQ's images have a folder conf.d, and no file beside it.
    if (!sources.file.empty() || MayExist(file)) {
      files.insert(files.begin(), file);
    } else if (!named.empty()) {  // RabbitMQ starts, too.
      remarks_.warnings.push_back({{.kind = OriginKind::kFile, .file = file},
                                   "",
                                   "RABBITMQ_CONFIG_FILE names this file, but it does not exist"});
    }
    TakeFiles(files, sources.environment);
  }

  bool HasListeners() const {
    return std::any_of(settings_.begin(), settings_.end(), [](const Setting& setting) {
      return absl::StartsWith(setting.key, "listeners.tcp");
    });
  }

  void TakeDataDirectory(const std::string& state) {
    const std::string directory = base::DefaultDataDirectory(state);
    if (directory == Config().node.data_dir) return;
    const Origin origin{.kind = OriginKind::kDefault,
                        .file = absl::StrCat(state, "/rabbitmq exists")};
    settings_.push_back({.key = "data_dir", .value = directory, .origin = origin});
  }

  void TakeDevelopment(const ConfigSources& sources) {
    const Origin origin{.kind = OriginKind::kFlag, .file = "--dev"};
    settings_.push_back({.key = "default_user", .value = "guest", .origin = origin});
    settings_.push_back({.key = "default_pass", .value = "guest", .origin = origin});
    const std::string home = ValueOfVariable(sources.environment, "HOME");
    if (home.empty() || CanWriteTo(base::DefaultDataDirectory(sources.state_folder))) return;
    settings_.push_back(
        {.key = "data_dir", .value = home + "/.local/state/warren", .origin = origin});
  }

  // Returns the files in the folder conf.d beside `file`.
  static std::vector<std::string> PartsOf(const std::string& file) {
    if (file.empty()) return {};
    return Matching((std::filesystem::path(file).parent_path() / "conf.d" / "*.conf").string());
  }

  // Returns all files in a folder, or those that match a pattern.
  static std::vector<std::string> FilesOf(const std::string& folder_or_pattern) {
    std::error_code error;
    const bool is_folder = std::filesystem::is_directory(folder_or_pattern, error);
    if (error == std::errc::permission_denied) return {folder_or_pattern};
    std::vector<std::string> files = Matching(folder_or_pattern + (is_folder ? "/*" : ""));
    std::erase_if(files, [&error](const std::string& file) {
      return !std::filesystem::is_regular_file(file, error) &&
             error != std::errc::permission_denied;
    });
    return files;
  }

  // Empty: there is none.
  static std::string FindDefault(std::span<const std::string> files) {
    const auto found = std::find_if(files.begin(), files.end(), [](const std::string& file) {
      return MayExist(file) || !PartsOf(file).empty();
    });
    return found == files.end() ? "" : *found;
  }

  void TakeCookie(const std::string& path) {
    if (!MayExist(path)) return;
    const Origin origin{.kind = OriginKind::kFile, .file = path};
    FileText read = ReadTextFile(path);
    if (!read.fault.empty()) {
      remarks_.warnings.push_back(
          {origin, "", absl::StrCat("the cluster's secret cannot be read: ", read.fault)});
      return;
    }
    absl::StripAsciiWhitespace(&read.text);
    if (!read.text.empty()) Take(SettingsOfCookie(read.text, origin));
  }

  // Returns the pattern itself if its folder is unreadable, so that reading it reports an error.
  static std::vector<std::string> Matching(const std::string& pattern) {
    const auto aborts = [](const char*, int error) { return int{error == EACCES}; };
    glob_t found = {};
    std::vector<std::string> paths;
    const int result = glob(pattern.c_str(), 0, aborts, &found);
    if (result == 0) paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
    if (result == GLOB_ABORTED) paths = {pattern};
    globfree(&found);
    return paths;  // Ordered by name.
  }

  void TakeFiles(const std::vector<std::string>& files,
                 const std::vector<std::string>& environment) {
    const size_t before = settings_.size();
    for (const std::string& file : files) {
      TakeFile(file, 0, {.kind = OriginKind::kFile, .file = file});
    }
    std::vector<Remark> faults =
        ReplaceReferences(environment, std::span(settings_).subspan(before));
    std::move(faults.begin(), faults.end(), std::back_inserter(remarks_.faults));
  }

  // `origin` is the line that includes the file.
  void TakeFile(const std::string& path, int depth, const Origin& origin) {
    if (depth > kIncludeDepthMax) {
      return Fault(origin, absl::StrCat("files include each other more than ", kIncludeDepthMax,
                                        " levels deep"));
    }
    if (++files_ > kFilesMax) {
      return Fault(origin, absl::StrCat("more than ", kFilesMax, " files are included"));
    }
    FileText read = ReadTextFile(path);
    if (!read.fault.empty()) {
      const std::string file = path == origin.file ? "the file" : absl::StrCat("'", path, "'");
      return Fault(origin, absl::StrCat(file, " cannot be read: ", read.fault));
    }
    ConfText conf = ParseConf(read.text, path);
    std::move(conf.faults.begin(), conf.faults.end(), std::back_inserter(remarks_.faults));
    std::move(conf.warnings.begin(), conf.warnings.end(), std::back_inserter(remarks_.warnings));
    size_t taken = 0;
    const auto take_up_to = [&](size_t end) {
      for (; taken < end; ++taken) settings_.push_back(std::move(conf.settings[taken]));
    };
    for (const Include& include : conf.includes) {
      take_up_to(include.before_setting);
      TakeInclude(path, include, depth);
    }
    take_up_to(conf.settings.size());
  }

  void TakeInclude(const std::string& path, const Include& include, int depth) {
    const auto pattern = std::filesystem::path(path).parent_path() / include.file;
    const bool has_wildcard = include.file.find_first_of("*?[") != std::string::npos;
    if (!has_wildcard) return TakeFile(pattern.string(), depth + 1, include.origin);
    for (const std::string& each : Matching(pattern.string())) {
      TakeFile(each, depth + 1, include.origin);
    }
  }

  void TakeVariable(const std::string& variable) {
    const size_t equals = variable.find('=');
    if (equals == std::string::npos || !absl::StartsWith(variable, kPrefix)) return;
    const std::string name = variable.substr(0, equals);
    const Origin origin{.kind = OriginKind::kEnvironment, .file = name};
    const std::string key = KeyOfVariable(name);
    const std::vector<std::string> words = WordsOf(key);
    const bool is_known = !words.empty() && (FindKey(words, nullptr) != nullptr ||
                                             FindKeyWithoutEffect(words) != nullptr);
    if (!is_known) {
      if (IsForeign(name)) return;
      // Other programs may set such variables too, so this is only a warning.
      const std::string nearest = NearestKey(words);
      remarks_.warnings.push_back(
          {origin, "",
           absl::StrCat("unknown variable", nearest.empty() ? "" : "; did you mean ", nearest,
                        nearest.empty() ? "" : "?")});
      return;
    }
    settings_.push_back({.key = key, .value = variable.substr(equals + 1), .origin = origin});
  }

  void TakeOverride(const std::string& text) {
    const Origin origin{.kind = OriginKind::kFlag, .file = "--set"};
    const size_t equals = text.find('=');
    if (equals == std::string::npos) {
      return Fault(origin, absl::StrCat("'", text, "' has the wrong format; expected KEY=VALUE"));
    }
    const auto trimmed = [](std::string part) {
      absl::StripAsciiWhitespace(&part);
      return part;
    };
    settings_.push_back({.key = trimmed(text.substr(0, equals)),
                         .value = trimmed(text.substr(equals + 1)),
                         .origin = origin});
  }

  std::vector<Setting> settings_;
  Remarks remarks_;
  size_t files_ = 0;
};

}  // namespace

std::string KeyOfVariable(const std::string& name) {
  if (!absl::StartsWith(name, kPrefix)) return "";
  return absl::StrReplaceAll(absl::AsciiStrToLower(name.substr(sizeof(kPrefix) - 1)),
                             {{"__", "."}});
}

Assembled LoadConfig(const ConfigSources& sources) { return Loader().Load(sources); }

}  // namespace warren::server
