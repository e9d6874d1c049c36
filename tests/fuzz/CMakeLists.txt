# Clients in memory, for targets that use stored data with a broker.
warren_library(
  NAME fuzz_clients
  SOURCES exercise.cc session_client.cc session_listener.cc
  UNOPTIMISED .*
  DEPS
    warren::amqp warren::base warren::broker_events warren::amqp091 warren::broker_testing warren::catalog
    warren::topology absl::time)

# One line for each target. In every build, ctest runs the corpus of each.
warren_fuzz(NAME fuzz_amqp10_message SOURCES amqp10_message_fuzz.cc DEPS warren::amqp10_conversion CORPUS tests/fuzz/corpus/amqp10_message)
warren_fuzz(NAME fuzz_amqp10_proton SOURCES amqp10_proton_fuzz.cc DEPS warren::amqp10 ${CMAKE_DL_LIBS} CORPUS tests/fuzz/corpus/amqp10_proton)
warren_fuzz(NAME fuzz_amqp10_session SOURCES amqp10_session_fuzz.cc DEPS warren::amqp10_protocol warren::broker_testing CORPUS tests/fuzz/corpus/amqp10_session)
warren_fuzz(NAME fuzz_amqp10_sql SOURCES amqp10_sql_fuzz.cc DEPS warren::amqp10_filters CORPUS tests/fuzz/corpus/amqp10_sql)
warren_fuzz(NAME fuzz_amqp_frame SOURCES amqp_frame_fuzz.cc DEPS warren::amqp CORPUS tests/fuzz/corpus/amqp_frame)
warren_fuzz(NAME fuzz_amqp_session SOURCES amqp_session_fuzz.cc DEPS warren::fuzz_clients warren::amqp091 warren::broker_testing warren::amqp warren::broker_message CORPUS tests/fuzz/corpus/amqp_session)
warren_fuzz(NAME fuzz_amqp_table SOURCES amqp_table_fuzz.cc DEPS warren::amqp CORPUS tests/fuzz/corpus/amqp_table)
warren_fuzz(NAME fuzz_catalog SOURCES catalog_fuzz.cc DEPS warren::catalog warren::fuzz_clients CORPUS tests/fuzz/corpus/catalog)
warren_fuzz(NAME fuzz_config SOURCES config_fuzz.cc DEPS warren::server_config CORPUS tests/fuzz/corpus/config)
warren_fuzz(NAME fuzz_definitions SOURCES definitions_fuzz.cc DEPS warren::definitions warren::fuzz_clients CORPUS tests/fuzz/corpus/definitions)
warren_fuzz(NAME fuzz_host_message SOURCES host_message_fuzz.cc DEPS warren::host CORPUS tests/fuzz/corpus/host_message)
warren_fuzz(NAME fuzz_http_conversation SOURCES http_conversation_fuzz.cc DEPS warren::net_http absl::hash CORPUS tests/fuzz/corpus/http_conversation)
warren_fuzz(NAME fuzz_interval_set SOURCES interval_set_fuzz.cc DEPS warren::base CORPUS tests/fuzz/corpus/interval_set)
warren_fuzz(NAME fuzz_ldap_query SOURCES ldap_query_fuzz.cc DEPS warren::auth_ldap CORPUS tests/fuzz/corpus/ldap_query)
warren_fuzz(NAME fuzz_log_frame SOURCES log_frame_fuzz.cc DEPS warren::log_wal CORPUS tests/fuzz/corpus/log_frame)
warren_fuzz(NAME fuzz_log_segment SOURCES log_segment_fuzz.cc DEPS warren::log_wal_testing CORPUS tests/fuzz/corpus/log_segment)
warren_fuzz(NAME fuzz_peer_beat SOURCES peer_beat_fuzz.cc DEPS warren::liveness CORPUS tests/fuzz/corpus/peer_beat)
warren_fuzz(NAME fuzz_peer_frame SOURCES peer_frame_fuzz.cc DEPS warren::transport CORPUS tests/fuzz/corpus/peer_frame)
warren_fuzz(NAME fuzz_proxy_header SOURCES proxy_header_fuzz.cc DEPS warren::net CORPUS tests/fuzz/corpus/proxy_header)
warren_fuzz(NAME fuzz_queue_command SOURCES queue_command_fuzz.cc DEPS warren::queue CORPUS tests/fuzz/corpus/queue_command)
warren_fuzz(NAME fuzz_queue_entry SOURCES queue_entry_fuzz.cc DEPS warren::session CORPUS tests/fuzz/corpus/queue_entry)
warren_fuzz(NAME fuzz_queue_snapshot SOURCES queue_snapshot_fuzz.cc DEPS warren::queue CORPUS tests/fuzz/corpus/queue_snapshot)
warren_fuzz(NAME fuzz_raft_codec SOURCES raft_codec_fuzz.cc DEPS warren::raft CORPUS tests/fuzz/corpus/raft_codec)
warren_fuzz(NAME fuzz_session_message SOURCES session_message_fuzz.cc DEPS warren::session CORPUS tests/fuzz/corpus/session_message)
warren_fuzz(NAME fuzz_standby_message SOURCES standby_message_fuzz.cc DEPS warren::standby CORPUS tests/fuzz/corpus/standby_message)
warren_fuzz(NAME fuzz_mqtt_session SOURCES mqtt_session_fuzz.cc DEPS warren::mqtt warren::broker_testing CORPUS tests/fuzz/corpus/mqtt_session)
warren_fuzz(NAME fuzz_stomp_session SOURCES stomp_session_fuzz.cc DEPS warren::stomp warren::broker_testing CORPUS tests/fuzz/corpus/stomp_session)
warren_fuzz(NAME fuzz_stored_catalog SOURCES stored_catalog_fuzz.cc DEPS warren::catalog warren::fuzz_clients CORPUS tests/fuzz/corpus/stored_catalog)
warren_fuzz(NAME fuzz_stream_session SOURCES stream_session_fuzz.cc DEPS warren::stream_protocol warren::broker_testing CORPUS tests/fuzz/corpus/stream_session)
warren_fuzz(NAME fuzz_stream_frame SOURCES stream_frame_fuzz.cc DEPS warren::stream_codec CORPUS tests/fuzz/corpus/stream_frame)
warren_fuzz(NAME fuzz_token SOURCES token_fuzz.cc DEPS warren::auth_oauth CORPUS tests/fuzz/corpus/token)

warren_fuzz_replay()  # After all targets.
