#include "links/supervisor/link_access.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "broker/access/catalog_backend.h"

namespace warren::links {
namespace {

bool IsIn(std::initializer_list<const char*> networks, const std::string& address) {
  return std::ranges::any_of(networks, [&address](const char* network) {
    return net::Network::Parse(network)->Contains(address);
  });
}

// Connections to the unspecified addresses reach this machine, too.
bool IsLoopback(const std::string& address) {
  return IsIn({"127.0.0.0/8", "0.0.0.0/8", "::/127"}, address);
}

bool IsDefinedByAdministrator(const Endpoint& endpoint, const broker::Topology& topology) {
  return endpoint.user.empty() || broker::IsCatalogAdministrator(topology, endpoint.user);
}

}  // namespace

absl::Status LinkAccess::CheckFile(const std::string& absolute_path) const {
  const std::filesystem::path path(absolute_path);
  for (const std::string& folder : file_folders) {
    const std::filesystem::path below = path.lexically_relative(folder);
    if (!below.empty() && *below.begin() != "..") return absl::OkStatus();
  }
  return absl::PermissionDeniedError(absl::StrCat(
      "'", absolute_path,
      "' is not in a folder of warren.links.file_folders: ", absl::StrJoin(file_folders, ", ")));
}

absl::Status LinkAccess::CheckHttpAddress(const std::string& address) const {
  const auto contains = [&address](const net::Network& each) { return each.Contains(address); };
  const bool is_allowed =
      http_networks.empty()
          ? !IsLoopback(address) && !IsIn({"169.254.0.0/16", "fe80::/10", "fd00:ec2::/32"}, address)
          : std::ranges::any_of(http_networks, contains);
  if (is_allowed) return absl::OkStatus();
  return absl::PermissionDeniedError(absl::StrCat("HTTP destinations must not have the address ",
                                                  address, "; see warren.links.http_networks"));
}

absl::Status LinkAccess::Restrict(const Endpoint& endpoint, const broker::Topology& topology,
                                  Target* target) const {
  if (!endpoint.refusal.empty()) return absl::PermissionDeniedError(endpoint.refusal);
  amqp::client::ConnectionOptions& options = target->http ? target->http->options : target->options;
  options.check_file = [rules = *this](const std::string& path) { return rules.CheckFile(path); };
  if (target->http) {
    options.check_address = [rules = *this](const std::string& address) {
      return rules.CheckHttpAddress(address);
    };
    return absl::OkStatus();
  }
  if (endpoint.is_confined && target->is_local && options.vhost != endpoint.vhost) {
    return absl::PermissionDeniedError(
        absl::StrCat("the upstream names another exchange or queue of the vhost '", options.vhost,
                     "'; define an upstream for this one"));
  }
  // Such users, for example guest, often keep a known password, because remote clients cannot use
  // it.
  const std::string& user = target->is_anonymous ? anonymous_user : options.username;
  const bool is_limited = has_loopback_backend || std::ranges::count(loopback_users, user) > 0;
  if (target->acts_for || !is_limited || user == endpoint.user ||
      IsDefinedByAdministrator(endpoint, topology)) {
    return absl::OkStatus();
  }
  absl::Status refusal = absl::PermissionDeniedError(
      absl::StrCat("only links of administrators may connect to this machine as the user '", user,
                   "'; see loopback_users"));
  options.check_address = [refusal](const std::string& address) {
    return IsLoopback(address) ? refusal : absl::OkStatus();
  };
  return target->is_local ? refusal : absl::OkStatus();
}

}  // namespace warren::links
