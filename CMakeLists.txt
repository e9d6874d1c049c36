# One library per folder, one way to declare each kind of target (tools/cmake/WarrenTargets.cmake).
# People use ./dev; CMake by hand: cmake --preset dev && cmake --build --preset dev.
cmake_minimum_required(VERSION 4.4)
project(warren VERSION 0.1.0 DESCRIPTION "A clustered message broker" LANGUAGES CXX)

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/tools/cmake")
include(WarrenCompiler)
include(WarrenPlantedBugs)
include(WarrenTargets)
include(WarrenSourceCensus)
include(WarrenInstall)

# CMake also searches its own installation. One from conda-forge has libraries that would hide Debian's.
cmake_path(SET cmake_prefix NORMALIZE "${CMAKE_ROOT}/../..")
if(EXISTS "${cmake_prefix}conda-meta")
  list(APPEND CMAKE_IGNORE_PREFIX_PATH "${cmake_prefix}")
endif()
find_package(Threads REQUIRED)
find_package(ZLIB REQUIRED)
find_package(absl CONFIG REQUIRED)
find_package(GTest CONFIG REQUIRED)
find_package(fmt CONFIG REQUIRED)
find_package(spdlog CONFIG REQUIRED)
find_package(CLI11 CONFIG REQUIRED)
find_package(RocksDB CONFIG REQUIRED)
find_package(Protobuf REQUIRED)  # Before gRPC, which wants its targets.
find_package(gRPC CONFIG REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS headers json)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LIBRABBITMQ REQUIRED IMPORTED_TARGET librabbitmq)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(LDAP REQUIRED IMPORTED_TARGET ldap lber)
pkg_check_modules(PCRE2 REQUIRED IMPORTED_TARGET libpcre2-8)
# gRPC uses the prefix RE2. Sharing it would repeat both searches in each run, which takes a minute on Debian 13.
pkg_check_modules(LIBRE2 REQUIRED IMPORTED_TARGET re2)

enable_testing()

option(WARREN_TOOLS "Build simulators, fault tests, benchmarks and examples, too" ${WARREN_PLANTED_BUGS})
warren_add_folders(base net proto raft queue amqp formats replication standby cluster broker auth protocols
                   links federation shovel operations management management/ui server cli/backup cli tests)
if(WARREN_TOOLS)
  warren_add_folders(chaos bench replication/examples tools)
else()
  warren_add_folders(chaos/hosts)  # Two libraries of it are for the package warren-chaos, and for nodes with sanitizers.
endif()

warren_link_optimised_first()
if(WARREN_LEVEL STREQUAL "O2")
  warren_check_link_order(warrend warrenctl)
endif()
warren_install(raft queue replication simple_machine transport_grpc)  # The last: a transport for replication.
warren_check_planted_bugs(raft queue log log_wal session host partitions formation standby)
warren_check_headers_alone()
if(WARREN_TOOLS)
  warren_check_census()  # It compares the whole tree.
endif()

get_property(fuzz_targets GLOBAL PROPERTY WARREN_FUZZ_TARGETS)
file(WRITE "${CMAKE_BINARY_DIR}/fuzz_targets.txt" "${fuzz_targets}")  # Read by ./dev fuzz.
