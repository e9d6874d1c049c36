#include "broker/publishing/reply_to.h"

#include "absl/strings/escaping.h"

#include "base/coding.h"

namespace warren::broker {
namespace {

constexpr size_t kAddressBytes = 36;

std::string EncodeAddress(const ReplyAddress& address) {
  std::string bytes;
  base::PutFixed64(&bytes, address.node.value());
  base::PutFixed16(&bytes, address.shard);
  base::PutFixed64(&bytes, address.connection);
  base::PutFixed16(&bytes, address.channel);
  for (const uint64_t part : address.token) base::PutFixed64(&bytes, part);
  return bytes;
}

std::optional<ReplyAddress> ParseAddress(std::string_view bytes) {
  if (bytes.size() != kAddressBytes) return std::nullopt;
  base::Reader reader(bytes);
  ReplyAddress address;
  address.node = cluster::NodeId(reader.Fixed64().value_or(0));
  address.shard = reader.Fixed16().value_or(0);
  address.connection = reader.Fixed64().value_or(0);
  address.channel = reader.Fixed16().value_or(0);
  for (uint64_t& part : address.token) part = reader.Fixed64().value_or(0);
  return address;
}

}  // namespace

std::string EncodeReplyName(const ReplyAddress& address) {
  std::string name(kReplyQueue);
  name += '.';
  name += absl::WebSafeBase64Escape(EncodeAddress(address));
  return name;
}

std::optional<ReplyAddress> ParseReplyName(std::string_view name) {
  if (!IsReplyQueue(name) || name.size() == kReplyQueue.size()) return std::nullopt;
  const std::string_view text = name.substr(kReplyQueue.size() + 1);
  std::string bytes;
  if (!absl::WebSafeBase64Unescape({text.data(), text.size()}, &bytes)) return std::nullopt;
  return ParseAddress(bytes);
}

base::BytesChain EncodeReplyNote(const ReplyAddress& address, base::Bytes content) {
  base::BytesChain note(base::Bytes::Copy(EncodeAddress(address)));
  note.Append(std::move(content));
  return note;
}

std::optional<std::pair<ReplyAddress, base::Bytes>> ParseReplyNote(const base::Bytes& note) {
  const auto address = ParseAddress(note.view().substr(0, kAddressBytes));
  if (!address) return std::nullopt;
  return std::pair(*address, note.Slice(kAddressBytes));
}

}  // namespace warren::broker
