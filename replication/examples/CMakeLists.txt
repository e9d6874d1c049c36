# Each example is a separate project. This build does not compile it: its test installs this build, and
# then builds a copy of the example with the installed files.
add_test(NAME examples.linearizability COMMAND Python3::Interpreter -m replication.examples.tests.linearizability_test
  WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")

if(WARREN_FUZZ OR WARREN_SANITIZE)
  message(STATUS "The tests of the installed package are skipped: they need a build without sanitizers")
  return()
endif()

get_directory_property(link_options LINK_OPTIONS)
string(JOIN " " link_options ${link_options})
set(package --build "${CMAKE_BINARY_DIR}" --cmake "${CMAKE_COMMAND}" --compiler "${CMAKE_CXX_COMPILER}"
  -D "CMAKE_CXX_FLAGS=${CMAKE_CXX_FLAGS} -Wall -Wextra -Wshadow -Wconversion -Werror" -D "CMAKE_EXE_LINKER_FLAGS=${link_options}")
add_test(NAME examples.embed COMMAND Python3::Interpreter -m replication.examples.tests.embed ${package})
add_test(NAME examples.key_value COMMAND Python3::Interpreter -m replication.examples.tests.key_value ${package})
add_test(NAME examples.headers COMMAND Python3::Interpreter -m replication.examples.tests.headers ${package})
set_tests_properties(examples.embed examples.key_value examples.headers
  PROPERTIES TIMEOUT 1200 WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
set_tests_properties(examples.embed examples.key_value PROPERTIES COST 70)
