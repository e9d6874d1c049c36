// MemoryStore: a Store for tests and simulators.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "cli/backup/store.h"

namespace warren::backup {

// Thread safety: one thread.
class MemoryStore final : public Store {
 public:
  using Files = std::map<std::string, std::string>;

  Files& files() { return files_; }

  std::string PathOf(const std::string& name) const override { return name; }
  absl::StatusOr<std::string> Read(const std::string& name) override {
    if (!files_.contains(name)) return absl::NotFoundError(name + " is missing");
    return files_.at(name);
  }
  absl::Status Write(const std::string& name, std::string_view bytes, IfExists rule) override {
    if (rule == IfExists::kFail && files_.contains(name)) return absl::AlreadyExistsError(name);
    files_[name] = bytes;
    return absl::OkStatus();
  }
  absl::Status Remove(const std::string& name) override {
    files_.erase(name);
    return absl::OkStatus();
  }
  absl::StatusOr<std::vector<std::string>> List(const std::string& folder) override {
    std::set<std::string> names;
    for (const auto& [name, bytes] : files_) {
      if (folder.empty()) names.insert(name.substr(0, name.find('/')));
      if (name.starts_with(folder + "/")) names.insert(name.substr(folder.size() + 1));
    }
    return std::vector(names.begin(), names.end());
  }
  absl::StatusOr<Sizes> ListSizes(const std::string& folder) override {
    Sizes sizes;
    for (const auto& [name, bytes] : files_) {
      if (name.starts_with(folder + "/")) sizes[name.substr(folder.size() + 1)] = bytes.size();
    }
    return sizes;
  }

 private:
  Files files_;
};

}  // namespace warren::backup
