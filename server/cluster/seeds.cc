#include "server/cluster/seeds.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace warren::server {
namespace {

using cluster::Seeds;

// The number of pods that are asked if their number is unknown. One member is sufficient.
constexpr uint64_t kOrdinalsAsked = 7;
constexpr uint64_t kOrdinalsMax = 256;  // Limits the calls after a mistake in the hint.

std::pair<std::string, std::string> HostAndPort(const std::string& address) {
  const size_t colon = address.rfind(':');
  return {address.substr(0, colon), address.substr(colon + 1)};
}

// "rabbit-2.nodes" becomes {"rabbit-", 2, ".nodes"}.
struct OrdinalName {
  std::string before;
  uint64_t ordinal = 0;
  std::string after;
};
std::optional<OrdinalName> ParseOrdinal(const std::string& host) {
  OrdinalName name;
  const size_t end = std::min(host.find('.'), host.size());
  const size_t dash = host.substr(0, end).rfind('-');
  if (dash == std::string::npos) return std::nullopt;
  if (!absl::SimpleAtoi(host.substr(dash + 1, end - dash - 1), &name.ordinal)) return std::nullopt;
  name.before = host.substr(0, dash + 1);
  name.after = host.substr(end);
  return name;
}

Seeds FromOrdinals(uint64_t first, size_t expected, const std::string& self) {
  Seeds seeds{.addresses = {}, .is_first = false, .expected = expected};
  const auto [host, port] = HostAndPort(self);
  const std::optional<OrdinalName> name = ParseOrdinal(host);
  if (!name) return seeds;
  const uint64_t count =
      expected == 0 ? kOrdinalsAsked : std::min<uint64_t>(expected, kOrdinalsMax);
  for (uint64_t ordinal = first; ordinal < first + count; ++ordinal) {
    seeds.addresses.push_back(absl::StrCat(name->before, ordinal, name->after, ":", port));
  }
  seeds.is_first = name->ordinal == first;
  return seeds;
}

Seeds FromDns(const std::string& name, size_t expected, const std::string& self,
              const ResolveFn& resolve) {
  Seeds seeds{.addresses = {}, .is_first = false, .expected = expected};
  const auto [host, port] = HostAndPort(self);
  const std::vector<std::string> found = resolve(name);
  for (const std::string& address : found) {
    const bool is_v6 = address.contains(':');
    seeds.addresses.push_back(is_v6 ? absl::StrCat("[", address, "]:", port)
                                    : absl::StrCat(address, ":", port));
  }
  // The lowest address depends on the part of the nodes that DNS shows. A name does not.
  if (expected != 0) return seeds;
  const std::vector<std::string> own = resolve(host);
  seeds.is_first = !found.empty() && std::find(own.begin(), own.end(), found.front()) != own.end();
  return seeds;
}

}  // namespace

std::vector<std::string> Resolve(const std::string& host) {
  std::vector<std::string> addresses;
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    std::array<char, NI_MAXHOST> text = {};
    if (getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(), nullptr, 0,
                    NI_NUMERICHOST) == 0) {
      addresses.emplace_back(text.data());
    }
  }
  freeaddrinfo(found);
  std::sort(addresses.begin(), addresses.end());
  addresses.erase(std::unique(addresses.begin(), addresses.end()), addresses.end());
  return addresses;
}

std::string FullHostName(const std::string& host) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_CANONNAME;
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return host;
  std::string name = found->ai_canonname == nullptr ? host : found->ai_canonname;
  freeaddrinfo(found);
  return name;
}

absl::Status CheckHost(const std::string& address) {
  std::string host = HostAndPort(address).first;
  if (host.size() > 2 && host.front() == '[') host = host.substr(1, host.size() - 2);
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (error == 0) {
    freeaddrinfo(found);
    return absl::OkStatus();
  }
  return error == EAI_NONAME || error == EAI_NODATA
             ? absl::NotFoundError("DNS has no address for this host")
             : absl::UnknownError("the DNS server does not answer");
}

Seeds LookUpSeeds(const ClusterSettings& settings, const std::string& self,
                  const ResolveFn& resolve) {
  const size_t hint = settings.target_nodes > 1 ? settings.target_nodes : 0;
  switch (settings.discovery) {
    case Discovery::kOrdinals:
      return FromOrdinals(settings.first_ordinal, hint, self);
    case Discovery::kDns:
      return FromDns(settings.dns_name, hint, self, resolve);
    case Discovery::kConsul:
    case Discovery::kEtcd:
      return {.addresses = {}, .is_first = false, .expected = hint};
    case Discovery::kListed:
      break;
  }
  const std::vector<std::string>& listed = settings.seeds;
  return {.addresses = listed,
          .is_first = listed.empty() || listed.front() == self,
          .expected = std::set(listed.begin(), listed.end()).size()};
}

}  // namespace warren::server
