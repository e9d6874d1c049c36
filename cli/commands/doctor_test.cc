#include "cli/commands/doctor.h"

#include <vector>

#include "gtest/gtest.h"

namespace warren::cli {
namespace {

admin::v1::Finding FindingWith(const std::string& severity) {
  admin::v1::Finding finding;
  finding.set_severity(severity);
  return finding;
}

TEST(DoctorTest, ExitCodeIsThatOfTheWorstFinding) {
  std::vector<admin::v1::Finding> findings = {FindingWith("info")};
  EXPECT_EQ(ExitCodeOf(findings), 0);
  findings.push_back(FindingWith("warning"));
  EXPECT_EQ(ExitCodeOf(findings), 1);
  findings.push_back(FindingWith("critical"));
  EXPECT_EQ(ExitCodeOf(findings), 2);
}

TEST(DoctorTest, NamesOfClientsCannotControlTheTerminal) {
  std::vector<admin::v1::Finding> findings = {FindingWith("warning")};
  findings[0].set_name("a\x1b[2Jb");
  findings[0].set_evidence("c\x1b[2Jd");
  findings[0].set_next_step("e\x1b[2Jf");
  findings[0].add_others()->set_name("g\x1b[2Jh");
  EXPECT_EQ(FindingsText(findings).find('\x1b'), std::string::npos);
}

}  // namespace
}  // namespace warren::cli
