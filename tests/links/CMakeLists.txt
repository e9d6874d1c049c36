# Links between nodes of this build. `.ci/run --slow` also runs the tests with RabbitMQ.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME federation
    COMMAND Python3::Interpreter -m tests.links.federation --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME colliding_names
    COMMAND Python3::Interpreter -m tests.links.colliding_names --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(colliding_names PROPERTIES TIMEOUT 600 LABELS scenarios)
  add_test(NAME shovels
    COMMAND Python3::Interpreter -m tests.links.shovels --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME amqp10_links
    COMMAND Python3::Interpreter -m tests.links.amqp10 --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME successors
    COMMAND Python3::Interpreter -m tests.links.successors --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME lost_time
    COMMAND Python3::Interpreter -m tests.links.lost_time --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME migration
    COMMAND Python3::Interpreter -m tests.links.migration --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME moves
    COMMAND Python3::Interpreter -m tests.links.moves --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(moves PROPERTIES TIMEOUT 600 LABELS scenarios)
  add_test(NAME vanishing_queues
    COMMAND Python3::Interpreter -m tests.links.vanishing_queues --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(vanishing_queues PROPERTIES TIMEOUT 600 LABELS scenarios)
  add_test(NAME moved_streams
    COMMAND Python3::Interpreter -m tests.links.moved_streams --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(moved_streams PROPERTIES TIMEOUT 600 LABELS scenarios)
  set_tests_properties(federation shovels amqp10_links successors lost_time migration PROPERTIES TIMEOUT 600 LABELS scenarios)
  add_test(NAME moved_subscribers
    COMMAND Python3::Interpreter -m tests.links.moved_subscribers --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME moved_consumers
    COMMAND Python3::Interpreter -m tests.links.moved_consumers --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME changed_definitions
    COMMAND Python3::Interpreter -m tests.links.changed_definitions --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(moved_subscribers moved_consumers changed_definitions PROPERTIES TIMEOUT 600 LABELS scenarios)
  add_test(NAME migration_control
    COMMAND Python3::Interpreter -m tests.links.migration_control --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(migration_control PROPERTIES TIMEOUT 600 LABELS scenarios)
endif()
