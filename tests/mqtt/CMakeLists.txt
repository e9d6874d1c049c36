# MQTT with real nodes.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME mqtt
    COMMAND Python3::Interpreter -m tests.mqtt --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(mqtt PROPERTIES TIMEOUT 900 LABELS scenarios COST 100)
endif()
