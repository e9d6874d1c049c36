warren_library(
  NAME server_discovery
  COLD
  SOURCES consul.cc etcd.cc registration.cc reply.cc
  UNOPTIMISED .*
  DEPS
    warren::base warren::base_logging warren::formation warren::net_http_client
    warren::server_config absl::status absl::statusor absl::strings absl::time Boost::json)
