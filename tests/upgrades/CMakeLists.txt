# The stored data of an old version. The tests with its programs are a slow stage: ./dev check upgrades.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME upgrades.stored
    COMMAND Python3::Interpreter -m tests.upgrades.stored --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(upgrades.stored PROPERTIES TIMEOUT 600 LABELS scenarios)
endif()
