# Tests of warrenctl with the warrend of this build.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME warrenctl
    COMMAND Python3::Interpreter -m tests.warrenctl --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(warrenctl PROPERTIES TIMEOUT 1200 COST 400 PROCESSORS 3 LABELS scenarios)
endif()
