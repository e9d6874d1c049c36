# Tests of nodes without enough file descriptors, disk space or memory.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME limits
    COMMAND Python3::Interpreter -m tests.limits --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(limits PROPERTIES TIMEOUT 600 COST 150 LABELS scenarios)
endif()
