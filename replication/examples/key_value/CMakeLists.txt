# A separate project, which uses an installed Warren. Warren's own build does not include it; the test
# examples.key_value builds it.
cmake_minimum_required(VERSION 4.4)
project(key_value LANGUAGES CXX)

find_package(warren REQUIRED)

add_executable(key_value main.cc)
target_link_libraries(key_value PRIVATE warren::simple_machine warren::transport_grpc)
