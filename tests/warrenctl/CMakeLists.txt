# Tests of warrenctl with the warrend of this build.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME warrenctl
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/run.py"
            --server "$<TARGET_FILE:warrend>" --binary "$<TARGET_FILE:warrenctl>")
  set_tests_properties(warrenctl PROPERTIES TIMEOUT 900 LABELS scenarios)
endif()
