# Pure: everything that links do, without threads, sockets and clocks.
warren_library(
  NAME links_core
  SOURCES
    supervisor/assignment.cc supervisor/attempts.cc command_channel.cc endpoint.cc forwarder.cc isolated_messages.cc kept_message.cc
    supervisor/link_lease.cc supervisor/link_run.cc supervisor/link_runner.cc supervisor/link_set.cc near_limit.cc supervisor/placement.cc supervisor/stored_positions.cc return_watch.cc source_consumer.cc
    stream_position.cc transfer.cc
  DEPS
    warren::amqp_client warren::amqp091 warren::links_amqp10 warren::broker warren::parameters warren::stream
    warren::base warren::base_logging absl::function_ref
    absl::status absl::statusor absl::strings absl::synchronization absl::time Boost::json)

warren_library(
  NAME links
  SOURCES supervisor/http_poster.cc supervisor/in_process_stream.cc supervisor/link_access.cc supervisor/link_supervisor.cc
  DEPS
    warren::links_core warren::broker warren::net_http warren::net_http_client absl::status absl::statusor absl::synchronization absl::time
    Boost::headers)

if(NOT WARREN_FUZZ)
  warren_library(
    NAME links_testing
    SOURCES testing/test_run.cc
    UNOPTIMISED .*
    DEPS warren::links_core warren::broker_testing)
endif()

warren_test(
  NAME links_tests
  SOURCES supervisor/assignment_test.cc supervisor/attempts_test.cc endpoint_test.cc supervisor/http_poster_test.cc
    supervisor/link_access_test.cc supervisor/link_runner_test.cc rate_limit_test.cc return_watch_test.cc stream_position_test.cc
    supervisor/stored_positions_test.cc supervisor/throughput_test.cc transfer_test.cc
  DEPS warren::links warren::links_testing warren::test_support)

warren_add_folders(amqp10)
