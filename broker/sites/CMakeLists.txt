warren_library(
  NAME broker_sites
  SOURCES
    earlier_returns.cc
    flow_follower.cc flow_follower_copies.cc flow_follower_own_queues.cc flow_follower_set_aside.cc flow_gateway.cc
    flow_gateway_copies.cc flow_gateway_full.cc
    flow_gateway_polls.cc flow_gateway_switchover.cc flow_source.cc rejoin_planner.cc
    request_server.cc returned_publisher.cc rewind_watch.cc roles.cc
    set_aside_copies.cc site_context.cc site_host.cc site_host_calls.cc site_host_clients.cc site_host_lag.cc
    site_host_leader.cc standby_lag.cc
  DEPS
    warren::broker_catalog warren::broker_copies warren::broker_queues warren::catalog warren::standby absl::btree
    warren::broker_message warren::stream absl::flat_hash_map
    absl::flat_hash_set absl::status absl::statusor absl::strings absl::time)

warren_test(
  NAME broker_sites_tests
  SOURCES
    copy_patience_test.cc leader_patience_test.cc removal_budget_test.cc
    earlier_returns_test.cc rejoin_planner_test.cc rewind_watch_test.cc roles_test.cc standby_lag_test.cc
  DEPS warren::broker_sites warren::test_support)
