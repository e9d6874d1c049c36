#include "operations/status/finding.h"

#include <algorithm>

namespace warren::operations {
namespace {

api::Finding ToFindingRow(const Finding& finding) {
  api::Finding row;
  row.set_severity(NameOf(finding.severity));
  row.set_kind(std::string(finding.kind));
  row.set_object_type(std::string(finding.object.type));
  row.set_vhost(finding.object.vhost);
  row.set_name(finding.object.name);
  row.set_summary(std::string(finding.summary));
  row.set_evidence(finding.evidence + finding.for_monitors + finding.for_administrators);
  row.set_next_step(finding.next_step);
  row.set_count(1);
  std::string section = row.kind();
  std::ranges::replace(section, '_', '-');
  row.set_help("troubleshooting.md#" + section);
  return row;
}

}  // namespace

const char* NameOf(Severity severity) {
  if (severity == Severity::kCritical) return "critical";
  return severity == Severity::kWarning ? "warning" : "info";
}

std::vector<api::Finding> ToRows(std::span<const Finding> findings) {
  std::vector<api::Finding> rows;
  for (const Finding& finding : findings) rows.push_back(ToFindingRow(finding));
  return rows;
}

std::vector<api::Finding> ToMergedRows(std::span<const Finding> findings) {
  constexpr int kOthersMax = 10;
  std::vector<api::Finding> rows;
  const Finding* first = nullptr;
  for (const Finding& finding : findings) {
    if (first == nullptr || first->severity != finding.severity ||
        first->summary != finding.summary) {
      first = &finding;
      rows.push_back(ToFindingRow(finding));
      continue;
    }
    api::Finding& row = rows.back();
    row.set_count(row.count() + 1);
    if (row.others_size() == kOthersMax) continue;
    api::Finding::Other& other = *row.add_others();
    other.set_vhost(finding.object.vhost);
    other.set_name(finding.object.name);
  }
  return rows;
}

}  // namespace warren::operations
