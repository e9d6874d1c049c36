#include "broker/mqtt/records.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

#include "amqp/wire.h"
#include "base/coding.h"
#include "base/text/text.h"
#include "cluster/access/fingerprint.h"
#include "cluster/catalog/records/mqtt_names.h"

namespace warren::broker::mqtt {
namespace {

// The flags of a session.
constexpr uint8_t kEndingFlag = 1;
constexpr uint8_t kDoubtFlag = 2;
constexpr uint8_t kHistoryFlag = 4;
constexpr uint8_t kSlightDoubtFlag = 8;
constexpr uint8_t kStartFlag = 16;

void PutWill(const Will& will, std::string* out) {
  base::PutFixed32(out, will.delay_seconds);
  base::PutLengthPrefixed(out, will.user);
  *out += will.message.view();
}

Will ReadWill(const base::Bytes& all, base::Reader* reader) {
  Will will{.delay_seconds = reader->Fixed32().value_or(0),
            .user = std::string(reader->LengthPrefixed().value_or(""))};
  will.message = all.Slice(all.size() - reader->remaining());
  return will;
}

std::string QueueNamed(std::string_view name, const char* suffix) {
  constexpr size_t kKeptBytes = 200;
  std::string whole = absl::StrCat(cluster::kMqttQueuePrefix, base::Text(name), suffix);
  if (whole.size() <= amqp::kShortStringMax) return whole;
  size_t kept = kKeptBytes;
  while ((static_cast<uint8_t>(name[kept]) & 0xc0) == 0x80 && kept > 0) --kept;
  return absl::StrCat(cluster::kMqttQueuePrefix, base::Text(name.substr(0, kept)), "-",
                      absl::Hex(cluster::Fingerprint({}, name)), suffix);
}

}  // namespace

std::string RowKey(char kind, std::string_view name) { return kind + std::string(name); }

std::string RowPrefix(char kind, std::string_view client_id) {
  return RowKey(kind, client_id) + '\0';
}

std::string SessionRecord::Encode() const {
  std::string out;
  base::PutFixed64(&out, origin);
  for (const uint64_t each :
       {owner.node.value(), owner.incarnation.value(), owner.connection, left_ms})
    base::PutVarint64(&out, each);
  base::PutFixed32(&out, expiry_seconds);
  base::PutFixed8(&out, (is_ending ? kEndingFlag : 0) | (doubt == Doubt::kStrong ? kDoubtFlag : 0) |
                            (doubt == Doubt::kSlight ? kSlightDoubtFlag : 0) |
                            (start != 0 ? kStartFlag : 0) | (history != 0 ? kHistoryFlag : 0));
  if (history != 0) base::PutFixed64(&out, history);
  if (start != 0) base::PutFixed64(&out, start);
  base::PutLengthPrefixed(&out, user);
  if (will) PutWill(*will, &out);
  return out;
}

SessionRecord SessionRecord::Decode(const base::Bytes& bytes) {
  base::Reader reader(bytes.view());
  SessionRecord record{.origin = reader.Fixed64().value_or(0),
                       .owner = {.node = cluster::NodeId(reader.Varint64().value_or(0)),
                                 .incarnation = cluster::Incarnation(reader.Varint64().value_or(0)),
                                 .connection = reader.Varint64().value_or(0)}};
  record.left_ms = reader.Varint64().value_or(0);
  record.expiry_seconds = reader.Fixed32().value_or(0);
  const uint8_t flags = reader.Fixed8().value_or(0);
  record.is_ending = (flags & kEndingFlag) != 0;
  if ((flags & kSlightDoubtFlag) != 0) record.doubt = Doubt::kSlight;
  if ((flags & kDoubtFlag) != 0) record.doubt = Doubt::kStrong;
  if ((flags & kHistoryFlag) != 0) record.history = reader.Fixed64().value_or(0);
  if ((flags & kStartFlag) != 0) record.start = reader.Fixed64().value_or(0);
  record.user = reader.LengthPrefixed().value_or("");
  if (reader.remaining() > 0) record.will = ReadWill(bytes, &reader);
  return reader.ok() ? record : SessionRecord{.expiry_seconds = kNeverExpires};
}

std::string WaitingWill::Encode() const {
  std::string out;
  for (const uint64_t each : {node.value(), version, uint64_t{queues.size()}})
    base::PutVarint64(&out, each);
  for (const std::string& name : queues) base::PutLengthPrefixed(&out, name);
  return out.append(due.view());
}

WaitingWill WaitingWill::Decode(const base::Bytes& bytes) {
  base::Reader reader(bytes.view());
  WaitingWill waiting{.node = cluster::NodeId(reader.Varint64().value_or(0)),
                      .version = reader.Varint64().value_or(0)};
  for (uint64_t left = reader.Varint64().value_or(0); left > 0 && reader.ok(); --left)
    waiting.queues.emplace_back(reader.LengthPrefixed().value_or(""));
  std::ranges::sort(waiting.queues);
  if (reader.ok()) waiting.due = bytes.Slice(bytes.size() - reader.remaining());
  return waiting;
}

std::string DueWill::Encode() const {
  std::string out;
  base::PutFixed64(&out, origin);
  base::PutFixed64(&out, series);
  PutWill(will, &out);
  return out;
}

DueWill DueWill::Decode(const base::Bytes& bytes) {
  base::Reader reader(bytes.view());
  const DueWill due{.origin = reader.Fixed64().value_or(0),
                    .series = reader.Fixed64().value_or(0),
                    .will = ReadWill(bytes, &reader)};
  return reader.ok() ? due : DueWill();
}

std::string QueueOfSession(std::string_view client_id, uint8_t qos) {
  return QueueNamed(client_id, qos == 0 ? "qos0" : "qos1");
}

std::string QueueOfShare(std::string_view shared_filter) {
  return QueueNamed(shared_filter, "-shared");
}

bool IsQueueOfShare(const cluster::Queue& queue) {
  return cluster::IsMqttQueue(queue.name) && queue.arguments.view().Has(kShareArgument);
}

}  // namespace warren::broker::mqtt
