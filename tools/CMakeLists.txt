# The tests of the tools, so that ctest and CI run them with everything else.
if(NOT WARREN_FUZZ)
  add_test(NAME lint.rules
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/lint/lint_test.py")
  add_test(NAME lint.tidy
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/lint/tidy_test.py")
  add_test(NAME lint.headers
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/lint/headers_alone_test.py")
  add_test(NAME dev.door COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/dev/dev_test.sh")
  add_test(NAME dev.check COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/dev/check_test.sh")
  add_test(NAME cmake.census
    COMMAND "${PROJECT_SOURCE_DIR}/tools/cmake/census_test.sh" "${PROJECT_SOURCE_DIR}" "${CMAKE_COMMAND}")
  set_tests_properties(lint.rules lint.tidy lint.headers dev.door dev.check cmake.census PROPERTIES TIMEOUT 120 LABELS tools)
endif()
