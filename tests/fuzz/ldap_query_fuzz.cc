// Fuzz target: the query language of LDAP. The input is a query, and after a zero byte, a name that
// a client has chosen. A name must not change the structure of a DN or of a regular expression. A
// result without the directory, or for every routing key, must agree with the exact one.
#include <ldap.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "auth/ldap/evaluate.h"
#include "auth/ldap/term.h"
#include "base/check.h"
#include "base/text/utf8.h"
#include "cluster/catalog/pattern.h"

namespace warren::auth::ldap {
namespace {

// The answer depends only on the search.
class ArbitraryDirectory final : public Directory {
 public:
  absl::StatusOr<std::vector<Entry>> Find(const Search& search) override {
    if (search.base.size() % 4 == 3) return absl::NotFoundError("missing");
    return std::vector<Entry>(search.base.size() % 4, {search.base, {search.wanted, "a"}});
  }
};

void CheckQuery(const Query& query, std::string_view name) {
  Evaluation in{.variables = {name, "cn=a", name, "topic", name, "write", name}};
  const absl::StatusOr<bool> at_once = Evaluate(query, in);
  ArbitraryDirectory directory;
  std::string trace;
  in.directory = &directory;
  in.trace = &trace;
  const absl::StatusOr<bool> exact = Evaluate(query, in);
  in.variables.is_for_every_key = true;
  const absl::StatusOr<bool> for_every_key = Evaluate(query, in);
  if (!exact.ok()) return;  // Other comparisons may have used up the budget.
  WARREN_CHECK(at_once.value_or(*exact) == *exact);
  WARREN_CHECK(for_every_key.value_or(*exact) == *exact);
}

void CheckEscaping(std::string_view name) {
  WARREN_CHECK(ParseTerm(StringTerm(name))->text == name);
  if (name.empty() || !base::IsUtf8(name)) return;
  const Variables variables{.username = name};
  const auto regex = cluster::Pattern::Compile(Fill("^${username}$", variables, Escaping::kRegex));
  WARREN_CHECK(regex.ok() && (*regex)->Matches(name));
  WARREN_CHECK(!(*regex)->Matches(std::string(name) + "x"));

  const std::string text = Fill("cn=${username},o=x", variables, Escaping::kUserName);
  LDAPDN dn = nullptr;
  if (ldap_str2dn(text.c_str(), &dn, LDAP_DN_FORMAT_LDAPV3) != LDAP_SUCCESS) return;
  WARREN_CHECK(dn[0][1] == nullptr && dn[1] != nullptr && dn[2] == nullptr);
  ldap_dnfree(dn);
}

}  // namespace
}  // namespace warren::auth::ldap

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace backend = warren::auth::ldap;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string_view text = input.substr(0, input.find('\0'));
  const std::string_view name = text == input ? "ann" : input.substr(text.size() + 1, 255);
  backend::CheckEscaping(name);
  if (const auto query = backend::ParseQuery(text); query.ok()) backend::CheckQuery(*query, name);
  for (const auto& [tag, query] : backend::ParseTagQueries(text).value_or(backend::TagQueries())) {
    backend::CheckQuery(query, name);
  }
  return 0;
}
