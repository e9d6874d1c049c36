#include "chaos/streams/stream_book.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/numbers.h"

#include "broker/catalog/queue_types.h"
#include "fmt/format.h"

namespace warren::stream_sim {
namespace {

// More than the length of a run, and less than the large steps of clocks.
constexpr Duration kClockErrorMax = Seconds(600);
constexpr Duration kStepNoticedAfter = Seconds(5);

}  // namespace

std::string DrawBody(base::Rng& rng, MessageId message) {
  return std::string(rng.Below(rng.OneIn(50) ? 8000 : 300), '.') + fmt::format("#{}", message);
}

std::optional<std::string> DrawFilterValue(base::Rng& rng) {
  if (rng.OneIn(3)) return std::nullopt;
  return fmt::format("value-{}", rng.Below(8));
}

StreamBook::StreamBook(World* world, StreamSetup setup)
    : world_(world),
      setup_(std::move(setup)),
      group_(
          world->CatalogOf(*world->nodes().front()).FindVhost("/")->queues.at(setup_.name)->group) {
}

void StreamBook::Violated(std::string rule, std::string_view details) const {
  world_->timeline().Violated(std::move(rule), fmt::format("stream {} (group {}): {}", setup_.name,
                                                           group_.value(), details));
}

// ---- Clients ------------------------------------------------------------------------------------

MessageId StreamBook::Publish(uint64_t sender, std::optional<std::string> filter_value) {
  messages_.push_back({.sender = sender,
                       .filter_value = std::move(filter_value),
                       .published = world_->timeline().now()});
  return messages_.size() - 1;
}

StreamSelection StreamBook::DrawSelection(base::Rng& rng) const {
  StreamSelection selection;
  const Offset offset(rng.Below(end_.value() + 20));
  const auto chunk = chunks_.lower_bound(offset);
  if (rng.OneIn(2)) {
    selection.start = static_cast<stream::NamedOffset>(rng.Below(3));
  } else if (rng.OneIn(2) || chunk == chunks_.end()) {
    selection.start = offset;
  } else {
    const int64_t distance = static_cast<int64_t>(rng.Below(3)) - 1;
    selection.start =
        stream::Timestamp{chunk->second.timestamp.ms + distance + (rng.OneIn(4) ? 3000 : 0)};
  }
  for (uint64_t values = rng.OneIn(4) ? rng.Between(1, 2) : 0; values > 0; --values) {
    selection.filter_values.push_back(DrawFilterValue(rng).value_or("unused"));
    selection.matches_unfiltered = rng.OneIn(3);
  }
  return selection;
}

void StreamBook::OnChunk(const stream::ChunkHeader& header) {
  if (chunks_.emplace(header.first_offset, header).first->second == header) return;
  Violated("OffsetsAreEqual",
           fmt::format("readers got different chunks at offset {}", header.first_offset.value()));
}

void StreamBook::OnRead(Offset offset, std::string_view body) {
  ++reads_;
  MessageId id = 0;
  const std::string number(body.substr(body.rfind('#') + 1));
  if (!absl::SimpleAtoi(number, &id) || id >= messages_.size()) {
    return Violated("MessagesWerePublished", fmt::format("offset {}", offset.value()));
  }
  if (const MessageId known = stored_.emplace(offset, id).first->second; known != id) {
    return Violated("OffsetsAreEqual",
                    fmt::format("offset {} has messages {} and {}", offset.value(), known, id));
  }
  if (const Offset known = std::exchange(messages_[id].offset, offset).value_or(offset);
      known != offset) {
    Violated("StoredOnce",
             fmt::format("message {} is at offsets {} and {}", id, known.value(), offset.value()));
  }
}

std::optional<Offset> StreamBook::FindWanted(const Skip& skip) const {
  const std::vector<std::string>& values = skip.selection.filter_values;
  if (values.empty() && skip.first < skip.end) return skip.first;
  for (auto at = stored_.lower_bound(skip.first); at != stored_.end() && at->first < skip.end;
       ++at) {
    const std::optional<std::string>& value = messages_[at->second].filter_value;
    if (value ? std::ranges::count(values, *value) > 0 : skip.selection.matches_unfiltered) {
      return at->first;
    }
  }
  return std::nullopt;
}

void StreamBook::OnActive(uint64_t member, NodeId node, Time joined) {
  const auto was_cut_off = [this](const ActiveMember& each) {
    const auto found = cut_off_at_.find(each.node);
    return found != cut_off_at_.end() && found->second >= each.joined;
  };
  ++turns_;
  const ActiveMember& added = active_[member] = {node, joined};
  for (const auto& [number, other] : active_) {
    if (number == member || was_cut_off(added) || was_cut_off(other)) continue;
    Violated("OneMemberIsActive", fmt::format("users {} on n{} and {} on n{} are active", number,
                                              other.node.value(), member, node.value()));
  }
}

// ---- Replicas -----------------------------------------------------------------------------------

std::optional<broker::StreamStatus> StreamBook::StatusOn(Node& node) const {
  const replication::Group* const replica = node.IsUp() ? node.Find(group_) : nullptr;
  if (replica == nullptr || replica->machine() == nullptr) return std::nullopt;
  return broker::FindTypeOf(*replica)->stream_status(*replica->machine());
}

void StreamBook::LookAt(Node& node) {
  const std::optional<broker::StreamStatus> status = StatusOn(node);
  if (!status) return;
  const replication::Group& replica = *node.Find(group_);
  const raft::Index index = replica.last_applied().id.index;
  if (std::exchange(applied_[node.id()], index) == index) return;
  const uint64_t digest = replica.machine()->Digest();
  if (digests_.emplace(index, digest).first->second != digest) {
    Violated("DigestsAreEqual",
             fmt::format("n{} differs after entry {}", node.id().value(), index.value()));
  }
  if (status->next > end_) growths_[status->next] = {world_->timeline().now(), log_time_};
  end_ = std::max(end_, status->next);
  LookAtClocks(replica);
  if (status->first <= first_) return;
  first_ = status->first;
  deleted_by_[first_] = replica.last_applied().time;
  if (setup_.max_age || status->bytes >= setup_.max_bytes.value_or(UINT64_MAX)) return;
  Violated("RetentionKeeps", fmt::format("the offsets before {} are deleted, and {} bytes remain",
                                         first_.value(), status->bytes));
}

void StreamBook::LookAtClocks(const replication::Group& replica) {
  const Time now = world_->timeline().now();
  std::vector<Duration> walls;
  for (const auto& node : world_->nodes()) {
    walls.emplace_back(absl::ToUnixMicros(node->clock().WallNow() - node->clock().Uptime()));
  }
  std::ranges::sort(walls);
  const Duration median = walls[(walls.size() - 1) / 2];
  if (wall_zeros_.empty() || wall_zeros_.rbegin()->second != median) wall_zeros_[now] = median;

  if (replica.last_applied().time <= log_time_) return;
  log_time_ = replica.last_applied().time;
  const Duration zero = Duration(static_cast<int64_t>(log_time_.value())) - now.time_since_epoch();
  if (!log_zero_) log_zero_ = zero;
  if (std::chrono::abs(zero - *log_zero_) <= kClockErrorMax) return;
  Violated("LogTimeIsReal",
           fmt::format("ages are wrong by {} s", (zero - *log_zero_) / Seconds(1)));
}

// A reader may get its answer during the pass in which a replica has changed.
void StreamBook::LookAtAll() {
  for (const auto& node : world_->nodes()) LookAt(*node);
}

// ---- The end of a run ---------------------------------------------------------------------------

void StreamBook::CheckHistory() const {
  CheckLosses();
  CheckAges();
  CheckChunkTimes();
  std::map<uint64_t, MessageId> latest;
  for (const auto& [offset, id] : stored_) {
    const MessageId before = std::exchange(latest[messages_[id].sender], id);
    if (before <= id) continue;
    Violated("StoredInOrder",
             fmt::format("message {} at offset {} follows message {}", id, offset.value(), before));
  }
  for (const Skip& skip : skips_) {
    if (const std::optional<Offset> wanted = FindWanted(skip)) {
      Violated("NoOffsetIsSkipped", fmt::format("a filter has dropped offset {}", wanted->value()));
    }
  }
}

// Retention may have deleted messages before any reader saw them. Each of them had an offset.
void StreamBook::CheckLosses() const {
  uint64_t unseen_offsets = end_.value() - std::min<uint64_t>(end_.value(), stored_.size());
  for (MessageId id = 0; id < messages_.size(); ++id) {
    if (!messages_[id].is_confirmed || messages_[id].offset || unseen_offsets-- > 0) continue;
    return Violated("ConfirmedMessagesAreStored", fmt::format("message {} has no offset", id));
  }
}

void StreamBook::CheckAges() const {
  if (!setup_.max_age) return;
  for (const auto& [offset, chunk] : chunks_) {
    const auto deleted = deleted_by_.upper_bound(offset);
    if (deleted == deleted_by_.end()) return;
    const Duration age(
        static_cast<int64_t>(deleted->second - growths_.upper_bound(offset)->second.after));
    if (age > *setup_.max_age) continue;
    return Violated("RetentionKeeps", fmt::format("offset {} was deleted after {} ms",
                                                  offset.value(), age.count() / 1000));
  }
}

// A chunk has a time that the majority's clock showed shortly before it was stored, or the time of
// an earlier chunk.
void StreamBook::CheckChunkTimes() const {
  stream::Timestamp previous = {};
  for (const auto& [offset, chunk] : chunks_) {
    if (chunk.timestamp < std::exchange(previous, chunk.timestamp)) {
      return Violated("ChunkTimesNeverDecrease", fmt::format("offset {}", offset.value()));
    }
    const auto message = stored_.find(offset);
    const auto growth = growths_.upper_bound(offset);
    if (message == stored_.end() || growth == growths_.end()) continue;
    const Time published = messages_[message->second].published;
    Duration earliest = Duration::max();
    Duration latest = Duration::min();
    for (auto at = wall_zeros_.begin(); at != wall_zeros_.upper_bound(growth->second.at); ++at) {
      earliest =
          at->first + kStepNoticedAfter < published ? at->second : std::min(earliest, at->second);
      latest = std::max(latest, at->second);
    }
    const Duration zero = Milliseconds(chunk.timestamp.ms) - published.time_since_epoch();
    if (zero >= earliest - kClockErrorMax && zero <= latest + kClockErrorMax) continue;
    return Violated("ChunkTimesFollowTheClock",
                    fmt::format("the time of offset {} is wrong by {} s", offset.value(),
                                (zero - (zero < earliest ? earliest : latest)) / Seconds(1)));
  }
}

void StreamBook::AddTo(seed_runs::Tally& tally) const {
  const auto confirmed = std::ranges::count(messages_, true, &Message::is_confirmed);
  tally.Add("published", messages_.size(), "messages");
  tally.Add("confirmed", static_cast<uint64_t>(confirmed), "messages");
  tally.Add("read", reads_, "messages");
  tally.Add("deleted", first_.value(), "messages");
  tally.Add("turns", turns_, "times");
}

}  // namespace warren::stream_sim
