warren_library(
  NAME bench
  SOURCES
    allocation_count.cc
    catalog_bench.cc
    log_bench.cc
    log_driver.cc
    log_rivals.cc
    queue_bench.cc
    raft_bench.cc
    replication_bench.cc
    report.cc
    routing_bench.cc
    session_bench.cc
  APART
    catalog_bench.cc log_bench.cc log_rivals.cc queue_bench.cc raft_bench.cc replication_bench.cc
    routing_bench.cc session_bench.cc
  DEPS
    warren::base warren::catalog warren::log warren::processes warren::queue warren::raft
    warren::session warren::topology_testing CLI11::CLI11 RocksDB::rocksdb-shared fmt::fmt)

warren_program(NAME warren-bench BENCHMARK SOURCES main.cc DEPS warren::bench)
add_dependencies(warren-bench warren-test-node)

# Each benchmark also runs as a test, with --tiny. It must work, but its speed does not matter.
add_test(NAME bench.catalog COMMAND warren-bench catalog --tiny)
add_test(NAME bench.log COMMAND warren-bench log --tiny)
add_test(NAME bench.queue COMMAND warren-bench queue --tiny)
add_test(NAME bench.raft COMMAND warren-bench raft --tiny)
add_test(NAME bench.replication COMMAND warren-bench replication --tiny)
add_test(NAME bench.routing COMMAND warren-bench routing --tiny)
add_test(NAME bench.session COMMAND warren-bench session --tiny)
get_directory_property(tests TESTS)
set_tests_properties(${tests} PROPERTIES LABELS bench)

warren_add_folders(amqp10 broker cluster librabbitmq links load mqtt standby streams)
