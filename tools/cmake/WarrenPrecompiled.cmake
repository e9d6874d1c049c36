# Precompiled headers (docs/decisions/0035). Most of the time to compile a source of the broker would go into the
# variants and containers that our own headers instantiate. So the headers in precompiled/ are compiled once,
# each on top of the one before it.
#
# CMake's target_precompile_headers() cannot chain headers, and passes absolute paths to the compiler. The
# compiler cache would then not find results from another checkout.

option(WARREN_PRECOMPILED "Compile the headers in tools/cmake/precompiled once for all targets (clang only)" OFF)

# The folders that use admin.h, broker.h and engine.h; the first match counts. All others use packages.h.
set(WARREN_ADMIN_FOLDERS "operations|management|server$|server/(admin|cluster|monitoring|node)")
set(WARREN_BROKER_FOLDERS "broker|auth|cli/backup|cluster|protocols|links|federation|shovel|server|bench$|chaos/(broker|links|partitions|standby|streams)|tests/fuzz")
set(WARREN_ENGINE_FOLDERS "raft|queue|replication|standby|chaos/(cluster|crash|cuts|nodes|processes|queue_model|sim)|tests/scenario_runner")

# Adds the targets precompiled_LAYER_LEVEL. Those without optimisation also contain GoogleTest.
function(_warren_add_precompiled level)
  get_directory_property(options COMPILE_OPTIONS)
  string(TOUPPER "CMAKE_CXX_FLAGS_${CMAKE_BUILD_TYPE}" flags)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${${flags}}")
  if(WARREN_PLANTED_BUGS)
    list(APPEND options -DWARREN_PLANTED_BUGS)  # The compiler does not report a macro that is missing here.
  endif()
  set(previous "")
  foreach(layer IN ITEMS packages engine broker admin)
    set(name precompiled_${layer}_${level})
    list(TRANSFORM previous PREPEND "-include-pch;" OUTPUT_VARIABLE include_previous)
    add_custom_command(
      OUTPUT ${name}.pch
      COMMAND "${PROJECT_SOURCE_DIR}/tools/cmake/precompile.sh" ${name}.pch "${PROJECT_SOURCE_DIR}"
        ${CMAKE_CXX_COMPILER} -pthread ${flags} ${options} -${level} -std=c++${CMAKE_CXX_STANDARD}
        "-I${PROJECT_SOURCE_DIR}" -isystem "${PROJECT_BINARY_DIR}" -DFMT_SHARED -DBOOST_JSON_DYN_LINK -DGTEST_HAS_PTHREAD=1
        -fpch-instantiate-templates -Xclang -fno-pch-timestamp ${include_previous}
        -x c++-header "${PROJECT_SOURCE_DIR}/tools/cmake/precompiled/${layer}.h"
      DEPENDS ${previous} "${PROJECT_SOURCE_DIR}/tools/cmake/precompile.sh"
      DEPFILE ${name}.pch.d
      COMMENT "Precompiling ${layer}.h with -${level}"
      VERBATIM)
    add_custom_target(${name} DEPENDS ${name}.pch)
    set(previous ${name}.pch)
  endforeach()
  add_dependencies(precompiled_admin_${level} proto_generated)
endfunction()

if(WARREN_PRECOMPILED)
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    message(FATAL_ERROR "WARREN_PRECOMPILED needs clang. With g++, use the preset gcc.")
  endif()
  _warren_add_precompiled(O0)
  _warren_add_precompiled(O1)
endif()

# Compiles the sources of `target` with the precompiled headers of its folder, if the build has them. They come in
# the variants O0 and O1; O2 selects O1.
function(warren_use_precompiled target variant)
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
  string(REPLACE O2 O1 name precompiled_${layer}_${variant})
  add_dependencies(${target} ${name})
  target_compile_options(${target} PRIVATE -pthread "SHELL:-include-pch ${name}.pch")
  if(WARREN_SHORT_BUILD)
    # clang would refuse the headers because of -O0 or -fignore-exceptions, which change only the generation of code.
    # Ninja keeps them up to date.
    target_compile_options(${target} PRIVATE "SHELL:-Xclang -fno-validate-pch")
  endif()
endfunction()
