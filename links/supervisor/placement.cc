#include "links/supervisor/placement.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/rng.h"

namespace warren::links {
namespace {

using replication::NodeId;

// FNV-1a. Nodes of all versions must calculate the same value.
uint64_t HashOf(const LinkId& link) {
  uint64_t hash = 0xcbf29ce484222325;
  const auto add = [&hash](std::string_view text) {
    for (const char byte : text) {
      hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
    }
    hash = (hash ^ 0xff) * 0x100000001b3;  // Ends the name: UTF-8 does not contain this byte.
  };
  add(link.component);
  add(link.vhost);
  add(link.name);
  return hash;
}

}  // namespace

std::vector<NodeId> PlaceLinks(const std::vector<LinkId>& links, std::vector<NodeId> nodes) {
  WARREN_CHECK(!nodes.empty());
  std::vector<NodeId> owners;
  owners.reserve(links.size());
  for (const LinkId& link : links) {
    const auto rank = [hash = HashOf(link)](NodeId node) {
      return std::pair(base::Rng(hash, node.value()).Next(), node);
    };
    std::sort(nodes.begin(), nodes.end(), [&](NodeId a, NodeId b) { return rank(a) > rank(b); });
    owners.push_back(nodes[link.worker % nodes.size()]);
  }
  return owners;
}

}  // namespace warren::links
