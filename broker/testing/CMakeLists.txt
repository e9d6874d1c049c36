# Without GoogleTest: fuzz targets stand on it too.
warren_library(
  NAME broker_testing
  SOURCES
    fake_platform.cc
    in_memory_broker.cc
    machine_directory.cc
    machine_handle.cc
    machine_handles.cc
  DEPS
    warren::amqp warren::base warren::broker_dead_letters warren::broker_clients warren::net warren::catalog
    warren::queue warren::topology absl::any_invocable absl::strings absl::time)

# Also in a warrend with planted bugs.
warren_library(
  NAME late_backend
  SOURCES late_backend.cc
  DEPS warren::broker_access)
