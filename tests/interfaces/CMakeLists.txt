# Compares the answers of warrenctl, the HTTP API and the metrics.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME interfaces
    COMMAND Python3::Interpreter -m tests.interfaces --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(interfaces PROPERTIES TIMEOUT 900 LABELS scenarios COST 100)
endif()
