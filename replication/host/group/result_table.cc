#include "replication/host/group/result_table.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/coding.h"
#include "replication/protocol/message_codec.h"

namespace warren::replication {
namespace {

constexpr size_t kBytesPerResultMax = 32;  // For its ticket and its size.

void PutTicket(std::string* out, Ticket ticket) {
  base::PutVarint64(out, ticket.term.value());
  base::PutFixed64(out, ticket.number);
  base::PutVarint64(out, ticket.version);
}

Ticket ReadTicket(base::Reader& reader) {
  const raft::Term term(reader.Varint64().value_or(0));
  const uint64_t number = reader.Fixed64().value_or(0);
  return {.term = term, .number = number, .version = reader.Varint64().value_or(0)};
}

std::optional<Reply> DecodeResult(std::string_view bytes) {
  absl::StatusOr<SessionMessage> message = DecodeSessionMessage(base::Bytes::Copy(bytes));
  if (!message.ok() || !std::holds_alternative<Reply>(*message)) return std::nullopt;
  return std::get<Reply>(*std::move(message));
}

}  // namespace

void ResultTable::Add(Ticket ticket, const Reply& result) {
  version_ = std::max(version_, ticket.version);
  Insert(ticket, std::string(EncodeSessionMessage(result).Flatten().view()));
}

void ResultTable::Insert(Ticket ticket, std::string result) {
  const size_t bytes = result.size();
  if (results_.emplace(ticket, std::move(result)).second) bytes_ += bytes;
  while (results_.size() > kResultsMax || bytes_ > kBytesMax) ForgetOldest();
}

std::optional<Reply> ResultTable::Find(Ticket ticket) const {
  const auto found = results_.find(ticket);
  return found == results_.end() ? std::nullopt : DecodeResult(found->second);
}

void ResultTable::Forget(Ticket last, size_t kept) {
  while (results_.size() > kept && results_.begin()->first <= last) ForgetOldest();
}

void ResultTable::ForgetOldest() {
  forgotten_ = std::max(forgotten_, results_.begin()->first);
  bytes_ -= results_.begin()->second.size();
  results_.erase(results_.begin());
}

std::string ResultTable::Encode(size_t bytes_max) const {
  if (newest().IsNone()) return {};
  Ticket forgotten = forgotten_;
  std::string results;
  for (auto at = results_.rbegin(); at != results_.rend(); ++at) {
    const auto& [ticket, result] = *at;
    if (results.size() + kBytesPerResultMax + result.size() > bytes_max) {
      forgotten = std::max(forgotten, ticket);
      break;
    }
    PutTicket(&results, ticket);
    base::PutLengthPrefixed(&results, result);
  }
  std::string bytes;
  base::PutVarint64(&bytes, version_);
  PutTicket(&bytes, forgotten);
  return bytes + results;
}

std::optional<ResultTable> ResultTable::Decode(std::string_view bytes) {
  ResultTable table;
  if (bytes.empty()) return table;
  base::Reader reader(bytes);
  table.version_ = reader.Varint64().value_or(0);
  table.forgotten_ = ReadTicket(reader);
  while (reader.ok() && !reader.AtEnd()) {
    const Ticket ticket = ReadTicket(reader);
    const std::optional<std::string_view> result = reader.LengthPrefixed();
    if (!result || !DecodeResult(*result)) return std::nullopt;
    table.Insert(ticket, std::string(*result));
  }
  if (!reader.ok()) return std::nullopt;
  return table;
}

}  // namespace warren::replication
