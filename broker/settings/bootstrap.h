// Bootstrap: adds the configured records to the catalog when a node starts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/logging/logger.h"
#include "base/secret.h"
#include "broker/settings/config.h"
#include "broker/settings/vhost_defaults.h"
#include "broker/topology/topology.h"
#include "cluster/access/password.h"
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/records/outcome.h"
#include "cluster/definitions/import.h"

namespace warren::broker {

// A command for the catalog, with the data that is needed to explain its result.
struct CatalogStep {
  cluster::Command command;
  std::string what = {};  // Prefix of error messages: "settings of the cluster".
  struct File {
    std::string source;
    size_t objects = 0;
    size_t end = 0;  // The steps of later files begin here.
  };
  // For definitions: the files, the path within its file for each step of the batch, and the
  // objects that Warren does not support.
  std::vector<File> files = {};
  std::vector<std::string> paths = {};
  std::vector<cluster::DefinitionFault> left_out = {};
};

// Converts definitions, users and vhosts to commands for the catalog.
//
// Thread safety: a plain value.
class CatalogWriter {
 public:
  struct Platform {
    const BrokerConfig* config = nullptr;  // Borrowed.
    std::function<cluster::Salt()> new_salt;
    // Returns the nodes for queues in definitions: this node first, then others.
    std::function<std::vector<cluster::NodeId>()> members;
    cluster::NodeId node;  // This node and its incarnation.
    cluster::Incarnation incarnation;
    base::Logger logger;
  };
  explicit CatalogWriter(Platform platform) : platform_(std::move(platform)) {}

  const BrokerConfig& config() const { return *platform_.config; }
  const Platform& platform() const { return platform_; }

  // Hashes with the configured algorithm. Returns INVALID_ARGUMENT for a blank password.
  absl::StatusOr<cluster::PasswordHash> HashPassword(const base::Secret& password) const;
  // The batch borrows `now` and this object.
  BootstrapBatch NewBatch(const Topology& now) const;
  struct ImportRequest {
    std::string vhost{};  // For objects without a vhost.
    std::string user{};   // Gets all permissions in new vhosts. Empty: nobody.
  };
  // Returns a command that imports the whole file or nothing. Returns INVALID_ARGUMENT with all
  // faults of the file.
  absl::StatusOr<CatalogStep> Import(const Topology& now, std::string_view source,
                                     std::string_view json, const ImportRequest& request) const;
  // The same for all files of the configuration, with their digest. Between two commands, other
  // nodes would drop the messages of exchanges whose bindings are in a later file.
  absl::StatusOr<CatalogStep> ImportConfigured(const Topology& now) const;
  // Converts the outcome of the step's command to an error message for operators.
  absl::Status Check(const CatalogStep& step, const cluster::Outcome& outcome) const;

 private:
  struct Importing;
  absl::Status AddFile(std::string_view source, std::string_view json, const ImportRequest& request,
                       Importing* to) const;

  const Platform platform_;
};

// The steps by which a starting node changes the catalog: its own record, settings of the cluster,
// first users and vhosts, definitions, and the system exchanges.
//
//   while (step = Next(topology))  submit step.command, then call writer.Check() with its outcome
//
// An interrupted start can be repeated: Next() skips existing records.
class Bootstrap {
 public:
  // Borrows `writer`.
  explicit Bootstrap(const CatalogWriter* writer) : writer_(*writer) {}

  // Returns the next command for the current catalog, or nullopt if nothing is missing.
  absl::StatusOr<std::optional<CatalogStep>> Next(const Topology& now);

 private:
  enum class Phase : uint8_t {
    kMember,
    kSettings,
    kClusterId,    // Created by the cluster's first node.
    kClusterName,  // That of the first node, or the configured one.
    kFirstUsers,   // If the catalog has no users.
    kDefinitions,
    // If the definitions contain no users. RabbitMQ leaves such a node without any user.
    kLastUsers,
    kExchanges,  // The exchanges to which the broker itself publishes.
    kDone,
  };
  enum class Seed : uint8_t { kDefaultsAlone, kFirstUsersToo };
  using MaybeStep = absl::StatusOr<std::optional<CatalogStep>>;

  // Returns nullopt if the phase has nothing to do.
  MaybeStep Make(Phase phase, const Topology& now);
  CatalogStep MakeClusterId() const;
  MaybeStep MakeFresh(const Topology& now, Seed seed) const;
  MaybeStep MakeDefinitions(const Topology& now) const;
  MaybeStep MakeExchange(const Topology& now);

  const CatalogWriter& writer_;
  Phase phase_ = Phase::kMember;
  size_t exchange_ = 0;
};

}  // namespace warren::broker
