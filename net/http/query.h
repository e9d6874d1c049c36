#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace warren::net {

// Query: the parameters of a URL's query or of a form, such as "page=1&name=a+b". Invalid escape
// sequences remain unchanged.
class Query {
 public:
  Query() = default;
  explicit Query(std::string_view text);

  // Returns the first parameter with the name. Null: none.
  const std::string* Find(std::string_view name) const;
  std::string Get(std::string_view name) const;  // Empty: none.
  std::vector<std::string> FindAll(std::string_view name) const;
  bool IsTrue(std::string_view name) const;  // Returns whether the value is "true".

 private:
  std::vector<std::pair<std::string, std::string>> parameters_;
};

}  // namespace warren::net
