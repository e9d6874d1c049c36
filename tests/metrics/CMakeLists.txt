# Prometheus with the warrend of this build.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend)
  add_test(NAME dashboards
    COMMAND Python3::Interpreter -m tests.metrics --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(dashboards PROPERTIES TIMEOUT 600 LABELS scenarios SKIP_RETURN_CODE 77)
endif()
