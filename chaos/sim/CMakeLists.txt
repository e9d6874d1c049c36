warren_library(
  NAME sim
  SOURCES
    beats.cc
    configs_in_play.cc
    disk.cc
    disk_image.cc
    faults/bit_rot.cc
    faults/clock_jump.cc
    faults/crash.cc
    faults/fault.cc
    faults/membership.cc
    faults/partition.cc
    faults/pause.cc
    faults/power_loss.cc
    faults/slow_disk.cc
    faults/slow_link.cc
    faults/tick_drift.cc
    faults/transfer.cc
    faults/unrest.cc
    healing.cc
    machine.cc
    nemesis.cc
    network.cc
    node.cc
    node_bodies.cc
    node_output.cc
    oracles/checker.cc
    oracles/committed_log.cc
    oracles/completeness.cc
    oracles/durability.cc
    oracles/elections.cc
    oracles/entry_history.cc
    oracles/member_view.cc
    oracles/reads.cc
    program/program.cc
    setup.cc
    simulation.cc
    program/swarm.cc
    through_codec.cc
    workload.cc
    world.cc
  DEPS
    warren::raft
    warren::seed_runs
    absl::any_invocable
    absl::inlined_vector
    fmt::fmt
    absl::status
    absl::statusor
    absl::strings
    absl::time)

warren_program(
  NAME warren-sim
  SOURCES program/main.cc
  DEPS warren::sim)

warren_test(
  NAME sim_tests
  SOURCES
    beats_test.cc
    disk_image_test.cc
    disk_test.cc
    machine_test.cc
    message_pool_test.cc
    network_test.cc
    oracles/checker_test.cc
    oracles/committed_log_test.cc
    oracles/completeness_test.cc
    oracles/durability_test.cc
    oracles/elections_test.cc
    oracles/entry_history_test.cc
    oracles/reads_test.cc
    simulation_test.cc
    program/swarm_test.cc
    through_codec_test.cc
  DEPS warren::sim
  TIMEOUT 300)
