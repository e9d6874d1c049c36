#include "management/http/url.h"

#include "absl/strings/str_replace.h"

#include "base/text/percent_encoding.h"

namespace warren::management {

std::string EncodeForm(std::string_view text) {
  return absl::StrReplaceAll(base::EncodePercent(text), {{"%20", "+"}, {"~", "%7E"}});
}

std::vector<std::string_view> SplitPath(std::string_view path) {
  std::vector<std::string_view> segments;
  if (path.starts_with('/')) path.remove_prefix(1);
  if (path.ends_with('/')) path.remove_suffix(1);
  while (true) {
    const size_t slash = path.find('/');
    segments.push_back(path.substr(0, slash));
    if (slash == std::string_view::npos) return segments;
    path.remove_prefix(slash + 1);
  }
}

}  // namespace warren::management
