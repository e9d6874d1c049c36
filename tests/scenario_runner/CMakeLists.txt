warren_library(NAME scenario_runner
  SOURCES
    ack_picture.cc
    add_nodes.cc
    appender.cc
    config_change_text.cc
    describe.cc
    difference.cc
    interaction.cc
    interaction_work.cc
    program/isolated.cc
    level.cc
    lines.cc
    log_line.cc
    member.cc
    member_output.cc
    membership_script.cc
    envelope.cc
    player.cc
    quorum_script.cc
    program/report.cc
    script.cc
    program/script_files.cc
    stored_log.cc
    transcript.cc
    wire_message.cc
  UNOPTIMISED .*
  DEPS warren::raft warren::base absl::status absl::statusor fmt::fmt)

warren_program(NAME warren-scenarios
  UNOPTIMISED
  SOURCES program/main.cc
  DEPS warren::scenario_runner CLI11::CLI11)

warren_test(NAME scenario_runner_tests
  SOURCES
    add_nodes_test.cc
    describe_test.cc
    difference_test.cc
    interaction_test.cc
    program/isolated_test.cc
    level_test.cc
    lines_test.cc
    log_line_test.cc
    membership_script_test.cc
    envelope_test.cc
    quorum_script_test.cc
    program/report_test.cc
    program/script_files_test.cc
    script_test.cc
    stored_log_test.cc
    transcript_test.cc
    wire_message_test.cc
  DEPS warren::scenario_runner)

# The scripts as tests. Ours are compared completely. The scripts of etcd's library are not part of
# the repository; log lines are omitted when they are compared.
add_test(NAME scenarios_own
  COMMAND warren-scenarios raft tests/scenarios/raft --level text
  WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
add_test(NAME scenarios_etcd
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/play_etcd_scripts.sh"
          "$<TARGET_FILE:warren-scenarios>" ../shared/data/etcd-raft
  WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
set_tests_properties(scenarios_own scenarios_etcd PROPERTIES
  TIMEOUT 120 LABELS scenarios SKIP_RETURN_CODE 77)
