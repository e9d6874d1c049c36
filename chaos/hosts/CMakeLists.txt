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

  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME chaos.engine
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/engine_test.py")
  set_tests_properties(chaos.engine PROPERTIES
    ENVIRONMENT "CHAOS_DISK_LIBRARY=$<TARGET_FILE:warren-disk-faults>")
  add_test(NAME chaos.monitor
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/monitor_test.py")
  add_test(NAME chaos.conditions
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/conditions_test.py")
  add_test(NAME chaos.hosts
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/run.py"
            run --bin $<TARGET_FILE_DIR:warrend> pause_minority_on_blocked fenced_before_the_others_act
            a_lost_member_is_replaced a_node_that_lost_its_data_comes_back
            a_classic_queue_is_down_with_its_node provisional_definitions_are_healed
            a_majority_is_lost_for_good the_last_node_starts_alone
            a_wall_clock_is_set_back wall_clocks_jump a_message_that_is_hard_to_route)
  set_tests_properties(chaos.hosts PROPERTIES TIMEOUT 240)
endif()
