# How much each target is optimised, and the order of linking that keeps unoptimised code away from optimised callers
# (docs/decisions/0060).
include(WarrenPrecompiled)

option(WARREN_SHORT_BUILD "Compile rarely used code with -O0" OFF)

# The optimisation of most libraries: O0, O1 or O2. WarrenTargets.cmake has the exceptions.
string(TOUPPER "CMAKE_CXX_FLAGS_${CMAKE_BUILD_TYPE}" flags)
set(WARREN_LEVEL O2)
if(${flags} MATCHES "-(O[01])")
  set(WARREN_LEVEL ${CMAKE_MATCH_1})
endif()

# Compiles the sources of `target` with the optimisation `level`: O0, O1 or O2.
function(warren_compile_with target level)
  target_compile_options(${target} PRIVATE -${level})
  set_target_properties(${target} PROPERTIES WARREN_LEVEL ${level})
endfunction()

# Call it when all targets are declared. Of several copies of an inline function or a template, the linker takes the
# first one. If that were an unoptimised copy, optimised callers would use it too, and be four times as slow. So each
# program starts with all objects of its libraries with -O2, then with -O1. Unoptimised libraries export nothing,
# because shared libraries such as libstdc++ would prefer an exported copy to their own.
function(warren_link_optimised_first)
  get_property(programs GLOBAL PROPERTY WARREN_EXECUTABLES)
  foreach(program IN LISTS programs)
    _warren_archives_of(${program} archives O2 O1)
    foreach(archive IN LISTS archives)
      target_link_options(${program} PRIVATE "-Wl,--whole-archive,${archive},--no-whole-archive")
    endforeach()
    if(WARREN_LEVEL STREQUAL "O2")
      _warren_archives_of(${program} archives O0)
      list(TRANSFORM archives REPLACE "TARGET_FILE" "TARGET_FILE_NAME")
      list(TRANSFORM archives PREPEND "-Wl,--exclude-libs,")
      target_link_options(${program} PRIVATE ${archives})
    endif()
  endforeach()
endfunction()

# Adds the tests cmake.link_order.PROGRAM, which look at the result of warren_link_optimised_first().
function(warren_check_link_order)
  foreach(program IN LISTS ARGN)
    _warren_archives_of(${program} archives O2 O1)
    add_test(NAME cmake.link_order.${program}
      COMMAND Python3::Interpreter "${PROJECT_SOURCE_DIR}/tools/cmake/link_order.py" $<TARGET_FILE:${program}>
        $<TARGET_OBJECTS:${program}> ${archives}
      COMMAND_EXPAND_LISTS)
  endforeach()
endfunction()

# Sets `result` to the files of the program's libraries that have one of the given levels, in the order of the levels.
function(_warren_archives_of program result)
  get_target_property(links ${program} LINK_LIBRARIES)
  string(REGEX MATCHALL "warren::[a-z0-9_]+" ours "${links}")
  list(TRANSFORM ours REPLACE "^warren::" "")
  _warren_closure(names ${ours})
  set(archives "")
  foreach(wanted IN LISTS ARGN)
    foreach(name IN LISTS names)
      get_target_property(level warren_${name} WARREN_LEVEL)
      if(level STREQUAL wanted)
        list(APPEND archives "$<TARGET_FILE:warren_${name}>")
      endif()
    endforeach()
  endforeach()
  set(${result} "${archives}" PARENT_SCOPE)
endfunction()
