// Topology: a shard's immutable copy of the catalog.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/containers/copy_on_write.h"
#include "base/containers/persistent_map.h"
#include "broker/topology/vhost_view.h"
#include "cluster/catalog/records/change.h"
#include "cluster/catalog/records/records.h"
#include "cluster/catalog/unfinished_restore.h"

namespace warren::broker {

// Contains vhosts, queues, exchanges with their bindings, users and permissions. With() creates the
// next topology from the changes and shares everything else. It costs a few microseconds per
// change, regardless of the size.
//
// The Find functions return null for unknown names. Their results are valid as long as the
// topology: keep it by shared_ptr while using them.
//
// Thread safety: immutable; can be read and destroyed by several threads at once.
class Topology {
 public:
  static std::shared_ptr<const Topology> Empty();
  // Returns the topology after these changes. They must be all changes of a cluster::Catalog in
  // order, starting with an empty one (or with its Describe(), applied to the empty topology).
  std::shared_ptr<const Topology> With(std::span<const cluster::Change> changes) const;

  uint64_t version() const { return version_; }  // Increases by one with each With().

  const VhostView* FindVhost(std::string_view name) const;
  const cluster::User* FindUser(std::string_view name) const;
  const cluster::Permission* FindPermission(std::string_view user, std::string_view vhost) const;
  // Returns null if any routing key is permitted.
  const cluster::TopicPermission* FindTopicPermission(std::string_view user, std::string_view vhost,
                                                      std::string_view exchange) const;
  const cluster::GlobalParameter* FindGlobalParameter(std::string_view name) const;
  template <typename Visit>
  void ForEachGlobalParameter(Visit visit) const {
    global_.ForEach([&](const std::string&, const auto& parameter) { visit(*parameter); });
  }
  const cluster::MemberRecord* FindMember(cluster::NodeId node) const;
  const cluster::ClusterSettings& settings() const { return settings_; }

  const cluster::Site& site() const { return *site_; }
  size_t vhost_count() const { return vhosts_.size(); }
  size_t user_count() const { return users_.size(); }
  template <typename Visit>  // const VhostView&
  void ForEachVhost(Visit visit) const {
    vhosts_.ForEach([&](const std::string&, const auto& vhost) { visit(*vhost); });
  }
  template <typename Visit>  // const cluster::User&
  void ForEachUser(Visit visit) const {
    users_.ForEach([&](const std::string&, const auto& user) { visit(*user); });
  }

  template <typename Visit>  // const cluster::TopicPermission&
  void ForEachTopicPermission(std::string_view user, std::string_view vhost, Visit visit) const {
    const Grant* const grant = FindGrant(user, vhost);
    if (grant == nullptr || !grant->topics) return;
    for (const auto& topic : *grant->topics) visit(*topic);
  }
  template <typename Visit>  // const cluster::UnfinishedRestore&
  void ForEachRestore(Visit visit) const {
    restores_.ForEach([&](const std::string&, const auto& restore) { visit(*restore); });
  }
  bool HasRestores() const { return !restores_.empty(); }
  // Returns whether publishers must wait, because a restore moves the last held messages there.
  bool IsCatchingUp(const cluster::Queue& queue) const;
  // Returns whether a restore may still bind queues to this exchange, in a vhost that has only the
  // queues of early applications. So even a message that reaches a queue can miss others.
  bool IsRouteEarly(const VhostView& vhost, const ExchangeView& exchange) const;
  // Returns whether a restore may still add a queue for a message with these keys.
  bool AwaitsRestore(const VhostView& vhost, const ExchangeView& exchange,
                     std::span<const std::string_view> keys) const;

  // Finds the queues for the message: through the exchange's bindings, those of exchanges that are
  // bound to it, and alternate exchanges where no binding matches. Each exchange is processed once,
  // so cycles are harmless. Requires: both arguments belong to this topology.
  void Route(const VhostView& vhost, const ExchangeView& exchange, const RouteInput& input,
             RouteBuffer* buffer) const {
    vhost.Route(exchange, input, buffer);
  }

 private:
  struct Grant {
    std::shared_ptr<const cluster::Permission> permission;
    base::CopyOnWrite<std::vector<std::shared_ptr<const cluster::TopicPermission>>> topics;
  };
  using Grants = base::PersistentMap<std::string, Grant>;  // By vhost.

  const Grant* FindGrant(std::string_view user, std::string_view vhost) const;
  VhostView* EditVhost(const std::string& name);

  void Apply(const cluster::VhostPut& change);
  void Apply(const cluster::VhostGone& change);
  void Apply(const cluster::UserPut& change);
  void Apply(const cluster::UserGone& change);
  void Apply(const cluster::PermissionsChanged& change);
  void Apply(const cluster::GlobalParameterPut& change);
  void Apply(const cluster::GlobalParameterGone& change);
  void Apply(const cluster::SettingsPut& change);
  void Apply(const cluster::SitePut& change) { site_ = change.site; }
  void Apply(const cluster::MemberPut& change);
  void Apply(const cluster::MemberGone& change);
  void Apply(const cluster::GroupToDelete& change);
  void Apply(const cluster::ActingUser& change);
  template <typename InVhost>
  void Apply(const InVhost& change);

  uint64_t version_ = 0;
  base::PersistentMap<std::string, base::CopyOnWrite<VhostView>> vhosts_;
  base::PersistentMap<std::string, std::shared_ptr<const cluster::User>> users_;
  base::PersistentMap<std::string, Grants> grants_;  // By user.
  base::PersistentMap<std::string, std::shared_ptr<const cluster::GlobalParameter>> global_;
  // By the names of their parameters in global_.
  base::PersistentMap<std::string, std::shared_ptr<const cluster::UnfinishedRestore>> restores_;
  base::PersistentMap<uint64_t, std::shared_ptr<const cluster::MemberRecord>> members_;
  cluster::ClusterSettings settings_;
  std::shared_ptr<const cluster::Site> site_ = std::make_shared<const cluster::Site>();
  std::vector<std::string> unsealed_;  // Names of vhosts; empty except during With().
};

}  // namespace warren::broker
