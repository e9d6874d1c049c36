#pragma once

#include <array>
#include <span>
#include <string_view>

namespace warren::base {

// RabbitMQ's feature flags whose behaviour Warren has. All are enabled, and none can be disabled.
struct FeatureFlag {
  std::string_view name;
  std::string_view description;
};

inline std::span<const FeatureFlag> AllFeatureFlags() {
  static constexpr std::array<FeatureFlag, 14> kFlags = {{
      {"implicit_default_bindings", "Bindings of the default exchange take no memory"},
      {"khepri_db", "Definitions are replicated by Raft"},
      {"maintenance_mode_status", "Nodes can be drained and revived"},
      {"message_containers", "Messages are converted between protocols"},
      {"quorum_queue", "Queues that are replicated by Raft"},
      {"quorum_queue_non_voters", "A new member votes once it is up to date"},
      {"restart_streams", "The leadership of a stream can be transferred"},
      {"stream_filtering", "Consumers of streams can filter messages"},
      {"stream_queue", "Streams, which keep their messages after delivery"},
      {"stream_sac_coordinator_unblock_group", "A group of consumers always gets an active one"},
      {"stream_single_active_consumer", "Streams have single active consumers"},
      {"stream_update_config_command", "Policies apply to running streams"},
      {"user_limits", "Users have limits on connections and channels"},
      {"virtual_host_metadata", "Virtual hosts have descriptions and tags"},
  }};
  return kFlags;
}

}  // namespace warren::base
