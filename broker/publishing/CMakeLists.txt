warren_library(
  NAME publishing
  SOURCES
    confirms.cc exchange_traffic.cc message_headers.cc message_router.cc publish_handles.cc publisher.cc
    publisher_queues.cc publisher_quota.cc reply_to.cc vhost_turns.cc
  DEPS
    warren::amqp warren::base warren::broker_access warren::broker_limits warren::broker_message warren::broker_ports
    warren::queue warren::topology absl::btree absl::cleanup absl::flat_hash_map absl::flat_hash_set
    absl::inlined_vector absl::status absl::statusor absl::strings)

warren_test(
  NAME publishing_tests
  SOURCES confirms_test.cc exchange_traffic_test.cc publish_pace_test.cc publisher_test.cc vhost_turns_test.cc
  DEPS warren::publishing warren::broker_test_client warren::test_support)
