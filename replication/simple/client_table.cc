#include "replication/simple/client_table.h"

#include <algorithm>
#include <utility>

namespace warren::replication {
namespace {

constexpr size_t kResultOverheadBytes = 32;  // Bounds the number of empty results.

}  // namespace

uint64_t ClientTable::Register(uint64_t id, raft::Index index) {
  for (auto& [registration, client] : clients_) {
    if (client.id != id) continue;
    client.used = index;
    return registration;
  }
  if (clients_.size() >= kClientsMax) {
    const auto oldest =
        std::ranges::min_element(clients_, {}, [](const auto& each) { return each.second.used; });
    ForgetBelow(oldest->second, UINT64_MAX);
    clients_.erase(oldest);
  }
  clients_[index.value()] = {.id = id, .used = index, .first_number = 0, .results = {}};
  return index.value();
}

absl::StatusOr<std::string> ClientTable::ApplyOnce(const SimpleCall& command, raft::Index index,
                                                   absl::FunctionRef<std::string()> apply) {
  const auto found = clients_.find(command.subject);
  if (found == clients_.end()) {
    return absl::AbortedError("the group has forgotten this client; use fewer clients");
  }
  Client& client = found->second;
  client.used = index;
  ForgetBelow(client, command.first_pending);
  if (command.number < client.first_number) {
    return absl::UnknownError("the group has forgotten the result");
  }
  if (const auto known = client.results.find(command.number); known != client.results.end()) {
    return known->second;
  }
  std::string result = apply();
  Remember(client, command.number, result);
  while (result_bytes_ > kResultBytesMax) ForgetOldestResult();
  return result;
}

void ClientTable::Remember(Client& client, uint64_t number, std::string result) {
  const size_t bytes = result.size() + kResultOverheadBytes;
  if (client.results.emplace(number, std::move(result)).second) result_bytes_ += bytes;
}

void ClientTable::ForgetBelow(Client& client, uint64_t number) {
  client.first_number = std::max(client.first_number, number);
  while (!client.results.empty() && client.results.begin()->first < number) {
    result_bytes_ -= client.results.begin()->second.size() + kResultOverheadBytes;
    client.results.erase(client.results.begin());
  }
}

void ClientTable::ForgetOldestResult() {
  const auto oldest = std::ranges::min_element(clients_, {}, [](const auto& each) {
    return std::pair(each.second.results.empty(), each.second.used);
  });
  ForgetBelow(oldest->second, oldest->second.results.begin()->first + 1);
}

void ClientTable::AppendTo(std::string* out) const {
  base::PutVarint64(out, clients_.size());
  for (const auto& [registration, client] : clients_) {
    base::PutVarint64(out, registration);
    base::PutVarint64(out, client.id);
    base::PutVarint64(out, client.used.value());
    base::PutVarint64(out, client.first_number);
    base::PutVarint64(out, client.results.size());
    for (const auto& [number, result] : client.results) {
      base::PutVarint64(out, number);
      base::PutLengthPrefixed(out, result);
    }
  }
}

std::optional<ClientTable> ClientTable::Decode(base::Reader& reader) {
  const auto next = [&reader] { return reader.Varint64().value_or(0); };
  ClientTable table;
  for (uint64_t clients = next(); clients > 0 && reader.ok(); --clients) {
    Client& client = table.clients_[next()];
    client.id = next();
    client.used = raft::Index(next());
    client.first_number = next();
    for (uint64_t results = next(); results > 0 && reader.ok(); --results) {
      const uint64_t number = next();
      table.Remember(client, number, std::string(reader.LengthPrefixed().value_or("")));
    }
  }
  if (!reader.ok()) return std::nullopt;
  return table;
}

}  // namespace warren::replication
