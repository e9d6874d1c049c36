#include "net/sockets/socket_shard.h"

#include <utility>

#include "net/sockets/socket_connection.h"

namespace warren::net {

SocketShard::SocketShard(Loop* loop, const SocketPlan* plan, ConversationFactory* factory)
    : loop_(loop), plan_(plan), factory_(factory) {
  loop_->SetBeforeWait([this] { return Attend(); });
}

SocketShard::~SocketShard() { CloseAll(); }

void SocketShard::Take(AcceptedSocket accepted, std::optional<Service> service) {
  if (!service) service = {.plan = plan_, .factory = factory_};
  if (closing_) return;
  counters_.accepted.fetch_add(1, std::memory_order_relaxed);
  // The PROXY header will contain the client's address.
  const std::string address =
      service->plan->settings.proxy_protocol ? "" : accepted.peer.AddressText();
  if (!HasDescriptorFor(accepted, address)) return;
  HalfOpenLimiter::Ticket ticket = Enter(address, accepted.socket.number());
  if (!ticket.is_held()) return;
  auto connection =
      std::make_unique<SocketConnection>(this, *service, std::move(accepted), std::move(ticket));
  SocketConnection* const started = connection.get();
  connections_.insert(std::move(connection));
  counters_.open.fetch_add(1, std::memory_order_relaxed);
  if (!started->Start()) started->Break("");
}

// The kernel always uses the lowest free number for a new descriptor. So its number is the number
// of open descriptors.
bool SocketShard::HasDescriptorFor(const AcceptedSocket& accepted, const std::string& address) {
  constexpr uint64_t kReplacedMax = 4;  // Connections that their loops have not closed yet.
  const auto lower = static_cast<uint64_t>(accepted.socket.number());
  if (lower < plan_->descriptors_max) return true;
  counters_.refused.fetch_add(1, std::memory_order_relaxed);
  plan_->log.Warning("connection.no_descriptor",
                     {{"peer", accepted.peer.AddressText()},
                      {"open", lower},
                      {"max", plan_->descriptors_max},
                      {"hint", "increase the service's limit on open files (ulimit -n)"}});
  return plan_->half_open->MakeRoom(address, loop_->Now()) &&
         lower - plan_->descriptors_max < kReplacedMax;
}

HalfOpenLimiter::Ticket SocketShard::Enter(const std::string& address, int socket) {
  HalfOpenLimiter::Ticket ticket = plan_->half_open->Enter(address, socket, loop_->Now());
  if (ticket.is_held() && !ticket.has_replaced()) return ticket;
  counters_.refused.fetch_add(1, std::memory_order_relaxed);
  plan_->log.Warning("connection.too_many_half_open",
                     {{"peer", address}, {"max", plan_->settings.half_open_per_address_max}});
  return ticket;
}

bool SocketShard::Attend() {
  // Two passes: output that results from other output is written immediately, but a busy connection
  // does not delay the loop.
  constexpr int kPassesMax = 2;
  for (int pass = 0; pass < kPassesMax && !attention_.empty(); ++pass) {
    attended_.swap(attention_);
    for (SocketConnection* const connection : attended_) {
      connection->wants_attention_ = false;
      connection->Attend();
    }
    attended_.clear();
  }
  std::erase_if(attention_, [](const SocketConnection* each) { return each->IsGone(); });
  forgotten_.clear();
  return attention_.empty();
}

void SocketShard::Forget(SocketConnection* connection) {
  const auto found = connections_.find(connection);
  if (found == connections_.end()) return;
  forgotten_.push_back(std::move(connections_.extract(found).value()));
  counters_.open.fetch_sub(1, std::memory_order_relaxed);
}

void SocketShard::CloseAll() {
  closing_ = true;
  while (!connections_.empty()) (*connections_.begin())->Break("the node is stopping");
  attention_.clear();
  forgotten_.clear();
}

}  // namespace warren::net
