#include "operations/statistics/balance.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"

#include "base/status_macros.h"
#include "cluster/catalog/records/federation_name.h"
#include "operations/context/answers.h"
#include "operations/statistics/ledger_file.h"
#include "replication/protocol/versions.h"

namespace warren::operations {
namespace {

constexpr size_t kLossesMax = 100;
using Entries = google::protobuf::RepeatedPtrField<api::BalanceEntry>;

api::Loss ToLossRow(const broker::Loss& loss) {
  api::Loss row;
  row.set_time(absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", loss.time, absl::UTCTimeZone()));
  row.set_time_ms(absl::ToUnixMillis(loss.time));
  row.set_reason(std::string(NameOf(loss.reason)));
  if (loss.messages) row.set_messages(*loss.messages);
  if (loss.queue) row.set_queue(*loss.queue);
  if (loss.exchange) {
    row.set_exchange(*loss.exchange);
    row.set_routing_key(loss.routing_key);
  }
  if (loss.message_id) row.set_message_id(*loss.message_id);
  row.set_user(loss.user);
  row.set_client(loss.client);
  row.set_detail(loss.detail);
  return row;
}

uint64_t AddEntry(std::string_view name, uint64_t messages, Entries* entries) {
  api::BalanceEntry& entry = *entries->Add();
  entry.set_name(std::string(name));
  entry.set_messages(messages);
  return messages;
}

template <typename Names, typename Tally>
uint64_t AddEntries(const Names& names, const Tally& tally, Entries* entries) {
  for (size_t i = 0; i < names.size(); ++i) AddEntry(names[i], tally.values[i], entries);
  return tally.Sum();
}

void PutQueueBalance(const reports::QueueBalance& reported, api::QueueBalance* row) {
  const queue::Balance balance = FromReport(reported.tallies());
  if (balance.since != queue::Time())
    row->set_since_ms(static_cast<int64_t>(balance.since.value() / queue::kMillisecond));
  row->set_in(AddEntries(queue::kArrivalNames, balance.in, row->mutable_arrivals()));
  row->set_out(AddEntries(queue::kDepartureNames, balance.out, row->mutable_departures()));
  AddEntries(queue::kFateNames, balance.fates, row->mutable_fates());
  AddEntry("unknown", balance.UnknownFates(), row->mutable_fates());
  row->set_discarded(balance.Discarded() + balance.out[queue::Departure::kDamaged]);
  Entries* const states = row->mutable_states();
  uint64_t present = AddEntry("ready", reported.ready(), states);
  present += AddEntry("unacknowledged", reported.unacknowledged(), states);
  present += AddEntry("delayed", reported.delayed(), states);
  present += AddEntry("dead_letters", reported.dead_letters(), states);
  row->set_present(present);
}

// The offsets of a stream are its balance.
void PutStreamBalance(const reports::QueueBalance::Stream& stream, api::QueueBalance* row) {
  row->set_in(AddEntry("published", stream.next_offset(), row->mutable_arrivals()));
  const uint64_t removed = AddEntry("retention", stream.first_offset(), row->mutable_departures());
  row->set_discarded(AddEntry("damaged", stream.damaged(), row->mutable_departures()));
  row->set_out(removed + row->discarded());
  row->set_present(
      AddEntry("ready", row->in() - std::min(row->in(), row->out()), row->mutable_states()));
}

api::QueueBalance RowOfQueue(const cluster::Queue& queue, const reports::QueueBalance* reported,
                             const broker::LossAccount& account) {
  api::QueueBalance row;
  row.set_name(queue.name);
  if (reported == nullptr || (!reported->has_stream() && !reported->has_tallies())) return row;
  row.set_state("counted");
  if (!reported->has_stream()) {
    PutQueueBalance(*reported, &row);
    return row;
  }
  PutStreamBalance(reported->stream(), &row);
  const auto missed = account.missed.find(queue.name);
  row.set_missed_by_consumers(missed == account.missed.end() ? 0 : missed->second);
  return row;
}

void AddDamage(const cluster::Queue& queue, const reports::QueueBalance* reported,
               api::Balance* to) {
  const queue::Balance balance =
      reported == nullptr ? queue::Balance() : FromReport(reported->tallies());
  if (!balance.HasDamage()) return;
  const broker::Loss loss{
      .time = absl::FromUnixMicros(static_cast<int64_t>(balance.damaged_at.value())),
      .queue = queue.name,
      .detail = "entries of the queue's log were damaged, and no replica had them"};
  *to->add_lost() = ToLossRow(loss);
}

// All nodes have the same events; the first to notice one has the best time.
broker::LossAccount SumOfAccounts(const Report& report) {
  broker::LossAccount sum;
  for (const reports::Ledger& ledger : report.ledgers()) {
    const broker::LossAccount part = FromReport(ledger.account());
    for (size_t i = 0; i < sum.counts.values.size(); ++i)
      sum.counts.values[i] += part.counts.values[i];
    for (const auto& [stream, messages] : part.missed) sum.missed[stream] += messages;
    for (const broker::Loss& event : part.events) {
      const auto known = std::ranges::find(sum.events, event.event, &broker::Loss::event);
      if (known == sum.events.end()) {
        sum.events.push_back(event);
      } else {
        known->time = std::min(known->time, event.time);
      }
    }
  }
  std::ranges::stable_sort(sum.events, std::greater<>(), &broker::Loss::time);
  return sum;
}

// Returns whether messages were lost that have no name, or that the result omits for its length.
bool MergeLosses(const Report& report, MayShowLoss may_show,
                 google::protobuf::RepeatedPtrField<api::Loss>* rows) {
  std::vector<const api::Loss*> all;
  bool is_sample = false;
  for (const reports::Ledger& ledger : report.ledgers()) {
    is_sample = is_sample || ledger.is_sample();
    for (const api::Loss& loss : ledger.recent()) all.push_back(&loss);
  }
  std::ranges::stable_sort(all, std::greater<>(), &api::Loss::time_ms);
  for (const api::Loss* const loss : all) {
    if (std::cmp_equal(rows->size(), kLossesMax)) return true;
    if (may_show(*loss)) *rows->Add() = *loss;
  }
  return is_sample;
}

// Returns the messages that have left this node's queues without a consumer, also under earlier
// leaders and on other sites.
uint64_t CountUnconsumed(const std::vector<broker::QueueRow>& queues) {
  uint64_t sum = 0;
  for (const broker::QueueRow& row : queues) {
    if (row.stream) sum += row.stream->next.value();  // It does not count its duplicates.
    if (!row.balance) continue;
    const auto& out = row.balance->out;
    sum += out.Sum() - out[queue::Departure::kAcknowledged] -
           out[queue::Departure::kSentWithoutAck] - row.balance->fates[queue::Fate::kDeadLettered];
  }
  return sum;
}

// Returns whether removed nodes, or another site may have had losses.
bool HasFormerNodes(const Context& context) {
  bool has_any = false;
  context.LookAtState([&has_any](const cluster::State& state) {
    // A pairing begins with the epoch 1. A standby keeps the id of its source when the pairing
    // ends.
    has_any = !state.former_members().empty() || state.site()->epoch > 1 ||
              state.global_parameters().contains(cluster::kLinkIdParameter) ||
              state.site()->role == cluster::SiteRole::kStandby;
  });
  return has_any;
}

void PutLedger(const Context& context, const Question& question,
               const std::vector<broker::QueueRow>& queues, reports::Ledger* ledger) {
  context.ledger_file.Load();
  const broker::LossLedger& losses = context.broker.losses();
  const broker::LossAccount account = losses.AccountOf(question.vhost());
  *ledger->mutable_account() = ToReport(question.vhost(), account);
  uint64_t identified = 0;
  uint64_t identified_in_queues = 0;
  const auto is_wanted = [&](const broker::Loss& loss) {
    if (loss.exchange) ++identified;
    if (loss.exchange && loss.reason <= broker::LossReason::kRefusedByQueue) ++identified_in_queues;
    if (question.has_message_id()) return loss.message_id == question.message_id();
    return !question.has_group() || loss.queue == question.name();
  };
  broker::LossLedger::Names names = losses.FindNames(question.vhost(), is_wanted, kLossesMax + 1);
  // An id may also be among the messages that have only a common entry, or that were lost earlier.
  const bool may_lack_id =
      question.has_message_id() &&
      (identified < account.counts.Sum() || !account.events.empty() ||
       identified_in_queues < CountUnconsumed(queues) || HasFormerNodes(context));
  ledger->set_is_sample(names.unnamed > 0 || names.newest_first.size() > kLossesMax || may_lack_id);
  for (const broker::Loss& loss : names.newest_first) *ledger->add_recent() = ToLossRow(loss);
  ledger->set_started_ms(absl::ToUnixMillis(context.clock.WallNow() - context.host.uptime()));
}

}  // namespace

reports::Account ToReport(const std::string& vhost, const broker::LossAccount& account) {
  reports::Account report;
  report.set_vhost(vhost);
  for (size_t i = 0; i < broker::kLossReasonNames.size(); ++i) {
    if (account.counts.values[i] > 0)
      AddEntry(broker::kLossReasonNames[i], account.counts.values[i], report.mutable_counts());
  }
  for (const auto& [stream, messages] : account.missed)
    AddEntry(stream, messages, report.mutable_missed());
  for (const broker::Loss& loss : account.events) {
    reports::Account::Event& event = *report.add_events();
    event.set_id(loss.event);
    *event.mutable_loss() = ToLossRow(loss);
  }
  return report;
}

broker::LossAccount FromReport(const reports::Account& account) {
  broker::LossAccount result;
  for (const api::BalanceEntry& entry : account.counts()) {
    for (size_t i = 0; i < broker::kLossReasonNames.size(); ++i) {
      if (broker::kLossReasonNames[i] == entry.name()) result.counts.values[i] = entry.messages();
    }
  }
  for (const api::BalanceEntry& entry : account.missed())
    result.missed[entry.name()] = entry.messages();
  for (const reports::Account::Event& event : account.events()) {
    const api::Loss& row = event.loss();
    broker::Loss& loss = result.events.emplace_back(broker::Loss{
        .time = absl::FromUnixMillis(row.time_ms()), .detail = row.detail(), .event = event.id()});
    if (row.has_queue()) loss.queue = row.queue();
    if (row.has_messages()) loss.messages = row.messages();
  }
  return result;
}

reports::Tallies ToReport(const queue::Balance& balance) {
  reports::Tallies tallies;
  tallies.set_since_us(balance.since.value());
  tallies.mutable_in()->Add(balance.in.values.begin(), balance.in.values.end());
  tallies.mutable_out()->Add(balance.out.values.begin(), balance.out.values.end());
  tallies.mutable_fates()->Add(balance.fates.values.begin(), balance.fates.values.end());
  tallies.set_lost_entries(balance.lost_entries);
  tallies.set_damaged_at_us(balance.damaged_at.value());
  return tallies;
}

queue::Balance FromReport(const reports::Tallies& tallies) {
  queue::Balance balance;
  balance.since = queue::Time(tallies.since_us());
  const auto copy = [](const auto& from, auto* to) {
    std::copy_n(from.begin(), std::min(static_cast<size_t>(from.size()), to->size()), to->begin());
  };
  copy(tallies.in(), &balance.in.values);
  copy(tallies.out(), &balance.out.values);
  copy(tallies.fates(), &balance.fates.values);
  balance.lost_entries = tallies.lost_entries();
  balance.damaged_at = queue::Time(tallies.damaged_at_us());
  return balance;
}

absl::Status ReportBalances(const Context& context, const Question& question, Report* report) {
  if (!context.host.HasStarted()) return absl::UnavailableError("the node is starting");
  std::vector<broker::QueueRow> queues = context.broker.ListQueues();
  std::erase_if(queues, [&question](const broker::QueueRow& row) {
    return !row.serves || row.queue->vhost != question.vhost() ||
           (question.has_group() && row.queue->group.value() != question.group());
  });
  PutLedger(context, question, queues, report->add_ledgers());
  if (question.has_message_id()) return absl::OkStatus();
  for (const broker::QueueRow& row : queues) {
    reports::QueueBalance& reported = *report->add_balances();
    reported.set_group(row.queue->group.value());
    reported.set_term(row.log.term);
    if (row.balance) *reported.mutable_tallies() = ToReport(*row.balance);
    reported.set_ready(row.counts.ready);
    reported.set_unacknowledged(row.counts.leased);
    reported.set_delayed(row.counts.delayed + row.counts.retrying);
    reported.set_dead_letters(row.counts.dead_letters);
    if (!row.stream) continue;
    reported.mutable_stream()->set_first_offset(row.stream->first.value());
    reported.mutable_stream()->set_next_offset(row.stream->next.value());
    reported.mutable_stream()->set_damaged(row.stream->lost);
  }
  return absl::OkStatus();
}

absl::StatusOr<api::Balance> GetBalance(const Context& context,
                                        const api::GetBalanceRequest& request,
                                        MayShowLoss may_show) {
  WARREN_RETURN_IF_ERROR(context.FindVhost(request.vhost()));
  Question question;
  question.set_topic(Question::BALANCES);
  question.set_vhost(request.vhost());
  std::vector<broker::QueuePointer> queues;
  if (request.has_queue()) {
    WARREN_RETURN_IF_ERROR(
        context.FindQueue(request.vhost(), request.queue(), &queues.emplace_back()));
    question.set_group(queues.front()->group.value());
    question.set_name(request.queue());
  } else if (const auto topology = context.broker.topology();
             const auto* const vhost = topology->FindVhost(request.vhost())) {
    vhost->ForEachQueue([&queues](const broker::QueuePointer& each) { queues.push_back(each); });
    std::ranges::sort(queues, {}, &cluster::Queue::name);
  }
  const ClusterReport report = context.AskAll(question);
  const broker::LossAccount account = SumOfAccounts(report.all);
  absl::flat_hash_map<uint64_t, const reports::QueueBalance*> by_group;
  for (const reports::QueueBalance& each : report.all.balances()) {
    const reports::QueueBalance*& known = by_group[each.group()];
    if (known == nullptr || known->term() < each.term()) known = &each;
  }
  api::Balance balance;
  balance.set_vhost(request.vhost());
  const bool is_upgraded =
      context.broker.topology()->settings().protocol >= replication::kProtocolBalances;
  for (const broker::QueuePointer& queue : queues) {
    api::QueueBalance& row = *balance.add_queues();
    row = RowOfQueue(*queue, by_group[queue->group.value()], account);
    if (!row.has_in()) row.set_state(is_upgraded ? "unavailable" : "not_upgraded");
    AddDamage(*queue, by_group[queue->group.value()], &balance);
  }
  // Those with kLost have no sum, because their numbers are unknown.
  for (size_t i = 0; !request.has_queue() && i < static_cast<size_t>(broker::LossReason::kLost);
       ++i)
    AddEntry(broker::kLossReasonNames[i], account.counts.values[i], balance.mutable_totals());
  for (const broker::Loss& event : account.events) {
    if (!request.has_queue() || !event.queue || event.queue == request.queue())
      *balance.add_lost() = ToLossRow(event);
  }
  balance.set_is_sample(MergeLosses(report.all, may_show, balance.mutable_recent()));
  for (const reports::Ledger& ledger : report.all.ledgers())
    balance.set_recent_since_ms(std::max(balance.recent_since_ms(), ledger.started_ms()));
  for (const std::string& node : report.missing.Names(Absence::kDown))
    balance.add_missing_nodes(node);
  const auto is_restored = [](const auto& queue) { return queue->user.starts_with("restore "); };
  balance.set_lacks_former_nodes(HasFormerNodes(context) ||
                                 std::ranges::any_of(queues, is_restored));
  return balance;
}

void FindLosses(const Context& context, const std::string& vhost, const std::string& message_id,
                MayShowLoss may_show, api::FoundMessages* found) {
  Question question;
  question.set_topic(Question::BALANCES);
  question.set_vhost(vhost);
  question.set_message_id(message_id);
  const ClusterReport report = context.AskAll(question);
  const bool is_sample = MergeLosses(report.all, may_show, found->mutable_losses());
  found->set_are_losses_a_sample(is_sample || report.missing.HasAny(Absence::kDown));
}

}  // namespace warren::operations
