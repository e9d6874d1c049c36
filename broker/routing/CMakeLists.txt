warren_library(
  NAME routing
  SOURCES
    consistent_hash.cc
    destination_set.cc
    direct.cc
    exchange_kind.cc
    hash_input.cc
    header_fields.cc
    headers.cc
    members.cc
    modulus_hash.cc
    random.cc
    recent_history.cc
    route_scratch.cc
    router.cc
    stable_hash.cc
    topic.cc
  DEPS warren::amqp warren::base warren::catalog warren::queue absl::function_ref absl::hash)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64" AND NOT WARREN_PRECOMPILED)
  # Persistent maps count bits; without this it costs a tenth of the routes. Every x86-64 processor
  # since 2008 can do it. Precompiled headers need the same instruction set everywhere.
  target_compile_options(warren_routing PRIVATE -mpopcnt)
endif()

warren_test(
  NAME routing_tests
  SOURCES
    consistent_hash_test.cc
    headers_test.cc
    recent_history_test.cc
    route_scratch_test.cc
    router_test.cc
    topic_test.cc
  DEPS warren::routing)
