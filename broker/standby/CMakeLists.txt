warren_library(
  NAME broker_standby
  SOURCES
    returns/earlier_returns.cc
    follower/flow_follower.cc follower/flow_follower_copies.cc follower/flow_follower_own_queues.cc follower/flow_follower_set_aside.cc gateway/flow_gateway.cc
    gateway/flow_gateway_copies.cc gateway/flow_gateway_full.cc
    gateway/flow_gateway_polls.cc gateway/flow_gateway_switchover.cc flow_source.cc returns/rejoin_planner.cc
    returns/request_server.cc returns/returned_publisher.cc rewind_watch.cc roles.cc
    returns/set_aside_copies.cc site_context.cc host/site_host.cc host/site_host_calls.cc host/site_host_clients.cc host/site_host_lag.cc
    host/site_host_leader.cc standby_lag.cc
  DEPS
    warren::broker_catalog warren::broker_copies warren::broker_queues warren::catalog warren::standby absl::btree
    warren::broker_message warren::parameters warren::stream absl::flat_hash_map
    absl::flat_hash_set absl::status absl::statusor absl::strings absl::time)

warren_test(
  NAME broker_standby_tests
  SOURCES
    follower/copy_delay_limit_test.cc returns/leader_wait_test.cc follower/removal_budget_test.cc
    returns/earlier_returns_test.cc returns/rejoin_planner_test.cc rewind_watch_test.cc roles_test.cc
    gateway/piece_reads_test.cc gateway/sent_batches_test.cc standby_lag_test.cc
  DEPS warren::broker_standby warren::test_support)
