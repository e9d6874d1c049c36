#include "broker/publishing/exchange_traffic.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace warren::broker {
namespace {

ExchangeCounters::ExchangePointer MakeExchange(const std::string& name) {
  auto exchange = std::make_shared<cluster::Exchange>();
  exchange->vhost = "/";
  exchange->name = name;
  return exchange;
}

TEST(ExchangeCountersTest, SlicesListEachExchangeOnce) {
  constexpr size_t kExchanges = 3 * Slice::kWorkMax;
  ExchangeCounters counters;
  for (size_t i = 0; i < kExchanges; ++i) counters.Find(MakeExchange(absl::StrCat(i)));

  std::multiset<std::string> listed;
  for (Slice slice; !slice.is_last();) {
    std::vector<ExchangeTrafficRow> rows;
    counters.AddTo(&rows, &slice, [](const cluster::Exchange&) { return true; });
    EXPECT_LE(rows.size(), Slice::kWorkMax);
    for (const ExchangeTrafficRow& row : rows) listed.insert(row.exchange->name);
  }
  EXPECT_EQ(listed.size(), kExchanges);
  EXPECT_EQ(std::set(listed.begin(), listed.end()).size(), kExchanges);
}

TEST(ExchangeCountersTest, DeletedExchangesAreForgotten) {
  ExchangeCounters counters;
  counters.Find(MakeExchange("kept"))->published = 1;
  counters.Find(MakeExchange("deleted"))->published = 2;

  std::vector<ExchangeTrafficRow> rows;
  Slice slice;
  counters.AddTo(&rows, &slice, [](const cluster::Exchange& each) { return each.name == "kept"; });
  ASSERT_EQ(rows.size(), 1u);
  EXPECT_EQ(rows[0].traffic.published, 1u);
  EXPECT_EQ(counters.Find(MakeExchange("deleted"))->published, 0u);
}

}  // namespace
}  // namespace warren::broker
