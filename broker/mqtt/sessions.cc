#include "broker/mqtt/sessions.h"

#include <algorithm>

#include "base/coding.h"
#include "broker/ports/reply_status.h"

namespace warren::broker::mqtt {
namespace {

constexpr size_t kReviewsMax = 4096;  // At the same time.
constexpr size_t kListedSessionsMax = 1000;
constexpr int64_t kSecondsBetweenSearches = 30;
// Until then, the node that has begun to end a session deletes its queues alone.
constexpr absl::Duration kEndAgainAfter = absl::Seconds(10);

absl::Duration ExpiryOf(const SessionRecord& record) {
  if (record.is_ending) return absl::ZeroDuration();
  return record.expiry_seconds == SessionRecord::kNeverExpires
             ? absl::InfiniteDuration()
             : absl::Seconds(record.expiry_seconds);
}

absl::Duration DelayOfWill(const SessionRecord& record) {
  if (!record.will) return absl::InfiniteDuration();
  return std::min(ExpiryOf(record), absl::Seconds(record.will->delay_seconds));
}

bool HasRowsWith(const VhostContext& context, std::string_view prefix) {
  const auto first = context.table.rows().lower_bound(prefix);
  return first != context.table.rows().end() && first->key().starts_with(prefix);
}

bool HasShares(const VhostContext& context, std::string_view client_id) {
  return HasRowsWith(context, RowPrefix(kPartRow, client_id) + kSharedPart);
}

bool HasSubscriptions(const VhostContext& context, std::string_view client_id) {
  return context.FindQueue(QueueOfSession(client_id, 0)) != nullptr ||
         context.FindQueue(QueueOfSession(client_id, 1)) != nullptr ||
         HasShares(context, client_id);
}

std::vector<QueuePointer> StoredQueuesOf(const VhostContext& context, std::string_view client_id) {
  std::vector<QueuePointer> queues;
  for (const uint8_t qos : {uint8_t{0}, uint8_t{1}}) {
    QueuePointer queue = context.FindQueue(QueueOfSession(client_id, qos));
    if (queue != nullptr && !queue->owner) queues.push_back(std::move(queue));
  }
  return queues;
}

}  // namespace

// ---- The connections of this node

void Sessions::Take(Claim claim, AnswerFn<Claimed> done) {
  constexpr size_t kFreeWillBytes = 4096;  // A larger will counts like a message when it is stored.
  const bool is_repeated = claim.confirmed_version.value_or(0) != 0;
  if (claim.will && claim.will->message.size() > kFreeWillBytes && !is_repeated) {
    if (const std::string why = context_.WhyWillStopped(*claim.will); !why.empty())
      return done(absl::ResourceExhaustedError("the will is too large while " + why));
    if (context_.quota != nullptr && context_.quota->limits_publishers())
      context_.quota->Charge(MessageDemand(1, claim.will->message.size()));
  }
  const uint64_t connection = claim.connection;
  locals_.insert_or_assign(connection, Local{.claim = std::move(claim)});
  TryToTake(connection, std::move(done));
}

// The caller has checked the session's own queues. Those of its shares would end with it too.
absl::Status Sessions::Admit(const Claim& claim, const Table::Row* row) const {
  const SessionRecord old = row == nullptr ? SessionRecord() : SessionRecord::Decode(row->value());
  const bool is_added = claim.expiry_seconds > 0 && ExpiryOf(old) == absl::ZeroDuration();
  if (is_added && context_.quota != nullptr && !context_.quota->HasSpareMemory())
    return absl::ResourceExhaustedError(context_.quota->WhyStopped(Quota::kMemoryBytes));
  if (claim.may_displace_users || old.user == claim.user) return absl::OkStatus();
  const std::string relay = RowPrefix(kPartRow, claim.client_id) + kRelayPart;
  if (!HasShares(context_, claim.client_id) && context_.table.Find(relay) == nullptr)
    return absl::OkStatus();
  return absl::PermissionDeniedError(
      "the client id belongs to another user, and this one may not configure its queues");
}

// An imported session has only its queues. A connected one may have parts that are not read yet.
bool Sessions::Endangers(const Claim& claim, const Table::Row* row) const {
  const bool has_queues = !StoredQueuesOf(context_, claim.client_id).empty();
  if (row == nullptr) return has_queues && (claim.is_clean || claim.expiry_seconds == 0);
  const SessionRecord old = SessionRecord::Decode(row->value());
  return OfflineFor(claim.client_id) < ExpiryOf(old) &&
         (claim.is_clean || claim.expiry_seconds < old.expiry_seconds) &&
         (has_queues || old.is_connected() ||
          HasRowsWith(context_, RowPrefix(kPartRow, claim.client_id)));
}

void Sessions::DropCancelledWill(std::string_view client_id, SessionRecord* record,
                                 Table::Change* change) const {
  const std::string key = RowPrefix(kPartRow, client_id) + kNoWillPart;
  if (context_.table.Find(key) != nullptr) {
    record->will.reset();
    change->Erase(key);
  } else if (record->will) {
    change->Require(key, 0);
  }
}

void Sessions::TryToTake(uint64_t connection, AnswerFn<Claimed> done) {
  const Claim& claim = locals_.at(connection).claim;
  const std::string key = RowKey(kSessionRow, claim.client_id);
  const Table::Row* const row = context_.table.Find(key);
  if (const absl::Status status = Admit(claim, row); !status.ok()) {
    locals_.erase(connection);
    return done(status);
  }
  const uint64_t seen = row == nullptr ? UINT64_MAX : row->version();
  if (claim.confirmed_version.value_or(seen) != seen && Endangers(claim, row)) {
    locals_.erase(connection);
    return done(Claimed{.version_to_confirm = seen});
  }
  Table::Change change;
  change.Require(key, row == nullptr ? 0 : row->version());
  Claimed::Past past = claim.is_clean ? Claimed::Past::kEnded : Claimed::Past::kNone;
  Doubt doubt = Doubt::kNone;
  if (row != nullptr) {
    SessionRecord old = SessionRecord::Decode(row->value());
    DropCancelledWill(claim.client_id, &old, &change);
    const absl::Duration offline_for = OfflineFor(claim.client_id);
    // Anybody can leave an empty session. A client that resumed it would not subscribe.
    const bool is_foreign = old.user != claim.user && !HasSubscriptions(context_, claim.client_id);
    const bool ends = claim.is_clean || is_foreign || offline_for >= ExpiryOf(old);
    past = ends ? Claimed::Past::kEnded : Claimed::Past::kResumed;
    if (!ends) doubt = context_.DoubtAbout(old);
    if (ends) change.EraseAll(RowPrefix(kPartRow, claim.client_id));
    const bool cancels_will = !ends && old.user == claim.user && offline_for < DelayOfWill(old);
    if (old.will && old.origin == context_.origin && !cancels_will)
      wills_.MakeDue(claim.client_id, row->version(), *old.will, &change);
  }
  const SessionRecord record{
      .origin = context_.origin,
      .history = context_.History(),
      .start = context_.Start(),
      .doubt = doubt,
      .owner = {context_.platform.node, context_.platform.incarnation, connection},
      .user = claim.user,
      .expiry_seconds = claim.expiry_seconds,
      .will = claim.will};
  change.Put(key, record.Encode());
  latest_claims_[claim.client_id] = connection;
  context_.table.Write(change, [this, connection, past, doubt, done = std::move(done)](
                                   const absl::StatusOr<uint64_t>& written) mutable {
    // If all losers of a race tried again, the writes would grow with the square of their number.
    const auto latest = latest_claims_.find(locals_.at(connection).claim.client_id);
    const bool is_latest = latest != latest_claims_.end() && latest->second == connection;
    if (is_latest) latest_claims_.erase(latest);
    if (written.ok()) return OnTaken(connection, *written, {past, doubt}, std::move(done));
    if (absl::IsAborted(written.status()) && is_latest && !locals_.at(connection).farewell)
      return TryToTake(connection, std::move(done));
    locals_.erase(connection);
    done(written.status());
  });
}

// The will of the earlier connection must not overtake the first messages of the new one.
void Sessions::OnTaken(uint64_t connection, uint64_t version, Claimed claimed,
                       AnswerFn<Claimed> done) {
  Local& local = locals_.at(connection);
  local.version = version;
  local.claim.will.reset();
  const std::string prefix = RowPrefix(kPartRow, local.claim.client_id);
  const Table::Rows& rows = context_.table.rows();
  for (auto row = rows.lower_bound(std::string_view(prefix));
       row != rows.end() && row->key().starts_with(prefix); ++row) {
    const base::Bytes value = row->value();
    base::Reader reader(value.view());
    const uint64_t series = reader.Fixed64().value_or(0);
    claimed.parts.push_back({.name = std::string(row->key().substr(prefix.size())),
                             .value = std::string(reader.rest()),
                             .stamp = VhostContext::StampOf(series, row->version())});
  }
  claimed.will_topics = wills_.TopicsOf(local.claim.client_id);
  wills_.PublishBeforeClient(local.claim.client_id,
                             [claimed = std::move(claimed), done = std::move(done)]() mutable {
                               done(std::move(claimed));
                             });
  if (local.farewell) TryToRelease(connection);
}

void Sessions::Release(uint64_t connection, const Farewell& farewell) {
  const auto local = locals_.find(connection);
  if (local == locals_.end()) return;
  local->second.farewell = farewell;
  if (local->second.version != 0) TryToRelease(connection);
}

// OnSessionChanged() removes the Local.
void Sessions::TryToRelease(uint64_t connection) {
  const auto local = locals_.find(connection);
  if (local == locals_.end()) return;
  if (local->second.taken_at != 0) return EndIfTakenOver(connection);
  const Table::Row& row = *context_.table.Find(RowKey(kSessionRow, local->second.claim.client_id));
  SessionRecord record = SessionRecord::Decode(row.value());
  if (!local->second.farewell->sends_will) record.will.reset();
  record.expiry_seconds = local->second.farewell->expiry_seconds.value_or(record.expiry_seconds);
  Advance(row, std::move(record), [this, connection](const absl::StatusOr<Done>&) {
    EndIfTakenOver(connection);
    if (locals_.contains(connection)) failed_releases_.push_back(connection);
  });
}

// The late messages are stored together, so that none takes another for a newer change.
void Sessions::EndIfTakenOver(uint64_t connection) {
  const auto found = locals_.find(connection);
  if (found == locals_.end()) return;
  const Local& local = found->second;
  if (local.taken_at == 0 || !local.farewell || local.retains > 0) return;
  retained_.PutLate(local.late, local.taken_at);
  locals_.erase(found);
}

void Sessions::Retain(uint64_t connection, const base::Bytes& message, AnswerFn<Done> done) {
  Table::Change change;
  absl::Status status = RequireOwner(connection, &change);
  if (status.ok()) status = retained_.Put(message, &change);
  if (!status.ok()) return done(status);
  ++locals_.at(connection).retains;
  context_.table.Write(change, [this, connection, message, answer = Answering(std::move(done))](
                                   const absl::StatusOr<uint64_t>& written) mutable {
    const auto found = locals_.find(connection);
    if (found == locals_.end()) return answer(written);
    Local& local = found->second;
    --local.retains;
    const bool is_late =
        absl::IsAborted(written.status()) && !retained_.IsSuperseded(message, local.taken_at);
    if (is_late) local.late.push_back(message);
    answer(is_late ? local.taken_at : written);
    EndIfTakenOver(connection);
  });
}

absl::Status Sessions::RequireOwner(uint64_t connection, Table::Change* change) const {
  const auto local = locals_.find(connection);
  if (local == locals_.end())
    return absl::AbortedError("the connection no longer owns its session");
  change->Require(RowKey(kSessionRow, local->second.claim.client_id), local->second.version);
  return absl::OkStatus();
}

void Sessions::SetPart(uint64_t connection, const std::string& name,
                       const std::optional<std::string>& value,
                       AnswerFn<queue::ProducerStamp> done) {
  Table::Change change;
  if (const absl::Status status = RequireOwner(connection, &change); !status.ok())
    return done(status);
  if (value && context_.quota != nullptr && context_.quota->IsFarBeyondMemory())
    return done(absl::ResourceExhaustedError(context_.quota->WhyStopped(Quota::kMemoryBytes)));
  const std::string key = RowPrefix(kPartRow, locals_.at(connection).claim.client_id) + name;
  const uint64_t series = context_.Series();
  std::string stored;
  base::PutFixed64(&stored, series);
  value ? change.Put(key, stored + *value) : change.Erase(key);
  context_.table.Write(
      change, [series, done = std::move(done)](const absl::StatusOr<uint64_t>& written) mutable {
        written.ok() ? done(VhostContext::StampOf(series, *written)) : done(written.status());
      });
}

void Sessions::EvictAll() {
  lifetime_.End();
  for (auto& [connection, local] : locals_)
    std::exchange(local.claim.evicted, nullptr)(Eviction::kUnavailable);
}

// ---- Following the table

std::optional<cluster::NodeId> Sessions::PlaceOf(const SessionRecord& record) const {
  if (record.origin != context_.origin) return cluster::NodeId();
  return record.is_connected() ? std::optional(record.owner.node) : std::nullopt;
}

void Sessions::OnSessionChanged(const Table::Row* before, const Table::Row* after) {
  const std::string client_id((before == nullptr ? after : before)->key().substr(1));
  constexpr uint64_t kIndexBytes = 256;
  if (before == nullptr) index_bytes_ += kIndexBytes + 2 * client_id.size();
  if (after == nullptr) index_bytes_ -= kIndexBytes + 2 * client_id.size();
  const SessionRecord now =
      after == nullptr ? SessionRecord() : SessionRecord::Decode(after->value());
  if (before != nullptr) {
    const SessionRecord old = SessionRecord::Decode(before->value());
    if (const std::optional<cluster::NodeId> place = PlaceOf(old))
      elsewhere_[*place].erase(client_id);
    const auto local = locals_.find(old.owner.connection);
    if (local != locals_.end() && local->second.version == before->version()) {
      if (!base::IsPlanted<PlantedBug::kMqttOldOwnerStays>(context_.platform.config->planted_bug))
        std::exchange(local->second.claim.evicted,
                      nullptr)(now.is_connected() ? Eviction::kTakenOver : Eviction::kEnded);
      if (now.is_connected()) {
        local->second.taken_at = after->version();
      } else {
        locals_.erase(local);
      }
    }
  }
  const std::optional<cluster::NodeId> place = after == nullptr ? std::nullopt : PlaceOf(now);
  const bool is_local = place == context_.platform.node &&
                        now.owner.incarnation == context_.platform.incarnation &&
                        locals_.contains(now.owner.connection);
  if (place && !is_local) elsewhere_[*place].insert(client_id);
  TrackOffline(client_id, after == nullptr || place ? nullptr : &now);
}

void Sessions::TrackOffline(const std::string& client_id, const SessionRecord* record) {
  const auto old = offline_.extract(client_id);
  if (!old.empty() && old.mapped().due) due_.erase({*old.mapped().due, client_id});
  if (record == nullptr) return;
  const base::MonotonicTime now = context_.platform.now();
  const absl::Time left = absl::FromUnixMillis(static_cast<int64_t>(record->left_ms));
  Offline& offline = offline_[client_id];
  offline.left_ms = record->left_ms;
  offline.left = !old.empty() && old.mapped().left_ms == record->left_ms
                     ? old.mapped().left
                     : now - std::max(context_.platform.log_now() - left, absl::ZeroDuration());
  const absl::Duration wait = std::min(ExpiryOf(*record), DelayOfWill(*record));
  if (wait == absl::InfiniteDuration()) return;
  offline.due = record->is_ending ? now + kEndAgainAfter : offline.left + wait;
  due_.emplace(*offline.due, client_id);
}

absl::Duration Sessions::OfflineFor(std::string_view client_id) const {
  const auto found = offline_.find(std::string(client_id));
  return found == offline_.end() ? absl::ZeroDuration()
                                 : context_.platform.now() - found->second.left;
}

void Sessions::OnPartChanged(const Table::Row* before, const Table::Row* after, bool is_news) {
  if (before != nullptr && after != nullptr) return;
  const std::string_view key = (before == nullptr ? after : before)->key();
  const std::string_view name = key.substr(key.find('\0') + 1);
  if (!name.starts_with(kSharedPart)) return;
  const std::string queue(name.substr(1));
  if (after != nullptr) {
    ++share_members_[queue];
    unused_shares_.erase(queue);
  } else if (--share_members_[queue] == 0) {
    share_members_.erase(queue);
    unused_shares_[queue] = is_news;
    DeleteUnusedShares();
  }
}

// ---- Ending connections and sessions

// A session of this node without a Local belongs to an earlier process, or to a failed claim.
void Sessions::Tick() {
  for (const uint64_t connection : std::exchange(failed_releases_, {})) TryToRelease(connection);
  for (const auto& [node, ids] : elsewhere_) {
    if (ids.empty() || !context_.StandsInFor(node)) continue;
    for (auto id = ids.begin(); id != ids.end() && reviewed_.size() < kReviewsMax; ++id)
      Review(*id);
  }
  std::erase_if(unused_shares_,
                [this](const auto& each) { return !context_.FindQueue(each.first); });
  if (!context_.duties.is_in_charge) return;
  const base::MonotonicTime now = context_.platform.now();
  for (auto each = due_.begin();
       each != due_.end() && each->first <= now && reviewed_.size() < kReviewsMax; ++each)
    Review(each->second);
  StoreDoubts();
  const VhostView* const vhost = context_.platform.topology()->FindVhost(context_.vhost);
  // A queue without members may have become empty.
  const bool searches_again = absl::ToInt64Seconds(now.SinceZero()) % kSecondsBetweenSearches == 0;
  if (vhost != nullptr && (!std::exchange(has_searched_shares_, true) || searches_again)) {
    vhost->ForEachQueue([this](const QueuePointer& queue) {
      if (IsQueueOfShare(*queue) && !share_members_.contains(queue->name))
        unused_shares_.try_emplace(queue->name, false);
    });
  }
  DeleteUnusedShares();
}

// The other site would not know of this site's history after a switchover.
void Sessions::StoreDoubts() {
  const uint64_t history = context_.History() ^ context_.Start();
  if (history == stored_history_) return;
  bool are_all_stored = true;
  const Table::Rows& rows = context_.table.rows();
  for (auto row = rows.lower_bound(std::string_view(&kSessionRow, 1));
       row != rows.end() && row->key().starts_with(kSessionRow); ++row) {
    const SessionRecord record = SessionRecord::Decode(row->value());
    if (PlaceOf(record) || record.doubt == context_.DoubtAbout(record)) continue;
    are_all_stored = false;
    if (reviewed_.size() >= kReviewsMax) break;
    Review(std::string(row->key().substr(1)));
  }
  if (are_all_stored) stored_history_ = history;
}

void Sessions::Review(const std::string& client_id) {
  if (!reviewed_.insert(client_id).second) return;
  const Table::Row& row = *context_.table.Find(RowKey(kSessionRow, client_id));
  Advance(row, SessionRecord::Decode(row.value()),
          [this, client_id](const absl::StatusOr<Done>&) { reviewed_.erase(client_id); });
}

// Disconnects the session, and does what is due. After a promotion or a restore, its time begins
// again, and its will is dropped.
void Sessions::Advance(const Table::Row& row, SessionRecord record, AnswerFn<Done> done) {
  const std::string client_id(row.key().substr(1));
  if (record.origin != context_.origin) record.will.reset();
  if (PlaceOf(record))
    record.left_ms = static_cast<uint64_t>(absl::ToUnixMillis(context_.platform.log_now()));
  record.doubt = context_.DoubtAbout(record);
  record.origin = context_.origin;
  record.history = context_.History();
  record.start = context_.Start();
  record.owner = {};
  const absl::Duration offline_for = OfflineFor(client_id);
  Table::Change change;
  change.Require(row.key(), row.version());
  DropCancelledWill(client_id, &record, &change);
  if (offline_for >= DelayOfWill(record)) {
    wills_.MakeDue(client_id, row.version(), *record.will, &change);
    if (!base::IsPlanted<PlantedBug::kMqttWillStays>(context_.platform.config->planted_bug))
      record.will.reset();
  }
  record.is_ending = offline_for >= ExpiryOf(record);
  // The queues are chosen before the change, so none belongs to a later session.
  std::vector<QueuePointer> queues;
  if (record.is_ending) {
    change.EraseAll(RowPrefix(kPartRow, client_id));
    queues = StoredQueuesOf(context_, client_id);
  }
  const bool is_erased = record.is_ending && queues.empty();
  is_erased ? change.Erase(row.key()) : change.Put(row.key(), record.Encode());
  context_.table.Write(
      change, [this, client_id, queues = std::move(queues),
               done = std::move(done)](const absl::StatusOr<uint64_t>& written) mutable {
        if (!written.ok()) return done(written.status());
        wills_.Publish(client_id);
        if (queues.empty()) return done(Done());
        const std::string key = RowKey(kSessionRow, client_id);
        DeleteQueues(std::move(queues), Table::Change().Require(key, *written).Erase(key),
                     std::move(done));
      });
}

void Sessions::DeleteQueues(std::vector<QueuePointer> queues, Table::Change last,
                            AnswerFn<Done> done) {
  if (queues.empty()) return context_.table.Write(last, Answering(std::move(done)));
  const QueuePointer queue = std::move(queues.back());
  queues.pop_back();
  context_.platform.directory->DeleteQueue(
      queue, {},
      lifetime_.Guard(
          [this, queues = std::move(queues), last = std::move(last),
           done = std::move(done)](const DirectoryResult<MessagesGone>& result) mutable {
            if (const auto refusal = RefusalOf(result)) return done(ToStatus(*refusal));
            DeleteQueues(std::move(queues), std::move(last), std::move(done));
          }));
}

// A member is stored before it declares the queue, but this node may not have read that yet.
void Sessions::DeleteUnusedShares() {
  if (!context_.duties.is_in_charge || unused_shares_.empty() ||
      std::exchange(is_deleting_shares_, true))
    return;
  std::vector<QueuePointer> queues;
  for (const auto& [name, is_left] : unused_shares_) {
    if (QueuePointer queue = context_.FindQueue(name)) queues.push_back(std::move(queue));
  }
  context_.table.CatchUp([this, queues = std::move(queues)](const absl::Status& status) {
    is_deleting_shares_ = false;
    for (const QueuePointer& queue : queues) {
      const auto unused = unused_shares_.find(queue->name);
      if (!status.ok() || !IsQueueOfShare(*queue) || unused == unused_shares_.end()) continue;
      context_.platform.directory->DeleteQueue(
          queue, {.if_unused = true, .if_empty = !unused->second}, nullptr);
      if (!unused->second) unused_shares_.erase(unused);  // If it has messages, it stays.
    }
  });
}

// ---- For operators

std::vector<SessionInfo> Sessions::List(const std::string& after) const {
  std::vector<SessionInfo> sessions;
  const Table::Rows& rows = context_.table.rows();
  const std::string first = RowKey(kSessionRow, after);
  for (auto row = rows.upper_bound(std::string_view(first));
       row != rows.end() && row->key().starts_with(kSessionRow) &&
       sessions.size() < kListedSessionsMax;
       ++row) {
    SessionInfo& info =
        sessions.emplace_back(SessionInfo{.client_id = std::string(row->key().substr(1)),
                                          .record = SessionRecord::Decode(row->value())});
    if (info.record.origin != context_.origin) info.record.owner = {};
    const absl::Duration left = ExpiryOf(info.record) - OfflineFor(info.client_id);
    if (!info.record.is_connected() && left != absl::InfiniteDuration())
      info.seconds_left = std::max<int64_t>(absl::ToInt64Seconds(left), 0);
  }
  return sessions;
}

void Sessions::Delete(const std::string& client_id, AnswerFn<Done> done) {
  const Table::Row* const row = context_.table.Find(RowKey(kSessionRow, client_id));
  if (row == nullptr) return done(absl::NotFoundError("no such session"));
  SessionRecord record = SessionRecord::Decode(row->value());
  record.is_ending = true;
  Advance(*row, std::move(record), std::move(done));
}

}  // namespace warren::broker::mqtt
