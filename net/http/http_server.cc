#include "net/http/http_server.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "base/status_macros.h"
#include "net/http/http_conversation.h"
#include "net/loop_thread.h"
#include "net/sockets/socket_shard.h"

namespace warren::net {
namespace {

SocketSettings SocketSettingsOf(const HttpLimits& limits) {
  SocketSettings sockets;
  sockets.handshake_timeout = limits.request_timeout;
  sockets.half_open_per_address_max = limits.connections_max;  // Applies only to TLS.
  sockets.linger = false;  // Clients still receive the written output when a connection is closed.
  return sockets;
}

// Returns the longest idle connection of the user with the most idle ones. By age alone, a user who
// keeps using all connections would have new ones replaced before their first request.
HttpConversation* IdleOfLargestUser(const HttpShared& shared) {
  std::map<std::string_view, size_t> counts;
  size_t most = 0;
  for (HttpConversation* const each : shared.idle) most = std::max(most, ++counts[each->user()]);
  return *std::ranges::find_if(
      shared.idle, [&](const HttpConversation* each) { return counts[each->user()] == most; });
}

// Returns the connection that a new one replaces. If one user could make all connections busy, a
// new connection would be the only idle one, and be replaced before its request has arrived.
HttpConversation* ConnectionToReplace(const HttpShared& shared) {
  HttpConversation* chosen = shared.idle.empty() ? shared.busy.front() : IdleOfLargestUser(shared);
  if (shared.idle.size() >= shared.limits.connections_max / 4) return chosen;
  std::map<std::string_view, size_t> busy;  // By user.
  size_t most = shared.idle.size() + 1;
  for (HttpConversation* const each : shared.busy) {
    if (each->user().empty() || ++busy[each->user()] < most) continue;
    most = busy[each->user()];
    chosen = each;
  }
  return chosen;
}

}  // namespace

class HttpServer::Impl final : public ConversationFactory {
 public:
  Impl(HttpServerSettings settings, const base::Clock* clock, base::Logger log, TlsSlot* tls,
       std::unique_ptr<Loop> loop)
      : settings_(std::move(settings)),
        half_open_(settings_.limits.connections_max, settings_.limits.connections_max),
        plan_{.settings = SocketSettingsOf(settings_.limits),
              .tls = tls,
              .half_open = &half_open_,
              .log = std::move(log),
              .descriptors_max = settings_.descriptors_max},
        thread_(std::move(loop), "http"),
        shared_{.limits = settings_.limits,
                .clock = clock,
                .tasks = thread_.tasks(),
                .refuse = settings_.refuse,
                .screen = settings_.screen},
        shard_(&thread_.loop(), &plan_, this) {}

  absl::Status Listen() {
    WARREN_RETURN_IF_ERROR(listeners_.Open(settings_.listeners, plan_.settings, 1));
    return listeners_.Listen();
  }

  void Start(HttpHandler* handler) {
    shared_.handler = handler;
    is_running_ = true;
    thread_.Start();
    listeners_.Start(
        {&shard_}, [this](size_t, LoopTasks::Task task) { thread_.Post(std::move(task)); },
        plan_.log);
  }

  void Stop() {
    if (!std::exchange(is_running_, false)) return;
    listeners_.Stop();
    thread_.Do([this] { shard_.CloseAll(); });
    thread_.Stop();
  }

  std::unique_ptr<Conversation> Begin(const Peer& peer, ConversationPort* port) override {
    const size_t open = shared_.idle.size() + shared_.busy.size();
    if (open >= settings_.limits.connections_max) ConnectionToReplace(shared_)->Abort();
    return std::make_unique<HttpConversation>(&shared_, peer, port);
  }

  const std::vector<ListenerReport>& reports() const { return listeners_.reports(); }

 private:
  const HttpServerSettings settings_;
  HalfOpenLimiter half_open_;
  const SocketPlan plan_;
  LoopThread thread_;
  HttpShared shared_;
  SocketShard shard_;
  Listeners listeners_;
  bool is_running_ = false;
};

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Open(HttpServerSettings settings,
                                                             const base::Clock* clock,
                                                             base::Logger log, TlsSlot* tls) {
  // These connections need no login, and must leave descriptors for the clients of other ports.
  constexpr uint64_t kShareOfDescriptors = 8;
  settings.limits.connections_max = static_cast<uint32_t>(std::min<uint64_t>(
      settings.limits.connections_max, settings.descriptors_max / kShareOfDescriptors + 1));
  WARREN_ASSIGN_OR_RETURN(auto loop, Loop::Make(clock));
  auto impl =
      std::make_unique<Impl>(std::move(settings), clock, std::move(log), tls, std::move(loop));
  WARREN_RETURN_IF_ERROR(impl->Listen());
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HttpServer::~HttpServer() { Stop(); }

void HttpServer::Start(HttpHandler* handler) { impl_->Start(handler); }
void HttpServer::Stop() { impl_->Stop(); }
const std::vector<ListenerReport>& HttpServer::listeners() const { return impl_->reports(); }

}  // namespace warren::net
