warren_library(
  NAME node_sim
  SOURCES
    decay.cc
    describe.cc
    faults.cc
    log_checker.cc
    network.cc
    node.cc
    node_log.cc
    node_watch.cc
  DEPS
    warren::host
    warren::liveness
    warren::log
    warren::log_disk_testing
    warren::raft
    warren::session
    warren::seed_runs
    warren::transport
    warren::wire
    absl::any_invocable
    absl::strings
    absl::time
    fmt::fmt)

warren_test(
  NAME node_sim_tests
  SOURCES network_test.cc
  DEPS warren::node_sim)
