warren_library(
  NAME base
  OPTIMISED
  SOURCES
    bytes.cc
    bytes_chain.cc
    bytes_pool.cc
    clock.cc
    coding.cc
    process/control_group.cc
    crc32c.cc
    process/data_directory.cc
    histogram.cc
    containers/interval_set.cc
    containers/interval_set_algebra.cc
    containers/interval_set_bitmap.cc
    containers/interval_set_chunk.cc
    containers/interval_set_codec.cc
    containers/interval_set_run_list.cc
    containers/interval_set_tree.cc
    text/percent_encoding.cc
    text/spelling.cc
    plugins.cc
    text/utf8.cc
  DEPS
    absl::any_invocable absl::function_ref absl::hash absl::inlined_vector absl::span absl::status
    absl::statusor absl::strings absl::synchronization absl::time)
if(WARREN_PLANTED_BUGS)
  target_compile_definitions(warren_base PUBLIC WARREN_PLANTED_BUGS)
endif()
if(WARREN_SANITIZE MATCHES "thread")
  target_sources(warren_base PRIVATE threads/tsan_abseil.cc)
endif()

warren_test(
  NAME base_tests
  OPTIMISED
  SOURCES
    back_off_test.cc
    bytes_chain_test.cc
    bytes_pool_test.cc
    bytes_test.cc
    callback_test.cc
    check_test.cc
    clock_test.cc
    coding_test.cc
    process/control_group_test.cc
    crc32c_test.cc
    process/data_directory_test.cc
    duration_sampler_test.cc
    containers/fair_queue_test.cc
    growing_timeout_test.cc
    histogram_test.cc
    identity_test.cc
    containers/interval_set_chunk_test.cc
    containers/interval_set_codec_test.cc
    containers/interval_set_model_test.cc
    containers/interval_set_run_list_test.cc
    containers/interval_set_test.cc
    containers/interval_set_tree_test.cc
    threads/awaited_test.cc
    threads/mailbox_test.cc
    threads/poll_test.cc
    threads/repeating_thread_test.cc
    text/spelling_test.cc
    ordinal_test.cc
    text/percent_encoding_test.cc
    containers/persistent_array_test.cc
    containers/persistent_map_test.cc
    plugins_test.cc
    containers/ring_test.cc
    rng_test.cc
    secret_test.cc
    threads/signal_test.cc
    status_macros_test.cc
    threads/thread_name_test.cc
    threads/timed_wait_test.cc
    threads/tsan_abseil_test.cc
    text/utf8_test.cc
  DEPS warren::base absl::flat_hash_set)

# For command line programs.
warren_library(
  NAME base_terminal
  SOURCES process/read_password.cc)

# For the server's configuration, and the commands that prepare it.
warren_library(
  NAME base_encryption
  COLD
  SOURCES encrypted_value.cc
  DEPS warren::base OpenSSL::Crypto absl::status absl::statusor absl::strings)

# A separate library, so that folders without I/O do not link packages that only hosts need.
warren_library(
  NAME base_logging
  SOURCES
    logging/log_field.cc
    logging/log_limiter.cc
    logging/log_text.cc
    logging/logger.cc
    logging/spdlog_sink.cc
  DEPS warren::base absl::status absl::statusor absl::strings absl::time spdlog::spdlog)

warren_test(
  NAME base_logging_tests
  SOURCES
    logging/log_limiter_test.cc
    logging/log_text_test.cc
    logging/logger_test.cc
    logging/spdlog_sink_test.cc
  DEPS warren::base_logging)
