# The authentication backends, each against a real server.
if(WARREN_TOOLS AND NOT WARREN_FUZZ AND TARGET warrend AND TARGET warrenctl)
  foreach(name IN ITEMS http_backend identities ldap_backend ldap_shares oauth_backend)
    add_test(NAME auth.${name}
      COMMAND Python3::Interpreter -m tests.auth.${name} --bin $<TARGET_FILE_DIR:warrend>
      WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_tests_properties(auth.${name} PROPERTIES TIMEOUT 900 LABELS scenarios COST 60 SKIP_RETURN_CODE 77)
  endforeach()
endif()
