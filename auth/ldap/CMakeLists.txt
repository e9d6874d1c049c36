warren_library(
  NAME auth_ldap
  COLD
  SOURCES backend.cc connection.cc evaluate.cc own_name.cc pool.cc query.cc rules.cc stream.cc term.cc user.cc
    variables.cc
  DEPS
    warren::access warren::base warren::base_logging warren::broker_access warren::catalog warren::net
    warren::transport_grpc absl::function_ref absl::status absl::statusor absl::strings absl::time OpenSSL::SSL
    PkgConfig::LDAP)

warren_test(
  NAME auth_ldap_tests
  SOURCES backend_test.cc query_test.cc
  DEPS warren::auth_ldap warren::test_support)
