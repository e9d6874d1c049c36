#include "federation/former_names.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace warren::federation {
namespace {

class FormerNamesTest : public ::testing::Test {
 protected:
  // Returns the former names of all links, one after the other.
  std::string Update(FormerNames& node, const std::string& name) {
    std::string names;
    for (const auto& [key, until] : node.Update(name, std::string(stored_), now_))
      names += key.second;
    return names;
  }
  std::string AfterRestart(const std::string& name) {
    FormerNames node([](const std::string&) { ADD_FAILURE() << "it has seen no rename"; });
    return Update(node, name);
  }
  void Rename(const std::string& from, const std::string& to) {
    node_.NoteRename("link", from, now_);
    Update(node_, to);
    Update(node_, to);
  }

  std::string stored_;
  bool can_store_ = true;
  absl::Time now_ = absl::FromUnixSeconds(1'000'000);
  FormerNames node_{[this](const std::string& value) { stored_ = can_store_ ? value : stored_; }};
};

TEST_F(FormerNamesTest, ANameIsRememberedForADayAfterTheRename) {
  Rename("a", "b");
  now_ += absl::Hours(23);
  Rename("b", "c");
  EXPECT_EQ(AfterRestart("c"), "ab");
  now_ += absl::Hours(2);
  EXPECT_EQ(AfterRestart("c"), "b");
  Rename("c", "b");
  EXPECT_EQ(AfterRestart("b"), "c");
}

TEST_F(FormerNamesTest, ARetiredNameIsForgottenAlsoByASlowNode) {
  FormerNames slow([](const std::string&) { ADD_FAILURE() << "the rename is stored"; });
  slow.NoteRename("link", "a", now_);
  Rename("a", "b");
  node_.NoteRetired("link", "a", now_);
  EXPECT_EQ(Update(node_, "b"), "");
  EXPECT_EQ(Update(slow, "b"), "");
  EXPECT_EQ(AfterRestart("b"), "");
}

TEST_F(FormerNamesTest, ANodeThatHasMissedSeveralRenamesKnowsTheirRetirements) {
  for (const auto& [from, to] : {std::pair("a", "b"), std::pair("b", "c")}) {
    Rename(from, to);
    node_.NoteRetired("link", from, now_);
    Update(node_, to);
  }
  FormerNames slow([](const std::string&) { ADD_FAILURE() << "both renames are stored"; });
  slow.NoteRename("link", "a", now_);
  EXPECT_EQ(Update(slow, "c"), "");
  EXPECT_EQ(slow.finished(), (std::set<FormerNames::Key>{{"link", "a"}, {"link", "b"}}));
}

TEST_F(FormerNamesTest, ANameThatWasUsedAgainIsRetiredAgain) {
  Rename("a", "b");
  node_.NoteRetired("link", "a", now_);
  Update(node_, "b");
  Update(node_, "a");  // The link was not defined at this rename.
  Rename("a", "b");
  EXPECT_EQ(AfterRestart("b"), "a");
  EXPECT_TRUE(node_.finished().empty());
}

TEST_F(FormerNamesTest, TheLastRetiredNamesStayKnown) {
  using Names = std::vector<std::string>;
  const auto retire = [this](const std::string& from, const std::string& to) {
    Rename(from, to);
    EXPECT_FALSE(std::ranges::contains(FormerNames::RetiredNames(to, stored_), from));
    node_.NoteRetired("link", from, now_);
    Update(node_, to);
    now_ += absl::Hours(48);
    Update(node_, to);
    return FormerNames::RetiredNames(to, stored_);
  };
  EXPECT_EQ(retire("a", "b"), Names{"a"});
  EXPECT_EQ(retire("b", "a"), Names{"b"});
  EXPECT_EQ(retire("a", "c"), (Names{"b", "a"}));
  retire("c", "d");
  retire("d", "e");
  EXPECT_EQ(retire("e", "f"), (Names{"a", "c", "d", "e"}));
  EXPECT_EQ(FormerNames::RetiredNames("clone", stored_), Names{});
}

TEST_F(FormerNamesTest, ACloneWithAnotherNameHasNoFormerOnes) {
  Rename("a", "b");
  EXPECT_EQ(AfterRestart("drill"), "");
}

TEST_F(FormerNamesTest, AFailedWriteIsRepeated) {
  can_store_ = false;
  Rename("a", "b");
  can_store_ = true;
  now_ += absl::Seconds(2);
  EXPECT_EQ(Update(node_, "b"), "a");
  EXPECT_EQ(AfterRestart("b"), "a");
}

TEST_F(FormerNamesTest, MalformedEntriesAreIgnored) {
  stored_ = R"({"name": "b", "links": [7, ["x"], ["l", "x", "y"], ["l", "a", 2000000]]})";
  EXPECT_EQ(AfterRestart("b"), "a");
  stored_ = "[]";
  EXPECT_EQ(AfterRestart("b"), "");
}

}  // namespace
}  // namespace warren::federation
