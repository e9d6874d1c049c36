#include "server/config/references.h"

#include <filesystem>
#include <map>
#include <set>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/status_macros.h"
#include "server/config/environment.h"
#include "server/config/key.h"
#include "server/config/text_file.h"

namespace warren::server {
namespace {

constexpr std::string_view kBegin = "$(";
constexpr std::string_view kBeginOfFile = "$(<";
constexpr int kDepthMax = 8;

std::string Trimmed(std::string_view text) {
  std::string trimmed(text);
  absl::StripAsciiWhitespace(&trimmed);
  return trimmed;
}

absl::StatusOr<std::string> ReadReferencedFile(Setting* setting) {
  std::string_view name = setting->value;
  name.remove_prefix(kBeginOfFile.size());
  name.remove_suffix(1);
  const std::filesystem::path folder = std::filesystem::path(setting->origin.file).parent_path();
  const std::string path = folder / Trimmed(name);
  setting->referenced_file = path;
  FileText read = ReadTextFile(path);
  if (!read.fault.empty()) {
    return absl::NotFoundError(absl::StrCat("'", path, "' cannot be read: ", read.fault));
  }
  if (read.text.ends_with('\n')) read.text.pop_back();
  if (read.text.ends_with('\r')) read.text.pop_back();
  return std::move(read.text);
}

// Returns whether "$(...)" in the value may be a part of a password, and must not be shown.
bool MayHidePassword(const Setting& setting) {
  if (setting.value.starts_with(kBegin) && setting.value.ends_with(')')) return false;
  KeyNames names;
  const Key* const key = FindKey(absl::StrSplit(setting.key, '.'), &names);
  return key != nullptr && key->is_secret;
}

class Replacer {
 public:
  Replacer(const std::vector<std::string>& environment, std::span<Setting> settings)
      : environment_(environment) {
    for (Setting& setting : settings) last_[setting.key] = &setting;
  }

  std::vector<Remark> ReplaceAll() {
    std::vector<Remark> faults;
    for (const auto& [key, setting] : last_) {
      const absl::Status replaced = Replace(setting, 0);
      if (replaced.ok()) continue;
      faults.push_back({setting->origin, key, std::string(replaced.message())});
    }
    return faults;
  }

 private:
  // `depth`: how many references have led here.
  absl::Status Replace(Setting* setting, int depth) {
    if (done_.contains(setting)) return absl::OkStatus();
    std::string text = setting->value;
    if (text.starts_with(kBeginOfFile) && text.ends_with(')')) {
      WARREN_ASSIGN_OR_RETURN(text, ReadReferencedFile(setting));
      ++depth;
    }
    absl::StatusOr<std::string> replaced = Replaced(text, depth);
    if (absl::IsNotFound(replaced.status()) && depth == 0 && MayHidePassword(*setting)) {
      return absl::NotFoundError(
          "contains $(NAME), and NAME is neither a key in the configuration files nor an "
          "environment variable with a value");
    }
    WARREN_ASSIGN_OR_RETURN(setting->value, std::move(replaced));
    done_.insert(setting);
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> Replaced(std::string_view text, int depth) {
    std::string replaced;
    while (true) {
      const size_t begin = text.find(kBegin);
      const size_t end = begin == std::string_view::npos ? begin : text.find(')', begin);
      replaced.append(text.substr(0, end == std::string_view::npos ? end : begin));
      if (replaced.size() > kValueBytesMax) {
        return absl::OutOfRangeError(
            absl::StrCat("the value has more than ", kValueBytesMax, " bytes"));
      }
      if (end == std::string_view::npos) return replaced;
      const size_t name = begin + kBegin.size();
      WARREN_ASSIGN_OR_RETURN(const std::string value,
                              ValueOf(Trimmed(text.substr(name, end - name)), depth));
      replaced.append(value);
      text.remove_prefix(end + 1);
    }
  }

  absl::StatusOr<std::string> ValueOf(const std::string& name, int depth) {
    if (depth == kDepthMax) {
      return absl::InvalidArgumentError(absl::StrCat(
          "refers to itself, or to values that refer to others more than ", kDepthMax, " times"));
    }
    if (const auto found = last_.find(name); found != last_.end()) {
      WARREN_RETURN_IF_ERROR(Replace(found->second, depth + 1));
      return found->second->value;
    }
    const std::string value = ValueOfVariable(environment_, name);
    if (!value.empty()) return Replaced(value, depth + 1);
    // The name may be a part of a password if it is not in the configuration itself.
    if (depth > 0) return absl::NotFoundError("refers to a value that contains an unknown $(NAME)");
    return absl::NotFoundError(
        absl::StrCat("refers to '", name,
                     "', which is neither a key in the configuration files nor an environment "
                     "variable with a value"));
  }

  const std::vector<std::string>& environment_;
  std::map<std::string, Setting*> last_;  // By key.
  std::set<const Setting*> done_;
};

}  // namespace

std::vector<Remark> ReplaceReferences(const std::vector<std::string>& environment,
                                      std::span<Setting> settings) {
  return Replacer(environment, settings).ReplaceAll();
}

}  // namespace warren::server
