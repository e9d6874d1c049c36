# Functions that declare libraries, tests, programs and fuzz targets. SOURCES are relative to the folder's
# CMakeLists.txt; DEPS are the targets to link. The sources of tests are recorded, so that
# WarrenSourceCensus.cmake can find a test that no target builds.
include(GoogleTest)
include(WarrenOptimisation)

add_custom_target(tested_programs)  # All programs except the benchmarks, for ./dev test.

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

# warren_library(NAME raft [OPTIMISED] [COLD] SOURCES log.cc node.cc DEPS warren::base absl::status
#                [APART log.cc] [UNOPTIMISED pattern...] [EXCEPT pattern...])
#
# Declares the target warren_raft with the alias warren::raft. Without SOURCES, it has only headers.
#   APART        sources to compile separately, because they define the same local names as others. The other
#                functions have this argument, too.
#   OPTIMISED    uses -O1 in builds that otherwise use -O0: tests call this library millions of times.
#   COLD         uses -O1 in releases: no message passes through this library.
#   UNOPTIMISED  regular expressions for the sources that use -O0 in a short build (WarrenOptimisation.cmake), unless
#                they match one after EXCEPT. Only for code that runs once per command or start, and for tests.
function(warren_library)
  cmake_parse_arguments(PARSE_ARGV 0 arg "OPTIMISED;COLD" "NAME" "SOURCES;DEPS;APART;UNOPTIMISED;EXCEPT")
  _warren_check_arguments(warren_library)
  _warren_compile_apart()
  if(NOT arg_SOURCES)
    add_library(warren_${arg_NAME} INTERFACE)
    target_link_libraries(warren_${arg_NAME} INTERFACE ${arg_DEPS})
    add_library(warren::${arg_NAME} ALIAS warren_${arg_NAME})
    return()
  endif()
  set(level ${WARREN_LEVEL})
  if((arg_OPTIMISED AND level STREQUAL "O0") OR (arg_COLD AND level STREQUAL "O2"))
    set(level O1)
  endif()
  _warren_split_sources(optimised unoptimised)
  if(NOT unoptimised)
    _warren_add_archive(${arg_NAME} ${level} ${optimised})
  elseif(NOT optimised)
    _warren_add_archive(${arg_NAME} O0 ${unoptimised})
  else()
    # Two archives that need each other, so that the linker can read the optimised one first.
    _warren_add_archive(${arg_NAME} ${level} ${optimised})
    _warren_add_archive(${arg_NAME}_unoptimised O0 ${unoptimised})
    target_link_libraries(warren_${arg_NAME} INTERFACE warren::${arg_NAME}_unoptimised)
    target_link_libraries(warren_${arg_NAME}_unoptimised INTERFACE warren::${arg_NAME})
    target_compile_definitions(warren_${arg_NAME}_unoptimised PRIVATE
      $<TARGET_PROPERTY:warren_${arg_NAME},COMPILE_DEFINITIONS>)
  endif()
endfunction()

# warren_test(NAME raft_tests [OPTIMISED] SOURCES log_test.cc DEPS warren::raft [RUNS warren-sim]
#             [TIMEOUT seconds] [COST seconds] [APART log_test.cc])
#
# Declares a GoogleTest binary. ctest runs it in the repository's root, in two ways: each TEST under its own
# name (label `single`), or all in one process under the name of the binary (label `whole`), which takes half
# the time. RUNS lists the programs that the test starts; they are built with it. COST is the duration of a
# long program; ctest starts the longest first. Builds without planted bugs (WarrenPlantedBugs.cmake) have no tests.
function(warren_test)
  cmake_parse_arguments(PARSE_ARGV 0 arg "OPTIMISED" "NAME;TIMEOUT;COST" "SOURCES;DEPS;RUNS;APART")
  _warren_check_arguments(warren_test)
  _warren_compile_apart()
  _warren_register(TEST)
  if(WARREN_FUZZ OR NOT WARREN_PLANTED_BUGS)
    return()
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 120)
  endif()
  _warren_add_executable(${arg_NAME} ${arg_SOURCES})
  target_link_libraries(${arg_NAME} PRIVATE ${arg_DEPS} GTest::gmock GTest::gtest_main)
  _warren_compile_test(${arg_NAME})
  if(arg_RUNS)
    add_dependencies(${arg_NAME} ${arg_RUNS})
  endif()
  gtest_discover_tests(${arg_NAME}
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
    DISCOVERY_TIMEOUT 60
    PROPERTIES TIMEOUT ${arg_TIMEOUT} LABELS single)
  add_test(NAME ${arg_NAME} COMMAND ${arg_NAME} --gtest_brief=1 WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(${arg_NAME} PROPERTIES TIMEOUT 1200 LABELS whole)
  if(arg_COST)
    set_tests_properties(${arg_NAME} PROPERTIES COST ${arg_COST})
  endif()
endfunction()

# warren_program(NAME warren-sim [BENCHMARK] [UNOPTIMISED] SOURCES main.cc DEPS warren::sim [APART main.cc])
#
# Declares an executable, which is built in bin/ of the build folder.
#   BENCHMARK    ./dev test does not build the program. Tests that run it need the label `bench`.
#   UNOPTIMISED  its sources use -O0 in a short build.
function(warren_program)
  cmake_parse_arguments(PARSE_ARGV 0 arg "BENCHMARK;UNOPTIMISED" "NAME" "SOURCES;DEPS;APART")
  _warren_check_arguments(warren_program)
  _warren_compile_apart()
  _warren_add_executable(${arg_NAME} ${arg_SOURCES})
  target_link_libraries(${arg_NAME} PRIVATE ${arg_DEPS})
  set(level ${WARREN_LEVEL})
  if(arg_UNOPTIMISED AND WARREN_SHORT_BUILD)
    set(level O0)
  endif()
  warren_compile_with(${arg_NAME} ${level})
  warren_use_precompiled(${arg_NAME} ${level} FALSE)
endfunction()

# warren_fuzz(NAME fuzz_raft_codec SOURCES raft_codec_fuzz.cc DEPS warren::raft
#             CORPUS tests/fuzz/corpus/raft_codec)
#
# SOURCES must define LLVMFuzzerTestOneInput. With the preset `fuzz`, the target is a libFuzzer binary. Other
# builds have one program for all targets: warren_fuzz_replay(). In both, the test fuzz.NAME replays CORPUS, a
# folder with at least one file, given as a path from the root.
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
  if(WARREN_FUZZ)
    _warren_add_executable(${arg_NAME} ${arg_SOURCES})
    target_link_libraries(${arg_NAME} PRIVATE ${arg_DEPS})
    target_link_options(${arg_NAME} PRIVATE -fsanitize=fuzzer)
    _warren_compile_test(${arg_NAME})
    if(NOT TARGET fuzz_targets)
      add_custom_target(fuzz_targets)  # All fuzz targets, for ./dev fuzz.
    endif()
    add_dependencies(fuzz_targets ${arg_NAME})
    add_test(NAME fuzz.${arg_NAME} COMMAND ${arg_NAME} -runs=0 "${corpus}")
  else()
    set_property(DIRECTORY APPEND PROPERTY WARREN_REPLAYED ${arg_NAME})
    set_property(DIRECTORY APPEND PROPERTY WARREN_REPLAYED_DEPS ${arg_DEPS})
    set_property(DIRECTORY PROPERTY WARREN_REPLAYED_${arg_NAME} ${arg_SOURCES})
    add_test(NAME fuzz.${arg_NAME} COMMAND fuzz_replay ${arg_NAME} "${corpus}")
  endif()
  set_tests_properties(fuzz.${arg_NAME} PROPERTIES
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}" TIMEOUT 120 LABELS fuzz)
endfunction()

# Declares the program fuzz_replay, which contains the fuzz targets declared so far in this folder. The function
# LLVMFuzzerTestOneInput of each target is renamed to the name of the target.
function(warren_fuzz_replay)
  get_directory_property(names WARREN_REPLAYED)
  if(NOT names)
    return()
  endif()
  set(sources "${PROJECT_SOURCE_DIR}/tests/support/fuzz_replay_main.cc" "${CMAKE_CURRENT_BINARY_DIR}/fuzz_targets.cc")
  foreach(name IN LISTS names)
    get_directory_property(files WARREN_REPLAYED_${name})
    string(APPEND definitions "extern \"C\" int ${name}(const uint8_t* data, size_t size);\n")
    string(APPEND rows "{\"${name}\", ${name}}, ")
    if(WARREN_TOGETHER)
      list(TRANSFORM files REPLACE "(.+)" "#include \"${CMAKE_CURRENT_SOURCE_DIR}/\\1\"\n")
      string(APPEND definitions "#define LLVMFuzzerTestOneInput ${name}\n" ${files} "#undef LLVMFuzzerTestOneInput\n")
    else()
      set_source_files_properties(${files} PROPERTIES COMPILE_DEFINITIONS LLVMFuzzerTestOneInput=${name})
      list(APPEND sources ${files})
    endif()
  endforeach()
  configure_file("${PROJECT_SOURCE_DIR}/tests/support/fuzz_targets.cc.in" fuzz_targets.cc @ONLY)
  get_directory_property(deps WARREN_REPLAYED_DEPS)
  list(REMOVE_DUPLICATES deps)
  _warren_add_executable(fuzz_replay ${sources})
  target_link_libraries(fuzz_replay PRIVATE ${deps})
  set_target_properties(fuzz_replay PROPERTIES UNITY_BUILD OFF)
  _warren_compile_test(fuzz_replay)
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

# Declares a static library with the caller's DEPS.
function(_warren_add_archive name level)
  add_library(warren_${name} STATIC ${ARGN})
  add_library(warren::${name} ALIAS warren_${name})
  target_link_libraries(warren_${name} PUBLIC ${arg_DEPS})
  warren_compile_with(warren_${name} ${level})
  warren_use_precompiled(warren_${name} ${level} FALSE)
endfunction()

function(_warren_add_executable name)
  add_executable(${name} ${ARGN})
  set_property(GLOBAL APPEND PROPERTY WARREN_EXECUTABLES ${name})
  if(NOT arg_BENCHMARK)
    add_dependencies(tested_programs ${name})
  endif()
endfunction()

# Divides the caller's SOURCES by its arguments UNOPTIMISED and EXCEPT.
function(_warren_split_sources optimised unoptimised)
  foreach(pattern IN LISTS arg_UNOPTIMISED arg_EXCEPT)
    set(matches ${arg_SOURCES})
    list(FILTER matches INCLUDE REGEX "^${pattern}$")
    if(NOT matches)
      message(FATAL_ERROR "warren_library(${arg_NAME}): no source matches '${pattern}'")
    endif()
  endforeach()
  list(JOIN arg_UNOPTIMISED "|" included)
  list(JOIN arg_EXCEPT "|" excluded)
  set(with "")
  set(without "")
  foreach(source IN LISTS arg_SOURCES)
    if(WARREN_SHORT_BUILD AND source MATCHES "^(${included})$" AND NOT source MATCHES "^(${excluded})$")
      list(APPEND without "${source}")
    else()
      list(APPEND with "${source}")
    endif()
  endforeach()
  set(${optimised} "${with}" PARENT_SCOPE)
  set(${unoptimised} "${without}" PARENT_SCOPE)
endfunction()

# The tested libraries keep their optimisation. The tests themselves compile in a third of the time without it.
function(_warren_compile_test target)
  set(level O0)
  if(arg_OPTIMISED OR WARREN_LEVEL STREQUAL "O1")
    set(level O1)
  endif()
  warren_compile_with(${target} ${level})
  warren_use_precompiled(${target} ${level} TRUE)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND WARREN_GROUP_SIZE GREATER 25)
    set_target_properties(${target} PROPERTIES UNITY_BUILD_BATCH_SIZE 25)  # g++ needs more memory.
  endif()
endfunction()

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
