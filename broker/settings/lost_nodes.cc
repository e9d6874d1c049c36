#include "broker/settings/lost_nodes.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace warren::broker {
namespace {

constexpr size_t kLostNodesMax = 256;
constexpr size_t kLostNodeTextBytesMax = 512;

// Returns an empty text if the field is missing or invalid.
std::string FieldOfLostNode(const boost::json::value& node, const char* name) {
  const boost::json::value* const field =
      node.is_object() ? node.get_object().if_contains(name) : nullptr;
  const boost::json::string* const text = field == nullptr ? nullptr : field->if_string();
  if (text == nullptr || text->size() > kLostNodeTextBytesMax) return "";
  return std::string(text->data(), text->size());
}

}  // namespace

std::vector<replication::PeerAddress> ListLostNodes(const cluster::State& state) {
  std::vector<replication::PeerAddress> nodes;
  const auto list = state.global_parameters().find(kLostNodesParameter);
  if (list == state.global_parameters().end()) return nodes;
  boost::system::error_code error;
  const boost::json::value value = boost::json::parse(list->second->value_json, error);
  if (error || !value.is_array()) return nodes;
  for (const boost::json::value& each : value.get_array()) {
    uint64_t id = 0;
    if (nodes.size() == kLostNodesMax) break;
    if (!absl::SimpleAtoi(FieldOfLostNode(each, "id"), &id)) continue;
    nodes.push_back({.node = replication::NodeId(id),
                     .name = FieldOfLostNode(each, "name"),
                     .address = FieldOfLostNode(each, "address")});
  }
  return nodes;
}

cluster::PutGlobalParameter AddLostNodes(const cluster::State& state,
                                         const std::vector<replication::PeerAddress>& more) {
  std::vector<replication::PeerAddress> nodes = ListLostNodes(state);
  const auto add = [&nodes](const replication::PeerAddress& node) {
    if (std::ranges::find(nodes, node) == nodes.end()) nodes.push_back(node);
  };
  for (const auto& former : state.former_members()) {
    if (std::ranges::count(more, former->name, &replication::PeerAddress::name) > 0)
      add({.node = former->node, .name = former->name, .address = former->address});
  }
  for (const replication::PeerAddress& node : more) add(node);
  boost::json::array list;
  for (size_t i = nodes.size() - std::min(nodes.size(), kLostNodesMax); i < nodes.size(); ++i) {
    // The id is a string, because tools read the numbers of JSON as doubles.
    list.push_back(boost::json::object{{"id", absl::StrCat(nodes[i].node.value())},
                                       {"name", nodes[i].name},
                                       {"address", nodes[i].address}});
  }
  return {{.name = kLostNodesParameter, .value_json = boost::json::serialize(list)}};
}

}  // namespace warren::broker
