warren_library(
  NAME mqtt_sim
  SOURCES book.cc devices.cc
  DEPS warren::broker_mqtt warren::mqtt_codec warren::node_sim warren::seed_runs absl::strings fmt::fmt)
