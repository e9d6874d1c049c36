// Keys: STOMP, and STOMP over WebSocket.
#include <string>

#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kStomp[] = "STOMP";
constexpr char kWebStomp[] = "STOMP over WebSocket";

}  // namespace

void AddStompKeys(Keys* keys) {
  using Stomp = broker::stomp::Config;
  const auto place = [](auto field) { return Place{&Config::stomp, field}; };
  const auto about = [](const char* key, const char* text) {
    return KeyDescription{std::string("stomp.") + key, kStomp, text};
  };
  const auto binary = Place{&Config::web_stomp, &net::WebSocketSettings::sends_binary};
  AddProtocolListenerKeys(keys, kStomp, "STOMP");
  keys->push_back(TextKey(about("default_user", "For clients that send no login header."),
                          place(&Stomp::default_user)));
  keys->push_back(SecretKey(about("default_pass", "For clients that send no passcode header."),
                            place(&Stomp::default_password)));
  keys->push_back(TextKey(about("default_vhost", "For clients that send no host header."),
                          place(&Stomp::default_vhost)));
  keys->push_back(
      TextKey(about("default_topic_exchange", "The exchange of the destinations /topic/KEY."),
              place(&Stomp::topic_exchange)));
  keys->push_back(FlagKey(about("ssl_cert_login",
                                "Clients with a certificate that send no login header are the user "
                                "that the certificate names."),
                          place(&Stomp::certificate_login)));
  keys->push_back(FlagKey(about("implicit_connect", "Clients may omit the CONNECT frame."),
                          place(&Stomp::implicit_connect)));
  keys->push_back(
      FlagKey(about("default_nack_requeue", "NACK without a requeue header requeues the message."),
              place(&Stomp::nack_requeues)));
  keys->push_back(
      FlagKey(about("hide_server_info", "Omit the server header."), place(&Stomp::hides_server)));
  keys->push_back(
      SizeKey(about("max_frame_size", "Maximum size of a frame. max_message_size also applies."),
              place(&Stomp::frame_bytes_max), {.min = 1024, .max = uint64_t{512} << 20}));
  keys->push_back(
      SizeKey(about("max_frame_size_unauthenticated", "Maximum size of a frame before the login."),
              place(&Stomp::first_frame_bytes_max), {.min = 1024, .max = uint64_t{4} << 20}));
  AddWebSocketKeys(keys,
                   {.protocol = "Web STOMP", .tls_port = 15673, .settings = &Config::web_stomp});
  keys->push_back(ChoiceKey<decltype(binary), bool>(
      {"web_stomp.ws_frame", kWebStomp,
       "The type of sent messages. Messages that are not UTF-8 are always binary."},
      binary, {{"text", false}, {"binary", true}}));
}

}  // namespace warren::server
