# Planted bugs (base/planted_bug.h) are known mistakes that show whether the tests find them. Builds for
# developers and CI contain them. Released programs do not, so their builds have no tests.

option(WARREN_PLANTED_BUGS "Include the planted bugs, and build the tests and tools that need them" OFF)

# warren_check_planted_bugs(raft queue)
#
# Adds the target planted_bugs. It builds these libraries, and fails unless they contain planted bugs
# exactly if WARREN_PLANTED_BUGS is on. The test cmake.planted_bugs checks the same without building them.
function(warren_check_planted_bugs)
  set(targets ${ARGN})
  list(TRANSFORM targets PREPEND warren_)
  list(TRANSFORM targets REPLACE "(.+)" "$<TARGET_FILE:\\1>" OUTPUT_VARIABLE files)
  set(expected none)
  if(WARREN_PLANTED_BUGS)
    set(expected some)
  endif()
  set(command "${PROJECT_SOURCE_DIR}/tools/cmake/planted_bugs.sh" ${expected} ${files})
  add_custom_target(planted_bugs COMMAND ${command} DEPENDS ${targets} VERBATIM)
  add_test(NAME cmake.planted_bugs COMMAND ${command})
endfunction()
