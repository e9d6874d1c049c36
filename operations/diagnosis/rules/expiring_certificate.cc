// A certificate of a listener expires within 30 days, or cannot be read.
#include <set>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindExpiringCertificate(const Observation& seen, Findings* found) {
  for (const reports::Recent* const node : seen.Reports()) {
    std::set<std::string> files;  // Several listeners can use the same file.
    for (const api::ExpiringCertificate& certificate : node->certificates()) {
      if (!files.insert(certificate.file()).second) continue;
      Finding finding{.object = ObjectOf(*node),
                      .next_step = "Replace the file. The node loads it without a restart."};
      const std::string subject =
          absl::StrCat(certificate.file(), " (", certificate.listener().protocol(), ")");
      absl::Time expires;
      if (!absl::ParseTime("%Y-%m-%d %H:%M:%S", certificate.expires(), &expires, nullptr)) {
        finding.summary = "A certificate cannot be read";
        finding.evidence = absl::StrCat(subject, " is missing, or contains no certificate.");
      } else {
        const absl::Duration left = expires - seen.time;
        if (left < absl::Hours(24)) finding.severity = Severity::kCritical;
        finding.summary = left > absl::ZeroDuration() ? "A certificate expires soon"
                                                      : "A certificate has expired";
        finding.evidence =
            absl::StrCat(subject, " is valid until ", certificate.expires(), " UTC.");
        finding.weight = -absl::ToDoubleSeconds(left);
      }
      found->push_back(std::move(finding));
    }
  }
}

}  // namespace warren::operations
