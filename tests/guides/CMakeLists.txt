# Debian installs pika for its own Python; PATH may contain another one.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME guides
    COMMAND /usr/bin/python3 -m tests.guides --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(guides PROPERTIES TIMEOUT 600 LABELS scenarios)
endif()
