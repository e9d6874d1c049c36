#include "replication/transport/in_process.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <optional>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "replication/transport/outbox.h"

namespace warren::replication {

// A pending call to a listener.
struct InProcessHub::Event {
  enum class Kind { kMessages, kStreamLost, kConnected, kDisconnected };
  Kind kind;
  PipeKey stream;           // Contains the other node.
  uint64_t generation = 0;  // For kMessages: the stream on which they arrived.
  Incarnation incarnation;  // For kConnected.
  absl::Status why;         // For kDisconnected.
};

// The consecutive streams of one class from a node to a peer.
struct InProcessHub::Pipe {
  Pipe(PeerAddress to, StreamClass stream, const TransportConfig& config)
      : peer(std::move(to)),
        outbox({.queued_bytes_max = config.QueuedBytesMax(stream),
                .frame_bytes_max = config.frame_bytes_max,
                .message_bytes_max = config.message_bytes_max}) {
    stats.peer = peer.node;
    stats.stream = stream;
  }

  PeerAddress peer;
  Outbox outbox;
  Endpoint* opened_to = nullptr;  // Null if the stream is not open.
  uint64_t generation = 0;        // Unique for each opened stream of the hub.
  bool announced = false;  // The receiver has a kMessages event for the content of the outbox.
  std::optional<absl::StatusCode> failure;  // The last failure that the listener was told.
  StreamStats stats;
};

class InProcessHub::Endpoint final : public Transport {
 public:
  Endpoint(InProcessHub* hub, NodeIdentity self, std::string address, TransportListener* listener,
           const TransportConfig& config)
      : hub_(hub),
        self_(std::move(self)),
        address_(std::move(address)),
        listener_(listener),
        config_(config) {}
  ~Endpoint() override { Stop(); }

  void SetPeers(std::vector<PeerAddress> peers) override;
  bool Send(NodeId to, StreamClass stream, base::BytesChain message) override;
  size_t message_bytes_max() const override { return config_.message_bytes_max; }
  size_t QueuedBytes(NodeId to, StreamClass stream) const override;
  std::vector<StreamStats> GetStats() const override;
  void Stop() override;

  void Start() {
    if (hub_->delivery_ == Delivery::kThreads) thread_ = std::thread([this] { Deliver(); });
  }

 private:
  friend class InProcessHub;

  void Deliver();
  void Call(const Event& event, const std::vector<base::Bytes>& messages);
  void Post(Event event) {
    inbox_.push_back(std::move(event));
    changed_.notify_all();
  }

  InProcessHub* const hub_;
  const NodeIdentity self_;
  const std::string address_;
  TransportListener* const listener_;
  const TransportConfig config_;
  std::thread thread_;

  // Guarded by the hub's mutex.
  std::vector<PeerAddress> peers_;
  std::map<PipeKey, Pipe> pipes_;
  std::map<PipeKey, StreamStats> received_;  // Only the counters of received messages are used.
  std::deque<Event> inbox_;
  std::condition_variable changed_;  // Signals changes of inbox_, calling_ or stopped_.
  bool calling_ = false;             // The listener is being called.
  bool stopped_ = false;
};

// ---- Endpoint ---------------------------------------------------------------------------------

void InProcessHub::Endpoint::SetPeers(std::vector<PeerAddress> peers) {
  const std::lock_guard lock(hub_->mutex_);
  if (stopped_) return;
  std::erase_if(peers, [this](const PeerAddress& peer) { return peer.node == self_.node; });
  peers_ = std::move(peers);
  for (auto it = pipes_.begin(); it != pipes_.end();) {
    const bool stays = std::find(peers_.begin(), peers_.end(), it->second.peer) != peers_.end();
    if (!stays && it->second.opened_to != nullptr) hub_->Break(this, &it->second);
    it = stays ? std::next(it) : pipes_.erase(it);
  }
  for (const PeerAddress& peer : peers_) {
    for (const StreamClass stream : kAllStreamClasses) {
      pipes_.try_emplace({peer.node, stream}, peer, stream, config_);
    }
  }
  hub_->ReviewAll();
}

bool InProcessHub::Endpoint::Send(NodeId to, StreamClass stream, base::BytesChain message) {
  const std::lock_guard lock(hub_->mutex_);
  const auto it = pipes_.find({to, stream});
  if (it == pipes_.end()) return false;
  Pipe& pipe = it->second;
  if (pipe.opened_to == nullptr || !pipe.outbox.Push(std::move(message))) {
    ++pipe.stats.dropped;
    return false;
  }
  hub_->Announce(this, &pipe);
  return true;
}

size_t InProcessHub::Endpoint::QueuedBytes(NodeId to, StreamClass stream) const {
  const std::lock_guard lock(hub_->mutex_);
  const auto it = pipes_.find({to, stream});
  return it == pipes_.end() ? 0 : it->second.outbox.queued_bytes();
}

std::vector<StreamStats> InProcessHub::Endpoint::GetStats() const {
  const std::lock_guard lock(hub_->mutex_);
  std::vector<StreamStats> all;
  for (const auto& [key, pipe] : pipes_) {
    StreamStats stats = pipe.stats;
    stats.connected = pipe.opened_to != nullptr;
    stats.queued_bytes = pipe.outbox.queued_bytes();
    if (const auto it = received_.find(key); it != received_.end()) {
      stats.messages_received = it->second.messages_received;
      stats.bytes_received = it->second.bytes_received;
    }
    all.push_back(stats);
  }
  return all;
}

void InProcessHub::Endpoint::Stop() {
  {
    std::unique_lock lock(hub_->mutex_);
    if (!stopped_) {
      stopped_ = true;
      for (auto& [key, pipe] : pipes_) {
        if (pipe.opened_to != nullptr) hub_->Break(this, &pipe);
      }
      pipes_.clear();
      peers_.clear();
      inbox_.clear();
      hub_->endpoints_.erase(self_.node);
      hub_->ReviewAll();
      changed_.notify_all();
    }
    changed_.wait(lock, [this] { return !calling_; });
  }
  if (thread_.joinable()) thread_.join();
}

void InProcessHub::Endpoint::Deliver() {
  std::unique_lock lock(hub_->mutex_);
  while (!stopped_) {
    if (!hub_->DeliverNext(this, &lock)) {
      changed_.wait(lock, [this] { return stopped_ || !inbox_.empty(); });
    }
  }
}

void InProcessHub::Endpoint::Call(const Event& event, const std::vector<base::Bytes>& messages) {
  const auto [peer, stream] = event.stream;
  switch (event.kind) {
    case Event::Kind::kMessages:
      listener_->OnMessages(peer, stream, messages);
      break;
    case Event::Kind::kStreamLost:
      listener_->OnStreamLost(peer, stream);
      break;
    case Event::Kind::kConnected:
      listener_->OnConnected(peer, stream, event.incarnation);
      break;
    case Event::Kind::kDisconnected:
      listener_->OnDisconnected(peer, stream, event.why);
      break;
  }
}

// ---- Hub --------------------------------------------------------------------------------------

InProcessHub::~InProcessHub() { WARREN_CHECK(endpoints_.empty()); }

std::unique_ptr<Transport> InProcessHub::Join(NodeIdentity self, std::string address,
                                              TransportListener* listener,
                                              const TransportConfig& config) {
  WARREN_CHECK(config.Faults().empty());
  auto endpoint =
      std::make_unique<Endpoint>(this, std::move(self), std::move(address), listener, config);
  {
    const std::lock_guard lock(mutex_);
    WARREN_CHECK(EndpointAt(endpoint->address_) == nullptr);
    const bool is_new = endpoints_.emplace(endpoint->self_.node, endpoint.get()).second;
    WARREN_CHECK(is_new);
    ReviewAll();
  }
  endpoint->Start();
  return endpoint;
}

void InProcessHub::Cut(NodeId from, NodeId to) {
  const std::lock_guard lock(mutex_);
  cut_.insert({from, to});
  ReviewAll();
}

void InProcessHub::Stall(NodeId from, NodeId to) {
  const std::lock_guard lock(mutex_);
  stalled_.insert({from, to});
}

void InProcessHub::Heal(NodeId from, NodeId to) {
  const std::lock_guard lock(mutex_);
  cut_.erase({from, to});
  stalled_.erase({from, to});
  ReviewAll();
}

bool InProcessHub::Pump(NodeId node) {
  WARREN_CHECK(delivery_ == Delivery::kByHand);
  std::unique_lock lock(mutex_);
  const auto it = endpoints_.find(node);
  return it != endpoints_.end() && DeliverNext(it->second, &lock);
}

void InProcessHub::PumpAll() {
  for (bool called = true; called;) {
    called = false;
    std::vector<NodeId> nodes;
    {
      const std::lock_guard lock(mutex_);
      for (const auto& [node, endpoint] : endpoints_) nodes.push_back(node);
    }
    for (const NodeId node : nodes) {
      while (Pump(node)) called = true;
    }
  }
}

InProcessHub::Endpoint* InProcessHub::EndpointAt(const std::string& address) const {
  for (const auto& [node, endpoint] : endpoints_) {
    if (endpoint->address_ == address) return endpoint;
  }
  return nullptr;
}

absl::Status InProcessHub::TryToOpen(const Endpoint& from, const Pipe& pipe, Endpoint* to) const {
  if (to == nullptr) {
    return absl::UnavailableError(absl::StrCat("no listener at ", pipe.peer.address));
  }
  const Direction direction{from.self_.node, to->self_.node};
  if (cut_.contains(direction)) {
    return absl::UnavailableError(absl::StrCat("no connection to ", pipe.peer.address));
  }
  const bool is_open = pipe.opened_to == to;
  if (!is_open && stalled_.contains(direction)) {
    return absl::UnavailableError(absl::StrCat("no answer from ", pipe.peer.address));
  }
  const Hello hello{.from = from.self_, .to = pipe.peer.node, .stream = pipe.stats.stream};
  const auto theirs = JudgeHello(to->self_, to->peers_, hello, std::nullopt);
  if (theirs.has_value()) return ToStatus(*theirs);
  const HelloReply reply{.from = to->self_, .refusal = std::nullopt};
  const auto ours = JudgeReply(from.self_, pipe.peer, reply, std::nullopt);
  return ours.has_value() ? ToStatus(*ours) : absl::OkStatus();
}

void InProcessHub::ReviewAll() {
  for (const auto& [node, endpoint] : endpoints_) {
    for (auto& [key, pipe] : endpoint->pipes_) Review(endpoint, &pipe);
  }
  for (const auto& [node, endpoint] : endpoints_) {
    for (auto& [key, pipe] : endpoint->pipes_) Announce(endpoint, &pipe);
  }
}

// Opens or breaks the stream according to the current faults. A broken stream is opened again
// immediately.
void InProcessHub::Review(Endpoint* from, Pipe* pipe) {
  Endpoint* to = EndpointAt(pipe->peer.address);
  const PipeKey stream{pipe->peer.node, pipe->stats.stream};
  const absl::Status status = TryToOpen(*from, *pipe, to);
  if (pipe->opened_to != nullptr) {
    if (status.ok() && pipe->opened_to == to) return;
    Break(from, pipe);
    from->Post(
        {.kind = Event::Kind::kDisconnected,
         .stream = stream,
         .incarnation = {},
         .why = absl::AbortedError(absl::StrCat("the stream to ", pipe->peer.name, " broke"))});
  }
  if (status.ok()) {
    pipe->opened_to = to;
    pipe->stats.protocol_max = to->self_.protocol_max;
    pipe->generation = ++generations_;
    pipe->failure.reset();
    from->Post({.kind = Event::Kind::kConnected,
                .stream = stream,
                .incarnation = to->self_.incarnation,
                .why = {}});
  } else if (pipe->failure != status.code()) {
    pipe->failure = status.code();
    from->Post(
        {.kind = Event::Kind::kDisconnected, .stream = stream, .incarnation = {}, .why = status});
  }
}

// Breaks an open stream and discards its messages. The receiver is told, if it still exists.
void InProcessHub::Break(Endpoint* from, Pipe* pipe) {
  Endpoint* to = std::exchange(pipe->opened_to, nullptr);
  pipe->outbox.Clear();
  pipe->announced = false;
  if (to->stopped_) return;
  to->Post({.kind = Event::Kind::kStreamLost,
            .stream = {from->self_.node, pipe->stats.stream},
            .incarnation = {},
            .why = {}});
}

// Tells the receiver that messages are waiting.
void InProcessHub::Announce(Endpoint* from, Pipe* pipe) {
  if (pipe->opened_to == nullptr || pipe->announced || pipe->outbox.empty()) return;
  if (stalled_.contains({from->self_.node, pipe->peer.node})) return;
  pipe->announced = true;
  pipe->opened_to->Post({.kind = Event::Kind::kMessages,
                         .stream = {from->self_.node, pipe->stats.stream},
                         .generation = pipe->generation,
                         .incarnation = {},
                         .why = {}});
}

bool InProcessHub::DeliverNext(Endpoint* to, std::unique_lock<std::mutex>* lock) {
  WARREN_CHECK(!to->calling_);  // Concurrent calls would not keep the order.
  while (!to->inbox_.empty()) {
    const Event event = std::move(to->inbox_.front());
    to->inbox_.pop_front();
    std::vector<base::Bytes> messages;
    if (event.kind == Event::Kind::kMessages) {
      TakeMessages(event, to, &messages);
      if (messages.empty()) continue;  // The stream is broken or stalled.
    }
    to->calling_ = true;
    lock->unlock();
    to->Call(event, messages);
    messages.clear();
    lock->lock();
    to->calling_ = false;
    to->changed_.notify_all();
    return true;
  }
  return false;
}

// Moves the messages of one frame from the stream of `event` to `messages`.
void InProcessHub::TakeMessages(const Event& event, Endpoint* to,
                                std::vector<base::Bytes>* messages) {
  const auto [sender, stream] = event.stream;
  const auto from = endpoints_.find(sender);
  if (from == endpoints_.end()) return;
  const auto it = from->second->pipes_.find({to->self_.node, stream});
  if (it == from->second->pipes_.end()) return;
  Pipe& pipe = it->second;
  if (pipe.generation != event.generation || pipe.opened_to != to) return;
  pipe.announced = false;
  if (stalled_.contains({sender, to->self_.node})) return;
  std::vector<base::BytesChain> frame;
  pipe.outbox.TakeFrame(&frame);
  StreamStats& received = to->received_[event.stream];
  ++pipe.stats.frames_sent;
  for (const base::BytesChain& message : frame) {
    pipe.stats.bytes_sent += message.size();
    received.bytes_received += message.size();
    messages->push_back(message.Flatten());
  }
  pipe.stats.messages_sent += frame.size();
  received.messages_received += frame.size();
  Announce(from->second, &pipe);
}

}  // namespace warren::replication
