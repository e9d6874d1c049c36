warren_library(
  NAME broker_mqtt
  SOURCES feed.cc records.cc relay.cc retained.cc sessions.cc store.cc table.cc wills.cc
  DEPS warren::broker_access warren::broker_limits warren::consuming warren::publishing warren::stream absl::btree absl::flat_hash_map
    absl::flat_hash_set absl::strings)

warren_test(
  NAME broker_mqtt_tests
  SOURCES feed_test.cc table_test.cc
  DEPS warren::broker_mqtt warren::broker_testing warren::test_support)
