warren_library(
  NAME placement
  SOURCES mirrors.cc placement.cc
  DEPS warren::base warren::raft absl::btree)

warren_test(
  NAME placement_tests
  SOURCES mirrors_test.cc placement_test.cc
  DEPS warren::placement GTest::gmock)
