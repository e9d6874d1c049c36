// PolicyTies: finds the queues for which RabbitMQ may choose another policy than this cluster.
#pragma once

#include <boost/json/value.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cluster/catalog/pattern.h"

namespace warren::cli {

// Of several policies with the highest priority, Warren takes the first name. RabbitMQ takes any.
//
// Borrows the definitions.
class PolicyTies {
 public:
  explicit PolicyTies(const boost::json::value& definitions);

  // Names two such policies, or operator policies, whose limits differ. Empty if there are none.
  std::string Find(const std::string& vhost, const std::string& queue,
                   const std::string& type) const;

 private:
  struct Policy {
    std::string name;
    const boost::json::value* fields = nullptr;
    std::shared_ptr<const cluster::Pattern> pattern;
  };
  // By vhost and kind, the highest priority first.
  std::map<std::string, std::map<std::string, std::vector<Policy>>> policies_;
};

}  // namespace warren::cli
