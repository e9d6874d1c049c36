#include "broker/events/audit.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::broker {
namespace {

class AuditorTest : public ::testing::Test, public AuditSink {
 protected:
  void Write(const Actor& actor, const AuditEntry& entry, const absl::Status& result) override {
    std::string line =
        absl::StrCat(actor.user, " ", std::string(entry.event.text()), " ", entry.user, entry.name);
    for (const auto& [key, value] : entry.details) {
      absl::StrAppend(&line, " ", std::string(key), "=", value);
    }
    if (!result.ok()) absl::StrAppend(&line, ": ", result.message());
    lines_.push_back(line);
  }
  void Record(const cluster::Command& command, const cluster::Outcome& outcome = {}) {
    auditor_.Record(command, *Topology::Empty(), outcome);
  }
  static cluster::Outcome RefusedAt(size_t step, const char* why) {
    cluster::Outcome outcome;
    outcome.error = amqp::Refuse(amqp::ReplyCode::kPreconditionFailed, why);
    outcome.step = step;
    return outcome;
  }

  Auditor auditor_{this, {.user = "ann"}};
  std::vector<std::string> lines_;
};

TEST_F(AuditorTest, EntriesContainNoPasswordsAndNoValuesOfParameters) {
  cluster::PutUser user;
  user.name = "bob";
  user.password = cluster::PasswordHash{cluster::HashAlgorithm::kSha256, "hush"};
  Record(user);
  Record(cluster::PutParameter{{"/", "shovel", "s", R"({"src-uri": "amqp://hush"})"}},
         RefusedAt(0, "amqp://hush is invalid"));
  EXPECT_THAT(lines_,
              ::testing::ElementsAre("ann user.added bob password=set",
                                     "ann parameter.set s component=shovel: FAILED_PRECONDITION"));
}

TEST_F(AuditorTest, BookkeepingLeavesTheRequestUnhandled) {
  Record(cluster::MarkMember{.node = cluster::NodeId(1), .drained = true});
  EXPECT_FALSE(auditor_.is_handled());
  EXPECT_THAT(lines_, ::testing::IsEmpty());
}

TEST_F(AuditorTest, RefusedBatchNamesOnlyTheRefusedStep) {
  Record(cluster::Batch{{cluster::DeleteUser{"a"}, cluster::DeleteUser{"b"}}}, RefusedAt(1, "no"));
  EXPECT_THAT(lines_, ::testing::ElementsAre("ann user.deleted b: PRECONDITION_FAILED - no"));
}

TEST_F(AuditorTest, ManyBindingsCannotHideAUser) {
  cluster::Batch batch;
  batch.steps.assign(1500, cluster::AddBinding());
  batch.steps.emplace_back(cluster::DeleteUser{"bob"});
  Record(batch);
  ASSERT_EQ(lines_.size(), 1002u);
  EXPECT_EQ(lines_[1000], "ann user.deleted bob");
  EXPECT_EQ(lines_[1001], "ann definitions.not_listed  count=500");
}

TEST_F(AuditorTest, TokenInPlaceOfANameIsCutOff) {
  AuditRefusedLogin(this, {.user = std::string(200, 'x') + ".signature"}, "no such user");
  EXPECT_THAT(lines_,
              ::testing::ElementsAre(std::string(96, 'x') + "... login.refused : no such user"));
}

}  // namespace
}  // namespace warren::broker
