warren_library(
  NAME broker_access
  SOURCES access_cache.cc authenticator.cc catalog_backend.cc principal.cc user_names.cc
  DEPS warren::access warren::amqp warren::broker_ports warren::catalog warren::topology absl::flat_hash_map
    absl::strings)

warren_test(
  NAME broker_access_tests
  SOURCES authenticator_test.cc
  DEPS warren::broker_access warren::catalog warren::late_backend warren::test_support)
