// Changes of the catalog. Applying all changes in order to an empty view produces the content of
// the catalog.
#pragma once

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "cluster/catalog/records/records.h"

namespace warren::cluster {

struct QueuePut {
  std::shared_ptr<const Queue> queue;
  bool config_changed = false;  // The queue existed before, and its group must be reconfigured.
};
struct QueueGone {
  std::shared_ptr<const Queue> queue;
  DeletionCause cause = DeletionCause::kRequest;
};

struct ExchangePut {
  std::shared_ptr<const Exchange> exchange;
};
struct ExchangeGone {
  std::shared_ptr<const Exchange> exchange;
};

// Both ends exist. Bindings are removed before their ends.
struct BindingAdded {
  std::shared_ptr<const Binding> binding;
};
struct BindingRemoved {
  std::shared_ptr<const Binding> binding;
};

struct VhostPut {
  std::shared_ptr<const Vhost> vhost;  // Includes its limits.
};
// Sent after everything in the vhost has been removed.
struct VhostGone {
  std::shared_ptr<const Vhost> vhost;
};

struct UserPut {
  std::shared_ptr<const User> user;  // Includes its limits.
};
struct UserGone {
  std::shared_ptr<const User> user;
};

// The complete permissions of the user in the vhost.
struct PermissionsChanged {
  std::string user;
  std::string vhost;
  std::shared_ptr<const Permission> permission;  // Null: the user has no access to the vhost.
  std::vector<std::shared_ptr<const TopicPermission>> topics;
};

struct PolicyPut {
  PolicyKind kind = PolicyKind::kUser;
  std::shared_ptr<const Policy> policy;
};
struct PolicyGone {
  PolicyKind kind = PolicyKind::kUser;
  std::shared_ptr<const Policy> policy;
};

struct ParameterPut {
  std::shared_ptr<const Parameter> parameter;
};
struct ParameterGone {
  std::shared_ptr<const Parameter> parameter;
};
struct GlobalParameterPut {
  std::shared_ptr<const GlobalParameter> parameter;
};
struct GlobalParameterGone {
  std::shared_ptr<const GlobalParameter> parameter;
};

struct SettingsPut {
  ClusterSettings settings;
};

struct SitePut {
  std::shared_ptr<const Site> site;
};

struct MemberPut {
  std::shared_ptr<const MemberRecord> member;
};
struct MemberGone {
  std::shared_ptr<const MemberRecord> member;
};

// The queue was deleted, and its members must delete their data. ForgetGroups confirms that. Until
// then, every Catalog::Describe() reports it again.
struct GroupToDelete {
  Tombstone tombstone;
};

// Changes nothing, and is never reported by a Catalog. Its host inserts it to tell listeners that
// the following changes were made by this user. Empty: by the cluster itself.
struct ActingUser {
  std::string name;
};

using Change =
    std::variant<QueuePut, QueueGone, ExchangePut, ExchangeGone, BindingAdded, BindingRemoved,
                 VhostPut, VhostGone, UserPut, UserGone, PermissionsChanged, PolicyPut, PolicyGone,
                 ParameterPut, ParameterGone, GlobalParameterPut, GlobalParameterGone, SettingsPut,
                 MemberPut, MemberGone, GroupToDelete, ActingUser, SitePut>;

}  // namespace warren::cluster
