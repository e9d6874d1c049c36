// Context: the objects that the handlers use.
#pragma once

#include <set>
#include <string>

#include "base/clock.h"
#include "base/logging.h"
#include "broker/broker.h"
#include "broker/cluster_name.h"
#include "broker/member_list.h"
#include "management/host.h"

namespace warren::management {

class LoginCheck;
class NodeReporter;

// All references are borrowed. A handler must not keep the context after it has returned.
struct Context {
  broker::Broker& broker;
  const Host& host;
  const base::Clock& clock;
  const LoginCheck& logins;
  const NodeReporter& reporter;  // For this node.
  // Collect() adds the nodes whose data the response lacks. Null outside of a request.
  std::set<std::string>* missing_nodes = nullptr;

  std::string ClusterName() const {
    return broker::ClusterName(*broker.topology(), host.facts().cluster_name);
  }
  broker::MemberList Nodes() const {
    return {broker.node().identity().node, host.facts().name, broker.ListMembers()};
  }
};

}  // namespace warren::management
