#include "broker/access/principal.h"

#include <algorithm>

#include "cluster/catalog/records/mqtt_names.h"

namespace warren::broker {
namespace {

class Node final : public Principal {
 public:
  const std::string& name() const override { return name_; }
  // With this tag, messages may have the user-id of any user.
  std::vector<std::string> Tags(const Topology&) const override { return {"impersonator"}; }
  Decision Decide(const AccessRequest&, const Topology&, cluster::AccessRules*) const override {
    return Decision::kAllowed;
  }

 private:
  const std::string name_;
};

}  // namespace

bool Principal::HasTag(const Topology& topology, std::string_view tag) const {
  return std::ranges::count(Tags(topology), tag) > 0;
}

PrincipalPointer NodePrincipal() { return std::make_shared<Node>(); }

Decision DecideFor(const Principal& principal, const AccessRequest& request,
                   const Topology& topology, cluster::AccessRules* rules) {
  if (request.kind == AccessRequest::Kind::kQueue && !principal.name().empty() &&
      (request.name == cluster::kMqttStateStream || cluster::IsMqttRelay(request.name)))
    return Decision::kRefused;
  return principal.Decide(request, topology, rules);
}

}  // namespace warren::broker
