// VhostDefaults: the configured content of new virtual hosts.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/secret.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/pattern.h"
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// A user with permissions in one virtual host.
struct FirstUser {
  std::string name;
  base::Secret password{};  // Empty: no password; the user can only log in with a certificate.
  std::vector<std::string> tags{};
  std::string vhost = "/";
  std::string configure = ".*";
  std::string write = ".*";
  std::string read = ".*";
};

inline cluster::PutPermission AllPermissions(const std::string& user, const std::string& vhost) {
  return {{.user = user, .vhost = vhost, .configure = ".*", .write = ".*", .read = ".*"}};
}

using NamePattern = std::shared_ptr<const cluster::Pattern>;

// A new virtual host gets the first matching limits, and all matching policies and users, as in
// RabbitMQ. An existing user keeps its password and tags, and gets the permissions.
struct VhostDefaults {
  struct Limits {
    NamePattern vhosts;
    cluster::VhostLimits limits;
  };
  struct OperatorPolicy {
    NamePattern vhosts;
    cluster::Policy policy;  // The vhost is set when the policy is created.
  };
  struct User {
    NamePattern vhosts;
    FirstUser user;  // `user.vhost` is ignored; the new virtual host replaces it.
  };
  std::vector<Limits> limits;
  std::vector<OperatorPolicy> operator_policies;
  std::vector<User> users;
};

using HashFn = std::function<absl::StatusOr<cluster::PasswordHash>(const base::Secret&)>;

// A batch with first users and virtual hosts. Later steps take earlier ones into account.
class BootstrapBatch {
 public:
  // `defaults` and `now` must outlive it.
  BootstrapBatch(const VhostDefaults* defaults, const Topology* now, HashFn hash)
      : defaults_(defaults), now_(now), hash_(std::move(hash)) {}

  // Adds the step, followed by the defaults if it creates a virtual host.
  absl::Status Add(cluster::Step step);
  // Adds the defaults for an existing virtual host.
  absl::Status AddDefaultsOf(const std::string& vhost);
  absl::Status AddVhost(const std::string& name);  // No effect if it exists.
  absl::Status AddUser(const FirstUser& user);     // Also adds the user's virtual host.

  size_t size() const { return batch_.steps.size(); }
  cluster::Batch Take() { return std::move(batch_); }

 private:
  absl::Status Put(const FirstUser& user);

  const VhostDefaults* const defaults_;
  const Topology* const now_;
  const HashFn hash_;
  cluster::Batch batch_;
  absl::flat_hash_set<std::string> vhosts_;  // Created by the batch.
  absl::flat_hash_set<std::string> users_;
};

}  // namespace warren::broker
