warren_library(
  NAME federation
  SOURCES
    binding_propagation.cc
    broker_platform.cc
    destination_room.cc
    exchange_link.cc
    former_names.cc
    handover.cc
    link_channels.cc
    link_json.cc
    move_ledger.cc
    move_link.cc
    move_stop.cc
    path_header.cc
    provider.cc
    queue_hold.cc
    queue_link.cc
    remote_queue.cc
    rename_marks.cc
    upstream.cc
    upstream_objects.cc
  DEPS
    warren::amqp warren::amqp_client warren::base warren::broker warren::catalog warren::links
    warren::parameters warren::routing warren::topology absl::flat_hash_map absl::status
    absl::strings absl::synchronization absl::time Boost::json OpenSSL::Crypto)

warren_test(
  NAME federation_tests
  SOURCES
    binding_propagation_test.cc
    destination_room_test.cc
    former_names_test.cc
    exchange_link_test.cc
    move_ledger_test.cc
    path_header_test.cc
    provider_test.cc
    queue_link_test.cc
    rename_marks_test.cc
  DEPS warren::broker_test_client warren::federation warren::links_testing warren::test_support)
