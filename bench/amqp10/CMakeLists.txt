if(NOT WARREN_FUZZ AND TARGET warrend)
  add_test(NAME bench.amqp10
    COMMAND Python3::Interpreter -m bench.amqp10.compare --bin $<TARGET_FILE_DIR:warrend> --tiny
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(bench.amqp10 PROPERTIES TIMEOUT 600 LABELS bench)
endif()
