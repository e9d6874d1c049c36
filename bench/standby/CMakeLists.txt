if(NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME bench.standby
    COMMAND Python3::Interpreter -m bench.standby.measure --bin $<TARGET_FILE_DIR:warrend> --tiny
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(bench.standby PROPERTIES TIMEOUT 600 LABELS bench)
endif()
