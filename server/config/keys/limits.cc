// Keys: limits of connections and of the node.
#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kProtocol[] = "Protocol";
constexpr char kLimits[] = "Limits";
constexpr uint64_t kMany = uint64_t{1} << 40;

void AddNodeLimitKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::limits, field}; };
  keys->push_back(LimitKey({"max_connections", kLimits,
                            "Maximum number of client connections to this node. Further "
                            "connections are refused with 530."},
                           place(&NodeLimits::connections_max), {.max = kMany}));
  keys->push_back(AliasKey("connection_max", "max_connections"));
  keys->push_back(
      LimitKey({"channel_max_per_node", kLimits, "Maximum number of channels on this node."},
               place(&NodeLimits::channels_max), {.max = kMany}));
  keys->push_back(
      LimitKey({"cluster_queue_limit", kLimits, "Maximum number of queues in the cluster."},
               place(&NodeLimits::queues_max), {.max = kMany}));
  keys->push_back(
      LimitKey({"cluster_exchange_limit", kLimits, "Maximum number of exchanges in the cluster."},
               place(&NodeLimits::exchanges_max), {.max = kMany}));
  keys->push_back(LimitKey({"warren.external_user_limits.max_connections", kLimits,
                            "Maximum number of connections in the cluster for each user of LDAP, "
                            "OAuth 2 or a web server."},
                           place(&NodeLimits::external_user_connections_max), {.max = kMany}));
  keys->push_back(LimitKey({"warren.external_user_limits.max_channels", kLimits,
                            "Maximum number of channels on this node for each such user."},
                           place(&NodeLimits::external_user_channels_max), {.max = kMany}));
}

Key InterceptorKey(const char* name, const char* effect,
                   std::optional<bool> ProtocolSettings::*field) {
  Key key = CustomKey(
      {absl::StrCat("message_interceptors.incoming.", name, ".overwrite"), kProtocol,
       absl::StrCat(
           "If this key is set, the node gives each message of its publishers ", effect,
           ". true: it replaces the publisher's own values. Not for the stream protocol.")},
      "true or false", [field](const KeyNames&, std::string_view value, Config* config) {
        return (config->protocol.*field = ParseFlag(value)).has_value();
      });
  key.default_text = "not set";
  return key;
}

}  // namespace

void AddLimitKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::protocol, field}; };
  keys->push_back(DurationKey({"heartbeat", kProtocol,
                               "Heartbeat interval to propose to clients. The client decides. "
                               "0: propose no heartbeats."},
                              place(&ProtocolSettings::heartbeat),
                              {.unit = absl::Seconds(1), .max = absl::Seconds(65'535)}));
  keys->push_back(SizeKey(
      {"frame_max", kProtocol,
       "Maximum frame size to propose to clients. RabbitMQ's value 0 (no limit) is not supported."},
      place(&ProtocolSettings::frame_bytes_max), {.min = 8192, .max = uint64_t{1} << 28}));
  keys->push_back(SizeKey(
      {"initial_frame_max", kProtocol, "Maximum frame size until frame_max has been negotiated."},
      place(&ProtocolSettings::initial_frame_bytes_max), {.min = 4096, .max = 1 << 20}));
  keys->push_back(NumberKey({"max_channels_per_connection", kProtocol,
                             "Maximum number of channels per connection to propose to clients. "
                             "RabbitMQ's value 0 (no limit) is not supported: use 65535."},
                            place(&ProtocolSettings::channels_per_connection_max),
                            {.min = 1, .max = 65'535}));
  keys->push_back(AliasKey("channel_max", "max_channels_per_connection"));
  keys->push_back(NumberKey({"session_max_per_connection", kProtocol,
                             "Maximum number of sessions of a connection with AMQP 1.0."},
                            place(&ProtocolSettings::sessions_per_connection_max),
                            {.min = 1, .max = 65'535}));
  keys->push_back(NumberKey(
      {"link_max_per_session", kProtocol, "Maximum number of links of a session with AMQP 1.0."},
      place(&ProtocolSettings::links_per_session_max), {.min = 1, .max = UINT32_MAX}));
  keys->push_back(
      LimitKey({"consumer_max_per_channel", kProtocol,
                "Maximum number of consumers per channel. Further consumers are refused with 530."},
               place(&ProtocolSettings::consumers_per_channel_max), {.min = 1}));
  keys->push_back(SizeKey(
      {"max_message_size", kProtocol,
       "Maximum size of a message body. Larger messages are refused with 406. A message must fit "
       "into a quarter of warren.storage.segment_size, which is increased automatically unless it "
       "is set. Values above 255MiB, which RabbitMQ allows, are treated as 255MiB."},
      place(&ProtocolSettings::message_bytes_max), {.min = 1, .max = 512 * (uint64_t{1} << 20)}));
  keys->push_back(TextKey({"product.name", kProtocol, "Product name that clients see."},
                          place(&ProtocolSettings::product)));
  keys->push_back(TextKey({"product.version", kProtocol, "Product version that clients see."},
                          place(&ProtocolSettings::version)));
  keys->push_back(InterceptorKey("set_header_timestamp",
                                 "the property timestamp and the header timestamp_in_ms",
                                 &ProtocolSettings::sets_timestamp));
  keys->push_back(InterceptorKey("set_header_routing_node",
                                 "the header x-routed-by, with the node's name",
                                 &ProtocolSettings::sets_routing_node));
  AddNodeLimitKeys(keys);
}

}  // namespace warren::server
