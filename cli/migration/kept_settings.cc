#include "cli/migration/kept_settings.h"

#include <map>
#include <string>
#include <utility>

#include "base/status_macros.h"
#include "cli/migration/json_fields.h"

namespace warren::cli {
namespace {

namespace json = boost::json;

absl::Status KeepQueueTypes(const OldCluster& old, json::value* definitions) {
  WARREN_ASSIGN_OR_RETURN(const json::array listed, old.List("/api/queues?disable_stats=true"));
  std::map<std::pair<std::string, std::string>, std::string> types;
  for (const json::value& each : listed) {
    types[{TextOf(each, "vhost"), TextOf(each, "name")}] = TextOf(each, "type");
  }
  for (json::value& queue : EditList(*definitions, "queues")) {
    json::value& arguments = EditField(queue, "arguments");
    std::string type = types[{TextOf(queue, "vhost"), TextOf(queue, "name")}];
    if (type.empty()) type = TextOf(arguments, "x-queue-type");  // The queue was just deleted.
    if (type.empty()) type = "classic";
    EditField(arguments, "x-queue-type") = ToJsonString(type);
    if (type == "quorum" && old.IsOlderThan(4, 0))
      EditField(arguments, "x-default-delivery-limit") = -1;
  }
  return absl::OkStatus();
}

absl::Status KeepDefaultTypes(const OldCluster& old, json::value* definitions) {
  WARREN_ASSIGN_OR_RETURN(const json::value overview, old.Get("/api/overview"));
  WARREN_ASSIGN_OR_RETURN(const json::array listed, old.List("/api/vhosts"));
  std::map<std::string, std::string> types;
  for (const json::value& each : listed)
    types[TextOf(each, "name")] = TextOf(each, "default_queue_type");
  for (json::value& vhost : EditList(*definitions, "vhosts")) {
    std::string type = "classic";
    for (const std::string& each :
         {TextOf(overview, "default_queue_type"), types[TextOf(vhost, "name")]}) {
      if (!each.empty() && each != "undefined") type = each;
    }
    EditField(EditField(vhost, "metadata"), "default_queue_type") = ToJsonString(type);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status KeepSettings(const OldCluster& old, json::value* definitions) {
  WARREN_RETURN_IF_ERROR(KeepQueueTypes(old, definitions));
  return KeepDefaultTypes(old, definitions);
}

}  // namespace warren::cli
