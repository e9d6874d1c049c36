warren_library(
  NAME operations
  COLD
  SOURCES
    access.cc
    accounts.cc
    clients.cc
    cluster_events.cc
    context.cc
    health.cc
    links.cc
    node.cc
    node_evacuation.cc
    queues.cc
    recovery.cc
    recovery_plan.cc
    replicas.cc
    reporter.cc
    samples.cc
    statistics.cc
    stop_advisor.cc
    stream_access.cc
    stream_clients.cc
    stream_lag.cc
    streams.cc
    trace_folder.cc
    trace_format.cc
    tracers.cc
    traces.cc
    trends.cc
  DEPS
    warren::access warren::amqp10_conversion warren::stream
    warren::auth warren::base_logging warren::broker warren::catalog warren::definitions warren::federation
    warren::links warren::placement warren::reports_proto warren::shovel absl::cord absl::flat_hash_map
    absl::inlined_vector absl::status absl::statusor absl::strings absl::synchronization absl::time Boost::json)

warren_test(
  NAME operations_tests
  SOURCES recovery_plan_test.cc samples_test.cc stop_advisor_test.cc trace_folder_test.cc trace_format_test.cc trends_test.cc
  DEPS warren::operations warren::log_disk_testing warren::test_support)
