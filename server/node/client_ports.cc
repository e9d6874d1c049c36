#include "server/node/client_ports.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "base/process/descriptor_limit.h"
#include "base/status_macros.h"
#include "base/text/text.h"

namespace warren::server {
namespace {

class ProtocolFactory final : public net::ConversationFactory {
 public:
  ProtocolFactory(const ProtocolEntry* protocol, const Config* config, broker::ShardBroker* shard)
      : protocol_(*protocol), config_(*config), shard_(*shard) {}

  std::unique_ptr<net::Conversation> Begin(const net::Peer& peer,
                                           net::ConversationPort* port) override {
    return is_open_ ? protocol_.begin(config_, shard_, peer, port, is_open_) : nullptr;
  }
  // Sockets that were accepted before their port closed must not become clients afterwards.
  void SetOpen(bool is_open) { is_open_ = is_open; }

 private:
  const ProtocolEntry& protocol_;
  const Config& config_;
  broker::ShardBroker& shard_;
  std::atomic<bool> is_open_ = false;
};

}  // namespace

struct ClientPorts::Part {
  enum class State : uint8_t { kNew, kClosed, kBound, kListening };

  const ProtocolEntry* protocol = nullptr;
  State state = State::kNew;
  std::unique_ptr<net::TlsSlot> tls;
  net::SocketPlan plan;
  net::Listeners listeners;
  std::vector<std::unique_ptr<ProtocolFactory>> factories;  // By shard.
  std::vector<PortFacts> ports;
};

ClientPorts::ClientPorts(const Config* config, const PluginSwitches* plugins, base::Logger log)
    : config_(*config),
      plugins_(*plugins),
      log_(std::move(log)),
      half_open_(config->sockets.half_open_per_address_max) {
  for (const ProtocolEntry& protocol : AllProtocols()) {
    Part& part = *parts_.emplace_back(std::make_unique<Part>());
    part.protocol = &protocol;
    part.plan = {.settings = config_.sockets,
                 .half_open = &half_open_,
                 .log = log_,
                 .descriptors_max = base::DescriptorsMaxForClients(base::DescriptorsMax())};
    part.plan.settings.proxy_protocol = (config_.*protocol.listeners).proxy_protocol;
  }
}

ClientPorts::~ClientPorts() { retries_.reset(); }

const net::SocketPlan* ClientPorts::plan() const { return &parts_.front()->plan; }

bool ClientPorts::IsEnabled(const Part& part) const {
  return part.protocol->plugin.empty() || plugins_.IsEnabled(part.protocol->plugin);
}

absl::Status ClientPorts::Bind() {
  const std::lock_guard lock(changing_);
  for (const std::unique_ptr<Part>& part : parts_) {
    if (IsEnabled(*part)) WARREN_RETURN_IF_ERROR(BindOne(part.get()));
  }
  return absl::OkStatus();
}

// A port that the kernel has chosen stays the same when it is opened again.
absl::Status ClientPorts::BindOne(Part* part) {
  const ProtocolEntry& protocol = *part->protocol;
  if (part->tls == nullptr && !(config_.*protocol.listeners).tls.empty()) {
    WARREN_ASSIGN_OR_RETURN(auto context, net::TlsContext::Load(config_.*protocol.tls));
    part->tls = std::make_unique<net::TlsSlot>(std::move(context));
    part->plan.tls = part->tls.get();
  }
  const bool is_new = std::exchange(part->state, Part::State::kBound) == Part::State::kNew;
  absl::Status bound = is_new ? part->listeners.Open(ListenersOf(protocol, config_),
                                                     config_.sockets, config_.node.shards)
                              : part->listeners.OpenAgain();
  const std::lock_guard lock(ports_mutex_);
  part->ports.clear();
  for (const net::ListenerReport& report : part->listeners.reports()) {
    part->ports.push_back(
        {.interface = report.address.substr(0, report.address.rfind(':')),
         .port = report.port,
         .protocol = std::string(report.tls ? protocol.tls_listener : protocol.listener),
         .purpose = absl::StrCat(base::Text(protocol.title), report.tls ? " over TLS" : "")});
  }
  return bound;
}

void ClientPorts::Attach(broker::Broker* broker, std::vector<net::SocketShard*> sockets) {
  const std::lock_guard lock(changing_);
  broker_ = broker;
  sockets_ = std::move(sockets);
  for (const std::unique_ptr<Part>& part : parts_) {
    for (replication::ShardNo shard = 0; shard < broker->shards(); ++shard) {
      part->factories.push_back(
          std::make_unique<ProtocolFactory>(part->protocol, &config_, &broker->on(shard)));
    }
  }
}

absl::Status ClientPorts::Update(Part* part) {
  const bool is_open = accepts_ && IsEnabled(*part);
  for (const auto& factory : part->factories) factory->SetOpen(is_open);
  if (!is_open) {
    if (part->state < Part::State::kBound) return absl::OkStatus();
    part->listeners.Stop();
    part->state = Part::State::kClosed;
    return absl::OkStatus();
  }
  if (part->state == Part::State::kListening) return absl::OkStatus();
  absl::Status status = part->state == Part::State::kBound ? absl::OkStatus() : BindOne(part);
  if (absl::IsResourceExhausted(status)) {
    part->listeners.Stop();
    part->state = Part::State::kClosed;
    RetryLater();
  }
  if (part->state != Part::State::kBound) return status;
  status.Update(part->listeners.Listen());
  std::vector<net::Service> services;
  for (const auto& factory : part->factories)
    services.push_back({.plan = &part->plan, .factory = factory.get()});
  const auto post = [broker = broker_](size_t shard, absl::AnyInvocable<void()> task) {
    broker->node().Post(static_cast<replication::ShardNo>(shard),
                        [task = std::move(task)](replication::Shard&) mutable { task(); });
  };
  part->listeners.Start(sockets_, post, log_, std::move(services));
  part->state = Part::State::kListening;
  for (const net::ListenerReport& report : part->listeners.reports()) {
    // Testcontainers for Go waits for these words of RabbitMQ's log if TLS is configured.
    const std::string note =
        absl::StrCat("started ", report.tls ? "TLS (SSL)" : "TCP", " listener on ", report.address);
    log_.Info("listener.started", {{"name", report.name},
                                   {"address", report.address},
                                   {"tls", report.tls},
                                   {"protocol", part->protocol->listener},
                                   {"note", note}});
  }
  return status;
}

void ClientPorts::RetryLater() {
  lacks_descriptors_ = true;
  if (retries_) return;
  static constexpr absl::Duration kPause = absl::Seconds(1);
  retries_.emplace("client ports", kPause, [this] {
    const std::lock_guard lock(changing_);
    if (!accepts_ || !lacks_descriptors_) return kPause;
    bool still_lacks = false;
    for (const std::unique_ptr<Part>& part : parts_) {
      const absl::Status status = Update(part.get());
      still_lacks = still_lacks || absl::IsResourceExhausted(status);
      if (!status.ok()) log_.Error("listener.not_opened", {{"why", status.ToString()}});
    }
    lacks_descriptors_ = still_lacks;
    return kPause;
  });
}

absl::Status ClientPorts::SetAccepting(bool accepts) {
  const std::lock_guard lock(changing_);
  accepts_ = accepts;
  lacks_descriptors_ = false;
  absl::Status status;
  for (const std::unique_ptr<Part>& part : parts_) status.Update(Update(part.get()));
  return status;
}

absl::Status ClientPorts::FollowPlugins() {
  const std::lock_guard lock(changing_);
  absl::Status status;
  for (const std::unique_ptr<Part>& part : parts_) {
    status.Update(Update(part.get()));
    if (IsEnabled(*part)) continue;
    broker_->CloseConnections(
        [name = part->protocol->name](const broker::Client& client) {
          return client.protocol().name == name;
        },
        absl::StrCat("the plugin ", base::Text(part->protocol->plugin), " was disabled"));
    const std::lock_guard ports_lock(ports_mutex_);
    part->ports.clear();
  }
  return status;
}

absl::Status ClientPorts::ReloadTls(const Config& config) {
  const std::lock_guard lock(changing_);
  for (const std::unique_ptr<Part>& part : parts_) {
    if (part->tls != nullptr)
      WARREN_RETURN_IF_ERROR(part->tls->Reload(config.*part->protocol->tls));
  }
  return absl::OkStatus();
}

std::vector<PortFacts> ClientPorts::ports() const {
  const std::lock_guard lock(ports_mutex_);
  std::vector<PortFacts> all;
  for (const std::unique_ptr<Part>& part : parts_)
    all.insert(all.end(), part->ports.begin(), part->ports.end());
  return all;
}

}  // namespace warren::server
