warren_library(
  NAME base
  OPTIMISED
  SOURCES
    bytes.cc
    bytes_chain.cc
    bytes_pool.cc
    clock.cc
    coding.cc
    control_group.cc
    crc32c.cc
    data_directory.cc
    histogram.cc
    interval_set.cc
    interval_set_algebra.cc
    interval_set_bitmap.cc
    interval_set_chunk.cc
    interval_set_codec.cc
    interval_set_run_list.cc
    interval_set_tree.cc
    percent_encoding.cc
    spelling.cc
    plugins.cc
    utf8.cc
  DEPS
    absl::any_invocable absl::function_ref absl::hash absl::inlined_vector absl::span absl::status
    absl::statusor absl::strings absl::synchronization absl::time)
if(WARREN_PLANTED_BUGS)
  target_compile_definitions(warren_base PUBLIC WARREN_PLANTED_BUGS)
endif()
if(WARREN_SANITIZE MATCHES "thread")
  target_sources(warren_base PRIVATE tsan_abseil.cc)
endif()

warren_test(
  NAME base_tests
  OPTIMISED
  SOURCES
    bytes_chain_test.cc
    bytes_pool_test.cc
    bytes_test.cc
    callback_test.cc
    check_test.cc
    clock_test.cc
    coding_test.cc
    control_group_test.cc
    crc32c_test.cc
    data_directory_test.cc
    duration_sampler_test.cc
    fair_queue_test.cc
    growing_timeout_test.cc
    histogram_test.cc
    identity_test.cc
    interval_set_chunk_test.cc
    interval_set_codec_test.cc
    interval_set_model_test.cc
    interval_set_run_list_test.cc
    interval_set_test.cc
    interval_set_tree_test.cc
    mailbox_test.cc
    spelling_test.cc
    ordinal_test.cc
    percent_encoding_test.cc
    persistent_array_test.cc
    persistent_map_test.cc
    plugins_test.cc
    ring_test.cc
    rng_test.cc
    secret_test.cc
    signal_test.cc
    status_macros_test.cc
    thread_name_test.cc
    timed_wait_test.cc
    tsan_abseil_test.cc
    utf8_test.cc
  DEPS warren::base absl::flat_hash_set)

# For command line programs.
warren_library(
  NAME base_terminal
  SOURCES read_password.cc)

# For the server's configuration, and the commands that prepare it.
warren_library(
  NAME base_encryption
  COLD
  SOURCES encrypted_value.cc
  DEPS warren::base OpenSSL::Crypto absl::status absl::statusor absl::strings)

# A separate library, so that folders without I/O do not link packages that only hosts need.
warren_library(
  NAME base_logging
  EXCEPTIONS
  SOURCES
    log_field.cc
    log_limiter.cc
    log_text.cc
    logging.cc
    spdlog_sink.cc
  DEPS warren::base absl::status absl::statusor absl::strings absl::time spdlog::spdlog)

warren_test(
  NAME base_logging_tests
  SOURCES
    log_limiter_test.cc
    log_text_test.cc
    logging_test.cc
    spdlog_sink_test.cc
  DEPS warren::base_logging)
