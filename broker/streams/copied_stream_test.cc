#include "broker/streams/copied_stream.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace warren::broker::streams {
namespace {

class CopiedStreamTest : public ::testing::Test {
 protected:
  // Appends to the source. The entries have the indexes 10, 20, and so on.
  raft::Entry NextOutline(uint32_t messages, std::vector<TrackedValue> offsets = {}) {
    Appended batch;
    batch.offsets = std::move(offsets);
    Content content;
    content.records = messages;
    content.entries = static_cast<uint16_t>(messages);
    content.data = base::Bytes::Adopt(std::string(size_t{100} * messages, 'x'));
    const Record record{{source_.segments().end().offset, content}, batch};
    index_ = index_ + 10;
    raft::Entry entry{.id = {index_, raft::Term(1)}, .time = {}, .payload = Encode(record)};
    source_.Apply(entry, record);
    const auto outline = copy_.ExtractOutline(entry).value();
    EXPECT_EQ(outline.has_contents, messages > 0);
    EXPECT_LT(outline.payload.size(), 100u);
    entry.payload = outline.payload;
    return entry;
  }
  // In the other log, each entry is at a tenth of its index.
  void TakeOver(const std::vector<raft::Entry>& held) {
    const auto entry_of = [](raft::Index source) { return raft::Index(source.value() / 10); };
    copy_.TakeOver(held, {}, {.entry_of = entry_of, .last = raft::Index(50)});
  }

  CopiedStream copy_;
  Machine source_{copy_.config()};
  raft::Index index_;
};

TEST_F(CopiedStreamTest, OutlinesGiveTheDigestOfTheSource) {
  copy_.Apply(NextOutline(5));
  copy_.Apply(NextOutline(0, {{"reader", 4}}));
  EXPECT_EQ(copy_.Digest(), source_.Digest());
}

TEST_F(CopiedStreamTest, TakeOverAddsHeldChunksButNoHeldOffsets) {
  copy_.Apply(NextOutline(5, {{"reader", 2}}));
  TakeOver({NextOutline(3, {{"reader", 7}})});
  EXPECT_EQ(copy_.machine().GetStatus().next, stream::Offset(8));
  EXPECT_EQ(copy_.machine().GetTracking().offsets.at(0).value, 2u);
}

TEST_F(CopiedStreamTest, TakeOverKeepsNothingOfTheOtherLogWhereTheSourceHasAHole) {
  const auto apply = [this](uint64_t index, const Record& record) {
    raft::Entry entry{
        .id = {raft::Index(index), raft::Term(1)}, .time = {}, .payload = Encode(record)};
    entry.payload = copy_.ExtractOutline(entry).value().payload;
    copy_.Apply(entry);
  };
  Appended batch;
  batch.offsets.assign(400, {std::string(200, 'x'), 1});
  apply(5, {{}, queue::Upgrade{kSecondVersion}});
  apply(10, {{stream::Offset(0), {.entries = 1, .records = 1}}, Appended()});
  apply(15, {{stream::Offset(1), {.entries = 1, .records = 1}}, Appended()});  // It was lost.
  apply(20, {{stream::Offset(2)}, batch});
  apply(40, {{stream::Offset(2), {.entries = 1, .records = 1}}, Appended()});
  const auto entry_of = [](raft::Index source) {
    return raft::Index(source.value() <= 10 ? 1 : 4);
  };
  copy_.TakeOver({}, {}, {.entry_of = entry_of, .last = raft::Index(50)});
  const Segments& segments = copy_.machine().segments();
  EXPECT_EQ(segments.LastKeptFrom(raft::Index(1)), raft::Index(1));
  EXPECT_EQ(segments.FirstKeptFrom(raft::Index(2)), raft::Index(4));
}

TEST_F(CopiedStreamTest, TakeOverMakesHolesWhereTheOtherLogHasDroppedEntries) {
  copy_.Apply({.id = {raft::Index(5), raft::Term(1)},
               .time = {},
               .payload = copy_
                              .ExtractOutline(
                                  {.id = {},
                                   .time = {},
                                   .payload = Encode(Record{{}, queue::Upgrade{kSecondVersion}})})
                              .value()
                              .payload});
  copy_.Apply(NextOutline(1));
  copy_.Apply(NextOutline(1));
  base::IntervalSet dropped;
  dropped.InsertRange(11, 19);
  dropped.InsertRange(21, 40);
  const auto same = [](raft::Index source) { return source; };
  copy_.TakeOver({}, {}, {.entry_of = same, .last = raft::Index(50), .dropped = &dropped});
  const Segments& segments = copy_.machine().segments();
  EXPECT_EQ(segments.LastKeptFrom(raft::Index(10)), raft::Index(10));
  EXPECT_EQ(segments.FirstKeptFrom(raft::Index(11)), raft::Index(20));
}

TEST_F(CopiedStreamTest, ReadersSkipTheEntriesAfterTheLastChunkOfTheOtherLog) {
  copy_.Apply(NextOutline(5));
  TakeOver({NextOutline(3)});
  const Segments& segments = copy_.machine().segments();
  EXPECT_EQ(segments.first().index, raft::Index(1));
  EXPECT_EQ(segments.last_chunk().index, raft::Index(2));
  EXPECT_EQ(segments.end().index, raft::Index(51));

  index_ = raft::Index(50);
  copy_.Apply(NextOutline(1));

  EXPECT_EQ(segments.LastKeptFrom(raft::Index(1)), raft::Index(2));
  EXPECT_EQ(segments.FirstKeptFrom(raft::Index(3)), raft::Index(60));
}

}  // namespace
}  // namespace warren::broker::streams
