#include "queue/machine/machine.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "queue/machine/queue_image.h"
#include "queue/machine/queue_state.h"

namespace warren::queue {
namespace {

static_assert(kQueueImageVersion == Machine::kVersionMax);
static_assert(kImageVersionWithBalance == Machine::kBalanceVersion);
static_assert(kImageVersionWithEras == Machine::kErasVersion);
static_assert(kImageVersionWithAnnotations == Machine::kAnnotationsVersion);
static_assert(kImageVersionWithDamage == Machine::kDamageVersion);

// A 64-bit hash that processes eight bytes at a time.
uint64_t Hash(std::string_view bytes) {
  constexpr uint64_t kPrime = 0x9E3779B97F4A7C15;
  uint64_t hash = bytes.size() * kPrime;
  for (size_t i = 0; i < bytes.size(); i += 8) {
    uint64_t word = 0;
    for (size_t j = i; j < std::min(i + 8, bytes.size()); ++j) {
      word |= uint64_t{static_cast<uint8_t>(bytes[j])} << (8 * (j - i));
    }
    hash = (hash ^ word) * kPrime;
    hash ^= hash >> 29;
  }
  return hash;
}

}  // namespace

Machine::Machine(const QueueConfig& config, PlantedBug planted_bug)
    : state_(std::make_unique<QueueState>(config, planted_bug)) {}
Machine::Machine(std::unique_ptr<QueueState> state) : state_(std::move(state)) {}
Machine::Machine(Machine&&) noexcept = default;
Machine& Machine::operator=(Machine&&) noexcept = default;
Machine::~Machine() = default;

void Machine::Apply(EntryIndex index, Time time, const Command& command, Effects& effects) {
  state_->Apply(index, time, command, effects);
}

void Machine::ApplyWithoutDrops(EntryIndex index, Time time, const Command& command,
                                Effects& effects) {
  state_->Apply(index, time, command, effects, QueueState::Drops::kLater);
}

std::optional<Time> Machine::NextDeadline() const { return state_->NextDeadline(); }
base::IntervalSet Machine::LiveEntries() const { return state_->LiveEntries(); }
std::vector<Position> Machine::LivePositionsIn(EntryIndex entry) const {
  return state_->LivePositionsIn(entry);
}

Snapshot Machine::TakeSnapshot() const {
  return Snapshot(std::make_shared<const QueueImage>(state_->TakeImage()));
}

absl::StatusOr<Machine> Machine::Restore(std::string_view bytes, PlantedBug planted_bug) {
  WARREN_ASSIGN_OR_RETURN(QueueImage image, DecodeQueueImage(bytes, planted_bug));
  const bool forgets = base::IsPlanted<PlantedBug::kDuplicateAfterSnapshot>(planted_bug);
  if (forgets) image.producers = ProducerTable(planted_bug);
  auto state = std::make_unique<QueueState>(std::move(image), planted_bug);
  // SetState() corrects inconsistent turns and active consumers. If it changed anything, the bytes
  // were not written by a machine.
  if (!forgets && EncodeQueueImage(state->TakeImage()) != bytes) {
    return absl::DataLossError("queue snapshot: the state is inconsistent");
  }
  return Machine(std::move(state));
}

void Machine::MoveToOtherLog(const Move& move) {
  QueueImage image = state_->TakeImage();
  const auto rewrite = [&move](MessageRecord& record) {
    record.position.entry = move.entry_of(record.position.entry);
    if (record.expires != Time()) record.expires = After(record.expires, move.ttl_extension);
  };
  image.messages.Rewrite(rewrite);
  if (image.delayed_messages->live() > 0) image.delayed_messages.Make().Rewrite(rewrite);
  image.applied = move.applied;
  image.last_used = image.now = std::max(image.now, move.now);
  if (move.marks_as_delivered) MarkAsDelivered(image.ready, &image.tries);
  state_ = std::make_unique<QueueState>(std::move(image), PlantedBug::kNone);
}

Snapshot Machine::TakeShiftedSnapshot(int64_t shift_us) const {
  QueueImage image = state_->TakeImage();
  for (Time* const time : {&image.now, &image.last_used, &image.expiry_reported}) {
    *time = Shifted(*time, shift_us);
  }
  image.messages.ShiftTimes(shift_us);
  if (image.delayed_messages->live() > 0) image.delayed_messages.Make().ShiftTimes(shift_us);
  for (RetrySchedule* const schedule : {&image.retrying, &image.delayed}) {
    const RetrySchedule old = std::exchange(*schedule, {});
    for (const auto& [key, due] : old.by_key()) schedule->Add(key, Shifted(due, shift_us));
  }
  DeadLetterQueue& dead = image.dead_letters;
  auto letters = dead.letters();
  for (auto& [number, letter] : letters) letter.due = Shifted(letter.due, shift_us);
  WARREN_CHECK(dead.Restore(std::move(letters), dead.line(), dead.next_number()));
  image.producers.ShiftTimes(shift_us);
  image.deduplication.ShiftTimes(shift_us);
  return Snapshot(std::make_shared<const QueueImage>(std::move(image)));
}

uint64_t Machine::Digest() const { return Hash(EncodeQueueImage(state_->TakeImage())); }

EntryIndex Machine::applied() const { return state_->applied(); }
Time Machine::now() const { return state_->now(); }
const QueueConfig& Machine::config() const { return state_->config(); }
uint32_t Machine::version() const { return state_->version(); }
const Eras& Machine::eras() const { return state_->eras(); }

Counts Machine::GetCounts() const { return state_->GetCounts(); }
const Balance* Machine::GetBalance() const {
  return version() < kBalanceVersion ? nullptr : &state_->balance();
}
std::vector<ConsumerView> Machine::ListConsumers() const { return state_->ListConsumers(); }
std::vector<SessionView> Machine::ListSessions() const { return state_->ListSessions(); }
std::vector<ConsumerView> Machine::ListConsumers(SessionId session) const {
  return state_->ListConsumers(session);
}
std::optional<SessionView> Machine::FindSession(SessionId session) const {
  return state_->FindSession(session);
}
bool Machine::HasConsumers() const { return state_->HasConsumers(); }
uint64_t Machine::LiveBytes() const { return state_->LiveBytes(); }
std::vector<MessageView> Machine::ListMessages(const ListRequest& request) const {
  return state_->ListMessages(request);
}
std::optional<MessageView> Machine::Peek(uint64_t place) const { return state_->Peek(place); }
std::vector<DelayedView> Machine::ListDelayed(DelayKey from, size_t messages_max) const {
  return state_->ListDelayed(from, messages_max);
}

base::Bytes Machine::AnnotationsOf(OrderKey key) const { return state_->annotations().Of(key); }
size_t Machine::MemoryBytes() const { return state_->MemoryBytes(); }
void Machine::CheckInvariants() const { state_->CheckInvariants(); }

std::string Snapshot::Serialize() const { return EncodeQueueImage(*image_); }
EntryIndex Snapshot::applied() const { return image_->applied; }

}  // namespace warren::queue
