# Precompiled headers (docs/decisions/0035). A third of the time to compile a source of the broker would go into
# reading headers. So each file in precompiled/ is compiled once for each optimisation that needs it.

option(WARREN_PRECOMPILED "Compile the headers in tools/cmake/precompiled once for all targets" OFF)

# The folders that use admin.h, broker.h and engine.h; the first match counts. All others use packages.h.
set(WARREN_ADMIN_FOLDERS "operations|management|server$|server/(admin|cluster|monitoring|node)")
set(WARREN_BROKER_FOLDERS "broker|auth|cli/backup|cluster|protocols|links|federation|shovel|server|bench$|chaos/(broker|links|partitions|standby|streams)|tests/fuzz")
set(WARREN_ENGINE_FOLDERS "raft|queue|replication|standby|chaos/(cluster|crash|cuts|nodes|processes|queue_model|sim)|tests/scenario_runner")

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(CMAKE_PCH_PROLOGUE "")  # CMake would mark our headers as those of the system, and hide their warnings.
endif()

# The compiler refuses precompiled headers if a macro that they use differs. So all their users get these options.
function(_warren_share_macros target)
  target_compile_options(${target} PRIVATE -pthread)
  target_compile_definitions(${target} PRIVATE FMT_SHARED GTEST_HAS_PTHREAD=1 BOOST_JSON_DYN_LINK BOOST_JSON_NO_LIB
    BOOST_CONTAINER_DYN_LINK BOOST_CONTAINER_NO_LIB $<$<BOOL:${WARREN_PLANTED_BUGS}>:WARREN_PLANTED_BUGS>)
endfunction()

function(_warren_add_precompiled name layer level)
  set(source "${PROJECT_BINARY_DIR}/precompiled.cc")  # CMake precompiles only for a target with a source.
  file(CONFIGURE OUTPUT "${source}" CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL "${source}")
  set_target_properties(${name} PROPERTIES UNITY_BUILD OFF EXPORT_COMPILE_COMMANDS OFF)
  target_compile_options(${name} PRIVATE -${level})
  target_include_directories(${name} SYSTEM PRIVATE "${PROJECT_BINARY_DIR}")
  target_precompile_headers(${name} PRIVATE "${PROJECT_SOURCE_DIR}/tools/cmake/precompiled/${layer}.h")
  _warren_share_macros(${name})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    target_compile_options(${name} PRIVATE "SHELL:-Xclang -fno-pch-timestamp")  # For the compiler cache.
  endif()
  if(layer STREQUAL "admin")
    add_dependencies(${name} proto_generated)
  endif()
endfunction()

# Compiles the sources of `target`, whose optimisation is `level`, with the precompiled headers of its folder.
function(warren_use_precompiled target level is_test)
  if(NOT WARREN_PRECOMPILED)
    return()
  endif()
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY "${PROJECT_SOURCE_DIR}" OUTPUT_VARIABLE folder)
  set(layer packages)
  if(folder MATCHES "^(${WARREN_ADMIN_FOLDERS})")
    set(layer admin)
  elseif(folder MATCHES "^(${WARREN_BROKER_FOLDERS})")
    set(layer broker)
  elseif(folder MATCHES "^(${WARREN_ENGINE_FOLDERS})")
    set(layer engine)
  endif()
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND WARREN_SHORT_BUILD AND NOT (is_test AND level STREQUAL "O0"))
    # Only unoptimised tests need other headers, with GoogleTest. All other targets share those for -O2. clang's
    # validation would refuse them for another optimisation; Ninja keeps them up to date instead.
    set(level O2)
    target_compile_options(${target} PRIVATE "SHELL:-Xclang -fno-validate-pch")
  endif()
  set(name precompiled_${layer}_${level})
  if(NOT TARGET ${name})
    _warren_add_precompiled(${name} ${layer} ${level})
  endif()
  _warren_share_macros(${target})
  target_precompile_headers(${target} REUSE_FROM ${name})
endfunction()
