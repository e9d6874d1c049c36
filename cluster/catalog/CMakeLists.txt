warren_library(
  NAME catalog
  OPTIMISED
  SOURCES
    arguments.cc
    binding_index.cc
    commands/bindings.cc
    catalog.cc
    records/command.cc
    codec/command_decode.cc
    codec/command_encode.cc
    definition_use.cc
    effective_config.cc
    exchange_arguments.cc
    commands/exchanges.cc
    commands/members.cc standby/copied_definitions.cc mirroring.cc commands/site.cc codec/site_codec.cc
    commands/parameters.cc
    pattern.cc
    policies.cc
    commands/policies.cc
    policy_keys.cc
    policy_matches.cc
    queue_type_change.cc
    commands/queues.cc
    codec/record_codec.cc
    records/records.cc
    records/refusals.cc
    removing.cc
    codec/snapshot_codec.cc
    state.cc
    state_invariants.cc
    state_of.cc
    unfinished_restore.cc
    commands/users.cc
    commands/vhosts.cc
    without_effect.cc
  APART policy_keys.cc
  DEPS
    warren::amqp warren::base warren::proto warren::queue warren::raft warren::stream absl::btree absl::function_ref absl::status
    absl::statusor absl::strings PkgConfig::PCRE2 PkgConfig::LIBRE2)

# Only for tests.
warren_library(
  NAME catalog_testing
  SOURCES testing/catalog_fixture.cc testing/random_command.cc
  DEPS warren::base warren::catalog GTest::gtest)

warren_test(
  NAME catalog_tests
  SOURCES
    arguments_test.cc
    commands/bindings_test.cc
    catalog_test.cc
    codec/codec_test.cc
    definition_use_test.cc
    effective_config_test.cc
    commands/exchanges_test.cc
    commands/members_test.cc
    standby/copied_definitions_test.cc
    mirroring_test.cc
    concurrent_changes_test.cc
    pattern_test.cc
    policies_test.cc
    policy_matches_test.cc
    queue_type_change_test.cc
    commands/queues_test.cc
    commands/site_test.cc
    unfinished_restore_test.cc
    commands/users_test.cc
    commands/vhosts_test.cc
  DEPS warren::catalog warren::catalog_testing warren::test_support)

warren_test(
  NAME catalog_model_tests
  SOURCES catalog_model_test.cc
  DEPS warren::catalog warren::catalog_testing warren::test_support)
