#include "cluster/definitions/import.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/catalog.h"
#include "cluster/definitions/sections.h"
#include "cluster/parameters/json_text.h"
#include "replication/transport/hello.h"

namespace warren::cluster {
namespace {

namespace json = boost::json;

using ReadSection = void (*)(ObjectReader& from, const ImportOptions& options, Import* import);

struct Section {
  const char* name;
  ReadSection read;
  bool whole_cluster;  // Only allowed in files of a whole cluster.
};

// In the order of execution: each object comes after the objects that it refers to.
constexpr Section kSections[] = {
    {"vhosts", ReadVhost, true},           {"users", ReadUser, true},
    {"permissions", ReadPermission, true}, {"topic_permissions", ReadTopicPermission, true},
    {"parameters", ReadParameter, false},  {"global_parameters", ReadGlobalParameter, true},
    {"policies", ReadPolicy, false},       {"exchanges", ReadExchange, false},
    {"queues", ReadQueue, false},          {"bindings", ReadBinding, false},
};

void ReadSectionOf(const json::object& file, const Section& section, const ImportOptions& options,
                   Import* import) {
  const json::value* value = file.if_contains(section.name);
  if (value == nullptr || value->is_null()) return;
  if (!value->is_array()) {
    import->faults.push_back({section.name, "must be a list"});
    return;
  }
  const json::array& list = value->get_array();
  if (section.whole_cluster && !options.vhost.empty()) {
    if (!list.empty()) {
      import->faults.push_back(
          {section.name, "is not allowed in the definitions of a single vhost"});
    }
    return;
  }
  for (size_t i = 0; i < list.size(); ++i) {
    ObjectReader reader(list[i], absl::StrCat(section.name, "[", i, "]"), &import->faults);
    section.read(reader, options, import);
  }
}

// Converts a list of pairs, [["a", 1], ["b", 2]], to an object. Leaves other values unchanged.
void PairsToObject(json::value* value) {
  if (value == nullptr || !value->is_array() || value->get_array().empty()) return;
  json::object object;
  for (const json::value& each : value->get_array()) {
    const json::array* const pair = each.if_array();
    if (pair == nullptr || pair->size() != 2 || !pair->front().is_string()) return;
    object[pair->front().get_string()] = pair->back();
  }
  *value = std::move(object);
}

// `rabbitmqctl export_definitions` writes some objects as lists of pairs.
void RestoreObjects(json::object* file) {
  const auto restore = [file](const char* section, const char* field) {
    json::value* const list = file->if_contains(section);
    if (list == nullptr || !list->is_array()) return;
    for (json::value& each : list->get_array()) {
      json::value* const value = each.is_object() ? each.get_object().if_contains(field) : nullptr;
      PairsToObject(value);
      // RabbitMQ 3.10 does the same within operator policies.
      if (value != nullptr && value->is_object() && each.get_object().contains("component")) {
        PairsToObject(value->get_object().if_contains("definition"));
      }
    }
  };
  restore("vhosts", "limits");
  restore("users", "limits");
  // Any value is possible here, and Warren writes only real lists.
  const json::value* const product = file->if_contains("product_name");
  if (product != nullptr && *product == "Warren") return;
  restore("global_parameters", "value");
  restore("parameters", "value");
}

bool IsOfRabbitMq3(const json::object& file) {
  const json::value* const product = file.if_contains("product_name");
  if (product != nullptr && *product == "Warren") return false;
  const json::value* version = file.if_contains("rabbit_version");
  if (version == nullptr) version = file.if_contains("rabbitmq_version");
  return version != nullptr && version->is_string() && version->get_string().starts_with("3.");
}

// True if an error was found at `path` or below it.
bool HasFault(const std::string& path, const std::vector<DefinitionFault>& faults) {
  return std::any_of(faults.begin(), faults.end(), [&path](const DefinitionFault& fault) {
    return fault.path == path || fault.path.starts_with(path + ".");
  });
}

// Finds errors that do not depend on the content of the catalog: executes the steps on an empty
// catalog and ignores "not found" errors.
void CheckSteps(const ImportOptions& options, Import* import) {
  Catalog scratch;
  std::vector<Change> changes;
  // Only the real catalog knows what all nodes support.
  scratch.Apply(SetClusterSettings{{.protocol = replication::kProtocolMax}}, &changes);
  if (!options.vhost.empty()) {
    PutVhost vhost;
    vhost.name = options.vhost;
    scratch.Apply(vhost, &changes);
  }
  for (size_t i = 0; i < import->batch.steps.size(); ++i) {
    changes.clear();
    const Outcome outcome = scratch.Apply(ToCommand(import->batch.steps[i]), &changes);
    if (outcome.ok() || outcome.error->code == amqp::ReplyCode::kNotFound) continue;
    // This error is a consequence of the earlier one.
    if (HasFault(import->paths[i], import->faults)) continue;
    import->faults.push_back({import->paths[i], outcome.error->text});
  }
}

}  // namespace

Import ParseDefinitions(std::string_view text, const ImportOptions& options) {
  Import import;
  absl::StatusOr<json::value> file = ParseJson(text);
  if (!file.ok()) {
    import.faults.push_back({"", absl::StrCat("not valid JSON: ", file.status().message())});
    return import;
  }
  if (!file->is_object()) {
    import.faults.push_back({"", "must be an object"});
    return import;
  }
  import.is_of_rabbitmq_3 = IsOfRabbitMq3(file->get_object());
  RestoreObjects(&file->get_object());
  for (const Section& section : kSections) {
    ReadSectionOf(file->get_object(), section, options, &import);
  }
  CheckSteps(options, &import);
  return import;
}

std::string ToText(const std::vector<DefinitionFault>& faults) {
  std::string text;
  for (const DefinitionFault& fault : faults) {
    absl::StrAppend(&text, fault.path, fault.path.empty() ? "" : ": ", fault.what, "\n");
  }
  return text;
}

std::string VhostOf(ObjectReader& from, const ImportOptions& options) {
  if (!options.vhost.empty()) return options.vhost;
  return from.Required("vhost");
}

std::string ShortTypeName(const std::string& name) {
  for (const QueueType type : {QueueType::kClassic, QueueType::kQuorum, QueueType::kStream}) {
    const std::string_view known = QueueTypeName(type);
    if (name == absl::StrCat("rabbit_", std::string(known), "_queue")) return std::string(known);
  }
  return name;
}

void AddStep(const ObjectReader& from, Step step, Import* import) {
  import->batch.steps.push_back(std::move(step));
  import->paths.push_back(from.path());
}

}  // namespace warren::cluster
