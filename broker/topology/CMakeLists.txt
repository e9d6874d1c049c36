warren_library(
  NAME topology
  SOURCES
    route.cc
    topology.cc
    vhost_view.cc
  DEPS warren::base warren::catalog warren::routing)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64" AND NOT WARREN_PRECOMPILED)
  # Persistent maps count bits; without this it costs a tenth of the routes. Every x86-64 processor
  # since 2008 can do it. Precompiled headers need the same instruction set everywhere.
  target_compile_options(warren_topology PRIVATE -mpopcnt)
endif()

# Topologies for tests and benchmarks.
warren_library(NAME topology_testing DEPS warren::topology)

warren_test(
  NAME topology_tests
  SOURCES
    route_test.cc
    topology_test.cc
  DEPS warren::topology_testing)
