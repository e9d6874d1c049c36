// Applies the commands after a lost entry; see queue/salvage.h.
#include "queue/salvage.h"

#include <variant>

#include "base/rng.h"
#include "queue/machine/machine.h"
#include "queue/machine/queue_state.h"

namespace warren::queue {

void MarkAsDelivered(const ReadySet& ready, DeliveryCountMap* tries) {
  for (const ReadySet::Level& level : ready.levels()) {
    base::IntervalSet fresh = level.keys;
    fresh.Subtract(tries->keys());
    for (const base::IntervalSet::Run& run : fresh.Runs()) {
      tries->Put({OrderKey(run.first), OrderKey(run.last)}, {.acquired = 1, .failed = 0});
    }
  }
}

// Messages may get the keys of others, which a link's destination has seen in the logged eras.
void QueueState::BeginSalvageEra(Era logged) {
  const uint64_t era = base::Rng(eras_.current().value() ^ logged.value(), applied_.value()).Next();
  On(Upgrade{.version = std::max(version_, Machine::kDamageVersion), .era = Era(era | 1)});
}

// The epoch counts the lost entries. So the end of an earlier salvage does not end this one.
void QueueState::BeginSalvage() {
  BeginSalvageEra(Era(now_.value()));
  ++balance_.lost_entries;
  while (!sessions_.all().empty() && sessions_.all().begin()->first != kSalvageSession) {
    EndSession(sessions_.all().begin()->first, SessionEventKind::kDetached, ReturnKind::kReplaced);
  }
  SessionState& salvage = sessions_.Open(kSalvageSession);
  salvage.epoch = salvage.epoch + 1;
}

void QueueState::On(const CountLostEntries& command) {
  if (version_ < Machine::kDamageVersion) return;
  balance_.lost_entries += command.entries;
  balance_.damaged_at = now_;
}

void QueueState::Salvage(const Command& command) {
  use_.last = now_;
  if (const auto* const publish = std::get_if<Publish>(&command)) {
    AcceptAll(*publish);
  } else if (const auto* const configure = std::get_if<Configure>(&command)) {
    On(*configure);
  } else if (const auto* const lost = std::get_if<CountLostEntries>(&command)) {
    On(*lost);
  } else if (const auto* const upgrade = std::get_if<Upgrade>(&command)) {
    BeginSalvageEra(upgrade->era);
  } else if (const auto* const attach = std::get_if<AttachSession>(&command)) {
    if (attach->session == kSalvageSession) BeginSalvage();
  } else if (const auto* const detach = std::get_if<DetachSession>(&command)) {
    if (detach->session == kSalvageSession) On(*detach);
    if (!IsSalvaging()) EndSalvage();
  } else if (const auto* const remove = std::get_if<Remove>(&command)) {
    effects_->remove = RemoveResult::kInUse;  // Its conditions cannot be checked.
    if (*remove == Remove()) On(*remove);
  }
}

// The lost entry may have been a Configure, which the host then repeats. Nothing expires until
// then.
void QueueState::EndSalvage() {
  balance_.damaged_at = now_;
  while (delayed_.NextDue().value_or(now_ + 1) <= now_) MakeDelayedAvailable();
  MarkAsDelivered(ready_, &tries_);
  salvaged_ = messages_.next() - 1;
  if (!messages_.NextExpiry()) return;
  messages_.Rewrite([earliest = After(now_, kSalvageGrace)](MessageRecord& record) {
    if (record.expires != Time()) record.expires = std::max(record.expires, earliest);
  });
}

void QueueState::ExtendSalvagedTtl(const QueueConfig& next) {
  const Span before = config_.message_ttl.value_or(kSpanMax);
  const Span after = next.message_ttl.value_or(kSpanMax);
  if (after <= before || ready_.empty() || *ready_.Oldest() > salvaged_) return;
  messages_.Rewrite([longer = after - before](MessageRecord& record) {
    if (record.expires != Time()) record.expires = After(record.expires, longer);
  });
}

}  // namespace warren::queue
