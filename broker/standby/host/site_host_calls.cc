// SiteHost: calls to the other site, and its calls. The calling node opens the connection.
#include <iterator>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"

#include "broker/standby/host/site_host.h"

namespace warren::broker {
namespace {

constexpr absl::Duration kKeepIdleCallLink = absl::Seconds(5);

}  // namespace

void SiteHost::AskOtherSite(standby::SiteRequest request, SiteResultFn done) {
  if (!has_begun_ || context_.site().peer_addresses.empty())
    return done(absl::UnavailableError("this node has no connection to another site"));
  if (calls_.pending.empty()) calls_.failures = 0;
  calls_.pending.emplace(++calls_.last_id, Calls::Pending{std::move(request), std::move(done)});
  SendCalls();
}

// Call when there is a new call, or the connection may have become ready.
void SiteHost::SendCalls() {
  const cluster::Site& site = context_.site();
  if (calls_.pending.empty()) return;
  calls_.used_at = context_.shard->Now();
  if (site.peer_addresses.empty())
    return EndCalls(absl::UnavailableError("the pairing has ended"), /*ends_unsent=*/true);
  if (calls_.link.IsNone()) {
    calls_.link = Add(Peer::kSite);
    return Connect(*links_.at(calls_.link), calls_.next_address);
  }
  Link& link = *links_.at(calls_.link);
  if (!link.peer || link.has_failed) return;
  if (static_cast<cluster::SiteRole>(link.peer->role) != cluster::SiteRole::kActive)
    return Fail(link.id, "the other site is not active");
  if (link.peer->protocol < replication::kProtocolUpgradingMachines) {
    return EndCalls(absl::UnimplementedError("first upgrade all nodes of the other site"),
                    /*ends_unsent=*/true);
  }
  for (auto& [id, call] : calls_.pending) {
    if (call.request) Send(link, standby::SiteCall{id, *std::exchange(call.request, std::nullopt)});
  }
}

// Calls that were not sent yet try each address once.
void SiteHost::OnCallLinkClosed(const Link& link, const std::string& why) {
  calls_.link = {};
  if (calls_.pending.empty()) return;
  ++calls_.next_address;
  EndCalls(absl::UnavailableError(
               absl::StrCat("the other site does not answer at ", link.address, ": ", why)),
           /*ends_unsent=*/++calls_.failures >= context_.site().peer_addresses.size());
  SendCalls();
}

void SiteHost::EndCalls(const absl::Status& why, bool ends_unsent) {
  std::vector<SiteResultFn> ended;
  for (auto at = calls_.pending.begin(); at != calls_.pending.end();) {
    const bool ends = ends_unsent || !at->second.request;
    if (ends) ended.push_back(std::move(at->second.done));
    at = ends ? calls_.pending.erase(at) : std::next(at);
  }
  for (SiteResultFn& done : ended) done(why);
}

void SiteHost::CloseIdleCallLink() {
  if (calls_.pending.empty() && context_.shard->Now() - calls_.used_at > kKeepIdleCallLink)
    Close(calls_.link, "");
}

void SiteHost::OnSiteAnswer(const Link& link, standby::SiteAnswer answer) {
  if (link.id != calls_.link) return;
  auto call = calls_.pending.extract(answer.id);
  if (call.empty()) return;
  if (answer.code == 0) return call.mapped().done(std::move(answer.result));
  const bool is_known = answer.code <= static_cast<uint32_t>(absl::StatusCode::kUnauthenticated);
  call.mapped().done(absl::Status(
      is_known ? static_cast<absl::StatusCode>(answer.code) : absl::StatusCode::kUnknown,
      answer.why));
}

void SiteHost::OnSiteCall(const Link& link, standby::SiteCall call) {
  if (link.kind != Peer::kSite || !link.peer) return Fail(link.id, "an unexpected call");
  auto reply = [this, from = link.id, id = call.id](absl::StatusOr<standby::SiteResult> result) {
    const auto found = links_.find(from);
    if (found == links_.end()) return;
    standby::SiteAnswer answer{id, static_cast<uint32_t>(result.status().code()),
                               std::string(result.status().message())};
    if (result.ok()) answer.result = *std::move(result);
    Send(*found->second, std::move(answer));
  };
  if (std::holds_alternative<standby::AppendReturned>(call.request) && !why_no_clients_.empty())
    return reply(absl::UnavailableError(why_no_clients_));
  server_.Execute(std::move(call.request), std::move(reply));
}

}  // namespace warren::broker
