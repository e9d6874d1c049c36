if(NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME bench.links
    COMMAND Python3::Interpreter -m bench.links.measure --bin $<TARGET_FILE_DIR:warrend> --rounds 1 --tiny
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(bench.links PROPERTIES TIMEOUT 600 LABELS bench)
endif()
