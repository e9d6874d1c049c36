#include "cli/rabbitmq_only.h"

#include <algorithm>
#include <iterator>

namespace warren::cli {
namespace {

constexpr std::string_view kNoErlang =
    "Warren does not run on Erlang; for the state of a node use status, memory_breakdown or report";
constexpr std::string_view kLogins = "the metrics contain the number of failed logins";
constexpr std::string_view kNoInterceptors = "Warren has no channel interceptors";
constexpr std::string_view kNoRename =
    "a node keeps its name; remove it from the cluster, and add one with another name";
constexpr std::string_view kOpenSsl =
    "Warren uses OpenSSL: `openssl ciphers -v` lists the cipher suites";
constexpr std::string_view kSecret =
    "the cluster's secret is the setting warren.cluster.secret; environment shows where it comes "
    "from";
constexpr std::string_view kNoAdvancedConfig =
    "there is no advanced.config; see the help of encrypt_conf_value and decrypt_conf_value";
constexpr std::string_view kResolver = "run `getent hosts NAME` on the node's machine";
constexpr std::string_view kSigningKeys =
    "name the key's file in auth_oauth2.signing_keys.ID, and send SIGHUP to each node";
constexpr std::string_view kSettings = "environment lists all settings and where they come from";

struct Entry {
  std::string_view command;
  std::string_view why;
};
constexpr Entry kEntries[] = {
    {"add_signing_key", kSigningKeys},
    {"add_uaa_key", kSigningKeys},
    {"autocomplete", "completion prints a script for bash"},
    {"cipher_suites", kOpenSsl},
    {"command_line_arguments", kSettings},
    {"consume_event_stream", "bind a queue to the exchange amq.rabbitmq.event to receive events"},
    {"coordinator_status", "each stream elects its own leader; see stream_status"},
    {"deactivate_free_disk_space_monitoring",
     "free disk space is always monitored; set_disk_free_limit changes the limit"},
    {"decode", kNoAdvancedConfig},
    {"decommission_mqtt_node", "the cluster ends the MQTT connections of a lost node by itself"},
    {"directories", "all plugins are built in"},
    {"disable_auth_attempt_source_tracking", kLogins},
    {"discover_peers", "cluster_status lists the nodes"},
    {"enable_auth_attempt_source_tracking", kLogins},
    {"encode", kNoAdvancedConfig},
    {"erlang_cookie_hash", kSecret},
    {"erlang_cookie_sources", kSecret},
    {"erlang_version", kNoErlang},
    {"eval_file", kNoErlang},
    {"exec", kNoErlang},
    {"force_standalone_khepri_boot", "if most nodes are lost for good, see recover_majority"},
    {"grow_to_count", "call grow for each node that needs replicas"},
    {"list_channel_interceptors", kNoInterceptors},
    {"list_ciphers", kOpenSsl},
    {"list_hashes", kNoAdvancedConfig},
    {"list_network_interfaces", "listeners lists the addresses that the node uses"},
    {"list_node_auth_attempt_stats", kLogins},
    {"list_policies_that_match", "list_queues name policy shows the policy of each queue"},
    {"list_unresponsive_queues", "list_queues --offline lists queues that are not available"},
    {"log_tail_stream", "run `tail -f` with the file that log_location shows"},
    {"maybe_stuck", kNoErlang},
    {"message_size_stats", "the metrics contain a histogram of message sizes"},
    {"metadata_store_status", "cluster_status shows the nodes and whether they have a majority"},
    {"observer", kNoErlang},
    {"os_env", kSettings},
    {"remote_shell", kNoErlang},
    {"remove_classic_queue_mirroring_from_policies",
     "Warren keeps mirrored queues; to end the mirroring, set the policies without ha-mode"},
    {"rename_cluster_node", kNoRename},
    {"reset_node_auth_attempt_metrics", kLogins},
    {"resolve_hostname", kResolver},
    {"resolver_info", kResolver},
    {"runtime_thread_stats", kNoErlang},
    {"schema_info", kSettings},
    {"set_channel_interceptor_priorities", kNoInterceptors},
    {"update_cluster_nodes", kNoRename},
};

}  // namespace

std::string_view WhyUnavailable(std::string_view command) {
  const auto* const found =
      std::find_if(std::begin(kEntries), std::end(kEntries),
                   [command](const Entry& entry) { return entry.command == command; });
  return found == std::end(kEntries) ? std::string_view() : found->why;
}

}  // namespace warren::cli
