warren_add_folders(ldap oauth)

warren_library(
  NAME auth
  COLD
  SOURCES backends.cc cache_backend.cc guarded_backend.cc http/backend.cc pair_backend.cc pending_calls.cc settings.cc
  DEPS
    warren::auth_ldap warren::auth_oauth warren::base warren::base_logging warren::broker_access warren::net_http_client
    absl::flat_hash_map absl::hash absl::status absl::statusor absl::strings absl::synchronization absl::time OpenSSL::Crypto)

warren_test(
  NAME auth_tests
  SOURCES guarded_backend_test.cc
  DEPS warren::auth warren::test_support)
