#include "broker/settings/cluster_name.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "cluster/catalog/records/federation_name.h"

namespace warren::broker {

namespace {

// The texts are part of connection.start, which must be small, and of each metric.
constexpr size_t kTextBytesMax = 255;

// Returns a global parameter that is a string; empty if it is missing, too long or of another type.
std::string TextParameter(const Topology& topology, std::string_view name) {
  const cluster::GlobalParameter* const parameter = topology.FindGlobalParameter(name);
  if (parameter == nullptr) return "";
  boost::system::error_code error;
  const boost::json::value value = boost::json::parse(parameter->value_json, error);
  const boost::json::string* const text = error ? nullptr : value.if_string();
  if (text == nullptr || text->size() > kTextBytesMax) return "";
  return std::string(text->data(), text->size());
}

}  // namespace

std::string ClusterName(const Topology& topology, const std::string& configured) {
  std::string name = TextParameter(topology, kClusterNameParameter);
  return name.empty() ? configured : name;
}

std::string FederationName(const Topology& topology, const std::string& own) {
  std::string name = TextParameter(topology, cluster::kFederationNameParameter);
  return name.empty() ? own : name;
}

std::string ClusterId(const Topology& topology) {
  return TextParameter(topology, kClusterIdParameter);
}

bool IsSplitOff(const Topology& topology) {
  const auto* const id = topology.FindGlobalParameter(cluster::kLinkIdParameter);
  return id != nullptr && id->value_json.starts_with(cluster::kSplitIdPrefix);
}

std::string ClusterIdOfLinks(const Topology& topology) {
  std::string id = TextParameter(topology, cluster::kLinkIdParameter);
  return id.empty() ? ClusterId(topology) : id;
}

cluster::PutGlobalParameter NameCluster(std::string_view name) {
  const boost::json::string text(name.data(), name.size());
  return {{.name = kClusterNameParameter, .value_json = boost::json::serialize(text)}};
}

}  // namespace warren::broker
