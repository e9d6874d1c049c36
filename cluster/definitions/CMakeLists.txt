warren_library(
  NAME definitions
  COLD
  SOURCES
    export.cc
    import.cc
    import_access.cc
    import_settings.cc
    import_topology.cc
    object_reader.cc
    paused_links.cc
    table_json.cc
  DEPS
    warren::access warren::amqp warren::base warren::catalog warren::parameters absl::status absl::statusor
    absl::strings Boost::json)

warren_test(
  NAME definitions_tests
  SOURCES
    export_test.cc
    import_test.cc
    table_json_test.cc
  DEPS warren::catalog_testing warren::definitions warren::test_support)
