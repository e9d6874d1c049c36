#include "broker/clients/client_list.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "broker/access/principal.h"
#include "cluster/access/fingerprint.h"
#include "fmt/format.h"

namespace warren::broker {
namespace {

std::string ToText(const Peer& peer) { return EndText(peer.address, peer.port); }

std::string ReasonFor(const Client& client, Alarms alarms) {
  alarms.memory = alarms.memory && client.protocol().is_blocked_by_memory;
  return alarms.Reason();
}

// Returns the name under which all nodes count the user's connections. They accept 255 bytes.
std::string CountedName(const UserIdentity& user) {
  std::string text = user.ToText();
  if (text.size() <= UINT8_MAX) return text;
  return fmt::format(":{:x}", cluster::Fingerprint(text));
}

// An external user without a limit of its own has the lower one of `by_default` and the limit of
// an internal user of the same name. So a chosen name cannot raise the limit.
std::optional<uint64_t> LimitOfUser(const Topology& topology, const Principal& user,
                                    cluster::LimitValue cluster::UserLimits::*which,
                                    const cluster::UserLimits& by_default) {
  const auto stored = [&](std::string_view name) {
    const cluster::User* const record = topology.FindUser(name);
    return record == nullptr ? cluster::LimitValue() : record->limits.*which;
  };
  const UserIdentity identity = user.identity();
  const cluster::LimitValue own = stored(identity.NameInCatalog());
  if (own || identity.is_internal()) return cluster::Enforced(own);
  std::optional<uint64_t> lowest = cluster::Enforced(by_default.*which);
  // An operator may not know how a directory spells the name.
  const std::string usual =
      identity.backend == "ldap" ? absl::AsciiStrToLower(identity.name) : identity.name;
  for (const std::string* const name : {&identity.name, &user.login_name(), &usual}) {
    const std::optional<uint64_t> limit = cluster::Enforced(stored(*name));
    if (limit && (!lowest || *limit < *lowest)) lowest = limit;
  }
  return lowest;
}

Admission Verdict(OverLimit over, const ConnectionCounts::Limits& limits) {
  switch (over) {
    case OverLimit::kNone:
      return {};
    case OverLimit::kNode:
      return {Admission::kNodeFull, limits.node.value_or(0)};
    case OverLimit::kVhost:
      return {Admission::kVhostFull, limits.vhost.value_or(0)};
    case OverLimit::kUser:
      return {Admission::kUserFull, limits.user.value_or(0)};
  }
  return {Admission::kNodeFull, 0};
}

// The log limits the rate of each event. So each reply code has its own event: an application that
// checks for missing queues must not suppress the errors of others.
base::LogName ChannelErrorEvent(amqp::ReplyCode code) {
  switch (code) {
    case amqp::ReplyCode::kAccessRefused:
      return "channel.error.access_refused";
    case amqp::ReplyCode::kNotFound:
      return "channel.error.not_found";
    case amqp::ReplyCode::kResourceLocked:
      return "channel.error.resource_locked";
    case amqp::ReplyCode::kPreconditionFailed:
      return "channel.error.precondition_failed";
    default:
      return "channel.error";
  }
}

base::LogName ConnectionErrorEvent(amqp::ReplyCode code) {
  switch (code) {
    case amqp::ReplyCode::kFrameError:
      return "connection.error.frame_error";
    case amqp::ReplyCode::kSyntaxError:
      return "connection.error.syntax_error";
    case amqp::ReplyCode::kCommandInvalid:
      return "connection.error.command_invalid";
    case amqp::ReplyCode::kChannelError:
      return "connection.error.channel_error";
    case amqp::ReplyCode::kUnexpectedFrame:
      return "connection.error.unexpected_frame";
    case amqp::ReplyCode::kResourceError:
      return "connection.error.resource_error";
    case amqp::ReplyCode::kNotAllowed:
      return "connection.error.not_allowed";
    case amqp::ReplyCode::kNotImplemented:
      return "connection.error.not_implemented";
    case amqp::ReplyCode::kInternalError:
      return "connection.error.internal_error";
    default:
      return "connection.error";
  }
}

}  // namespace

void ClientList::Add(Client* client) {
  clients_.emplace(client->id(), Entry{.client = client, .since = platform_.clock->WallNow()});
  if (alarms_.any()) client->SetBlocked(ReasonFor(*client, alarms_));
}

Client* ClientList::Find(uint64_t id) const {
  const auto found = clients_.find(id);
  return found == clients_.end() ? nullptr : found->second.client;
}

// A client may end during the call, and is then removed from the list.
template <typename Fn>
void ClientList::ForEach(Fn fn) {
  for (auto at = clients_.begin(); at != clients_.end();) {
    const uint64_t id = at->first;
    fn(*at->second.client);
    at = clients_.upper_bound(id);
  }
}

void ClientList::SetAlarms(const Alarms& alarms) {
  if (alarms == alarms_) return;
  alarms_ = alarms;
  ForEach([&alarms](Client& client) { client.SetBlocked(ReasonFor(client, alarms)); });
}

void ClientList::OnChanges(const std::vector<cluster::Change>& changes) {
  bool rights = false;
  bool streams = false;
  for (const cluster::Change& change : changes) {
    if (const auto* user = std::get_if<cluster::UserGone>(&change)) {
      ForEach([&](Client& client) {
        if (!client.identity().is_internal() || client.identity().name != user->user->name) return;
        client.Disconnect(fmt::format("user '{}' was deleted", user->user->name));
      });
    } else if (const auto* vhost = std::get_if<cluster::VhostGone>(&change)) {
      ForEach([&](Client& client) {
        if (client.vhost() != vhost->vhost->name) return;
        client.Disconnect(fmt::format("vhost '{}' is deleted", vhost->vhost->name));
      });
    } else if (const auto* gone = std::get_if<cluster::QueueGone>(&change)) {
      streams = streams || gone->queue->traits().is_stream;
    } else {
      rights = rights || std::holds_alternative<cluster::UserPut>(change) ||
               std::holds_alternative<cluster::PermissionsChanged>(change);
    }
  }
  if (rights) ForEach([](Client& client) { client.OnPermissionsChanged(); });
  if (streams) ForEach([](Client& client) { client.OnStreamsDeleted(); });
}

void ClientList::AddTo(std::vector<ConnectionRow>* rows, Slice* slice) const {
  slice->Step(clients_, [rows](const Entry& entry) -> size_t {
    rows->push_back(entry.client->Describe());
    rows->back().since = entry.since;
    return 1;
  });
}

void ClientList::AddTo(ProtocolCounters* counters, Slice* slice) const {
  slice->Step(clients_, [counters](const Entry& entry) -> size_t {
    entry.client->AddTo(&(*counters)[entry.client->protocol().label]);
    return 1;
  });
}

uint64_t ClientList::DisconnectIf(absl::FunctionRef<bool(const Client&)> which,
                                  std::string_view reason, std::optional<Outage> outage) {
  uint64_t closed = 0;
  ForEach([&](Client& client) {
    if (!which(client)) return;
    if (outage) client.OnOutage(*outage);
    client.Disconnect(reason);
    ++closed;
  });
  return closed;
}

void ClientList::DisconnectClientsOf(const cluster::Queue& queue) {
  const std::string reason =
      fmt::format("queue '{}' was deleted while this node could not reach the cluster", queue.name);
  if (queue.owner) {
    Client* const owner = Find(queue.owner->connection);
    if (owner == nullptr) return;
    owner->OnOutage(Outage::kUnplanned);
    return owner->Disconnect(reason);
  }
  DisconnectIf(
      [&queue](const Client& client) {
        std::vector<ConsumerRow> consumers;
        if (client.vhost() == queue.vhost) client.AddTo(&consumers);
        return std::ranges::count(consumers, queue.name, &ConsumerRow::queue) > 0;
      },
      reason, Outage::kUnplanned);
}

// ---- Limits -------------------------------------------------------------------------------------

Admission ClientList::AdmitConnection(const Topology& topology, const Principal& user,
                                      std::string_view vhost) {
  ConnectionCounts::Limits limits;
  const VhostView* view = topology.FindVhost(vhost);
  limits.node = platform_.connections_max;
  if (view != nullptr) limits.vhost = cluster::Enforced(view->record().limits.max_connections);
  limits.user =
      LimitOfUser(topology, user, &cluster::UserLimits::max_connections, platform_.external_users);
  const OverLimit over = platform_.counts->Add(vhost, CountedName(user.identity()), limits);
  if (over == OverLimit::kNone) platform_.counts_changed();
  return Verdict(over, limits);
}

Admission ClientList::AdmitChannel(const Topology& topology, const Principal& user) {
  ConnectionCounts::Limits limits;
  limits.node = platform_.channels_max;
  limits.user =
      LimitOfUser(topology, user, &cluster::UserLimits::max_channels, platform_.external_users);
  return Verdict(platform_.counts->AddChannel(CountedName(user.identity()), limits), limits);
}

void ClientList::ChannelsGone(const UserIdentity& user, uint32_t count) {
  platform_.counts->RemoveChannels(CountedName(user), count);
}

// ---- Events -----------------------------------------------------------------------------------

void ClientList::OnLoginRefused(const Client& client, std::string_view user,
                                std::string_view reason) {
  NoteError(client, user, "its login was refused");
  platform_.logger.Warning("connection.login_refused",
                           {{"peer", ToText(client.peer())}, {"user", user}, {"why", reason}});
  platform_.events->OnLoginRefused(client, user, reason);
}

absl::Duration ClientList::ThrottleLogin(const Client& client, std::string_view user,
                                         bool is_refused) {
  if (platform_.logins == nullptr) return absl::ZeroDuration();
  const std::string& address = client.peer().address;
  const base::MonotonicTime now = platform_.clock->Now();
  const absl::Duration delay = platform_.logins->DelayOf(address, user, now);
  if (is_refused) platform_.logins->OnFailure(address, user, now);
  return delay;
}

void ClientList::OnBlocked(const Client& client, std::string_view reason) {
  platform_.logger.Warning("connection.blocked", {{"peer", ToText(client.peer())},
                                                  {"connection", client.id()},
                                                  {"user", client.user()},
                                                  {"vhost", client.vhost()},
                                                  {"why", reason}});
}

void ClientList::OnOpened(const Client& client) {
  platform_.logger.Info("connection.opened", {{"peer", ToText(client.peer())},
                                              {"connection", client.id()},
                                              {"user", client.user()},
                                              {"vhost", client.vhost()},
                                              {"protocol", client.protocol().name},
                                              {"client", client.Describe().client}});
  platform_.events->OnOpened(client, platform_.clock->WallNow());
}

// Numbers differ between the attempts of one client, in its name and in its errors. But a client
// that looks for several queues does not repeat itself.
void ClientList::NoteError(const Client& client, std::string_view user, std::string_view error) {
  // Links have no socket. Like the requests of operators, they report their errors themselves.
  if (platform_.ledger == nullptr || client.peer().local_port == 0 || client.protocol().is_request)
    return;
  const auto without_digits = [](std::string text) {
    std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
    return text;
  };
  const std::string name = NameOfClient(client);
  const std::string subject = absl::StrCat(
      name == client.peer().address ? name : without_digits(name), "\n", base::Text(user));
  const std::string text(error.substr(0, Recurrences::kTextBytesMax));
  const bool names_object = text.starts_with("404") || text.starts_with("client id");
  const std::string detail = names_object ? text : text.substr(0, 3) + without_digits(text);
  platform_.ledger->Note({client.vhost(), Recurrences::kClientError, subject, detail}, 1,
                         absl::StrCat(name, "\n", base::Text(user), "\n", text));
}

void ClientList::NoteError(const Client& client, const amqp::ReplyError& error) {
  if (error.code == amqp::ReplyCode::kConnectionForced) return;  // That is not the client's fault.
  NoteError(client, client.user(), absl::StrCat(static_cast<int>(error.code), " ", error.text));
}

void ClientList::OnCutOff(const Client& client, std::string_view reason) {
  NoteError(client, client.user(), reason);
}

void ClientList::OnConnectionError(const Client& client, const amqp::ReplyError& error) {
  NoteError(client, error);
  platform_.logger.Warning(ConnectionErrorEvent(error.code),
                           {{"peer", ToText(client.peer())},
                            {"connection", client.id()},
                            {"user", client.user()},
                            {"vhost", client.vhost()},
                            {"code", static_cast<uint16_t>(error.code)},
                            {"text", error.text}});
}

void ClientList::OnChannelError(const Client& client, uint16_t channel,
                                const amqp::ReplyError& error) {
  NoteError(client, error);
  platform_.logger.Warning(ChannelErrorEvent(error.code),
                           {{"peer", ToText(client.peer())},
                            {"connection", client.id()},
                            {"channel", channel},
                            {"user", client.user()},
                            {"vhost", client.vhost()},
                            {"code", static_cast<uint16_t>(error.code)},
                            {"text", error.text}});
}

void ClientList::OnClosed(const Client& client, bool opened, std::string_view reason) {
  if (clients_.erase(client.id()) == 0) return;
  platform_.counts->RemoveSocket();
  if (!opened) return;
  platform_.counts->Remove(client.vhost(), CountedName(client.identity()));
  platform_.counts_changed();
  platform_.logger.Info("connection.closed", {{"peer", ToText(client.peer())},
                                              {"connection", client.id()},
                                              {"user", client.user()},
                                              {"vhost", client.vhost()},
                                              {"why", reason}});
  platform_.events->OnClosed(client);
}

}  // namespace warren::broker
