// Authorizer: the interface to authentication and permissions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/ports/peer.h"
#include "broker/topology/topology.h"
#include "cluster/access/permissions.h"

namespace warren::broker {

using cluster::Right;
using Actor = cluster::Asker;  // The user who requests something. Its strings are borrowed.

struct Login {
  std::string user;  // Empty if the login was refused.
  std::vector<std::string> tags;
  std::string why_not;        // For the log. Must not be sent to the client.
  bool is_malformed = false;  // Refused because the response is invalid.
  // If refused: the user name in the response, as far as it could be decoded.
  std::string claimed = {};
};

class Authorizer {
 public:
  virtual ~Authorizer() = default;
  // `response` is the client's SASL response. The duration does not reveal whether the user exists.
  virtual Login Authenticate(const Topology& topology, std::string_view mechanism,
                             std::string_view response, const Peer& peer) = 0;
  // `resource` is the name of an exchange or a queue; "amq.default" for the default exchange.
  virtual bool Allows(const Topology& topology, const Actor& actor, Right right,
                      std::string_view resource) = 0;
  virtual bool AllowsTopic(const Topology& topology, const Actor& actor, Right right,
                           std::string_view exchange, std::string_view routing_key) = 0;
};

}  // namespace warren::broker
