# Compiles the code that protoc generates. It is not checked by our warnings, and its headers are
# system headers.
add_library(warren_proto STATIC catalog.proto join.proto relay.proto)
protobuf_generate(
  TARGET warren_proto
  LANGUAGE cpp
  OUT_VAR generated
  PROTOC_OUT_DIR "${PROJECT_BINARY_DIR}/proto")
# No unity build, because the generated files define static objects with the same names.
set_target_properties(warren_proto PROPERTIES UNITY_BUILD OFF)
target_include_directories(warren_proto SYSTEM PUBLIC "${PROJECT_BINARY_DIR}")
target_compile_options(warren_proto PRIVATE -w -g0)
warren_compile_with(warren_proto O1 FALSE)
target_link_libraries(warren_proto PUBLIC protobuf::libprotobuf)
add_library(warren::proto ALIAS warren_proto)

# Each .proto file that defines a gRPC service is a separate library, so that users of the catalog
# do not link gRPC.
set(generated_services)
find_program(WARREN_GRPC_PLUGIN grpc_cpp_plugin REQUIRED)  # In a cross build, gRPC's own target cannot run here.
foreach(contract IN ITEMS admin backup_admin message_admin peer_call preview site standby_admin)
  set(target warren_${contract}_proto)
  add_library(${target} STATIC ${contract}.proto)
  protobuf_generate(
    TARGET ${target}
    LANGUAGE cpp
    OUT_VAR messages
    PROTOC_OUT_DIR "${PROJECT_BINARY_DIR}/proto")
  protobuf_generate(
    TARGET ${target}
    LANGUAGE grpc
    OUT_VAR service
    PLUGIN "protoc-gen-grpc=${WARREN_GRPC_PLUGIN}"
    GENERATE_EXTENSIONS .grpc.pb.h .grpc.pb.cc
    PROTOC_OUT_DIR "${PROJECT_BINARY_DIR}/proto")
  target_include_directories(${target} SYSTEM PUBLIC "${PROJECT_BINARY_DIR}")
  # The speed of operators' calls does not matter, and optimizing the generated code takes 30 s.
  target_compile_options(${target} PRIVATE -w -g0)
  warren_compile_with(${target} O0)
  target_link_libraries(${target} PUBLIC protobuf::libprotobuf gRPC::grpc++)
  add_library(warren::${contract}_proto ALIAS ${target})
  list(APPEND generated_services ${messages} ${service})
endforeach()
target_link_libraries(warren_peer_call_proto PUBLIC warren::proto)  # For the files that it imports.
target_link_libraries(warren_preview_proto PUBLIC warren::admin_proto)
target_link_libraries(warren_standby_admin_proto PUBLIC warren::preview_proto)

# Optimized, because a report can have a row for each queue.
add_library(warren_reports_proto STATIC reports.proto)
protobuf_generate(
  TARGET warren_reports_proto
  LANGUAGE cpp
  OUT_VAR generated_reports
  PROTOC_OUT_DIR "${PROJECT_BINARY_DIR}/proto")
target_compile_options(warren_reports_proto PRIVATE -w -g0)
warren_compile_with(warren_reports_proto O1 FALSE)
target_link_libraries(warren_reports_proto PUBLIC warren::admin_proto warren::message_admin_proto)
add_library(warren::reports_proto ALIAS warren_reports_proto)

# Needed by clang-tidy and by tools/cmake/precompiled/admin.h.
add_custom_target(proto_generated DEPENDS ${generated} ${generated_services} ${generated_reports})
