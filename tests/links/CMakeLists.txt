# Links between nodes of this build. `.ci/run --slow` also runs the tests with RabbitMQ.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  set(programs --server "$<TARGET_FILE:warrend>" --binary "$<TARGET_FILE:warrenctl>")
  add_test(NAME federation
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/federation.py" ${programs}
            PairTest VhostTest RingTest NodesTest)
  add_test(NAME shovels
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/shovels.py" ${programs}
            PairTest WebServerTest ManagementTest)
  add_test(NAME migration
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/migration.py" ${programs} WarrenTest)
  set_tests_properties(federation shovels migration PROPERTIES TIMEOUT 240 LABELS scenarios)
endif()
