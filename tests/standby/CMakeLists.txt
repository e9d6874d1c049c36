if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME standby
    COMMAND Python3::Interpreter -m tests.standby --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(standby PROPERTIES TIMEOUT 1200 COST 200 PROCESSORS 3 LABELS scenarios)
endif()
