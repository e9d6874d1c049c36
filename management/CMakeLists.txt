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
    binding_hash.cc
    bindings.cc
    body.cc
    browsers.cc
    client_reports.cc
    cluster_events.cc
    cluster_reports.cc
    columns.cc
    connections.cc
    definitions.cc
    document.cc
    example.cc
    exchange_types.cc
    exchanges.cc
    features.cc
    federation_links.cc
    gzip_stream.cc
    health.cc
    limits.cc
    link_reports.cc
    list.cc
    live_updates.cc
    local_client.cc
    login.cc
    messages.cc
    node_reporter.cc
    node_reports.cc
    nodes.cc
    numbers.cc
    overview.cc
    parameters.cc
    path_prefix_handler.cc
    peek.cc
    permissions.cc
    policies.cc
    queue_reports.cc
    queue_rows.cc
    queues.cc
    raft_groups.cc
    "${CMAKE_CURRENT_BINARY_DIR}/rabbitmqadmin.cc"
    replicas.cc
    reply.cc
    report.cc
    request.cc
    request_pools.cc
    route.cc
    samples.cc
    selected_messages.cc
    shovels.cc
    static_files.cc
    statistics.cc
    streams.cc
    trace_folder.cc
    trace_format.cc
    trace_reports.cc
    tracers.cc
    traces.cc
    trends.cc
    url.cc
    users.cc
    vhosts.cc
  DEPS
    warren::access warren::amqp warren::base_logging warren::broker warren::catalog
    warren::definitions warren::federation warren::links warren::net_http warren::parameters warren::shovel absl::flat_hash_map absl::hash
    absl::inlined_vector absl::status absl::strings absl::synchronization absl::time Boost::json OpenSSL::Crypto ZLIB::ZLIB)

add_subdirectory(testing)

warren_test(
  NAME management_tests
  SOURCES
    access_test.cc
    accounts_test.cc
    api_test.cc
    binding_hash_test.cc
    browsers_test.cc
    captures_test.cc
    columns_test.cc
    document_test.cc
    example_test.cc
    list_test.cc
    live_updates_test.cc
    login_test.cc
    numbers_test.cc
    path_prefix_handler_test.cc
    reply_test.cc
    request_pools_test.cc
    resources_test.cc
    samples_test.cc
    shovel_routes_test.cc
    static_files_test.cc
    statistics_test.cc
    trace_folder_test.cc
    trace_format_test.cc
    traces_test.cc
    url_test.cc
  DEPS warren::management warren::management_testing PkgConfig::RE2)
