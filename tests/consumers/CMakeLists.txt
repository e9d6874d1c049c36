if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME consumers
    COMMAND Python3::Interpreter -m tests.consumers --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(consumers PROPERTIES TIMEOUT 600 LABELS scenarios)
endif()
