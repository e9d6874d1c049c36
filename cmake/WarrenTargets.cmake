# Functions that declare libraries, tests, programs and fuzz targets. SOURCES are relative to the folder's
# CMakeLists.txt; DEPS are the targets to link. The sources of tests are recorded, so that
# WarrenSourceCensus.cmake can find a test that no target builds.
include(GoogleTest)
include(WarrenPrecompiled)

# warren_add_folders(base raft tests)
#
# Adds the CMakeLists.txt of each folder. Folders are relative to the caller. If a folder has no
# CMakeLists.txt, those of its subfolders are added. A library may depend on one that is added later.
function(warren_add_folders)
  foreach(folder IN LISTS ARGN)
    set(found "${folder}")
    if(NOT EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt")
      file(GLOB children CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}"
           "${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*/CMakeLists.txt")
      list(TRANSFORM children REPLACE "/CMakeLists.txt$" "" OUTPUT_VARIABLE found)
    endif()
    foreach(each IN LISTS found)
      add_subdirectory(${each})
    endforeach()
  endforeach()
endfunction()

# warren_library(NAME raft [OPTIMISED] [COLD] SOURCES log.cc node.cc DEPS warren::base absl::status [APART log.cc])
#
# Declares the target warren_raft with the alias warren::raft. Without SOURCES, it has only headers.
#   APART      sources to compile separately, because they define the same local names as others. The other
#              functions have this argument, too.
#   OPTIMISED  uses -O1 in builds that otherwise use -O0: tests call this library millions of times.
#   COLD       uses -O1 in releases: no message passes through this library.
function(warren_library)
  cmake_parse_arguments(PARSE_ARGV 0 arg "OPTIMISED;COLD" "NAME" "SOURCES;DEPS;APART")
  _warren_check_arguments(warren_library)
  _warren_compile_apart()
  set(target warren_${arg_NAME})
  if(arg_SOURCES)
    add_library(${target} STATIC ${arg_SOURCES})
    target_link_libraries(${target} PUBLIC ${arg_DEPS})
    if((arg_OPTIMISED AND WARREN_LEVEL STREQUAL "O0") OR (arg_COLD AND WARREN_LEVEL STREQUAL "O2"))
      warren_compile_with(${target} O1)
    else()
      warren_compile_with(${target} ${WARREN_LEVEL})
    endif()
  else()
    add_library(${target} INTERFACE)
    target_link_libraries(${target} INTERFACE ${arg_DEPS})
  endif()
  add_library(warren::${arg_NAME} ALIAS ${target})
  set_property(GLOBAL APPEND PROPERTY WARREN_LIBRARIES ${target})
endfunction()

# warren_test(NAME raft_tests [OPTIMISED] SOURCES log_test.cc DEPS warren::raft [RUNS warren-sim] [TIMEOUT seconds]
#             [APART log_test.cc])
#
# Declares a GoogleTest binary. ctest runs it in the repository's root, in two ways: each TEST under its own
# name (label `single`), or all in one process under the name of the binary (label `whole`), which takes half
# the time. RUNS lists the programs that the test starts; they are built with it. Builds without planted bugs
# (WarrenPlantedBugs.cmake) have no tests.
function(warren_test)
  cmake_parse_arguments(PARSE_ARGV 0 arg "OPTIMISED" "NAME;TIMEOUT" "SOURCES;DEPS;RUNS;APART")
  _warren_check_arguments(warren_test)
  _warren_compile_apart()
  _warren_register(TEST)
  if(WARREN_FUZZ OR NOT WARREN_PLANTED_BUGS)
    return()
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 120)
  endif()
  add_executable(${arg_NAME} ${arg_SOURCES})
  target_link_libraries(${arg_NAME} PRIVATE ${arg_DEPS} GTest::gmock GTest::gtest_main)
  set_target_properties(${arg_NAME} PROPERTIES UNITY_BUILD_BATCH_SIZE 8)  # Larger groups have more conflicts of names.
  _warren_compile_test()
  set_property(GLOBAL APPEND PROPERTY WARREN_TESTS ${arg_NAME})
  if(arg_RUNS)
    add_dependencies(${arg_NAME} ${arg_RUNS})
  endif()
  gtest_discover_tests(${arg_NAME}
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
    DISCOVERY_TIMEOUT 60
    PROPERTIES TIMEOUT ${arg_TIMEOUT} LABELS single)
  add_test(NAME ${arg_NAME} COMMAND ${arg_NAME} --gtest_brief=1 WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(${arg_NAME} PROPERTIES TIMEOUT 600 LABELS whole)
endfunction()

# warren_program(NAME warren-sim SOURCES main.cc DEPS warren::sim [APART main.cc])
#
# Declares an executable, which is built in bin/ of the build folder.
function(warren_program)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "NAME" "SOURCES;DEPS;APART")
  _warren_check_arguments(warren_program)
  _warren_compile_apart()
  add_executable(${arg_NAME} ${arg_SOURCES})
  target_link_libraries(${arg_NAME} PRIVATE ${arg_DEPS})
  warren_compile_with(${arg_NAME} ${WARREN_LEVEL})
endfunction()

# warren_fuzz(NAME fuzz_raft_codec SOURCES raft_codec_fuzz.cc DEPS warren::raft
#             CORPUS tests/fuzz/corpus/raft_codec)
#
# SOURCES must define LLVMFuzzerTestOneInput. With the preset `fuzz`, the target is a libFuzzer binary. Other
# builds link it with a main() that replays files. In both, the test fuzz.NAME replays CORPUS, a folder with
# at least one file, given as a path from the root.
function(warren_fuzz)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "NAME;CORPUS" "SOURCES;DEPS")
  _warren_check_arguments(warren_fuzz)
  _warren_register(FUZZ)
  if(NOT WARREN_PLANTED_BUGS)
    return()
  endif()
  set(corpus "${PROJECT_SOURCE_DIR}/${arg_CORPUS}")
  file(GLOB inputs CONFIGURE_DEPENDS "${corpus}/*")
  if(NOT arg_CORPUS OR NOT inputs)
    message(FATAL_ERROR "warren_fuzz(${arg_NAME}): CORPUS '${arg_CORPUS}' contains no file. "
                        "Add at least one input; otherwise the test fuzz.${arg_NAME} would test nothing.")
  endif()
  set_property(GLOBAL APPEND_STRING PROPERTY WARREN_FUZZ_TARGETS "${arg_NAME} ${arg_CORPUS}\n")
  add_executable(${arg_NAME} ${arg_SOURCES})
  target_link_libraries(${arg_NAME} PRIVATE ${arg_DEPS})
  _warren_compile_test()
  if(NOT TARGET fuzz_targets)
    add_custom_target(fuzz_targets)  # All fuzz targets, for ./dev fuzz.
  endif()
  add_dependencies(fuzz_targets ${arg_NAME})
  if(WARREN_FUZZ)
    target_link_options(${arg_NAME} PRIVATE -fsanitize=fuzzer)
    add_test(NAME fuzz.${arg_NAME} COMMAND ${arg_NAME} -runs=0 "${corpus}")
  else()
    target_sources(${arg_NAME} PRIVATE "${PROJECT_SOURCE_DIR}/tests/support/fuzz_replay_main.cc")
    add_test(NAME fuzz.${arg_NAME} COMMAND ${arg_NAME} "${corpus}")
  endif()
  set_tests_properties(fuzz.${arg_NAME} PROPERTIES
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}" TIMEOUT 120 LABELS fuzz)
endfunction()

# Call it when all targets are declared. Of several copies of an inline function or a template, the linker takes the
# first one. If that were the copy of an unoptimised test, the libraries would use it too, and be four times as slow.
function(warren_link_libraries_before_tests)
  get_property(tests GLOBAL PROPERTY WARREN_TESTS)
  foreach(test IN LISTS tests)
    get_target_property(links ${test} LINK_LIBRARIES)
    string(REGEX MATCHALL "warren::[a-z0-9_]+" ours "${links}")
    list(TRANSFORM ours REPLACE "^warren::" "")
    _warren_closure(names ${ours})
    list(FILTER names EXCLUDE REGEX "_proto$")
    foreach(name IN LISTS names)
      get_target_property(type warren_${name} TYPE)
      if(type STREQUAL "STATIC_LIBRARY")
        target_link_options(${test} PRIVATE "-Wl,--whole-archive,$<TARGET_FILE:warren_${name}>,--no-whole-archive")
      endif()
    endforeach()
  endforeach()
endfunction()

# Sets `result` to the given libraries and all libraries of this project that they link.
function(_warren_closure result)
  set(found "")
  set(waiting ${ARGN})
  while(waiting)
    list(POP_FRONT waiting name)
    if(NOT name IN_LIST found)
      list(APPEND found ${name})
      get_target_property(links warren_${name} INTERFACE_LINK_LIBRARIES)
      string(REGEX MATCHALL "warren::[a-z0-9_]+" ours "${links}")
      list(TRANSFORM ours REPLACE "^warren::" "")
      list(APPEND waiting ${ours})
    endif()
  endwhile()
  set(${result} "${found}" PARENT_SCOPE)
endfunction()

# Reports missing and unknown arguments of the caller, such as a misspelt keyword.
macro(_warren_check_arguments function)
  if(NOT arg_NAME OR arg_UNPARSED_ARGUMENTS OR arg_KEYWORDS_MISSING_VALUES)
    message(FATAL_ERROR "${function}(${arg_NAME}): NAME is missing, or these arguments are invalid: "
                        "${arg_UNPARSED_ARGUMENTS} ${arg_KEYWORDS_MISSING_VALUES}")
  endif()
endmacro()

# The tested libraries keep their optimisation. The tests themselves compile in a third of the time without it.
macro(_warren_compile_test)
  if(arg_OPTIMISED OR WARREN_LEVEL STREQUAL "O1")
    warren_compile_with(${arg_NAME} O1)
  else()
    warren_compile_with(${arg_NAME} O0)
  endif()
endmacro()

# Excludes the sources in the caller's APART argument from unity builds.
macro(_warren_compile_apart)
  if(arg_APART)
    set_source_files_properties(${arg_APART} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  endif()
endmacro()

# Records that the caller's SOURCES are built as `kind` (TEST or FUZZ), for WarrenSourceCensus.cmake.
macro(_warren_register kind)
  foreach(source IN LISTS arg_SOURCES)
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}" NORMALIZE)
    set_property(GLOBAL APPEND PROPERTY WARREN_${kind}_SOURCES "${source}")
  endforeach()
endmacro()
