// Directory: the searches that logins and queries need.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace warren::auth::ldap {

struct Search {
  enum class Scope : uint8_t { kBase, kSingleLevel, kSubtree };
  std::string base = {};
  Scope scope = Scope::kBase;
  // If set, only entries are found in which this attribute has one of `values`.
  std::string compared = {};
  std::vector<std::string> values = {};  // Not escaped.
  std::string wanted = {};               // The attribute to return. Empty: none.
};

struct Entry {
  std::string dn = {};
  std::vector<std::string> values = {};
};

class Directory {
 public:
  virtual ~Directory() = default;
  // Returns NOT_FOUND if the base does not exist or is hidden, and UNAVAILABLE if the connection
  // has failed.
  virtual absl::StatusOr<std::vector<Entry>> Find(const Search& search) = 0;
};

}  // namespace warren::auth::ldap
