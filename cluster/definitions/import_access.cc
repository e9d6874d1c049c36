#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/records/limits.h"
#include "cluster/definitions/sections.h"

namespace warren::cluster {
namespace {

// Older files do not contain the algorithm; it is derived from the length of the hash.
HashAlgorithm AlgorithmOf(ObjectReader& from, std::string_view base64) {
  if (const auto name = from.Text("hashing_algorithm")) {
    if (const auto algorithm = FindAlgorithm(*name)) return *algorithm;
    from.Fault("hashing_algorithm", absl::StrCat("'", *name, "' is unknown"));
  }
  for (const HashAlgorithm algorithm : {HashAlgorithm::kMd5, HashAlgorithm::kSha512}) {
    const auto hash = FromBase64(algorithm, base64);
    if (hash.ok() && HasRightLength(*hash)) return algorithm;
  }
  return HashAlgorithm::kSha256;
}

std::optional<PasswordHash> PasswordOf(ObjectReader& from, const ImportOptions& options) {
  if (const auto base64 = from.Text("password_hash")) {
    const HashAlgorithm algorithm = AlgorithmOf(from, *base64);
    absl::StatusOr<PasswordHash> hash = FromBase64(algorithm, *base64);
    if (hash.ok()) return *std::move(hash);
    from.Fault("password_hash", std::string(hash.status().message()));
    return std::nullopt;
  }
  const auto password = from.Text("password");
  if (!password) return std::nullopt;
  if (!options.new_salt) {
    from.Fault("password", "must not be in plain text here; use password_hash");
    return std::nullopt;
  }
  const base::Secret secret(*password);
  absl::StatusOr<PasswordHash> hash = HashPassword(secret, options.algorithm, options.new_salt());
  if (options.check_password && !secret.empty()) {
    if (const absl::Status allowed = options.check_password(secret); !allowed.ok()) hash = allowed;
  }
  if (hash.ok()) return *std::move(hash);
  from.Fault("password", std::string(hash.status().message()));
  return std::nullopt;
}

}  // namespace

void ReadVhost(ObjectReader& from, const ImportOptions& options, Import* import) {
  PutVhost vhost;
  vhost.name = from.Required("name");
  vhost.description = from.Text("description");
  vhost.tags = from.Words("tags");
  vhost.default_queue_type = from.Text("default_queue_type");
  vhost.tracing = from.Flag("tracing");
  vhost.protected_from_deletion = from.Flag("protected_from_deletion");
  if (from.Object("metadata") != nullptr) {  // The location in newer files.
    ObjectReader metadata(*from.Find("metadata"), from.path() + ".metadata", &import->faults);
    if (const auto text = metadata.Text("description")) vhost.description = text;
    if (const auto tags = metadata.Words("tags")) vhost.tags = tags;
    if (const auto type = metadata.Text("default_queue_type")) vhost.default_queue_type = type;
    if (const auto flag = metadata.Flag("tracing")) vhost.tracing = flag;
    if (const auto flag = metadata.Flag("protected_from_deletion")) {
      vhost.protected_from_deletion = flag;
    }
  }
  if (vhost.default_queue_type) vhost.default_queue_type = ShortTypeName(*vhost.default_queue_type);
  const std::string name = vhost.name;
  const std::string type = vhost.default_queue_type.value_or("");
  const bool is_supported = type.empty() || type == "undefined" || FindQueueType(type);
  if (options.unsupported == Unsupported::kLeaveOut && !is_supported) {
    import->left_out.push_back(
        {from.path(), absl::StrCat("vhost '", name, "' has the default queue type '", type,
                                   "', which is not supported; the vhost has no default type")});
    vhost.default_queue_type.reset();
  }
  AddStep(from, std::move(vhost), import);
  if (from.Object("limits") == nullptr) return;
  ObjectReader limits(*from.Find("limits"), from.path() + ".limits", &import->faults);
  ReadVhostLimits(limits, name, import);
}

void ReadUser(ObjectReader& from, const ImportOptions& options, Import* import) {
  PutUser user;
  user.name = from.Required("name");
  user.password = PasswordOf(from, options);
  user.tags = from.Words("tags");
  if (user.tags) std::erase(*user.tags, "");
  if (from.Object("limits") != nullptr) {
    ObjectReader limits(*from.Find("limits"), from.path() + ".limits", &import->faults);
    user.limits = UserLimits{.max_connections = limits.Integer("max-connections"),
                             .max_channels = limits.Integer("max-channels")};
  }
  AddStep(from, std::move(user), import);
}

void ReadPermission(ObjectReader& from, const ImportOptions& options, Import* import) {
  PutPermission put;
  put.permission.user = from.Required("user");
  put.permission.vhost = VhostOf(from, options);
  put.permission.configure = from.Required("configure");
  put.permission.write = from.Required("write");
  put.permission.read = from.Required("read");
  AddStep(from, std::move(put), import);
}

void ReadTopicPermission(ObjectReader& from, const ImportOptions& options, Import* import) {
  PutTopicPermission put;
  put.permission.user = from.Required("user");
  put.permission.vhost = VhostOf(from, options);
  put.permission.exchange = from.Required("exchange");
  put.permission.write = from.Required("write");
  put.permission.read = from.Required("read");
  AddStep(from, std::move(put), import);
}

// RabbitMQ stores the limits of vhosts as parameters, so import_settings.cc calls this function.
void ReadVhostLimits(ObjectReader& value, std::string vhost, Import* import) {
  SetVhostLimits set{.vhost = std::move(vhost), .limits = {}};
  for (const Limit& limit : LimitsOf(&set.limits)) {
    *limit.value = value.Integer(limit.name);
    // The files of RabbitMQ cannot have quotas, and must not remove those of this cluster.
    if (*limit.value || limit.name == "max-connections" || limit.name == "max-queues")
      set.only.emplace_back(limit.name);
  }
  AddStep(value, std::move(set), import);
}

}  // namespace warren::cluster
