warren_library(
  NAME access
  SOURCES
    fingerprint.cc
    password.cc
    pattern_cache.cc
    permissions.cc
  DEPS
    warren::amqp warren::base warren::catalog absl::flat_hash_map absl::status absl::statusor
    absl::strings OpenSSL::Crypto)

warren_test(
  NAME access_tests
  SOURCES
    fingerprint_test.cc
    password_test.cc
    pattern_cache_test.cc
    permissions_test.cc
  DEPS warren::access warren::test_support)
