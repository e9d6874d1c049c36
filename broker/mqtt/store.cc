#include "broker/mqtt/store.h"

#include <algorithm>
#include <utility>

#include "broker/limits/vhost_quotas.h"
#include "broker/mqtt/retained.h"
#include "broker/mqtt/sessions.h"
#include "broker/mqtt/wills.h"
#include "broker/publishing/message_router.h"
#include "broker/routing/stable_hash.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "replication/protocol/versions.h"

namespace warren::broker::mqtt {
namespace {

// It changes when streams may give the offsets of lost records to new ones.
uint64_t HistoryOf(const Topology& topology) {
  const cluster::GlobalParameter* const history = topology.FindGlobalParameter(kHistoryParameter);
  return history == nullptr ? 0 : StableHash(history->value_json);
}

// A stream that was restored after the switchover has another group.
bool FollowsSwitchover(const Topology& topology, cluster::GroupId stream) {
  const cluster::GlobalParameter* const history = topology.FindGlobalParameter(kHistoryParameter);
  return history != nullptr && history->value_json.ends_with(" switchover\"") &&
         std::ranges::count(topology.site().taken, stream, &cluster::TakenQueue::own) > 0;
}

const QueuePointer* FindState(const Topology& topology, const std::string& vhost) {
  const VhostView* const view = topology.FindVhost(vhost);
  return view == nullptr ? nullptr : view->FindStream(cluster::kMqttStateStream);
}

}  // namespace

// The state of one vhost, as long as its table works.
class Store::Vhost final : private Table::Listener {
 public:
  Vhost(Store* store, const QueuePointer& stream)
      : store_(*store),
        group_(stream->group),
        history_(HistoryOf(*store->platform_->topology())),
        table_(store->platform_, stream, this, store->logger_.With({{"vhost", stream->vhost}})),
        context_{.platform = *store->platform_,
                 .vhost = stream->vhost,
                 .logger = store->logger_.With({{"vhost", stream->vhost}}),
                 .quota = store->platform_->quotas == nullptr
                              ? nullptr
                              : store->platform_->quotas->Open(stream->vhost),
                 .origin = StableHash(store->platform_->cluster, stream->group.value()),
                 .follows_switchover = FollowsSwitchover(*store->platform_->topology(), group_),
                 .first_series = store->platform_->random(),
                 .table = table_} {}

  bool is_ready() const { return is_ready_; }
  Table& table() { return table_; }
  Retained& retained() { return retained_; }
  Sessions& sessions() { return sessions_; }
  Wills& wills() { return wills_; }

  void Tick(const Topology& topology, const Duties& duties) {
    const QueuePointer* const stream = FindState(topology, context_.vhost);
    if (stream == nullptr || (*stream)->group != group_ || (*stream)->copy_of ||
        HistoryOf(topology) != history_)
      return table_.End(absl::UnavailableError("the state of MQTT was deleted or replaced"));
    table_.Tick(is_ready_ && duties.is_in_charge);
    // A restore may not have added the queues of sessions and of wills yet.
    context_.duties = is_ready_ && !topology.HasRestores() ? duties : Duties();
    if (!is_ready_) return;
    sessions_.Tick();
    wills_.Tick();
    retained_.Tick();
  }

 private:
  void OnChanged(const Table::Row* before, const Table::Row* after) override {
    const std::string_view key = (before == nullptr ? after : before)->key();
    if (key.starts_with(kRetainedRow)) retained_.OnChanged(before, after);
    if (key.starts_with(kSessionRow)) sessions_.OnSessionChanged(before, after);
    if (key.starts_with(kPartRow)) sessions_.OnPartChanged(before, after, is_ready_);
    memory_.Set(table_.bytes() + sessions_.index_bytes());
  }
  void OnReady() override {
    is_ready_ = true;
    store_.RunWaiting(context_.vhost, this);
  }
  void OnEnd(const absl::Status& why) override {
    if (is_ready_ && !store_.is_stopped_)
      context_.logger.Warning("mqtt.state_closed", {{"why", why}});
    sessions_.EvictAll();
    store_.Discard(context_.vhost, why);
  }

  Store& store_;
  const cluster::GroupId group_;
  const uint64_t history_;
  Table table_;
  VhostContext context_;
  QuotaCharge memory_ = ChargeMemory(context_.quota);
  Retained retained_{&context_};
  Wills wills_{&context_, &retained_};
  Sessions sessions_{&context_, &wills_, &retained_};
  bool is_ready_ = false;
};

Store::Store() = default;
Store::~Store() = default;

void Store::Begin(const ClientPlatform* platform, base::Logger logger) {
  platform_ = platform;
  logger_ = std::move(logger);
}

// All nodes have all tables, because any of them may have to send wills and to end sessions.
void Store::Tick(const Duties& duties) {
  ended_.clear();
  if (is_stopped_) return;
  const std::shared_ptr<const Topology> topology = platform_->topology();
  if (std::exchange(searched_version_, topology->version()) != topology->version()) {
    topology->ForEachVhost([this](const VhostView& vhost) {
      const std::string& name = vhost.record().name;
      if (vhost.FindStream(cluster::kMqttStateStream) != nullptr && !vhosts_.contains(name) &&
          !waiting_.contains(name))
        Open(name, IfMissing::kFail).IgnoreError();
    });
  }
  for (auto each = vhosts_.begin(); each != vhosts_.end();)
    (each++)->second->Tick(*topology, duties);
}

void Store::CloseAll() {
  ended_.clear();
  while (!vhosts_.empty())
    vhosts_.begin()->second->table().End(absl::UnavailableError("the node serves no clients"));
}

void Store::Stop() {
  is_stopped_ = true;
  CloseAll();
  ended_.clear();
}

void Store::Discard(const std::string& vhost, const absl::Status& why) {
  ended_.push_back(std::move(vhosts_.extract(vhost).mapped()));
  searched_version_.reset();
  RunWaiting(vhost, why);
}

// ---- Opening

void Store::WhenReady(const std::string& vhost, IfMissing if_missing, Task task) {
  const auto found = vhosts_.find(vhost);
  if (found != vhosts_.end() && found->second->is_ready()) return task(found->second.get());
  const bool is_opening = found != vhosts_.end() || waiting_.contains(vhost);
  waiting_[vhost].push_back(std::move(task));
  if (is_opening) return;
  if (const absl::Status status = Open(vhost, if_missing); !status.ok()) RunWaiting(vhost, status);
}

absl::Status Store::Open(const std::string& vhost, IfMissing if_missing) {
  if (is_stopped_) return absl::UnavailableError("the node stops");
  const std::shared_ptr<const Topology> topology = platform_->topology();
  const QueuePointer* const stream = FindState(*topology, vhost);
  if (stream == nullptr && if_missing == IfMissing::kFail)
    return absl::NotFoundError("no client has used MQTT in the vhost");
  if (topology->settings().protocol < replication::kProtocolMqtt)
    return absl::UnavailableError("MQTT begins when all nodes and the standby are upgraded");
  if (stream == nullptr ? topology->HasRestores() : (*stream)->copy_of.has_value())
    return absl::UnavailableError("a restore or a promotion has not opened the state of MQTT yet");
  is_used_ = true;
  if (stream == nullptr) {
    Declare(vhost);
  } else {
    vhosts_.emplace(vhost, std::make_unique<Vhost>(this, *stream));
  }
  return absl::OkStatus();
}

void Store::Declare(const std::string& vhost) {
  constexpr int64_t kSegmentBytes = 1 << 20;
  cluster::DeclareQueue command;
  command.vhost = vhost;
  command.name = cluster::kMqttStateStream;
  command.if_exists = cluster::IfExists::kKeep;
  command.arguments = {{"x-queue-type", "stream"},
                       {"x-internal-purpose", "mqtt"},
                       {"x-stream-max-segment-size-bytes", kSegmentBytes}};
  command.members = {platform_->node};
  command.home_incarnation = platform_->incarnation;
  platform_->directory->DeclareQueue(
      std::move(command), [this, vhost](const DirectoryResult<QueueDeclared>& result) {
        const auto refusal = RefusalOf(result);
        const absl::Status status =
            refusal ? absl::UnavailableError(refusal->text) : Open(vhost, IfMissing::kFail);
        if (!status.ok()) RunWaiting(vhost, status);
      });
}

void Store::RunWaiting(const std::string& vhost, const absl::StatusOr<Vhost*>& result) {
  auto waiting = waiting_.extract(vhost);
  if (waiting.empty()) return;
  for (Task& task : waiting.mapped()) task(result);
}

// ---- Requests

template <typename Result, typename Fn>
void Store::Run(std::string vhost, AnswerFn<Result> done, Fn fn, IfMissing if_missing) {
  Task task = [done = std::move(done),
               fn = std::move(fn)](const absl::StatusOr<Vhost*>& state) mutable {
    state.ok() ? fn(**state, std::move(done)) : done(state.status());
  };
  platform_->post([this, vhost = std::move(vhost), if_missing, task = std::move(task)]() mutable {
    WhenReady(vhost, if_missing, std::move(task));
  });
}

void Store::Take(std::string vhost, Claim claim, AnswerFn<Claimed> done) {
  Run(
      std::move(vhost), std::move(done),
      [this, claim = std::move(claim)](Vhost& state, AnswerFn<Claimed> answer) mutable {
        state.sessions().Take(std::move(claim),
                              [this, begun = platform_->now(), answer = std::move(answer)](
                                  absl::StatusOr<Claimed> claimed) mutable {
                                if (claimed.ok() && claimed->version_to_confirm == 0)
                                  ms_to_take_ = absl::ToInt64Milliseconds(platform_->now() - begun);
                                answer(std::move(claimed));
                              });
      },
      IfMissing::kDeclare);
}

void Store::Release(std::string vhost, uint64_t connection, Farewell farewell) {
  Run(std::move(vhost), AnswerFn<Done>(), [connection, farewell](Vhost& state, AnswerFn<Done>) {
    state.sessions().Release(connection, farewell);
  });
}

void Store::SetPart(std::string vhost, uint64_t connection, std::string name,
                    std::optional<std::string> value, AnswerFn<queue::ProducerStamp> done) {
  Run(std::move(vhost), std::move(done),
      [connection, name = std::move(name), value = std::move(value)](
          Vhost& state, AnswerFn<queue::ProducerStamp> answer) {
        state.sessions().SetPart(connection, name, value, std::move(answer));
      });
}

void Store::Retain(std::string vhost, uint64_t connection, base::Bytes message,
                   AnswerFn<Done> done) {
  Run(std::move(vhost), std::move(done),
      [connection, message = std::move(message)](Vhost& state, AnswerFn<Done> answer) {
        state.sessions().Retain(connection, message, std::move(answer));
      });
}

void Store::CatchUp(std::string vhost, AnswerFn<uint64_t> done) {
  Run(std::move(vhost), std::move(done), [](Vhost& state, AnswerFn<uint64_t> answer) {
    state.table().CatchUp([&state, answer = std::move(answer)](const absl::Status& status) mutable {
      status.ok() ? answer(state.table().version()) : answer(status);
    });
  });
}

void Store::Read(std::string vhost, Scan scan, AnswerFn<Page> done) {
  platform_->post(
      [this, vhost = std::move(vhost), scan = std::move(scan), done = std::move(done)]() mutable {
        ReadInTurn(vhost, std::move(scan), std::move(done));
      });
}

// The scans of all connections of a vhost count as its routing on this shard.
void Store::ReadInTurn(const std::string& vhost, Scan scan, AnswerFn<Page> done) {
  WhenReady(vhost, IfMissing::kFail,
            [this, vhost, scan = std::move(scan),
             done = std::move(done)](const absl::StatusOr<Vhost*>& state) mutable {
              if (!state.ok()) return done(state.status());
              VhostTurns& turns = platform_->router->turns().routing;
              if (turns.MustWait(vhost)) {
                return turns.Wait(
                    vhost, [this, vhost, scan = std::move(scan), done = std::move(done)]() mutable {
                      ReadInTurn(vhost, std::move(scan), std::move(done));
                    });
              }
              uint64_t steps = 0;
              done((*state)->retained().Read(std::move(scan), &steps));
              turns.Count(vhost, steps);
            });
}

void Store::AwaitWills(std::string vhost, std::string client_id, AnswerFn<Done> done) {
  Run(std::move(vhost), std::move(done),
      [client_id = std::move(client_id)](Vhost& state, AnswerFn<Done> answer) {
        state.wills().AwaitOutcomes(client_id,
                                    [answer = std::move(answer)]() mutable { answer(Done()); });
      });
}

void Store::ListSessions(std::string vhost, std::string after,
                         AnswerFn<std::vector<SessionInfo>> done) {
  Run(std::move(vhost), std::move(done),
      [after = std::move(after)](Vhost& state, AnswerFn<std::vector<SessionInfo>> answer) {
        answer(state.sessions().List(after));
      });
}

void Store::DeleteSession(std::string vhost, std::string client_id, AnswerFn<Done> done) {
  Run(std::move(vhost), std::move(done),
      [client_id = std::move(client_id)](Vhost& state, AnswerFn<Done> answer) {
        state.sessions().Delete(client_id, std::move(answer));
      });
}

void Store::DeleteRetained(std::string vhost, std::string topic, AnswerFn<Done> done) {
  Run(std::move(vhost), std::move(done),
      [topic = std::move(topic)](Vhost& state, AnswerFn<Done> answer) {
        const std::string key = RowKey(kRetainedRow, topic);
        if (state.table().Find(key) == nullptr)
          return answer(absl::NotFoundError("no such message"));
        Table::Change change;
        Retained::Clear(topic, &change);
        state.table().Write(change, Answering(std::move(answer)));
      });
}

}  // namespace warren::broker::mqtt
