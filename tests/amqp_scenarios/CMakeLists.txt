# Tests of the scenario language, and all scripts with the warrend of this build.
if(NOT WARREN_FUZZ)
  add_test(NAME scenarios.language
    COMMAND Python3::Interpreter -m tests.amqp_scenarios.language_test
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(scenarios.language PROPERTIES TIMEOUT 60 LABELS scenarios)
  if(TARGET warrend)
    add_test(NAME scenarios_amqp
      COMMAND Python3::Interpreter -m tests.amqp_scenarios --bin $<TARGET_FILE_DIR:warrend>
      WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_tests_properties(scenarios_amqp PROPERTIES TIMEOUT 600 LABELS scenarios)
  endif()
endif()
