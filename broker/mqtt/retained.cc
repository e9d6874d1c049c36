#include "broker/mqtt/retained.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/messages/mqtt_envelope.h"
#include "broker/messages/mqtt_topic.h"

namespace warren::broker::mqtt {
namespace {

constexpr size_t kRowsPerTurn = 2048;
constexpr size_t kPageBytes = 128 << 10;

// Returns the text with which all topics of the filter begin.
std::string_view PrefixOf(std::string_view filter) {
  const size_t wildcard = filter.find_first_of("+#");
  if (wildcard == std::string_view::npos) return filter;
  return filter.substr(0, filter[wildcard] == '#' && wildcard > 0 ? wildcard - 1 : wildcard);
}

// The result refers to `content`.
std::optional<Envelope> EnvelopeIn(const base::Bytes& content) {
  const absl::StatusOr<Message> message = Message::Parse(content);
  return message.ok() ? Envelope::Of(message->head()) : std::nullopt;
}

struct ClearedRow {
  explicit ClearedRow(std::string_view topic)
      : value(absl::StrCat(absl::Hex(StableHash(topic), absl::kZeroPad16))),
        key(RowKey(kClearedRow, value.substr(value.size() - 3))) {}
  std::string value;
  std::string key;
};

}  // namespace

void Retained::Clear(std::string_view topic, Table::Change* change) {
  const ClearedRow cleared(topic);
  change->Erase(RowKey(kRetainedRow, topic)).Put(cleared.key, cleared.value);
}

bool Retained::RequireUnchanged(std::string_view topic, uint64_t version,
                                Table::Change* change) const {
  const std::string key = RowKey(kRetainedRow, topic);
  const Table::Row* const row = context_.table.Find(key);
  change->Require(key, row == nullptr ? 0 : row->version());
  if (row != nullptr) return row->version() <= version;
  const ClearedRow cleared(topic);
  const Table::Row* const last = context_.table.Find(cleared.key);
  change->Require(cleared.key, last == nullptr ? 0 : last->version());
  return last == nullptr || last->version() <= version || last->value().view() != cleared.value;
}

bool Retained::IsSuperseded(const base::Bytes& message, uint64_t version) const {
  const std::optional<Envelope> envelope = EnvelopeIn(message);
  Table::Change unused;
  return !envelope || !RequireUnchanged(envelope->topic, version, &unused);
}

void Retained::PutLate(const std::vector<base::Bytes>& messages, uint64_t version) const {
  std::set<std::string_view> topics;
  for (auto message = messages.rbegin(); message != messages.rend(); ++message) {
    const std::optional<Envelope> envelope = EnvelopeIn(*message);
    Table::Change change;
    if (!envelope || !topics.insert(envelope->topic).second ||
        !RequireUnchanged(envelope->topic, version, &change))
      continue;
    if (const absl::Status status = Put(*message, &change); !status.ok()) {
      context_.logger.Warning("mqtt.not_retained", {{"why", status}});
    } else {
      context_.table.Write(change, nullptr);
    }
  }
}

absl::Status Retained::Put(const base::Bytes& message, Table::Change* change) const {
  const std::optional<Envelope> envelope = EnvelopeIn(message);
  if (!envelope) return absl::DataLossError("the message is malformed");
  if (Message::Parse(message)->body().empty()) {
    Clear(envelope->topic, change);
    return absl::OkStatus();
  }
  const std::string key = RowKey(kRetainedRow, envelope->topic);
  const ClientConfig& limits = *context_.platform.config;
  const Table::Row* const old = context_.table.Find(key);
  if (old == nullptr && messages_ >= limits.retained_messages_max) {
    return absl::ResourceExhaustedError(
        absl::StrCat("the vhost has ", messages_,
                     " retained messages; see mqtt.retained_message_store.max_messages"));
  }
  const uint64_t freed = old == nullptr ? 0 : old->value().size();
  if (message.size() > freed && bytes_ + message.size() - freed > limits.retained_bytes_max) {
    return absl::ResourceExhaustedError(absl::StrCat(
        "the vhost has ", bytes_,
        " bytes of retained messages; see mqtt.retained_message_store.max_size_bytes"));
  }
  if (message.size() > freed && context_.quota != nullptr && !context_.quota->HasSpareMemory())
    return absl::ResourceExhaustedError(context_.quota->WhyStopped(Quota::kMemoryBytes));
  change->Put(key, message.view());
  return absl::OkStatus();
}

Page Retained::Read(Scan scan, uint64_t* steps) const {
  constexpr uint64_t kStepsPerRow = 10;
  const Table::Rows& rows = context_.table.rows();
  const std::string prefix = RowKey(kRetainedRow, PrefixOf(scan.filter));
  const std::string after = RowKey(kRetainedRow, scan.after);
  auto row = scan.after.empty() ? rows.lower_bound(std::string_view(prefix))
                                : rows.upper_bound(std::string_view(after));
  const size_t rows_max = IsValidTopic(scan.filter) ? 1 : SIZE_MAX;
  Page page;
  size_t bytes = 0;
  for (size_t seen = 0; seen < rows_max && row != rows.end() && row->key().starts_with(prefix);
       ++row) {
    const std::string_view topic = row->key().substr(1);
    bytes += topic.size();
    *steps += kStepsPerRow + std::min(topic.size(), scan.filter.size());
    if (row->version() <= scan.version && (scan.filter.empty() || Matches(scan.filter, topic)) &&
        !IsExpired(*row))
      bytes += page.messages.emplace_back(row->value()).size();
    if (++seen == rows_max || (seen < kRowsPerTurn && bytes < kPageBytes)) continue;
    scan.after = topic;
    page.next = std::move(scan);
    break;
  }
  return page;
}

bool Retained::IsExpired(const Table::Row& row) const {
  const base::Bytes content = row.value();
  const std::optional<Envelope> envelope = EnvelopeIn(content);
  return !envelope ||
         (envelope->expiry_seconds && envelope->SecondsLeft(context_.platform.log_now()) == 0U);
}

void Retained::OnChanged(const Table::Row* before, const Table::Row* after) {
  if (before != nullptr) {
    --messages_;
    bytes_ -= before->value().size();
  }
  if (after != nullptr) {
    ++messages_;
    bytes_ += after->value().size();
  }
}

void Retained::Tick() {
  if (!context_.duties.is_in_charge) return;
  const Table::Rows& rows = context_.table.rows();
  if (checked_.empty()) checked_ = kRetainedRow;
  auto row = rows.upper_bound(std::string_view(checked_));
  checked_.clear();
  for (size_t seen = 1; row != rows.end() && row->key().starts_with(kRetainedRow); ++row, ++seen) {
    if (IsExpired(*row))
      context_.table.Write(Table::Change().Require(row->key(), row->version()).Erase(row->key()),
                           nullptr);
    if (seen < kRowsPerTurn) continue;
    checked_ = row->key();
    break;
  }
}

}  // namespace warren::broker::mqtt
