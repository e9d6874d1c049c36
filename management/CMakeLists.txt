# The node serves this program for download.
set(rabbitmqadmin "${PROJECT_SOURCE_DIR}/cli/rabbitmqadmin/rabbitmqadmin")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${rabbitmqadmin}")
file(READ "${rabbitmqadmin}" WARREN_RABBITMQADMIN)
configure_file(rabbitmqadmin.cc.in rabbitmqadmin.cc @ONLY)

warren_library(
  NAME management
  COLD
  SOURCES
    api.cc
    document.cc
    example.cc
    http/body.cc
    http/browsers.cc
    http/columns.cc
    http/gzip_stream.cc
    http/path_prefix_handler.cc
    http/reply.cc
    static_files.cc
    http/url.cc
    list.cc
    live_updates.cc
    login.cc
    request.cc
    request_audit.cc
    request_pools.cc
    route.cc
    json/binding_hash.cc
    routes/balance.cc
    routes/bindings.cc
    routes/connections.cc
    routes/dead_letters.cc
    routes/definitions.cc
    routes/events.cc
    json/exchange_types.cc
    routes/exchanges.cc
    routes/features.cc
    routes/federation_links.cc
    routes/findings.cc
    routes/health.cc
    routes/limits.cc
    routes/logins.cc
    routes/message_search.cc
    routes/messages.cc
    routes/mqtt.cc
    routes/nodes.cc
    routes/overview.cc
    routes/parameters.cc
    routes/peek.cc
    routes/permissions.cc
    routes/policies.cc
    json/preview_json.cc
    json/queue_rows.cc
    routes/queues.cc
    routes/raft_groups.cc
    routes/replicas.cc
    json/row_json.cc
    routes/selected_messages.cc
    routes/shovels.cc
    routes/standby.cc
    routes/streams.cc
    routes/traces.cc
    routes/users.cc
    routes/vhosts.cc
    "${CMAKE_CURRENT_BINARY_DIR}/rabbitmqadmin.cc"
  DEPS
    warren::access warren::amqp warren::auth warren::auth_oauth warren::base_logging warren::broker warren::catalog
    warren::definitions warren::federation warren::links warren::net_http warren::operations warren::parameters warren::shovel absl::flat_hash_map absl::hash
    absl::inlined_vector absl::status absl::strings absl::synchronization absl::time Boost::json OpenSSL::Crypto ZLIB::ZLIB)

add_subdirectory(testing)

warren_test(
  NAME management_tests
  COST 150
  SOURCES
    access_test.cc
    api_test.cc
    captures_test.cc
    document_test.cc
    example_test.cc
    http/browsers_test.cc
    http/columns_test.cc
    http/path_prefix_handler_test.cc
    http/reply_test.cc
    static_files_test.cc
    http/url_test.cc
    list_test.cc
    live_updates_test.cc
    login_test.cc
    policy_turns_test.cc
    request_pools_test.cc
    routes/accounts_test.cc
    json/binding_hash_test.cc
    routes/dead_letters_test.cc
    routes/findings_test.cc
    routes/preview_test.cc
    routes/resources_test.cc
    routes/shovel_routes_test.cc
    routes/statistics_test.cc
    routes/traces_test.cc
  DEPS warren::management warren::management_testing PkgConfig::LIBRE2)
