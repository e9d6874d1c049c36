warren_program(
  NAME warren-librabbitmq-perf
  BENCHMARK
  SOURCES connection.cc consumer.cc main.cc publisher.cc
  DEPS warren::base absl::btree absl::status absl::statusor absl::str_format absl::strings
       CLI11::CLI11 PkgConfig::LIBRABBITMQ)
