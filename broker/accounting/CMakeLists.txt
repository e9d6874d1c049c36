warren_library(
  NAME broker_accounting
  SOURCES loss_ledger.cc recurrences.cc
  DEPS
    warren::amqp warren::broker_message warren::broker_ports warren::catalog absl::flat_hash_map
    absl::hash absl::strings absl::synchronization absl::time)

warren_test(
  NAME broker_accounting_tests
  SOURCES loss_ledger_test.cc
  DEPS warren::broker_accounting warren::test_support)
