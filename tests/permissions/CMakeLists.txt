# Tests of all operations with all permissions, with the warrend of this build.
if(NOT WARREN_FUZZ AND TARGET warrend)
  add_test(NAME permission_matrix
    COMMAND Python3::Interpreter -m tests.permissions --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(permission_matrix PROPERTIES TIMEOUT 600 LABELS scenarios)
endif()

# Released programs do not contain the test backend.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME permission_matrix_late_backend
    COMMAND Python3::Interpreter -m tests.permissions --late-backend --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME silent_backend
    COMMAND Python3::Interpreter -m tests.permissions.silent_backend --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(permission_matrix_late_backend silent_backend
    PROPERTIES TIMEOUT 600 LABELS scenarios)
endif()
