# Pure: everything that links do, without threads, sockets and clocks.
warren_library(
  NAME links_core
  SOURCES
    assignment.cc attempts.cc command_channel.cc endpoint.cc forwarder.cc isolated_messages.cc kept_message.cc
    link_lease.cc link_run.cc link_runner.cc link_set.cc near_limit.cc placement.cc return_watch.cc source_consumer.cc
    transfer.cc
  DEPS
    warren::amqp_client warren::amqp091 warren::broker warren::parameters warren::base warren::base_logging absl::function_ref
    absl::status absl::statusor absl::strings absl::synchronization absl::time Boost::json)

warren_library(
  NAME links
  EXCEPTIONS
  SOURCES http_poster.cc in_process_stream.cc link_access.cc link_supervisor.cc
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
  EXCEPTIONS
  SOURCES assignment_test.cc attempts_test.cc endpoint_test.cc http_poster_test.cc
    link_access_test.cc link_runner_test.cc rate_limit_test.cc return_watch_test.cc throughput_test.cc transfer_test.cc
  DEPS warren::links warren::links_testing warren::test_support)
