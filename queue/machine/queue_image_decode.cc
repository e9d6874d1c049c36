// Decodes queue images from untrusted bytes.
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

#include "base/coding.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "queue/command.h"
#include "queue/command_codec.h"
#include "queue/machine/queue_image.h"

namespace warren::queue {
namespace {

absl::Status DamagedImage(std::string_view what) {
  return absl::DataLossError(absl::StrCat("queue snapshot: ", std::string(what)));
}

// Reads the number of elements that need at least `bytes_min` bytes each. This limits the memory
// that damaged input can allocate.
absl::StatusOr<uint64_t> Count(base::Reader& reader, size_t bytes_min, std::string_view what) {
  const uint64_t count = reader.Varint64().value_or(UINT64_MAX);
  if (count > reader.remaining() / bytes_min) return DamagedImage(what);
  return count;
}

bool ReadBool(base::Reader& reader, bool& value) {
  const uint8_t byte = reader.Fixed8().value_or(UINT8_MAX);
  value = byte == 1;
  return byte <= 1;
}

// Reads a set of keys below `end` and the keys at which their value changes. read_value(reader)
// returns nullopt for an invalid value.
template <typename Book, typename ReadValue>
absl::Status ReadPieces(base::Reader& reader, OrderKey end, Book& book, ReadValue read_value) {
  const auto bytes = reader.LengthPrefixed();
  if (!bytes) return DamagedImage("a set of keys is truncated");
  WARREN_ASSIGN_OR_RETURN(base::IntervalSet keys, base::IntervalSet::Deserialize(*bytes));
  if (!keys.empty() && (*keys.First() == 0 || *keys.Last() >= end.value())) {
    return DamagedImage("a key is out of range");
  }
  WARREN_ASSIGN_OR_RETURN(const uint64_t count, Count(reader, 2, "the values of keys"));
  typename Book::Changes changes;
  OrderKey first;
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t distance = reader.Varint64().value_or(0);
    if (distance >= end - first) return DamagedImage("the key of a value is out of range");
    first = first + distance;
    auto& change = changes.emplace_back();
    change.first = first;
    if (!read_value(change.second)) return DamagedImage("the value of a key is invalid");
  }
  if (!book.Restore(std::move(keys), changes)) {
    return DamagedImage("a set of keys does not match its values");
  }
  return absl::OkStatus();
}

absl::Status ReadReady(base::Reader& reader, QueueImage& image) {
  WARREN_ASSIGN_OR_RETURN(const uint64_t levels, Count(reader, 2, "the ready levels"));
  int previous = UINT8_MAX + 1;
  for (uint64_t i = 0; i < levels; ++i) {
    const Priority level = reader.Fixed8().value_or(0);
    const auto bytes = reader.LengthPrefixed();
    if (!bytes || level >= previous) return DamagedImage("the ready levels are out of order");
    previous = level;
    WARREN_ASSIGN_OR_RETURN(const base::IntervalSet keys, base::IntervalSet::Deserialize(*bytes));
    if (keys.empty() || *keys.First() == 0 || *keys.Last() >= image.messages.next().value()) {
      return DamagedImage("a ready key is out of range");
    }
    image.ready.Insert(level, keys);
  }
  return absl::OkStatus();
}

absl::Status ReadTries(base::Reader& reader, QueueImage& image) {
  return ReadPieces(reader, image.messages.next(), image.tries, [&](DeliveryCounts& tries) {
    const uint64_t acquired = reader.Varint64().value_or(0);
    const uint64_t failed = reader.Varint64().value_or(0);
    tries = {static_cast<uint32_t>(acquired), static_cast<uint32_t>(failed)};
    return acquired > 0 && acquired <= UINT32_MAX && failed <= acquired;
  });
}

absl::Status ReadLeases(base::Reader& reader, OrderKey end, LeaseTable& leases) {
  return ReadPieces(reader, end, leases, [&](Time& time) {
    const auto value = reader.Varint64();
    time = Time(value.value_or(0));
    return value.has_value();
  });
}

absl::StatusOr<Consumer> ReadConsumer(base::Reader& reader, OrderKey end) {
  Consumer consumer;
  consumer.id.session = SessionId(reader.Varint64().value_or(0));
  consumer.id.number = ConsumerNumber(reader.Varint64().value_or(0));
  consumer.order = reader.Varint64().value_or(0);
  consumer.priority = static_cast<int32_t>(reader.Fixed32().value_or(0));
  const uint8_t flags = reader.Fixed8().value_or(UINT8_MAX);
  if (flags > image_flags::kAll) return DamagedImage("a consumer has unknown flags");
  consumer.exclusive = (flags & image_flags::kExclusive) != 0;
  consumer.auto_settle = (flags & image_flags::kAutoSettle) != 0;
  consumer.cancelled = (flags & image_flags::kCancelled) != 0;
  const uint64_t prefetch = reader.Varint64().value_or(UINT64_MAX);
  if (prefetch > UINT32_MAX) return DamagedImage("a consumer's prefetch is too large");
  consumer.prefetch = static_cast<uint32_t>(prefetch);
  consumer.granted = reader.Varint64().value_or(0);
  if ((flags & image_flags::kHasTimeout) != 0) consumer.timeout = reader.Varint64().value_or(0);
  if ((flags & image_flags::kHasSentBytes) != 0) {
    consumer.sent_bytes = reader.Varint64().value_or(0);
    if (consumer.sent_bytes == 0) return DamagedImage("a consumer's sent bytes are 0");
  }
  if ((flags & image_flags::kHasLink) != 0) {
    consumer.link = LinkClaim{.id = LinkId(reader.Varint64().value_or(0)),
                              .connection = ConnectionNumber(reader.Varint64().value_or(0))};
  }
  WARREN_RETURN_IF_ERROR(ReadLeases(reader, end, consumer.leases));
  if (consumer.cancelled && consumer.leases.empty())
    return DamagedImage("a cancelled consumer holds no message");
  if (consumer.IsForGet() && !consumer.cancelled)
    return DamagedImage("consumer number 0 is not cancelled");
  return consumer;
}

absl::Status ReadConsumers(base::Reader& reader, QueueImage& image) {
  WARREN_ASSIGN_OR_RETURN(const uint64_t count, Count(reader, 10, "the consumers"));
  std::map<uint64_t, ConsumerId> orders;
  for (uint64_t i = 0; i < count; ++i) {
    WARREN_ASSIGN_OR_RETURN(Consumer consumer, ReadConsumer(reader, image.messages.next()));
    const ConsumerId id = consumer.id;
    if (!image.consumers.empty() && id <= image.consumers.rbegin()->first) {
      return DamagedImage("consumers are out of order");
    }
    if (consumer.IsForGet() ? consumer.order != 0
                            : consumer.order == 0 || !orders.emplace(consumer.order, id).second) {
      return DamagedImage("two consumers have the same order");
    }
    image.consumers.emplace_hint(image.consumers.end(), id, std::move(consumer));
  }
  bool has_active = false;
  if (!ReadBool(reader, has_active)) return DamagedImage("the active consumer");
  if (has_active) {
    const SessionId session(reader.Varint64().value_or(0));
    const ConsumerId id{session, ConsumerNumber(reader.Varint64().value_or(0))};
    const auto at = image.consumers.find(id);
    if (at == image.consumers.end() || at->second.cancelled) {
      return DamagedImage("the active consumer does not exist");
    }
    image.active = id;
  }
  if (has_active && !image.config.single_active_consumer)
    return DamagedImage("the queue has an active consumer but no single active consumer mode");
  WARREN_ASSIGN_OR_RETURN(const uint64_t turns, Count(reader, 5, "the turns"));
  for (uint64_t i = 0; i < turns; ++i) {
    const auto priority = static_cast<int32_t>(reader.Fixed32().value_or(0));
    const uint64_t order = reader.Varint64().value_or(0);
    if (i > 0 && priority <= image.turns.back().first)
      return DamagedImage("turns are out of order");
    image.turns.emplace_back(priority, order);
  }
  image.next_order = reader.Varint64().value_or(0);
  if (!orders.empty() && orders.rbegin()->first >= image.next_order) {
    return DamagedImage("a consumer's order was not assigned yet");
  }
  return absl::OkStatus();
}

absl::Status ReadRefusals(base::Reader& reader, SessionState& session) {
  WARREN_ASSIGN_OR_RETURN(const uint64_t publishes, Count(reader, 4, "the refusals"));
  SessionNumber previous;
  for (uint64_t i = 0; i < publishes; ++i) {
    const SessionNumber number(reader.Varint64().value_or(0));
    if (number <= previous || number > session.last)
      return DamagedImage("refusals are out of order");
    previous = number;
    WARREN_ASSIGN_OR_RETURN(const uint64_t count, Count(reader, 2, "the refusals of a publish"));
    if (count == 0) return DamagedImage("a publish without refusals");
    std::vector<RefusedMessage>& refused = session.refusals[number];
    for (uint64_t j = 0; j < count; ++j) {
      const uint32_t slot = reader.Fixed8().value_or(0);
      const uint8_t reason = reader.Fixed8().value_or(0);
      if (reason == 0 || reason > static_cast<uint8_t>(Refusal::kRemoved) ||
          (j > 0 && slot <= refused.back().slot)) {
        return DamagedImage("a refusal is invalid");
      }
      refused.push_back({slot, static_cast<Refusal>(reason)});
    }
  }
  return absl::OkStatus();
}

absl::Status ReadSessions(base::Reader& reader, QueueImage& image) {
  WARREN_ASSIGN_OR_RETURN(const uint64_t count, Count(reader, 5, "the sessions"));
  for (uint64_t i = 0; i < count; ++i) {
    const SessionId id(reader.Varint64().value_or(0));
    if (!image.sessions.empty() && id <= image.sessions.rbegin()->first) {
      return DamagedImage("sessions are out of order");
    }
    SessionState& session = image.sessions[id];
    session.epoch = SessionEpoch(reader.Varint64().value_or(0));
    session.last = SessionNumber(reader.Varint64().value_or(0));
    session.suspected_since = Time(reader.Varint64().value_or(0));
    WARREN_RETURN_IF_ERROR(ReadRefusals(reader, session));
  }
  for (const auto& [id, consumer] : image.consumers) {
    if (!image.sessions.contains(id.session))
      return DamagedImage("a consumer's session does not exist");
  }
  return absl::OkStatus();
}

absl::Status ReadSchedule(base::Reader& reader, OrderKey end, RetrySchedule& schedule) {
  WARREN_ASSIGN_OR_RETURN(const uint64_t count, Count(reader, 2, "the waiting messages"));
  OrderKey key;
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t distance = reader.Varint64().value_or(0);
    if (distance == 0 || distance >= end - key)
      return DamagedImage("waiting messages are out of order");
    key = key + distance;
    schedule.Add(key, Time(reader.Varint64().value_or(0)));
  }
  return absl::OkStatus();
}

absl::Status ReadDeadLetters(base::Reader& reader, QueueImage& image) {
  const uint64_t next_number = reader.Varint64().value_or(0);
  WARREN_ASSIGN_OR_RETURN(const uint64_t count, Count(reader, 6, "the dead letters"));
  absl::btree_map<uint64_t, DeadLetterQueue::Letter> letters;
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t number = reader.Varint64().value_or(0);
    DeadLetterQueue::Letter letter;
    letter.key = OrderKey(reader.Varint64().value_or(0));
    const uint8_t reason = reader.Fixed8().value_or(UINT8_MAX);
    const uint64_t refusals = reader.Varint64().value_or(UINT64_MAX);
    const bool sane = ReadBool(reader, letter.out);
    letter.due = Time(reader.Varint64().value_or(0));
    if (!sane || reason > static_cast<uint8_t>(DeathReason::kDeliveryLimit) ||
        refusals > UINT32_MAX || letter.key == OrderKey() || letter.key >= image.messages.next() ||
        (!letters.empty() && number <= letters.rbegin()->first)) {
      return DamagedImage("a dead letter is invalid");
    }
    letter.reason = static_cast<DeathReason>(reason);
    letter.refusals = static_cast<uint32_t>(refusals);
    letters.emplace_hint(letters.end(), number, letter);
  }
  WARREN_ASSIGN_OR_RETURN(const uint64_t in_line, Count(reader, 1, "the line of dead letters"));
  base::Ring<uint64_t> line;
  for (uint64_t i = 0; i < in_line; ++i) line.PushBack(reader.Varint64().value_or(0));
  if (!reader.ok() ||
      !image.dead_letters.Restore(std::move(letters), std::move(line), next_number)) {
    return DamagedImage("the dead letters are inconsistent");
  }
  return absl::OkStatus();
}

absl::Status ReadBalance(base::Reader& reader, QueueImage& image) {
  Balance& balance = image.balance;
  balance.since = Time(reader.Varint64().value_or(0));
  bool is_in_range = true;
  const auto read = [&](uint64_t& number) {
    number = reader.Varint64().value_or(UINT64_MAX);
    is_in_range = is_in_range && number < uint64_t{1} << 60;  // So no sum overflows.
  };
  Balance::ForEachNumber(balance, read);
  if (image.version >= kImageVersionWithDamage) {
    read(balance.out[Departure::kDamaged]);
    read(balance.lost_entries);
    balance.damaged_at = Time(reader.Varint64().value_or(0));
  }
  const uint64_t present = image.messages.live() + image.delayed.size();
  if (!is_in_range || balance.in.Sum() != balance.out.Sum() + present ||
      balance.fates.Sum() > balance.Deaths())
    return DamagedImage("the balance does not match the messages");
  return absl::OkStatus();
}

absl::Status ReadHead(base::Reader& reader, QueueImage& image) {
  const auto config = reader.LengthPrefixed();
  if (!config) return DamagedImage("the configuration is truncated");
  WARREN_ASSIGN_OR_RETURN(const Command command, DecodeCommand(*config));
  const auto* configure = std::get_if<Configure>(&command);
  if (configure == nullptr) return DamagedImage("the configuration is not a Configure command");
  WARREN_RETURN_IF_ERROR(configure->config.Validate());
  image.config = configure->config;
  const uint64_t version = reader.Varint64().value_or(0);
  if (version == 0 || version > kQueueImageVersion) return DamagedImage("the machine's version");
  image.version = static_cast<uint32_t>(version);
  image.applied = EntryIndex(reader.Varint64().value_or(0));
  image.now = Time(reader.Varint64().value_or(0));
  if (!ReadBool(reader, image.removed)) return DamagedImage("whether the queue was removed");
  image.last_used = Time(reader.Varint64().value_or(0));
  image.expiry_reported = Time(reader.Varint64().value_or(0));
  return absl::OkStatus();
}

// Checks that each message has exactly one state, that ready messages are at their own priority
// level, and that messages without a state are released.
absl::Status CheckStates(const QueueImage& image) {
  base::IntervalSet keys;
  const auto claim = [&](const base::IntervalSet& some) {
    const uint64_t before = keys.size();
    keys.UnionWith(some);
    return keys.size() == before + some.size();
  };
  for (const ReadySet::Level& level : image.ready.levels()) {
    if (!claim(level.keys)) return DamagedImage("a message is ready twice");
  }
  for (const auto& [id, consumer] : image.consumers) {
    if (!claim(consumer.leases.keys())) return DamagedImage("a leased message is in two states");
  }
  for (const auto& [key, due] : image.retrying.by_key()) {
    if (keys.Insert(key.value()) == 0) return DamagedImage("a retrying message is in two states");
  }
  for (const auto& [number, letter] : image.dead_letters.letters()) {
    if (keys.Insert(letter.key.value()) == 0) return DamagedImage("a dead letter is in two states");
  }
  if (!image.messages.Holds(keys)) return DamagedImage("the messages do not match their states");
  if (!image.annotations.AreAllIn(keys)) return DamagedImage("an annotation has no message");
  base::IntervalSet delayed;
  for (const auto& [key, due] : image.delayed.by_key()) delayed.Insert(key.value());
  if (!image.delayed_messages->Holds(delayed))
    return DamagedImage("the delayed messages do not match their schedule");
  for (const ReadySet::Level& level : image.ready.levels()) {
    if (!image.messages.AreOfLevel(level.keys, level.level)) {
      return DamagedImage("a ready message is in the list of another priority");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<QueueImage> ReadImage(base::Reader& reader, PlantedBug planted_bug) {
  QueueImage image;
  WARREN_RETURN_IF_ERROR(ReadHead(reader, image));
  WARREN_ASSIGN_OR_RETURN(image.messages, MessageTable::Read(reader));
  WARREN_RETURN_IF_ERROR(ReadReady(reader, image));
  WARREN_RETURN_IF_ERROR(ReadTries(reader, image));
  WARREN_RETURN_IF_ERROR(ReadConsumers(reader, image));
  WARREN_RETURN_IF_ERROR(ReadSessions(reader, image));
  WARREN_RETURN_IF_ERROR(ReadSchedule(reader, image.messages.next(), image.retrying));
  WARREN_RETURN_IF_ERROR(ReadDeadLetters(reader, image));
  WARREN_ASSIGN_OR_RETURN(MessageTable delayed, MessageTable::Read(reader));
  if (delayed.next() != MessageTable().next()) image.delayed_messages.Make() = std::move(delayed);
  WARREN_RETURN_IF_ERROR(ReadSchedule(reader, image.delayed_messages->next(), image.delayed));
  WARREN_ASSIGN_OR_RETURN(image.producers, ProducerTable::Read(reader, image.now, planted_bug));
  WARREN_ASSIGN_OR_RETURN(image.deduplication, DeduplicationCache::Read(reader, image.now));
  if (image.version >= kImageVersionWithBalance) WARREN_RETURN_IF_ERROR(ReadBalance(reader, image));
  if (image.version >= kImageVersionWithEras) {
    WARREN_ASSIGN_OR_RETURN(image.eras, Eras::Read(reader, image.messages.next()));
  }
  if (image.version >= kImageVersionWithAnnotations) {
    WARREN_ASSIGN_OR_RETURN(image.annotations, AnnotationTable::Read(reader));
    image.salvaged = OrderKey(reader.Varint64().value_or(UINT64_MAX));
    if (image.salvaged >= image.messages.next()) return DamagedImage("a salvaged key is unknown");
  }
  if (!reader.AtEnd()) return DamagedImage("truncated, or followed by other bytes");
  WARREN_RETURN_IF_ERROR(CheckStates(image));
  return image;
}

}  // namespace

absl::StatusOr<QueueImage> DecodeQueueImage(std::string_view bytes, PlantedBug planted_bug) {
  constexpr size_t kCrcBytes = 4;
  if (bytes.size() < 1 + kCrcBytes) return DamagedImage("truncated");
  const auto version = static_cast<uint8_t>(bytes[0]);
  if (version > kQueueImageVersion) {
    return absl::UnimplementedError(absl::StrCat("queue snapshot: version ", version,
                                                 "; this program supports version ",
                                                 kQueueImageVersion));
  }
  const std::string_view covered = bytes.substr(0, bytes.size() - kCrcBytes);
  const uint32_t crc = base::Reader(bytes.substr(covered.size())).Fixed32().value_or(0);
  if (base::Crc32c(covered) != crc) return DamagedImage("the CRC does not match");
  if (version == 0) return DamagedImage("version 0");
  base::Reader reader(covered.substr(1));
  return ReadImage(reader, planted_bug);
}

bool UsesLaterFormats(std::string_view bytes) {
  if (bytes.empty()) return false;
  base::Reader reader(bytes.substr(1));
  QueueImage image;
  return ReadHead(reader, image).ok() && (image.version > 1 || image.config.keeps_active_consumer ||
                                          image.config.expires_while_held);
}

}  // namespace warren::queue
