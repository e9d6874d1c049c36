# Discovery by real registries, the change of the cluster's secret, and encrypted settings.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME discovery
    COMMAND Python3::Interpreter -m tests.discovery --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(discovery PROPERTIES TIMEOUT 900 LABELS scenarios COST 60)
endif()
