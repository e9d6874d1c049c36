# A separate project, which uses an installed Warren. Warren's own build does not include it; the test
# examples.embed builds it.
cmake_minimum_required(VERSION 4.4)
project(embed LANGUAGES CXX)

find_package(warren REQUIRED)

add_executable(embed main.cc)
target_link_libraries(embed PRIVATE warren::replication warren::transport_grpc)
