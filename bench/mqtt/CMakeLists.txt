if(NOT WARREN_FUZZ AND TARGET warrend)
  add_test(NAME bench.mqtt
    COMMAND Python3::Interpreter -m bench.mqtt.compare --bin $<TARGET_FILE_DIR:warrend> --tiny
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(bench.mqtt PROPERTIES TIMEOUT 600 LABELS bench)
endif()
