if(NOT WARREN_FUZZ AND TARGET warrend)
  add_test(NAME harness
    COMMAND Python3::Interpreter -m tests.harness.harness_test --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(harness PROPERTIES TIMEOUT 240 LABELS scenarios)
endif()
