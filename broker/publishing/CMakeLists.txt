warren_library(
  NAME publishing
  SOURCES exchange_traffic.cc message_headers.cc message_router.cc publish_links.cc publisher.cc
  DEPS
    warren::amqp warren::base warren::broker_access warren::broker_message warren::broker_ports
    warren::queue warren::topology absl::btree absl::cleanup absl::flat_hash_map
    absl::inlined_vector absl::status absl::statusor absl::strings)

warren_test(
  NAME publishing_tests
  SOURCES exchange_traffic_test.cc publisher_test.cc
  DEPS warren::publishing warren::broker_testing warren::test_support)
