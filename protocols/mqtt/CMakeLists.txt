warren_library(
  NAME mqtt
  SOURCES connection.cc conversion.cc packet.cc receiver.cc sender.cc session.cc subscribing.cc subscriptions.cc
  DEPS warren::broker_clients warren::broker_mqtt warren::parameters warren::protocols absl::btree absl::flat_hash_map
    absl::str_format absl::strings)
