#include "replication/simple/client_table.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "tests/support/status_matchers.h"

namespace warren::replication {
namespace {

using ::warren::testing::IsOk;
using ::warren::testing::IsOkAndHolds;
using ::warren::testing::StatusIs;

class ClientTableTest : public ::testing::Test {
 protected:
  uint64_t Register(uint64_t id) { return table_.Register(id, raft::Index(++index_)); }

  // The result is the number of applied commands, followed by `padding` spaces.
  absl::StatusOr<std::string> Apply(uint64_t client, uint64_t number, uint64_t first_pending = 1,
                                    size_t padding = 0) {
    return table_.ApplyOnce({.subject = client, .number = number, .first_pending = first_pending},
                            raft::Index(++index_),
                            [&] { return std::to_string(++applied_) + std::string(padding, ' '); });
  }

  std::string Encoded() const {
    std::string bytes;
    table_.AppendTo(&bytes);
    return bytes;
  }

  ClientTable table_;
  uint64_t index_ = 1;
  int applied_ = 0;
};

TEST_F(ClientTableTest, RepeatedCommandGetsItsFirstResult) {
  const uint64_t client = Register(70);
  EXPECT_THAT(Apply(client, 2), IsOkAndHolds("1"));
  EXPECT_THAT(Apply(client, 1), IsOkAndHolds("2"));
  EXPECT_THAT(Apply(Register(71), 2), IsOkAndHolds("3"));
  EXPECT_THAT(Apply(Register(70), 2), IsOkAndHolds("1"));
}

TEST_F(ClientTableTest, CommandsThatTheClientHasEndedAreRefused) {
  const uint64_t client = Register(70);
  ASSERT_THAT(Apply(client, 1), IsOk());
  ASSERT_THAT(Apply(client, 3, 3), IsOk());
  EXPECT_THAT(Apply(client, 1), StatusIs(absl::StatusCode::kUnknown));
  EXPECT_THAT(Apply(client, 2), StatusIs(absl::StatusCode::kUnknown));
  EXPECT_EQ(applied_, 2);
}

TEST_F(ClientTableTest, ForgottenClientStaysForgottenAfterADelayedRegistration) {
  const uint64_t busy = Register(1);
  const uint64_t idle = Register(2);
  ASSERT_THAT(Apply(idle, 1), IsOk());
  ASSERT_THAT(Apply(busy, 1), IsOk());
  for (uint64_t id = 3; id <= ClientTable::kClientsMax + 1; ++id) Register(id);
  EXPECT_THAT(Apply(busy, 1), IsOkAndHolds("2"));
  EXPECT_NE(Register(2), idle);
  EXPECT_THAT(Apply(idle, 1), StatusIs(absl::StatusCode::kAborted));
}

TEST_F(ClientTableTest, ResultsAreBoundedInBytesWithoutApplyingTwice) {
  const uint64_t client = Register(70);
  for (uint64_t number = 1; number <= 10; ++number) {
    ASSERT_THAT(Apply(client, number, 1, ClientTable::kResultBytesMax / 4), IsOk());
  }
  EXPECT_LE(Encoded().size(), ClientTable::kResultBytesMax);
  EXPECT_THAT(Apply(client, 1), StatusIs(absl::StatusCode::kUnknown));
  EXPECT_THAT(Apply(client, 10), IsOk());
  EXPECT_THAT(Apply(client, 11, 1, 2 * ClientTable::kResultBytesMax), IsOk());
  EXPECT_THAT(Apply(client, 11), StatusIs(absl::StatusCode::kUnknown));
  EXPECT_EQ(applied_, 11);
}

TEST_F(ClientTableTest, EncodingIsStableAndTruncationIsDetected) {
  const uint64_t client = Register(70);
  ASSERT_THAT(Apply(client, 5, 4), IsOk());
  const std::string bytes = Encoded();
  EXPECT_EQ(bytes, std::string({1, 2, 70, 3, 4, 1, 5, 1, '1'}));
  for (size_t size = 0; size < bytes.size(); ++size) {
    base::Reader reader(std::string_view(bytes).substr(0, size));
    EXPECT_FALSE(ClientTable::Decode(reader).has_value()) << size;
  }
  base::Reader reader(bytes);
  table_ = ClientTable::Decode(reader).value();
  EXPECT_EQ(Encoded(), bytes);
  EXPECT_THAT(Apply(client, 5), IsOkAndHolds("1"));
}

TEST(SimpleCallTest, EncodingIsStableAndOtherBytesAreRefused) {
  const std::string bytes = {1, 2, 9, 5, 4, 'x'};
  const std::optional<SimpleCall> call = DecodeSimpleCall(bytes);
  ASSERT_TRUE(call.has_value());
  EXPECT_EQ(call->type, SimpleCall::Type::kCommand);
  EXPECT_EQ(call->number, 5u);
  EXPECT_EQ(EncodeSimpleCall(*call).view(), bytes);
  EXPECT_FALSE(DecodeSimpleCall(bytes.substr(0, 4)).has_value());
  EXPECT_FALSE(DecodeSimpleCall("\2" + bytes.substr(1)).has_value());
  EXPECT_FALSE(DecodeSimpleCall("\1\x08" + bytes.substr(2)).has_value());
}

}  // namespace
}  // namespace warren::replication
