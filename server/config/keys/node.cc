// Keys: the node, its directories and its resources.
#include "base/plugins.h"
#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kNode[] = "Node";
constexpr char kStorage[] = "Storage";
constexpr char kResources[] = "Memory and disk";
constexpr uint64_t kMebi = uint64_t{1} << 20;

Key FractionKey(KeyDescription description, double max, std::function<void(Config*, double)> set,
                std::function<std::string(const Config&)> get) {
  return CustomKey(
      std::move(description), absl::StrCat("a fraction above 0, to ", max),
      [max, set = std::move(set)](const KeyNames&, std::string_view value, Config* config) {
        const auto fraction = ParseFraction(value);
        if (!fraction.has_value() || *fraction <= 0 || *fraction > max) return false;
        set(config, *fraction);
        return true;
      },
      std::move(get));
}

void AddStorageKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::storage, field}; };
  keys->push_back(
      SizeKey({"warren.storage.segment_size", kStorage,
               "Size of each file (segment) of the write-ahead log. The space is allocated in "
               "advance. The largest message is a little less than a quarter of a segment."},
              place(&StorageSettings::segment_bytes), {.min = kMebi, .max = 1024 * kMebi}));
  keys->push_back(NumberKey({"warren.storage.segments_kept", kStorage,
                             "Number of full segments to keep before their remaining entries move "
                             "to the store behind the log. A larger value means less write "
                             "amplification, but more disk space and longer restarts."},
                            place(&StorageSettings::segments_kept), {.min = 1, .max = 1024}));
  keys->push_back(
      NumberKey({"warren.storage.segments_max", kStorage,
                 "Maximum number of segments. It is reached when the store behind the log cannot "
                 "keep up; publishes are then refused until segments have been emptied."},
                place(&StorageSettings::segments_max), {.min = 4, .max = 4096}));
  keys->push_back(SizeKey(
      {"warren.storage.memory", kStorage,
       "Memory for recent messages. Consumers that keep up with publishers need no disk reads. "
       "Streams use up to a quarter of this size in addition."},
      place(&StorageSettings::memory_bytes), {.min = 0, .max = 1024 * 1024 * kMebi}));
  keys->push_back(SizeKey({"warren.storage.store_cache", kStorage,
                           "Memory for the cache of the store, which holds older messages."},
                          place(&StorageSettings::store_cache_bytes),
                          {.min = kMebi, .max = 1024 * 1024 * kMebi}));
  keys->push_back(SizeKey({"warren.storage.reserve", kStorage,
                           "Disk space to reserve. It is released when the disk is full, so that "
                           "consumers can still empty queues. Unless this is 0, the node reserves "
                           "as much again, and 1.25 segments, for its next start."},
                          place(&StorageSettings::reserve_bytes),
                          {.min = 0, .max = 65'536 * kMebi}));
  keys->back().default_text = "twice warren.storage.segment_size";
  keys->push_back(DurationKey(
      {"warren.storage.batch_interval", kStorage,
       "Messages are written together if that does not slow down their publishers. Those of a "
       "steady "
       "publisher wait for up to this time. On a busy node, so do those that follow a pause, or "
       "for three times as long if their queue has replicas, but at most 15 ms. A longer time "
       "saves CPU and adds "
       "latency; 0 disables it."},
      place(&StorageSettings::batch_interval), {.max = absl::Milliseconds(100)}));
}

void AddResourceKeys(Keys* keys) {
  keys->push_back(FractionKey(
      {"vm_memory_high_watermark.relative", kResources,
       "Memory alarm threshold, as a fraction of available memory (of the machine or of its "
       "control group). Publishers are blocked while the process uses more."},
      1.0, [](Config* config, double fraction) { config->resources.memory_relative = fraction; },
      [](const Config& config) { return absl::StrCat(config.resources.memory_relative); }));
  keys->push_back(SizeKey({"vm_memory_high_watermark.absolute", kResources,
                           "Memory alarm threshold in bytes. Overrides the relative threshold. 0 "
                           "blocks publishers immediately."},
                          Place{&Config::resources, &ResourceSettings::memory_absolute},
                          {.is_optional = true}));
  keys->push_back(SizeKey({"total_memory_available_override_value", kResources,
                           "Amount of available memory, if the detected value is wrong."},
                          Place{&Config::resources, &ResourceSettings::memory_available},
                          {.min = kMebi, .is_optional = true}));
  keys->push_back(DurationKey({"memory_monitor_interval", kResources,
                               "Interval between two checks of memory and disk space."},
                              Place{&Config::resources, &ResourceSettings::monitor_interval},
                              {.min = absl::Milliseconds(100), .max = absl::Minutes(1)}));
  keys->push_back(SizeKey(
      {"disk_free_limit.absolute", kResources,
       "Disk alarm threshold: publishers are blocked while the data directory has less free space. "
       "Values below two segments have the effect of two segments, which the log needs. "
       "RabbitMQ's default is 50 MB."},
      Place{&Config::resources, &ResourceSettings::disk_free_absolute}));
  keys->back().default_text = "three times warren.storage.segment_size";
  keys->push_back(FractionKey(
      {"disk_free_limit.relative", kResources,
       "Disk alarm threshold as a multiple of available memory. Overrides the absolute threshold."},
      1000.0,
      [](Config* config, double fraction) { config->resources.disk_free_relative = fraction; },
      [](const Config& config) {
        const auto& relative = config.resources.disk_free_relative;
        return relative.has_value() ? absl::StrCat(*relative) : std::string();
      }));
}

}  // namespace

void AddNodeKeys(Keys* keys) {
  Key name = CustomKey(
      {"node_name", kNode,
       "The node's name. It is stored in the data directory and cannot be changed later: the node "
       "does not start with the data of a node of another name. Clients and operators see it with "
       "a prefix, as warren@a. The value rabbit@a changes the prefix, for tools that expect "
       "RabbitMQ's names; all nodes of a cluster need the same."},
      "letters, digits, '-', '_', '.', optionally with a prefix and '@'",
      [](const KeyNames&, std::string_view value, Config* config) {
        const size_t at = value.find('@');
        const bool has_prefix = at != std::string_view::npos;
        config->node.prefix = has_prefix ? value.substr(0, at) : NodeSettings().prefix;
        config->node.name = has_prefix ? value.substr(at + 1) : value;
        return !config->node.prefix.empty();
      },
      [](const Config& config) {
        const NodeSettings& node = config.node;
        return node.prefix == NodeSettings().prefix ? node.name
                                                    : absl::StrCat(node.prefix, "@", node.name);
      });
  name.default_text = "the host's name";
  keys->push_back(std::move(name));
  Key cluster = TextKey({"cluster_name", kNode,
                         "The cluster's name, as clients and metrics show it. "
                         "Replaces the name that was set with set_cluster_name."},
                        Place{&Config::node, &NodeSettings::cluster_name});
  cluster.default_text = "the first node's name; on Kubernetes, with a random suffix";
  keys->push_back(std::move(cluster));
  Key data_dir = TextKey({"data_dir", kNode,
                          "Directory for all data of the node. Created if it does not exist. Only "
                          "one process at a time can use it."},
                         Place{&Config::node, &NodeSettings::data_dir}, "a directory");
  data_dir.default_text =
      "`/var/lib/warren`; `/var/lib/rabbitmq/warren` if `/var/lib/rabbitmq` exists; "
      "`/var/lib/rabbitmq/mnesia/warren` if a volume is mounted at `mnesia`";
  keys->push_back(std::move(data_dir));
  Key user = TextKey({"warren.user", kNode,
                      "If root starts the server, it starts again as this user, who must be able "
                      "to read the program and the configuration. First, root gives an empty data "
                      "directory to this user, unless a configuration file sets data_dir, or the "
                      "path contains a symbolic link. Set warren.user in the environment, as the "
                      "container image does, or with --set. Otherwise anyone who can edit a "
                      "configuration file can override it, and become root."},
                     Place{&Config::node, &NodeSettings::user}, "a user of the operating system");
  user.default_text = "none";
  keys->push_back(std::move(user));
  keys->push_back(
      NumberKey({"shards", kNode, "Number of event loops. Each has one thread. 0: one per core."},
                Place{&Config::node, &NodeSettings::shards}, {.min = 0, .max = 256}));
  keys->push_back(
      DurationKey({"warren.shutdown_timeout", kNode,
                   "Time limit for a clean shutdown, in which clients are disconnected and pending "
                   "work is finished. When it expires, the process exits anyway."},
                  Place{&Config::node, &NodeSettings::shutdown_timeout},
                  {.unit = absl::Seconds(1), .max = absl::Hours(1)}));
  AddResourceKeys(keys);
  AddStorageKeys(keys);
}

void AddPluginKeys(Keys* keys) {
  keys->push_back(CustomKey(
      {"warren.plugins.$name", "Plugins",
       "true: enable the plugin with this name, such as rabbitmq_stomp, unless an operator has "
       "disabled it with rabbitmq-plugins. The file enabled_plugins next to the configuration file "
       "has the same effect."},
      "true, for a plugin that `rabbitmq-plugins list` shows",
      [](const KeyNames& names, std::string_view value, Config* config) {
        if (value != "true" || base::FindPlugin(names[0]) == nullptr) return false;
        config->plugins.insert(names[0]);
        return true;
      }));
}

}  // namespace warren::server
