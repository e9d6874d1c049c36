# Checks that no file is left out of the build. A test that no target builds is a configuration error.
# Each header is compiled alone, even if no library lists it.

# Sets `result` to all files in the repository that match `pattern`, such as *_test.cc.
function(_warren_find result pattern)
  set(found "")
  file(GLOB folders LIST_DIRECTORIES true "${PROJECT_SOURCE_DIR}/*")
  foreach(folder IN LISTS folders)
    cmake_path(GET folder FILENAME name)
    if(IS_DIRECTORY "${folder}" AND NOT name MATCHES "^(build|cmake-build.*|docs)$")
      file(GLOB_RECURSE files CONFIGURE_DEPENDS "${folder}/${pattern}")
      list(APPEND found ${files})
    endif()
  endforeach()
  set(${result} "${found}" PARENT_SCOPE)
endfunction()

# Fails if a *_test.cc is in no warren_test(), or a *_fuzz.cc in no warren_fuzz().
function(warren_check_census)
  set(orphans "")
  foreach(kind IN ITEMS TEST FUZZ)
    string(TOLOWER "${kind}" suffix)
    _warren_find(present "*_${suffix}.cc")
    get_property(built GLOBAL PROPERTY WARREN_${kind}_SOURCES)
    foreach(file IN LISTS present)
      if(NOT file IN_LIST built)
        cmake_path(RELATIVE_PATH file BASE_DIRECTORY "${PROJECT_SOURCE_DIR}")
        string(APPEND orphans "\n  ${file} (add it to a warren_${suffix}() in the CMakeLists.txt of its folder)")
      endif()
    endforeach()
  endforeach()
  if(orphans AND WARREN_UNBUILT_TESTS STREQUAL "warn")
    message(WARNING "No target builds these tests:${orphans}")
  elseif(orphans)
    message(FATAL_ERROR "No target builds these tests:${orphans}\nWhile you write them, "
                        "use cmake -DWARREN_UNBUILT_TESTS=warn")
  endif()
endfunction()

# Adds the target headers_alone, which checks that each header compiles without other headers before it.
# If a source includes a header first, the build itself has shown this, so build everything before. The
# target compiles the other headers. It is not part of the default build; ./dev check builds it.
function(warren_check_headers_alone)
  add_custom_target(headers_alone
    COMMAND Python3::Interpreter tools/lint/headers_alone.py --build "${CMAKE_BINARY_DIR}"
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
    USES_TERMINAL VERBATIM)
endfunction()
