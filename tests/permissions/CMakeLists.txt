# Tests of all operations with all permissions, with the warrend of this build.
if(NOT WARREN_FUZZ AND TARGET warrend)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME permission_matrix
    COMMAND Python3::Interpreter -m tests.permissions --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(permission_matrix PROPERTIES TIMEOUT 600 LABELS scenarios)
endif()
