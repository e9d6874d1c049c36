if(NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  # Libraries for LD_PRELOAD, which give a process a faulty clock or disk.
  set(names wall-clock disk-faults)
  set(sources wall_clock.cc disk_faults.cc)
  foreach(name source IN ZIP_LISTS names sources)
    add_library(warren-${name} MODULE ${source})
    set_target_properties(warren-${name} PROPERTIES
      PREFIX "" LIBRARY_OUTPUT_DIRECTORY "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
    # They are loaded before the runtime of a sanitizer.
    target_compile_options(warren-${name} PRIVATE -fno-sanitize=all)
    target_link_options(warren-${name} PRIVATE -fno-sanitize=all)
    add_dependencies(warrenctl warren-${name})  # So that `./dev chaos` has them.
  endforeach()
endif()

if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  add_test(NAME chaos.engine
    COMMAND Python3::Interpreter -m chaos.hosts.engine_test
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(chaos.engine PROPERTIES
    ENVIRONMENT "CHAOS_DISK_LIBRARY=$<TARGET_FILE:warren-disk-faults>")
  add_test(NAME chaos.balance
    COMMAND Python3::Interpreter -m chaos.hosts.balance_test
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME chaos.monitor
    COMMAND Python3::Interpreter -m chaos.hosts.monitor_test
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME chaos.conditions
    COMMAND Python3::Interpreter -m chaos.hosts.conditions_test
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME chaos.everything
    COMMAND Python3::Interpreter -m chaos.hosts.everything_test $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME chaos.size
    COMMAND Python3::Interpreter -m chaos.hosts.size_test
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME chaos.streams
    COMMAND Python3::Interpreter -m chaos.hosts.streams_test
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME chaos.witness
    COMMAND Python3::Interpreter -m chaos.hosts.witness_test --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  add_test(NAME chaos.hosts
    COMMAND Python3::Interpreter -m chaos.hosts.installed_test --bin $<TARGET_FILE_DIR:warrend>
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  # It measures how fast nodes answer, so at most one other test runs beside it.
  set_tests_properties(chaos.hosts PROPERTIES TIMEOUT 600 PROCESSORS 3)
endif()
