warren_library(
  NAME cluster_sim
  SOURCES
    client.cc
    ending.cc
    group_watch.cc
    message_book.cc
    nemesis.cc
    placement.cc
    planted.cc
    requester.cc
    setup.cc
    simulation.cc
    watched_machine.cc
    workload.cc
    world.cc
    worst_moment.cc
  APART worst_moment.cc
  DEPS
    warren::host
    warren::log
    warren::log_disk_testing
    warren::node_sim
    warren::queue
    warren::raft
    warren::session
    warren::seed_runs
    absl::any_invocable
    absl::strings
    fmt::fmt)

warren_program(
  NAME warren-cluster-sim
  SOURCES main.cc
  DEPS warren::cluster_sim)

warren_test(
  NAME cluster_sim_tests
  COST 150
  SOURCES
    message_book_test.cc
    simulation_test.cc
  DEPS warren::cluster_sim
  TIMEOUT 300)
