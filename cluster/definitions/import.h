// Imports definitions in RabbitMQ's format.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "cluster/access/password.h"
#include "cluster/catalog/records/command.h"
#include "cluster/definitions/object_reader.h"

namespace warren::cluster {

// The name of the global parameter in which RabbitMQ stores the SHA-256 of the files that were last
// imported at startup. Not exported.
inline constexpr char kImportedDigest[] = "imported_definition_hash_value";

// How to handle queues and exchanges of unsupported types, such as streams.
enum class Unsupported : uint8_t {
  kFault,
  kLeaveOut,  // Skip them and their bindings, and import the rest.
};

struct ImportOptions {
  // The vhost for files that were exported from one vhost and do not contain its name. Such files
  // must not contain users, vhosts or permissions. If empty, each object must name its vhost.
  std::string vhost;
  std::vector<NodeId> members;   // The nodes on which to create queues.
  Incarnation home_incarnation;  // The current incarnation of members[0].
  QueueType default_type = QueueType::kClassic;
  std::string user;  // The user who imports the definitions.
  // For hashing plain-text passwords; if null, such passwords are errors.
  std::function<Salt()> new_salt;
  HashAlgorithm algorithm = HashAlgorithm::kSha256;  // The algorithm for plain-text passwords.
  Unsupported unsupported = Unsupported::kFault;
  std::function<absl::Status(const base::Secret&)> check_password{};  // Null: all are accepted.
};

struct Import {
  // An atomic command. Existing queues and exchanges are not changed; all other objects are updated
  // to the values in the file. So a repeated import has no further effect.
  Batch batch;
  // For each step, the location in the file from which it was created.
  std::vector<std::string> paths;
  // All errors. If there are any, the batch must not be executed.
  std::vector<DefinitionFault> faults;
  // Skipped objects: parameters without effect and, with Unsupported::kLeaveOut, objects of
  // unsupported types.
  std::vector<DefinitionFault> left_out;
  // Skipped queues and exchanges, whose bindings are skipped, too.
  std::set<std::tuple<DestinationKind, std::string, std::string>> missing{};  // Kind, vhost, name.
  // The exchanges in the file that links of federation have created. RabbitMQ exports the bindings
  // of such exchanges, but not the exchanges, because they are internal.
  std::set<std::pair<std::string, std::string>> federation_exchanges{};  // Vhost, name.
  bool is_of_rabbitmq_3 = false;  // The file names such a version.
};

// Parses definitions of a whole cluster or of a single vhost, exported by any version of RabbitMQ
// or Warren. Ignores unknown fields.
//
// Reports syntax errors, and errors that do not depend on the content of the catalog (patterns,
// arguments, policies, ...). References to missing objects are detected when the batch is executed.
Import ParseDefinitions(std::string_view json, const ImportOptions& options);

// Returns all errors, one per line.
std::string ToText(const std::vector<DefinitionFault>& faults);

}  // namespace warren::cluster
