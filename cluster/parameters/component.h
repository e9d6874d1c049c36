// The components that have runtime parameters, and the validation of their values.
#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

#include "cluster/catalog/records/records.h"

namespace warren::cluster {

struct ParameterCheck {
  std::vector<std::string> errors;  // With RabbitMQ's texts; empty if the value is valid.
  // Virtual hosts of this cluster that appear in URIs of the value. The user who sets the parameter
  // must have access to them.
  std::vector<std::string> own_vhosts;

  bool ok() const { return errors.empty(); }
  std::string ToText() const;  // One error per line.
};

// True if parameters of this component have an effect.
bool IsComponent(std::string_view component);

// Checks a value before it is stored. An unknown component is an error.
ParameterCheck CheckParameter(std::string_view vhost, std::string_view component,
                              std::string_view name, const boost::json::value& value);

// The same for a value that a user sets. It also refuses values that earlier versions accepted,
// which must stay valid in exports and backups.
ParameterCheck CheckNewParameter(std::string_view vhost, std::string_view component,
                                 std::string_view name, const boost::json::value& value);

// Returns the parameter with another value for one key of its value, an object; null removes the
// key. Returns INVALID_ARGUMENT if the result is not valid.
absl::StatusOr<Parameter> ChangeKey(Parameter parameter, std::string_view key,
                                    boost::json::value value);

}  // namespace warren::cluster
