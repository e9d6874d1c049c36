// Registry: the calls to Consul or etcd.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "net/http_client.h"
#include "server/config/config.h"

namespace warren::server {

// Each function waits for the registry's answers. Errors are texts for operators, without secrets.
//
// Thread safety: one thread at a time.
class Registry {
 public:
  struct Self {
    std::string name;     // "warren@a"
    std::string address;  // For other nodes.
  };
  using SendFn = std::function<absl::StatusOr<net::HttpReply>(net::HttpCall)>;

  virtual ~Registry() = default;

  // Creates or replaces this node's entry, which expires `ttl` after the last Renew().
  virtual absl::Status Register(absl::Duration ttl) = 0;
  virtual absl::StatusOr<bool> Renew() = 0;  // Returns false if the entry no longer exists.
  virtual absl::Status Deregister() = 0;
  // Returns the addresses of the registered nodes, without checking their format.
  virtual absl::StatusOr<std::vector<std::string>> List() = 0;

  // The lock is a key that never expires. CreateLock() has no effect if the key exists.
  virtual absl::StatusOr<std::optional<std::string>> ReadLock() = 0;
  virtual absl::Status CreateLock(const std::string& holder) = 0;

  virtual std::string Describe() const = 0;  // "Consul at localhost:8500"
  virtual std::string LockKey() const = 0;
};

std::unique_ptr<Registry> MakeConsul(ConsulSettings settings, Registry::Self self,
                                     Registry::SendFn send);
std::unique_ptr<Registry> MakeEtcd(EtcdSettings settings, Registry::Self self,
                                   Registry::SendFn send);

}  // namespace warren::server
