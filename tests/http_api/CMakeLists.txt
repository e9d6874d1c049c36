# Tests of the management HTTP API with the warrend of this build.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend)
  add_test(NAME http_api
    COMMAND Python3::Interpreter -m tests.http_api --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(http_api PROPERTIES TIMEOUT 600 LABELS scenarios)
endif()
