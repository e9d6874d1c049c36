warren_library(
  NAME broker_dead_letters
  SOURCES copy_sender.cc dead_letter_publisher.cc death_headers.cc release.cc served_targets.cc vhost_publishers.cc
    waiting_queue.cc
  DEPS
    warren::amqp warren::base warren::base_logging warren::broker_accounting warren::broker_limits warren::broker_message warren::broker_ports
    warren::publishing warren::queue warren::routing warren::topology absl::any_invocable
    absl::flat_hash_map)

warren_test(
  NAME broker_dead_letters_tests
  SOURCES dead_letter_publisher_test.cc death_headers_test.cc
  DEPS
    warren::broker_dead_letters warren::broker_test_client warren::broker_testing
    warren::test_support)
