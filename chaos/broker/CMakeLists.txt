warren_library(
  NAME broker_sim
  SOURCES
    amqp10_user.cc
    amqp_client.cc
    binder.cc
    broker_process.cc
    consumer.cc
    ending.cc
    exclusive_user.cc
    limited_user.cc
    message_ledger.cc
    mirror_operator.cc
    procedures.cc
    publisher.cc
    purger.cc
    queue_history.cc
    racer.cc
    setup.cc
    simulation.cc
    sockets.cc
    user.cc
    world.cc
  DEPS
    warren::amqp
    warren::late_backend
    warren::amqp091 warren::amqp10_protocol warren::links_amqp10 warren::broker
    warren::catalog
    warren::mqtt warren::mqtt_sim
    warren::node_sim
    warren::partitions
    warren::queue
    warren::session
    warren::seed_runs
    absl::any_invocable
    absl::btree
    absl::strings
    absl::time
    fmt::fmt)

warren_program(
  NAME warren-broker-sim
  SOURCES main.cc
  DEPS warren::broker_sim)

warren_test(
  NAME broker_sim_tests
  COST 300
  SOURCES message_ledger_test.cc requests_test.cc simulation_test.cc
  DEPS warren::broker_sim
  TIMEOUT 300)
