#include "broker/testing/in_memory_broker.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "broker/messages/message_position.h"
#include "broker/messages/sections.h"
#include "broker/ports/link_extensions.h"
#include "replication/transport/hello.h"

namespace warren::broker::testing {

InMemoryBroker::InMemoryBroker(std::string cluster) {
  AddUser("guest", "guest");
  UseLatestProtocol();
  config.server_properties.Set("product", "Warren");
  config.server_properties.Set("capabilities",
                               amqp::Table{{std::string(kPositionsCapability), true},
                                           {std::string(kLinksCapability), true},
                                           {std::string(kSectionsCapability), true}});
  platform_.config = &config;
  platform_.topology = [this]() -> const std::shared_ptr<const Topology>& {
    return directory.topology();
  };
  platform_.directory = &directory;
  platform_.handles = &handles;
  platform_.authenticator = &authenticator_;
  platform_.access = &access_;
  platform_.unfinished = &unfinished_;
  platform_.converters = &converters_;
  platform_.exchange_watchers = &exchange_watchers_;
  platform_.latencies = &latencies_;
  platform_.post = [this](absl::AnyInvocable<void()> task) { Defer(std::move(task)); };
  platform_.wall_now = [this] { return wall_zero + now.SinceZero(); };
  platform_.log_now = platform_.wall_now;
  platform_.registry = &registry;
  platform_.replies = &replies;
  platform_.router = &router;
  platform_.losses = &losses;
  platform_.counters = [this](std::string_view) { return &counters; };
  platform_.now = [this] { return now; };
  platform_.random = [this] { return random_.Next(); };
  platform_.node = cluster::NodeId(1);
  platform_.incarnation = cluster::Incarnation(1);
  platform_.cluster = std::move(cluster);
  directory.Listen([this](const auto& changes) { exchange_watchers_.OnChanges(changes); });
  BeginDeadLetters();
}

void InMemoryBroker::UseLatestProtocol() {
  cluster::SetClusterSettings raise{.settings = directory.topology()->settings()};
  raise.settings.protocol = replication::kProtocolMax;
  Apply(raise);
}

void InMemoryBroker::BeginDeadLetters() {
  losses.Begin(&loss_clock_);
  handles.SetDeadLetterTaker(
      [this](cluster::GroupId group, auto letters) { dead_letters_.Take(group, letters); });
  dead_letters_.Begin(
      {.topology = platform_.topology,
       .handles = &handles,
       .router = &router,
       .counters = &counters,
       .find_queue = [this](cluster::GroupId group) { return directory.Find(group); },
       .answer = [this](cluster::GroupId group,
                        const auto& answers) { handles.ConfirmDeadLetters(group, answers); },
       .wall_now = [this] { return handles.now(); },
       .now = [this] { return now; },
       .defer = [this](auto task) { Defer(std::move(task)); },
       .logger = {},
       .losses = &losses});
}

Counters InMemoryBroker::Count() const {
  Counters sum = counters;
  for (const auto& [id, client] : replies.connections) client->AddTo(&sum);
  return sum;
}

void InMemoryBroker::Restore(cluster::Catalog catalog) {
  directory.Restore(std::move(catalog));
  cluster::PutVhost vhost;
  vhost.name = "/";
  Apply(vhost);
  AddUser("guest", "guest");
}

void InMemoryBroker::AddUser(std::string name, std::string password,
                             std::vector<std::string> tags) {
  Apply(cluster::PutUser{.name = name, .password = {}, .tags = std::move(tags), .limits = {}});
  Apply(cluster::PutPermission{
      .permission = {.user = name, .vhost = "/", .configure = ".*", .write = ".*", .read = ".*"}});
  backend.AddUser(std::move(name), std::move(password));
}

void InMemoryBroker::Apply(cluster::Command command) {
  WARREN_CHECK(directory.Apply(std::move(command)).ok());
}

void InMemoryBroker::ChangeTopology() {
  cluster::PutVhost vhost;
  vhost.name = "vhost" + std::to_string(directory.topology()->version());
  Apply(vhost);
}

uint64_t InMemoryBroker::Ready(std::string_view queue) const {
  const auto record = directory.Find("/", queue);
  if (record == nullptr) return 0;
  auto& all = const_cast<MachineHandles&>(handles);
  const queue::Machine* machine = all.Find(record->group);
  return machine == nullptr ? 0 : machine->GetCounts().ready;
}

void InMemoryBroker::Disconnect(std::unique_ptr<net::Conversation> connection,
                                std::string_view reason) {
  connection->OnClosed(std::string(reason));
  const uint64_t id = std::ranges::find(connections_, connection.get(), [](const auto& each) {
                        return each.second;
                      })->first;
  connections_.erase(id);
  replies.connections.erase(id);
}

bool InMemoryBroker::Turn() {
  const bool did = Answer();
  for (const auto& [id, connection] : connections_) connection->Flush();
  return did;
}

bool InMemoryBroker::Answer() {
  bool did = directory.Pump();
  const uint64_t version = directory.topology()->version();
  if (std::exchange(seen_version_, version) != version) {
    for (const auto& [id, client] : replies.connections) client->OnPermissionsChanged();
  }
  did = handles.Pump() || did;
  did = replies.Pump() || did;
  auto tasks = std::exchange(deferred_, {});
  for (auto& task : tasks) task();
  return did || !tasks.empty();
}

void InMemoryBroker::Run() {
  while (Turn()) {
  }
}

void InMemoryBroker::Pass(absl::Duration span) {
  now = now + span;
  handles.Pass(static_cast<queue::Span>(absl::ToInt64Microseconds(span)));
  for (const auto& [id, connection] : connections_) {
    const auto deadline = connection->NextDeadline();
    if (deadline && *deadline <= now) connection->OnDeadline(now);
  }
  Run();
}

}  // namespace warren::broker::testing
