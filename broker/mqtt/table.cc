#include "broker/mqtt/table.h"

#include <algorithm>

#include "formats/stream/chunk.h"

namespace warren::broker::mqtt {
namespace {

// The kinds of records.
constexpr char kChangeRecord = 1;
constexpr char kBeginRecord = 2;
constexpr char kRowsRecord = 3;
constexpr char kEndRecord = 4;
// The kinds of steps.
constexpr char kRequireStep = 1;
constexpr char kPutStep = 2;
constexpr char kEraseStep = 3;
constexpr char kEraseAllStep = 4;

constexpr size_t kRowsRecordBytes = 128 << 10;
constexpr size_t kReadBytesPerTurn = 128 << 10;
constexpr uint64_t kUnansweredRowsRecordsMax = 8;

struct Step {
  char kind = 0;
  std::string_view key;
  std::string_view value;
};

std::optional<Step> ReadStep(base::Reader* steps) {
  if (steps->remaining() == 0) return std::nullopt;
  const Step step{.kind = static_cast<char>(steps->Fixed8().value_or(0)),
                  .key = steps->LengthPrefixed().value_or(""),
                  .value = steps->LengthPrefixed().value_or("")};
  return steps->ok() ? std::optional(step) : std::nullopt;
}

std::string RecordOf(char kind, uint64_t number) {
  std::string record(1, kind);
  base::PutFixed64(&record, number);
  return record;
}

absl::Status NoAnswer() {
  return absl::UnavailableError("the stream with the state of MQTT has no leader");
}

}  // namespace

Table::Row::Row(std::string_view key, std::string_view value, uint64_t version)
    : key_size_(key.size()), version_(version) {
  base::BytesBuilder data(key.size() + value.size());
  data.Append(key);
  data.Append(value);
  data_ = data.Freeze();
}

Table::Change& Table::Change::Add(char kind, std::string_view key, std::string_view value) {
  steps_ += kind;
  base::PutLengthPrefixed(&steps_, key);
  base::PutLengthPrefixed(&steps_, value);
  return *this;
}

Table::Change& Table::Change::Require(std::string_view key, uint64_t version) {
  std::string encoded;
  base::PutVarint64(&encoded, version);
  return Add(kRequireStep, key, encoded);
}

Table::Change& Table::Change::Put(std::string_view key, std::string_view value) {
  return Add(kPutStep, key, value);
}

Table::Change& Table::Change::Erase(std::string_view key) { return Add(kEraseStep, key, {}); }

Table::Change& Table::Change::EraseAll(std::string_view prefix) {
  return Add(kEraseAllStep, prefix, {});
}

Table::Table(const ClientPlatform* platform, const QueuePointer& stream, Listener* listener,
             base::Logger logger)
    : platform_(*platform),
      listener_(*listener),
      logger_(std::move(logger)),
      handle_(platform->handles->Open(stream)),
      stream_(*handle_->AsStream()),
      subscription_(stream_.Subscribe(this, std::nullopt)),
      writer_(platform->random()) {
  subscription_->Start({.start = stream::NamedOffset::kFirst});
}

Table::~Table() { handle_->Forget(this); }

const Table::Row* Table::Find(std::string_view key) const {
  const auto found = rows_.find(key);
  return found == rows_.end() ? nullptr : &*found;
}

void Table::End(const absl::Status& why) {
  if (subscription_ == nullptr) return;
  subscription_.reset();
  lifetime_.End();
  handle_->Forget(this);
  listener_.OnEnd(why);
  FailWrites(0, UINT64_MAX, why);
  for (Barrier& each : std::exchange(barriers_, {})) {
    for (StatusFn& done : each.waiting) done(why);
  }
  for (StatusFn& done : std::exchange(unlocated_, {})) done(why);
}

void Table::OnEnd(StreamSubscription::End why) {
  End(why == StreamSubscription::End::kDeleted
          ? absl::UnavailableError("the stream with the state of MQTT was deleted")
          : NoAnswer());
}

// ---- Writing

void Table::Write(const Change& change, WrittenFn done) {
  if (subscription_ == nullptr)
    return platform_.post([done = std::move(done)]() mutable { done(NoAnswer()); });
  std::string record = RecordOf(kChangeRecord, writer_);
  base::PutFixed64(&record, last_ticket_ + 1);
  record += change.steps_;
  writes_.emplace(Append(std::move(record)), std::move(done));
}

uint64_t Table::Append(std::string record) {
  unsent_.PushBack(std::move(record));
  ++last_ticket_;
  SendUnsent();
  return last_ticket_;
}

void Table::SendUnsent() {
  for (; !unsent_.empty() && stream_.HasRoomFor(this); unsent_.PopFront()) {
    const PublishTicket ticket(last_ticket_ + 1 - unsent_.size());
    stream_.Append(this, ticket, {.entry = {.data = unsent_.front()}});
  }
}

void Table::OnOutcome(QueueHandle& /*handle*/, PublishTicket first, PublishTicket last,
                      replication::PublishOutcome::Kind kind, queue::Refusal reason) {
  if (kind == replication::PublishOutcome::Kind::kConfirmed) {
    answered_ticket_ = last.value();
    return ContinueCopying();
  }
  if (reason == queue::Refusal::kLength && first == last && writes_.contains(first.value())) {
    return FailWrites(first.value(), last.value(),
                      absl::ResourceExhaustedError("the message is too large to be kept"));
  }
  copying_.reset();
  FailWrites(first.value(), last.value(), NoAnswer());
}

void Table::FailWrites(uint64_t first, uint64_t last, const absl::Status& why) {
  for (auto each = writes_.lower_bound(first); each != writes_.end() && each->first <= last;
       each = writes_.lower_bound(first)) {
    WrittenFn done = std::move(each->second);
    writes_.erase(each);
    done(why);
  }
}

// ---- Catching up

void Table::CatchUp(StatusFn done) {
  if (subscription_ == nullptr)
    return platform_.post([done = std::move(done)]() mutable { done(NoAnswer()); });
  unlocated_.push_back(std::move(done));
  Locate();
}

// The requests that arrive meanwhile share the next question.
void Table::Locate() {
  if (unlocated_.empty() || std::exchange(is_locating_, true)) return;
  barriers_.PushBack({.end = UINT64_MAX, .waiting = std::exchange(unlocated_, {})});
  stream_.Locate(stream::NamedOffset::kNext,
                 lifetime_.Guard([this](const absl::StatusOr<stream::Offset>& end) {
                   Barrier barrier = std::move(barriers_.back());
                   barriers_.Truncate(barriers_.size() - 1);
                   if (end.ok()) barriers_.PushBack({end->value(), std::move(barrier.waiting)});
                   is_locating_ = false;
                   Locate();
                   if (end.ok()) return PassBarriers();
                   for (StatusFn& done : barrier.waiting) done(NoAnswer());
                 }));
}

void Table::PassBarriers() {
  while (!barriers_.empty() && barriers_.front().end <= next_) {
    std::vector<StatusFn> waiting = std::move(barriers_.front().waiting);
    barriers_.PopFront();
    for (StatusFn& done : waiting) done(absl::OkStatus());
  }
}

// ---- Reading

void Table::OnStarted(stream::Offset first) {
  next_ = first.value();
  if (next_ > 0) loading_.emplace();
  CatchUp([this](const absl::Status& status) {
    if (!status.ok()) return End(status);
    if (loading_) {
      logger_.Error("mqtt.state_damaged", {{"offset", next_}});
      FinishLoading();
    }
    listener_.OnReady();
  });
  Read();
}

void Table::Read() {
  for (size_t bytes = 0; subscription_ != nullptr && !is_reading_later_;) {
    if (bytes >= kReadBytesPerTurn) {
      is_reading_later_ = true;
      return platform_.post(lifetime_.Guard([this] {
        is_reading_later_ = false;
        Read();
      }));
    }
    std::optional<StreamChunk> chunk = subscription_->Next();
    if (!chunk) return;
    if (chunk->header.first_offset.value() > next_) return CheckGap(*std::move(chunk));
    bytes += chunk->data.size();
    ReadChunk(*chunk);
  }
}

// Deleted records are part of a copy, which a new table can load. Damaged ones are lost.
void Table::CheckGap(StreamChunk after) {
  is_reading_later_ = true;
  stream_.Locate(
      stream::NamedOffset::kFirst,
      lifetime_.Guard([this,
                       after = std::move(after)](const absl::StatusOr<stream::Offset>& first) {
        if (!first.ok()) return End(NoAnswer());
        if (first->value() > next_)
          return End(absl::UnavailableError("this node has missed changes of the state of MQTT"));
        logger_.Error("mqtt.state_damaged", {{"offset", next_}});
        is_reading_later_ = false;
        ReadChunk(after);
        Read();
      }));
}

void Table::ReadChunk(const StreamChunk& chunk) {
  stream::RecordReader records(chunk.header.first_offset, chunk.data.view());
  while (const std::optional<stream::Record> record = records.Next()) {
    if (record->offset.value() < next_ || subscription_ == nullptr) continue;
    next_ = record->offset.value() + 1;
    ReadRecord(record->message);
  }
  next_ = std::max(next_, chunk.header.next_offset().value());
  PassBarriers();
}

void Table::ReadRecord(std::string_view record) {
  base::Reader reader(record);
  const auto kind = static_cast<char>(reader.Fixed8().value_or(0));
  if (kind == kChangeRecord) return ReadChange(&reader);
  const std::optional<uint64_t> number = reader.Fixed64();
  if (kind == kBeginRecord) {  // It cancels an incomplete copy.
    copy_begin_ = next_;
    bytes_since_copy_ = 0;
    if (loading_) loading_->clear();
    while (loading_ && !rows_.empty()) Erase(rows_.begin()->key());
    if (number != writer_) return copying_.reset();
    copying_ = Copying{.begin = next_, .rest = {rows_.rbegin(), rows_.rend()}};
    return ContinueCopying();
  }
  if (copy_begin_ == 0 || number != copy_begin_) return;
  if (kind == kRowsRecord && loading_) ReadRows(&reader);
  if (kind != kEndRecord) return;
  floors_.PushBack({platform_.now() + kKeepAfterCopy, stream::Offset(copy_begin_ - 1)});
  copy_begin_ = 0;
  if (loading_) FinishLoading();
}

void Table::ReadChange(base::Reader* record) {
  bytes_since_copy_ += record->remaining();
  const bool is_own = record->Fixed64() == writer_;
  const std::optional<uint64_t> ticket = record->Fixed64();
  if (!ticket) return;
  if (loading_) return static_cast<void>(loading_->emplace_back(next_, record->rest()));
  if (base::IsPlanted<PlantedBug::kMqttRetainedIsLocal>(platform_.config->planted_bug) && !is_own &&
      record->rest().contains("retained/"))
    return;
  const bool is_applied = Apply(record->rest(), next_);
  if (!is_own) return;
  FailWrites(0, *ticket - 1, NoAnswer());  // The stream has lost them.
  auto write = writes_.extract(*ticket);
  if (write.empty()) return;
  if (is_applied) return write.mapped()(next_);
  write.mapped()(absl::AbortedError("another client has changed the session"));
}

void Table::ReadRows(base::Reader* record) {
  while (record->remaining() > 0) {
    const uint64_t version = record->Varint64().value_or(0);
    const std::string_view key = record->LengthPrefixed().value_or("");
    const std::optional<std::string_view> value = record->LengthPrefixed();
    if (!value) return;
    Put(Row(key, *value, version));
  }
}

void Table::FinishLoading() {
  const Loading changes = *std::exchange(loading_, std::nullopt);
  for (const auto& [version, steps] : changes) Apply(steps, version);
}

bool Table::Apply(std::string_view steps, uint64_t version) {
  base::Reader reader(steps);
  while (const std::optional<Step> step = ReadStep(&reader)) {
    if (step->kind != kRequireStep) continue;
    const Row* const row = Find(step->key);
    if (base::Reader(step->value).Varint64() != (row == nullptr ? 0 : row->version())) return false;
  }
  if (!reader.ok()) return false;
  reader = base::Reader(steps);
  while (const std::optional<Step> step = ReadStep(&reader)) {
    if (step->kind == kPutStep) Put(Row(step->key, step->value, version));
    if (step->kind == kEraseStep) Erase(step->key);
    if (step->kind != kEraseAllStep) continue;
    for (auto row = rows_.lower_bound(step->key);
         row != rows_.end() && row->key().starts_with(step->key);
         row = rows_.lower_bound(step->key))
      Erase(row->key());
  }
  return true;
}

void Table::Put(Row row) {
  auto at = rows_.lower_bound(row.key());
  std::optional<Row> before;
  if (at != rows_.end() && at->key() == row.key()) {
    before = *at;
    bytes_ -= before->MemoryBytes();
    at = rows_.erase(at);
  }
  bytes_ += row.MemoryBytes();
  at = rows_.insert(at, std::move(row));
  listener_.OnChanged(before ? &*before : nullptr, &*at);
}

void Table::Erase(std::string_view key) {
  const auto at = rows_.find(key);
  if (at == rows_.end()) return;
  const Row before = *at;
  rows_.erase(at);
  bytes_ -= before.MemoryBytes();
  listener_.OnChanged(&before, nullptr);
}

// ---- Copies

void Table::Tick(bool compacts) {
  if (subscription_ == nullptr) return;
  // If the last records are damaged, only a further one lets readers pass them.
  if (!barriers_.empty() && barriers_.front().end != UINT64_MAX && writes_.empty() &&
      !is_reading_later_)
    Write({}, nullptr);
  if (!compacts || loading_) {
    while (floors_.size() > 1 && floors_[1].first <= platform_.now()) floors_.PopFront();
    return;
  }
  for (; !floors_.empty() && floors_.front().first <= platform_.now() && stream_.HasRoomFor(this);
       floors_.PopFront())
    stream_.StoreOffset(queue::StreamConfig::kFloorReference, floors_.front().second);
  if (copying_ || bytes_since_copy_ < std::max(kBytesBetweenCopiesMin, bytes_)) return;
  copying_ = Copying{};
  Append(RecordOf(kBeginRecord, writer_));
}

// The last record is written when the stream has confirmed all rows.
void Table::ContinueCopying() {
  if (!copying_ || copying_->begin == 0) return;
  std::vector<Row>& rest = copying_->rest;
  if (copying_->last_ticket > answered_ticket_) return;
  if (rest.empty()) {
    Append(RecordOf(kEndRecord, copying_->begin));
    return copying_.reset();
  }
  for (uint64_t i = 0; i < kUnansweredRowsRecordsMax && !rest.empty(); ++i) {
    std::string record = RecordOf(kRowsRecord, copying_->begin);
    do {
      base::PutVarint64(&record, rest.back().version());
      base::PutLengthPrefixed(&record, rest.back().key());
      base::PutLengthPrefixed(&record, rest.back().value().view());
      rest.pop_back();
    } while (!rest.empty() && record.size() + rest.back().MemoryBytes() < kRowsRecordBytes);
    copying_->last_ticket = Append(std::move(record));
  }
}

}  // namespace warren::broker::mqtt
