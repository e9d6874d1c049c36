#include "broker/routing/topic.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/rng.h"
#include "broker/routing/routing_test_support.h"

namespace warren::broker::topic_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

std::vector<std::string> Split(std::string_view key) {
  std::vector<std::string> words;
  if (key.empty()) return words;
  words.emplace_back();
  for (const char letter : key) {
    if (letter == '.') {
      words.emplace_back();
    } else {
      words.back().push_back(letter);
    }
  }
  return words;
}

// The simple recursive algorithm.
bool Matches(const std::vector<std::string>& pattern, size_t p, const std::vector<std::string>& key,
             size_t k) {
  if (p == pattern.size()) return k == key.size();
  if (pattern[p] == "#") {
    for (size_t rest = k; rest <= key.size(); ++rest) {
      if (Matches(pattern, p + 1, key, rest)) return true;
    }
    return false;
  }
  if (k == key.size()) return false;
  return (pattern[p] == "*" || pattern[p] == key[k]) && Matches(pattern, p + 1, key, k + 1);
}

bool Matches(std::string_view pattern, std::string_view key) {
  return Matches(Split(pattern), 0, Split(key), 0);
}

TEST(TopicRouterTest, StarIsOneWordAndHashAnyNumber) {
  TopicRouter router;
  Bind(&router, 1, "stock.usd.nyse");
  Bind(&router, 2, "stock.*.nyse");
  Bind(&router, 3, "stock.#");
  Bind(&router, 4, "#");
  Bind(&router, 5, "*.*");
  Bind(&router, 6, "#.nyse");
  EXPECT_THAT(Probe("stock.usd.nyse").Ask(router), UnorderedElementsAre(1, 2, 3, 4, 6));
  EXPECT_THAT(Probe("stock").Ask(router), UnorderedElementsAre(3, 4));
  EXPECT_THAT(Probe("stock.nyse").Ask(router), UnorderedElementsAre(3, 4, 5, 6));
  EXPECT_THAT(Probe("nyse").Ask(router), UnorderedElementsAre(4, 6));
}

TEST(TopicRouterTest, EmptyKeysAndWords) {
  TopicRouter router;
  Bind(&router, 1, "");
  Bind(&router, 2, "#");
  Bind(&router, 3, "*");
  Bind(&router, 4, "*.*");
  Bind(&router, 5, "a.");
  Bind(&router, 6, ".#");
  EXPECT_THAT(Probe("").Ask(router), UnorderedElementsAre(1, 2));
  EXPECT_THAT(Probe(".").Ask(router), UnorderedElementsAre(2, 4, 6));
  EXPECT_THAT(Probe("a.").Ask(router), UnorderedElementsAre(2, 4, 5));
  EXPECT_THAT(Probe("a").Ask(router), UnorderedElementsAre(2, 3));
}

TEST(TopicRouterTest, ConsecutiveHashesCountAsOne) {
  TopicRouter router;
  Bind(&router, 1, "#.#.a.#.#.#");
  EXPECT_THAT(Probe("a").Ask(router), ElementsAre(1));
  EXPECT_THAT(Probe("b.a.c").Ask(router), ElementsAre(1));
  EXPECT_THAT(Probe("b").Ask(router), IsEmpty());
  Unbind(&router, 1, "#.#.a.#.#.#");
  EXPECT_THAT(Probe("a").Ask(router), IsEmpty());
}

TEST(TopicRouterTest, WildcardsInARoutingKeyAreLiteral) {
  TopicRouter router;
  Bind(&router, 1, "a.*");
  Bind(&router, 2, "a.b");
  EXPECT_THAT(Probe("a.*").Ask(router), ElementsAre(1));
  EXPECT_THAT(Probe("a.#").Ask(router), ElementsAre(1));
  EXPECT_THAT(Probe("#").Ask(router), IsEmpty());
}

TEST(TopicRouterTest, QueueIsFoundOnceForAllKeys) {
  TopicRouter router;
  Bind(&router, 1, "a.#");
  Bind(&router, 1, "#.b");
  Bind(&router, 2, "c");
  EXPECT_THAT(Probe(std::vector<std::string>{"a.b", "c", "a"}).Ask(router),
              UnorderedElementsAre(1, 2));
}

TEST(TopicRouterTest, EachKeyStartsAtTheRoot) {
  TopicRouter router;
  Bind(&router, 1, "a.b.c");
  // "a.x" matches up to "a", and "b.c" would continue there.
  EXPECT_THAT(Probe(std::vector<std::string>{"a.x", "b.c"}).Ask(router), IsEmpty());
}

TEST(TopicRouterTest, MatchesASimpleRecursion) {
  base::Rng rng(3);
  const auto random_key = [&rng](const std::vector<std::string>& words) {
    std::string key;
    for (uint64_t i = rng.Below(7); i > 0; --i) {
      key += words[rng.Below(words.size())];
      if (i > 1) key += '.';
    }
    return key;
  };
  for (int round = 0; round < 60; ++round) {
    TopicRouter router;
    std::map<uint32_t, std::string> patterns;
    std::vector<std::pair<TopicRouter, std::map<uint32_t, std::string>>> older;
    for (uint32_t step = 0; step < 120; ++step) {
      if (!patterns.empty() && rng.Below(3) == 0) {
        const auto gone =
            std::next(patterns.begin(), static_cast<long>(rng.Below(patterns.size())));
        Unbind(&router, gone->first, gone->second);
        patterns.erase(gone);
      } else {
        patterns[step] = random_key({"a", "b", "c", "", "*", "*", "#", "#"});
        Bind(&router, step, patterns[step]);
      }
      if (step % 40 == 39) older.emplace_back(router, patterns);
    }
    for (const auto& [old_router, old_patterns] : older) {
      for (int i = 0; i < 40; ++i) {
        const std::string key = random_key({"a", "b", "c", "d", ""});
        std::vector<uint32_t> expected;
        for (const auto& [queue, pattern] : old_patterns) {
          if (Matches(pattern, key)) expected.push_back(queue);
        }
        ASSERT_THAT(Probe(key).Ask(old_router), testing::UnorderedElementsAreArray(expected))
            << key;
      }
    }
  }
}

// CVE-2026-67419: time that grows polynomially with the length of the key.
TEST(TopicRouterTest, StepsAreLinearInTheKey) {
  const auto steps_for = [](size_t words) {
    TopicRouter router;
    std::string pattern = "#";
    size_t places = 1;
    for (uint32_t queue = 0; queue < 10; ++queue, places += 2) {
      pattern += ".a.#";
      Bind(&router, queue, pattern);
      Bind(&router, 100 + queue, pattern + ".b");
    }
    std::string key = "a";
    for (size_t i = 1; i < words; ++i) key += ".a";
    Probe probe(key);
    probe.Ask(router);
    EXPECT_LE(probe.scratch.steps(), words * (places + 10 + 1));
    return probe.scratch.steps();
  };
  EXPECT_LE(steps_for(127), 2 * steps_for(64) + 200);
}

TEST(TopicRouterTest, StopsAtTheStepLimit) {
  TopicRouter router;
  for (uint32_t queue = 0; queue < 300; ++queue) Bind(&router, queue, TangledPattern(queue));
  Probe probe(std::vector<std::string>(450, TangledKey()));
  probe.Ask(router);
  EXPECT_TRUE(probe.scratch.IsExhausted());
  EXPECT_LT(probe.scratch.steps(), kRouteStepsMax + 100'000);
}

TEST(TopicRouterTest, ExchangeWithoutBindingsUsesNoMemory) {
  TopicRouter router;
  for (uint32_t queue = 0; queue < 50; ++queue) {
    Bind(&router, queue, "a.*." + std::to_string(queue) + ".#");
  }
  for (uint32_t queue = 0; queue < 50; ++queue) {
    Unbind(&router, queue, "a.*." + std::to_string(queue) + ".#");
  }
  Probe probe("a.b.7.c");
  EXPECT_THAT(probe.Ask(router), IsEmpty());
  EXPECT_LE(probe.scratch.steps(), 1u);
}

}  // namespace
}  // namespace warren::broker::topic_test
