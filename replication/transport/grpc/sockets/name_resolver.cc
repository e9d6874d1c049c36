#include "replication/transport/grpc/sockets/name_resolver.h"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "base/threads/thread_name.h"

namespace warren::replication {
namespace {

absl::StatusOr<std::vector<std::string>> AskSystem(const std::string& host, int flags) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (error != 0) return absl::UnavailableError(gai_strerror(error));
  std::vector<std::string> hosts;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    std::array<char, NI_MAXHOST> text = {};
    const bool has_text = getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(),
                                      nullptr, 0, NI_NUMERICHOST) == 0;
    if (has_text && std::find(hosts.begin(), hosts.end(), text.data()) == hosts.end()) {
      hosts.emplace_back(text.data());
    }
  }
  freeaddrinfo(found);
  return hosts;
}

// The port is empty if there is none.
IpAddress SplitAddress(const std::string& address) {
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos) return {.host = address, .port = ""};
  std::string host = address.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  return {.host = std::move(host), .port = address.substr(colon + 1)};
}

bool IsIpv6(const IpAddress& address) { return absl::StrContains(address.host, ':'); }

}  // namespace

std::string GrpcTarget(const IpAddresses& addresses) {
  // A target has one family. IPv6 can express the addresses of IPv4.
  const bool has_ipv6 = std::any_of(addresses.begin(), addresses.end(), IsIpv6);
  std::string target = has_ipv6 ? "ipv6:" : "ipv4:";
  for (const IpAddress& address : addresses) {
    if (&address != &addresses.front()) target += ',';
    if (has_ipv6) {
      absl::StrAppend(&target, IsIpv6(address) ? "[" : "[::ffff:",
                      absl::StrReplaceAll(address.host, {{"%", "%25"}}), "]:", address.port);
    } else {
      absl::StrAppend(&target, address.host, ":", address.port);
    }
  }
  return target;
}

std::shared_ptr<NameResolver> NameResolver::OfProcess() {
  static const auto resolver =
      std::make_shared<NameResolver>([](const std::string& host) { return AskSystem(host, 0); });
  return resolver;
}

NameResolver::Entry& NameResolver::EntryOf(const std::string& address) {
  const auto [it, is_new] = entries_.try_emplace(address);
  Entry& entry = it->second;
  if (!is_new) return entry;
  const IpAddress parts = SplitAddress(address);
  if (parts.port.empty()) {
    entry.known = absl::UnavailableError(absl::StrCat("address '", address, "' is not host:port"));
  } else if (const auto hosts = AskSystem(parts.host, AI_NUMERICHOST);
             hosts.ok() && !hosts->empty()) {
    entry.known = IpAddresses{{.host = hosts->front(), .port = parts.port}};
  }
  entry.is_fixed = entry.known.has_value();
  return entry;
}

std::optional<absl::StatusOr<IpAddresses>> NameResolver::Known(const std::string& address) {
  const std::lock_guard lock(mutex_);
  return EntryOf(address).known;
}

void NameResolver::Refresh(const std::string& address) {
  const std::lock_guard lock(mutex_);
  Start(address, EntryOf(address));
}

absl::StatusOr<IpAddresses> NameResolver::Resolve(const std::string& address) {
  std::unique_lock lock(mutex_);
  Entry& entry = EntryOf(address);
  const uint64_t before = entry.lookups_ended;
  Start(address, entry);
  ended_.wait(lock, [&] { return !entry.is_pending || entry.lookups_ended > before; });
  return *entry.known;
}

void NameResolver::Demote(const std::string& address, const IpAddress& silent) {
  const std::lock_guard lock(mutex_);
  auto& known = EntryOf(address).known;
  if (!known.has_value() || !known->ok()) return;
  IpAddresses& addresses = **known;
  if (addresses.front() == silent) {
    std::rotate(addresses.begin(), addresses.begin() + 1, addresses.end());
  }
}

// The thread is detached, because getaddrinfo() cannot be cancelled and must not delay a shutdown.
void NameResolver::Start(const std::string& address, Entry& entry) {
  if (entry.is_fixed || entry.is_pending) return;
  try {
    std::thread([self = shared_from_this(), address] { self->Run(address); }).detach();
    entry.is_pending = true;
  } catch (const std::system_error& error) {
    if (entry.known.has_value()) return;
    entry.known =
        absl::UnavailableError(absl::StrCat(address, ": cannot start a lookup: ", error.what()));
  }
}

void NameResolver::Run(const std::string& address) {
  base::NameThisThread("peers, names");
  const IpAddress parts = SplitAddress(address);
  const auto hosts = look_up_(parts.host);
  IpAddresses found;
  if (hosts.ok()) {
    for (const std::string& host : *hosts) found.push_back({.host = host, .port = parts.port});
  }
  const std::lock_guard lock(mutex_);
  Entry& entry = entries_.at(address);
  const bool has_old = entry.known.has_value() && entry.known->ok();
  if (found.empty() && !has_old) {
    entry.known = absl::UnavailableError(
        absl::StrCat(address, ": DNS has no address for this host: ", hosts.status().message()));
  } else if (!found.empty()) {
    // The same addresses keep the order that Demote() has given them.
    const bool is_same =
        has_old && std::is_permutation(found.begin(), found.end(), (*entry.known)->begin(),
                                       (*entry.known)->end());
    if (!is_same) entry.known = std::move(found);
  }
  entry.is_pending = false;
  ++entry.lookups_ended;
  ended_.notify_all();
}

}  // namespace warren::replication
