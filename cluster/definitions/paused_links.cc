#include "cluster/definitions/paused_links.h"

#include <boost/json/serialize.hpp>

#include "cluster/parameters/json_text.h"
#include "cluster/parameters/link_control.h"
#include "cluster/parameters/shovel.h"
#include "cluster/parameters/upstream.h"

namespace warren::cluster {

std::string WithLinksPaused(std::string_view json) {
  const auto field = [](boost::json::value& object, const char* name) {
    return object.is_object() ? object.get_object().if_contains(name) : nullptr;
  };
  boost::json::value file = ParseJson(json).value_or(boost::json::value());
  boost::json::value* const parameters = field(file, "parameters");
  if (parameters == nullptr || !parameters->is_array()) return std::string(json);
  for (boost::json::value& parameter : parameters->get_array()) {
    const boost::json::value* const component = field(parameter, "component");
    boost::json::value* const value = field(parameter, "value");
    if (component == nullptr || value == nullptr || !value->is_object()) continue;
    if (*component == kShovelComponent || *component == kUpstreamComponent) {
      value->get_object()[kPausedKey] = true;
    }
  }
  return boost::json::serialize(file);
}

}  // namespace warren::cluster
