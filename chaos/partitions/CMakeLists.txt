warren_library(
  NAME partition_sim
  SOURCES
    catalog_group.cc
    contacts.cc
    definitions_book.cc
    ending.cc
    nemesis.cc
    network.cc
    node.cc
    node_clients.cc
    replica.cc
    service_judge.cc
    setup.cc
    simulation.cc
    store.cc
    users.cc
    world.cc
  DEPS
    warren::base
    warren::catalog
    warren::liveness
    warren::partitions
    warren::seed_runs
    absl::any_invocable
    absl::strings
    fmt::fmt)

warren_program(
  NAME warren-partition-sim
  SOURCES main.cc
  DEPS warren::partition_sim)

warren_test(
  NAME partition_sim_tests
  SOURCES simulation_test.cc
  DEPS warren::partition_sim)
