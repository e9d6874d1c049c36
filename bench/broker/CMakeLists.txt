# The comparison is a Python program. Its parts are tested without a broker, and the whole program
# with one, using --tiny.
if(NOT WARREN_FUZZ)
  add_test(NAME bench.compare
    COMMAND Python3::Interpreter -m bench.broker.compare_test
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(bench.compare PROPERTIES TIMEOUT 60 LABELS tools)
  if(TARGET warrend)
    add_test(NAME bench.broker
      COMMAND Python3::Interpreter -m bench.broker.compare --bin $<TARGET_FILE_DIR:warrend> --tiny
      WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_tests_properties(bench.broker PROPERTIES TIMEOUT 600 LABELS bench)
  endif()
endif()
