warren_library(
  NAME broker_sites
  SOURCES
    flow_follower.cc flow_follower_copies.cc flow_gateway.cc flow_gateway_polls.cc flow_gateway_switchover.cc
    flow_source.cc roles.cc site_context.cc site_host.cc site_host_clients.cc site_host_lag.cc site_host_leader.cc
    standby_lag.cc
  DEPS
    warren::broker_catalog warren::broker_copies warren::broker_queues warren::catalog warren::standby absl::btree
    absl::flat_hash_set absl::status absl::statusor absl::strings absl::time)

warren_test(
  NAME broker_sites_tests
  SOURCES roles_test.cc standby_lag_test.cc
  DEPS warren::broker_sites warren::test_support)
