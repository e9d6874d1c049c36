warren_library(
  NAME queue
  OPTIMISED
  SOURCES
    messages/accepted_times.cc
    annotations.cc
    messages/annotation_table.cc
    messages/bit_packed.cc
    messages/column.cc
    messages/column_codec.cc
    command_codec.cc
    command_codec_config.cc
    command_codec_keys.cc
    command_codec_publish.cc
    config.cc
    machine/consumers.cc
    machine/dead_letter_queue.cc
    deaths.cc
    machine/deduplication_cache.cc
    machine/timed_work.cc
    effect.cc
    machine/eras.cc
    messages/expiry_watch.cc
    machine/inspecting.cc
    messages/lease_table.cc
    machine/machine.cc
    machine/salvage.cc
    messages/message_chunk.cc
    messages/message_table.cc
    messages/message_table_codec.cc
    messages/message_table_expiry.cc
    messages/message_table_positions.cc
    messages/message_table_search.cc
    messages/message_table_sets.cc
    machine/outbox.cc
    machine/producer_table.cc
    machine/publishing.cc
    machine/queue_image_decode.cc
    machine/queue_image_encode.cc
    machine/queue_state.cc
    messages/ready_set.cc
    machine/sequence_window.cc
    machine/serving.cc
    machine/session_commands.cc
    machine/sessions.cc
    machine/settling.cc
    machine/state_image.cc
    machine/queue_commands.cc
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
    machine/deduplication_cache_test.cc
    machine/producer_table_test.cc
    machine/sequence_window_test.cc
  DEPS warren::queue warren::queue_testing warren::test_support)

warren_test(
  NAME queue_table_tests
  SOURCES
    messages/column_test.cc
    messages/message_table_model_test.cc
    messages/message_table_test.cc
    machine/lazy_value_test.cc
  DEPS warren::queue warren::test_support)

warren_test(
  NAME queue_machine_tests
  SOURCES
    machine/consumers_test.cc
    machine/dead_letter_queue_test.cc
    messages/lease_table_test.cc
    machine/machine_annotations_test.cc
    machine/machine_arguments_test.cc
    machine/machine_consumers_test.cc
    machine/machine_dead_letter_test.cc
    machine/machine_delay_test.cc
    machine/machine_eras_test.cc
    machine/machine_exactly_once_test.cc
    machine/machine_hostile_test.cc
    machine/machine_inspection_test.cc
    machine/machine_limits_test.cc
    machine/machine_links_test.cc
    machine/machine_priority_test.cc
    machine/machine_redelivery_test.cc
    machine/machine_salvage_test.cc
    machine/machine_sessions_test.cc
    machine/machine_single_active_test.cc
    machine/machine_snapshot_test.cc
    machine/machine_ttl_test.cc
    machine/machine_whole_queue_test.cc
    machine/outbox_test.cc
    messages/ready_set_test.cc
    messages/retry_schedule_test.cc
    machine/sessions_test.cc
    messages/delivery_counts_test.cc
  DEPS warren::queue warren::queue_testing warren::test_support)
