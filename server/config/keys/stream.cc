// Keys: the stream protocol.
#include <string>

#include "server/config/key_builder.h"

namespace warren::server {

void AddStreamKeys(Keys* keys) {
  using Stream = broker::stream_protocol::Config;
  constexpr char kSection[] = "The stream protocol";
  const auto place = [](auto field) { return Place{&Config::stream, field}; };
  const auto about = [&](const char* key, const char* text) {
    return KeyDescription{std::string("stream.") + key, kSection, text};
  };
  AddProtocolListenerKeys(keys, kSection, "stream");
  keys->push_back(TextKey(about("advertised_host",
                                "The host to which clients are sent for streams on this node. They "
                                "must be able to reach it."),
                          place(&Stream::advertised_host)));
  keys->back().default_text = "the node's name, or the address of a listener on 127.x.x.x";
  keys->push_back(
      NumberKey(about("advertised_port", "The port for these clients. 0: the listener's."),
                place(&Stream::advertised_port), {.max = 65'535}));
  keys->push_back(TextKey(about("advertised_tls_host", "The host for clients with TLS."),
                          place(&Stream::advertised_tls_host)));
  keys->back().default_text = "stream.advertised_host";
  keys->push_back(
      NumberKey(about("advertised_tls_port", "The port for clients with TLS. 0: the listener's."),
                place(&Stream::advertised_tls_port), {.max = 65'535}));
  keys->push_back(SizeKey(
      about("frame_max",
            "Maximum frame size to propose to clients. 0: only max_message_size limits it."),
      place(&Stream::frame_bytes_max), {.max = uint64_t{1} << 29}));
  keys->push_back(SizeKey(about("initial_frame_max", "Maximum frame size during the handshake."),
                          place(&Stream::first_frame_bytes_max), {.min = 1024, .max = 1 << 20}));
  keys->push_back(DurationKey(
      about("heartbeat", "Heartbeat interval to propose to clients. The client decides. 0: none."),
      place(&Stream::heartbeat), {.unit = absl::Seconds(1), .max = absl::Seconds(65'535)}));
  keys->push_back(NumberKey(
      about("initial_credits", "A connection with this many unconfirmed messages is not read."),
      place(&Stream::unconfirmed_max), {.min = 1}));
  keys->push_back(NumberKey(about("credits_required_for_unblocking",
                                  "It is read again when it has room for more than this many."),
                            place(&Stream::unconfirmed_room_min)));
  keys->push_back(NumberKey(
      about("max_super_stream_partitions", "Maximum number of partitions of a new super stream."),
      place(&Stream::partitions_max), {.min = 1, .max = 10'000, .is_capped = true}));
  keys->push_back(FlagKey({"warren.stream.refuse_unreadable", kSection,
                           "true: refuse compressed sub-entries and messages that are not in the "
                           "format of AMQP 1.0, because their user-id cannot be checked."},
                          place(&Stream::refuses_unreadable)));
}

}  // namespace warren::server
