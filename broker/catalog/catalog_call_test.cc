#include "broker/catalog/catalog_call.h"

#include <string>
#include <variant>

#include "gtest/gtest.h"

#include "broker/catalog/apply_progress.h"
#include "broker/catalog/link_roster.h"
#include "cluster/catalog/codec/codec.h"

namespace warren::broker {
namespace {

using raft::Index;
using replication::NodeId;

TEST(CatalogCallTest, DecodesEncodedCalls) {
  const cluster::Command command = cluster::DeleteUser{"ann"};
  const auto proposal = DecodeCatalogCall(EncodeProposal(command));
  ASSERT_TRUE(proposal.ok()) << proposal.status();
  const auto decoded = cluster::DecodeCommand(std::get<CatalogProposal>(*proposal).command.view());
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(*decoded, command);
  const auto seen = DecodeCatalogCall(EncodeSeen(Index(300)));
  ASSERT_TRUE(seen.ok()) << seen.status();
  EXPECT_EQ(std::get<CatalogSeen>(*seen).index, Index(300));
}

TEST(CatalogCallTest, InvalidDataIsRefused) {
  for (const std::string bytes : {"", "\x02", "\x02\x01\x01", "\x07"}) {
    EXPECT_FALSE(DecodeCatalogCall(base::Bytes::Copy(bytes)).ok()) << bytes.size();
  }
}

TEST(CatalogCallTest, DecodesEncodedReplies) {
  CatalogReply reply{
      .index = Index(7), .error = {}, .step = 2, .made = true, .queue = cluster::GroupId(1024)};
  EXPECT_EQ(*DecodeCatalogReply(EncodeCatalogReply(reply).view()), reply);
  reply.error = amqp::Refuse(amqp::ReplyCode::kNotFound, "no queue");
  EXPECT_EQ(*DecodeCatalogReply(EncodeCatalogReply(reply).view()), reply);
  const base::Bytes whole = EncodeCatalogReply(reply);
  for (size_t size = 0; size < whole.size(); ++size) {
    EXPECT_FALSE(DecodeCatalogReply(whole.view().substr(0, size)).ok()) << size;
  }
}

TEST(CatalogCallTest, DecodesRosters) {
  EXPECT_TRUE(std::holds_alternative<RosterRequest>(*DecodeCatalogCall(EncodeRosterRequest())));
  const RosterReply reply{.index = Index(7), .nodes = {NodeId(3), NodeId(1'000'000)}};
  const base::Bytes whole = EncodeRosterReply(reply);
  EXPECT_EQ(*DecodeRosterReply(whole.view()), reply);
  EXPECT_FALSE(DecodeRosterReply(whole.view().substr(0, whole.size() - 1)).ok());
  EXPECT_FALSE(DecodeRosterReply("").ok());
}

TEST(LinkRosterTest, ListsANodeUntilItsLeaseEnds) {
  const auto lease = static_cast<uint64_t>(absl::ToInt64Microseconds(LinkRoster::kLease));
  const raft::LogTime begin(1000);
  LinkRoster roster;
  roster.Begin({NodeId(1), NodeId(2), NodeId(3)}, begin);
  roster.Renew(NodeId(2), begin + 1);
  roster.OnSuspected(NodeId(2));  // It may use its lease, so it stays.
  roster.OnSuspected(NodeId(3));
  EXPECT_EQ(roster.Nodes(begin + 1), (std::vector{NodeId(1), NodeId(2)}));
  EXPECT_EQ(roster.Nodes(begin + lease), std::vector{NodeId(2)});
  EXPECT_TRUE(roster.Nodes(begin + lease + 1).empty());
}

TEST(ApplyProgressTest, WaitsForAllReachableMembers) {
  const raft::NodeSet members = {NodeId(1), NodeId(2), NodeId(3)};
  ApplyProgress spread;
  spread.OnNode(NodeId(1), true);
  spread.OnNode(NodeId(2), true);
  spread.OnNode(NodeId(3), false);
  spread.OnApplied(NodeId(1), Index(5));
  EXPECT_FALSE(spread.Covers(Index(5), members));
  spread.OnApplied(NodeId(2), Index(5));
  spread.OnApplied(NodeId(2), Index(4));  // A delayed report.
  EXPECT_TRUE(spread.Covers(Index(5), members));
  EXPECT_FALSE(spread.Covers(Index(6), members));
  spread.OnNode(NodeId(3), true);
  EXPECT_FALSE(spread.Covers(Index(5), members));
}

TEST(ApplyProgressTest, DoesNotWaitForNodesOutsideOfTheGroup) {
  ApplyProgress spread;
  spread.OnApplied(NodeId(1), Index(5));
  spread.OnNode(NodeId(4), true);
  EXPECT_TRUE(spread.Covers(Index(5), {NodeId(1)}));
  EXPECT_FALSE(spread.Covers(Index(5), {NodeId(1), NodeId(4)}));
}

}  // namespace
}  // namespace warren::broker
