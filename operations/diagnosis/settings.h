// Finds the definitions that do not do what they say, and the marks for intended findings.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/state.h"
#include "cluster/parameters/intended_finding.h"

namespace warren::operations {

// A policy that does not apply to some objects, because another policy wins there.
struct HiddenPolicy {
  cluster::Shared<cluster::Policy> policy{};
  uint64_t matches = 0;  // The queues and exchanges that its pattern and its apply-to select.
  uint64_t applies = 0;  // Those of them that follow it.
  // One of the others. Of several, one that lacks a key of the policy.
  std::string object{};
  cluster::Shared<cluster::Policy> winner{};  // Null if the object has no policy.
  std::vector<std::string> lost_keys{};
};

// Leaves out the policies that all their objects follow. Returns nothing if the vhost is too large
// for comparing while the catalog is locked.
std::vector<HiddenPolicy> FindHiddenPolicies(const cluster::VhostContent& vhost);

std::vector<cluster::IntendedFinding> ListIntendedFindings(const cluster::VhostContent& vhost);

}  // namespace warren::operations
