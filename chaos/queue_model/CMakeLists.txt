warren_library(
  NAME queue_model
  SOURCES
    comparison.cc
    consumers.cc
    dead_letters.cc
    deliveries.cc
    describe_commands.cc
    describe_effects.cc
    driver.cc
    driver_consuming.cc
    driver_publishing.cc
    history.cc
    key_ranges.cc
    messages.cc
    model.cc
    model_commands.cc
    model_inspection.cc
    producers.cc
    sessions.cc
    setup.cc
    program/shrink.cc
    testing/model_subject.cc
    program/trial.cc
  DEPS warren::queue fmt::fmt)

warren_library(
  NAME queue_sim
  SOURCES machine_subject.cc program/program.cc
  DEPS warren::queue_model warren::seed_runs)

warren_program(
  NAME warren-queue-sim
  SOURCES program/main.cc
  DEPS warren::queue_sim)

warren_test(
  NAME queue_model_tests
  SOURCES
    driver_test.cc
    machine_test.cc
    model_delivering_test.cc
    model_publishing_test.cc
    model_test.cc
    program/shrink_test.cc
  DEPS warren::queue_sim
  TIMEOUT 300)
