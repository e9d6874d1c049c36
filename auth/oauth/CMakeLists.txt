warren_library(
  NAME auth_oauth
  SOURCES
    backend.cc browser_login.cc provider.cc resource_server.cc scope_pattern.cc signing_key.cc token.cc token_user.cc
    verifier.cc
  DEPS
    warren::amqp warren::base warren::base_logging warren::broker_access warren::catalog warren::net_http_client
    warren::parameters absl::status absl::statusor absl::strings absl::time Boost::json OpenSSL::Crypto)

warren_test(
  NAME auth_oauth_tests
  SOURCES backend_test.cc token_user_test.cc
  DEPS warren::auth_oauth)
