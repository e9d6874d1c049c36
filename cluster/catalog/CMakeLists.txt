warren_library(
  NAME catalog
  OPTIMISED
  SOURCES
    arguments.cc
    binding_index.cc
    bindings.cc
    catalog.cc
    command.cc
    command_decode.cc
    command_encode.cc
    definition_use.cc
    effective_config.cc
    exchange_arguments.cc
    exchanges.cc
    members.cc mirror.cc mirroring.cc site.cc site_codec.cc
    parameters.cc
    pattern.cc
    policies.cc
    policy_commands.cc
    policy_keys.cc
    policy_matches.cc
    queue_type_change.cc
    queues.cc
    record_codec.cc
    records.cc
    refusals.cc
    removing.cc
    snapshot_codec.cc
    state.cc
    state_invariants.cc
    state_of.cc
    unfinished_restore.cc
    users.cc
    vhosts.cc
    without_effect.cc
  APART policy_keys.cc
  DEPS
    warren::amqp warren::base warren::proto warren::queue warren::raft warren::stream absl::btree absl::function_ref absl::status
    absl::statusor absl::strings PkgConfig::PCRE2 PkgConfig::RE2)

# Only for tests.
warren_library(
  NAME catalog_testing
  SOURCES testing/catalog_fixture.cc testing/random_command.cc
  DEPS warren::base warren::catalog GTest::gtest)

warren_test(
  NAME catalog_tests
  SOURCES
    arguments_test.cc
    bindings_test.cc
    catalog_test.cc
    codec_test.cc
    definition_use_test.cc
    effective_config_test.cc
    exchanges_test.cc
    members_test.cc
    mirror_test.cc
    mirroring_test.cc
    concurrent_changes_test.cc
    pattern_test.cc
    policies_test.cc
    policy_matches_test.cc
    queue_type_change_test.cc
    queues_test.cc
    site_test.cc
    unfinished_restore_test.cc
    users_test.cc
    vhosts_test.cc
  DEPS warren::catalog warren::catalog_testing warren::test_support)

warren_test(
  NAME catalog_model_tests
  SOURCES catalog_model_test.cc
  DEPS warren::catalog warren::catalog_testing warren::test_support)
