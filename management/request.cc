#include "management/request.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "operations/statistics/trends.h"

namespace warren::management {
namespace {

bool HasOneOf(const Caller& caller, std::initializer_list<std::string_view> tags) {
  return std::any_of(caller.tags.begin(), caller.tags.end(), [&](const std::string& each) {
    return std::find(tags.begin(), tags.end(), each) != tags.end();
  });
}

}  // namespace

std::string Request::ReadSampleRanges() {
  for (const auto& [kind, range] : {std::pair("lengths", sample_ranges.mutable_lengths()),
                                    {"msg_rates", sample_ranges.mutable_messages()},
                                    {"data_rates", sample_ranges.mutable_bytes()},
                                    {"node_stats", sample_ranges.mutable_resources()}}) {
    int64_t age = 0;
    int64_t interval = 0;
    if (!absl::SimpleAtoi(query.Get(absl::StrCat(kind, "_age")), &age) ||
        !absl::SimpleAtoi(query.Get(absl::StrCat(kind, "_incr")), &interval)) {
      continue;
    }
    range->set_age(age);
    range->set_interval(interval);
    if (!operations::IsValid(*range)) {
      return absl::StrCat("Invalid range parameters: age ", age, ", incr ", interval);
    }
  }
  return "";
}

const std::string& Request::Argument(std::string_view name) const {
  const auto found = std::find_if(arguments.begin(), arguments.end(),
                                  [name](const auto& each) { return each.first == name; });
  WARREN_CHECK(found != arguments.end());
  return found->second;
}

Columns Request::columns() const {
  const std::string* const wanted = query.Find("columns");
  return wanted == nullptr ? Columns() : Columns(*wanted);
}

bool Request::IsAdministrator() const { return HasOneOf(caller, {"administrator"}); }
bool Request::MayMonitor() const { return HasOneOf(caller, {"administrator", "monitoring"}); }
bool Request::MayMakePolicies() const { return HasOneOf(caller, {"administrator", "policymaker"}); }

}  // namespace warren::management
