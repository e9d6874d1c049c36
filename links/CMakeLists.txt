# Pure: which node runs a link, when it connects, and which messages are acknowledged.
warren_library(
  NAME links_core
  SOURCES assignment.cc attempts.cc forwarder.cc in_flight.cc kept_message.cc paced_sink.cc placement.cc
  DEPS
    warren::amqp_client warren::broker_message warren::replication warren::base absl::function_ref absl::status
    absl::strings absl::time Boost::json)

warren_library(
  NAME links
  SOURCES endpoint.cc http_poster.cc in_process_handshake.cc in_process_stream.cc link_lease.cc link_run.cc
    link_runner.cc link_supervisor.cc
  DEPS
    warren::links_core warren::broker warren::net_http warren::base_logging absl::status absl::statusor
    absl::strings absl::synchronization absl::time Boost::headers)

if(NOT WARREN_FUZZ)
  warren_library(
    NAME links_testing
    SOURCES testing/test_run.cc
    DEPS warren::links_core warren::broker_testing)
endif()

warren_test(
  NAME links_tests
  SOURCES assignment_test.cc attempts_test.cc endpoint_test.cc forwarder_test.cc http_poster_test.cc
    in_flight_test.cc rate_limit_test.cc throughput_test.cc
  DEPS warren::links warren::links_testing warren::test_support)
