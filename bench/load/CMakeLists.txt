warren_library(
  NAME load
  SOURCES
    amqp_clients.cc
    checker.cc
    options/command_line.cc
    consumer.cc
    sockets/framed_socket.cc
    html.cc
    options/interpret.cc
    metrics.cc
    mqtt_clients.cc
    options/options.cc
    plan.cc
    plot.cc
    producer.cc
    run.cc
    run_end.cc
    sink.cc
    sink_protocol.cc
    stats.cc
    stream_clients.cc
    sockets/stream_connection.cc
    summary.cc
    topology.cc
    worker.cc
    worker_streams.cc
  UNOPTIMISED options/command_line.cc html.cc options/interpret.cc plot.cc
  DEPS
    warren::amqp10 warren::amqp_client warren::base warren::links_amqp10 warren::mqtt_codec warren::stream warren::stream_codec
    absl::flat_hash_map absl::status absl::statusor absl::strings
    absl::str_format absl::time Boost::headers CLI11::CLI11 fmt::fmt)
# Asio's coroutine frames use malloc() and free(). g++ inlines only the second, and then reports a mismatch.
target_compile_options(warren_load PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)

warren_program(NAME warren-perf SOURCES main.cc DEPS warren::load)

warren_test(
  NAME load_tests
  SOURCES
    checker_test.cc
    options/options_test.cc
    pacer_test.cc
    producer_test.cc
    run_test.cc
    summary_test.cc
  DEPS warren::load warren::test_support)
