if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend)
  add_test(NAME differential
    COMMAND Python3::Interpreter -m tests.differential.replay --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(differential PROPERTIES TIMEOUT 1200 LABELS scenarios)
endif()
