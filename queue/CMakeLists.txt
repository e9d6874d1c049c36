warren_library(
  NAME queue
  OPTIMISED
  SOURCES
    accepted_times.cc
    bit_packed.cc
    column.cc
    column_codec.cc
    command_codec.cc
    command_codec_config.cc
    command_codec_keys.cc
    command_codec_publish.cc
    config.cc
    consumers.cc
    dead_letter_queue.cc
    deaths.cc
    deduplication_cache.cc
    timed_work.cc
    effect.cc
    eras.cc
    expiry_watch.cc
    inspecting.cc
    lease_table.cc
    machine.cc
    message_chunk.cc
    message_table.cc
    message_table_codec.cc
    message_table_expiry.cc
    message_table_positions.cc
    message_table_search.cc
    message_table_sets.cc
    outbox.cc
    producer_table.cc
    publishing.cc
    queue_image_decode.cc
    queue_image_encode.cc
    queue_state.cc
    ready_set.cc
    sequence_window.cc
    serving.cc
    session_commands.cc
    sessions.cc
    settling.cc
    state_image.cc
    queue_commands.cc
  DEPS
    warren::base absl::btree absl::function_ref absl::inlined_vector absl::status absl::statusor
    absl::strings)

# Only for tests.
warren_library(
  NAME queue_testing
  SOURCES
    testing/machine_fixture.cc
    testing/random_command.cc
  DEPS warren::queue)

warren_test(
  NAME queue_tests
  SOURCES
    command_codec_golden_test.cc
    command_codec_test.cc
    config_test.cc
    deaths_test.cc
    deduplication_cache_test.cc
    producer_table_test.cc
    sequence_window_test.cc
  DEPS warren::queue warren::queue_testing warren::test_support)

warren_test(
  NAME queue_table_tests
  SOURCES
    column_test.cc
    message_table_model_test.cc
    message_table_test.cc
    lazy_value_test.cc
  DEPS warren::queue warren::test_support)

warren_test(
  NAME queue_machine_tests
  SOURCES
    consumers_test.cc
    dead_letter_queue_test.cc
    lease_table_test.cc
    machine_arguments_test.cc
    machine_consumers_test.cc
    machine_dead_letter_test.cc
    machine_delay_test.cc
    machine_eras_test.cc
    machine_exactly_once_test.cc
    machine_hostile_test.cc
    machine_inspection_test.cc
    machine_limits_test.cc
    machine_links_test.cc
    machine_priority_test.cc
    machine_redelivery_test.cc
    machine_sessions_test.cc
    machine_single_active_test.cc
    machine_snapshot_test.cc
    machine_ttl_test.cc
    machine_whole_queue_test.cc
    outbox_test.cc
    ready_set_test.cc
    retry_schedule_test.cc
    sessions_test.cc
    delivery_counts_test.cc
  DEPS warren::queue warren::queue_testing warren::test_support)
