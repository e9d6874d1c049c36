// Keys: static shovels.
#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kShovels[] = "Shovels and federation";

bool Set(const std::string& shovel, const std::string& key, std::string_view value,
         Config* config) {
  config->shovels.by_name[shovel][key] = base::Secret(std::string(value));
  return true;
}

// URIs may contain passwords.
Key UriKey(const std::string& key, std::string help) {
  Key uri = CustomKey({absl::StrCat("warren.shovel.$name.", key), kShovels, std::move(help)},
                      "a URI, or a JSON list of URIs",
                      [key](const KeyNames& names, std::string_view value, Config* config) {
                        return Set(names[0], key, value, config);
                      });
  uri.is_secret = true;
  return uri;
}

Key FileFoldersKey() {
  Key key = CustomKey(
      {"warren.links.file_folders.$n", kShovels,
       "A folder with certificates and keys that the URIs of links may name. Policymakers can use "
       "all keys in it."},
      "an absolute path", [](const KeyNames&, std::string_view value, Config* config) {
        if (value.starts_with('/')) config->shovels.file_folders.emplace_back(value);
        return value.starts_with('/');
      });
  key.begin = [](Config* config) { config->shovels.file_folders.clear(); };
  key.default_text =
      "/etc/ssl, /etc/pki, /etc/rabbitmq, /etc/warren, and the folders of the configuration files "
      "and of ssl_options";
  return key;
}

Key HttpNetworksKey() {
  Key key =
      CustomKey({"warren.links.http_networks.$n", kShovels,
                 "Addresses to which shovels may post over HTTP. Checked after name resolution."},
                "an IP address, or a network such as 10.0.0.0/8",
                [](const KeyNames&, std::string_view value, Config* config) {
                  const std::optional<net::Network> network = net::Network::Parse(value);
                  if (network) config->shovels.http_networks.push_back(*network);
                  return network.has_value();
                });
  key.begin = [](Config* config) { config->shovels.http_networks.clear(); };
  key.default_text = "all except loopback and link-local addresses";
  return key;
}

}  // namespace

void AddShovelKeys(Keys* keys) {
  keys->push_back(SizeKey({"warren.links.memory_per_link", kShovels,
                           "A link stops reading from its source while it holds more messages."},
                          Place{&Config::shovels, &ShovelSettings::link_bytes_max}, {.min = 1024}));
  keys->push_back(SizeKey({"warren.links.memory_per_node", kShovels,
                           "While all links of the node hold more, each reads only when it holds "
                           "no message."},
                          Place{&Config::shovels, &ShovelSettings::node_bytes_max}, {.min = 1024}));
  keys->push_back(FileFoldersKey());
  keys->push_back(HttpNetworksKey());
  keys->push_back(UriKey("src_uri", "The broker with the source; amqp:// is this cluster."));
  keys->push_back(UriKey("dest_uri", "The broker with the destination."));
  // As in runtime parameters.
  keys->push_back(UriKey("src-uri", "Same as src_uri."));
  keys->push_back(UriKey("dest-uri", "Same as dest_uri."));
  keys->push_back(CustomKey(
      {"warren.shovel.$name.$key", kShovels,
       "A static shovel, which runs on each node that has it in its configuration. The keys are "
       "those of [shovel.md](shovel.md#keys), with '_' instead of '-': src_queue, ack_mode."},
      "a text, a number, or JSON",
      [](const KeyNames& names, std::string_view value, Config* config) {
        return Set(names[0], names[1], value, config);
      }));
}

}  // namespace warren::server
