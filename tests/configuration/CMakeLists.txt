# Keys of rabbitmq.conf that change what clients see, against a real warrend.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  foreach(name IN ITEMS clients revocation start)
    add_test(NAME configuration.${name}
      COMMAND Python3::Interpreter -m tests.configuration.${name} --bin $<TARGET_FILE_DIR:warrend>
      WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_tests_properties(configuration.${name} PROPERTIES TIMEOUT 900 LABELS scenarios SKIP_RETURN_CODE 77)
  endforeach()
endif()
