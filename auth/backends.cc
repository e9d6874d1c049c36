#include "auth/backends.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "auth/cache_backend.h"
#include "auth/guarded_backend.h"
#include "auth/http/backend.h"
#include "auth/ldap/backend.h"
#include "auth/oauth/backend.h"
#include "auth/oauth/resource_server.h"
#include "auth/pair_backend.h"
#include "base/status_macros.h"
#include "base/threads/awaited.h"
#include "broker/access/catalog_backend.h"

namespace warren::auth {
namespace {

// Tokens of the default provider have the backend "oauth2", and others also name their provider.
std::string BackendOfFirstTokens(const oauth::Settings& settings) {
  const auto servers = oauth::ResolveServers(settings);
  const std::string name(NameOf(Kind::kOauth));
  const bool has_default =
      !servers.ok() || !std::ranges::all_of(*servers, &oauth::ServerSettings::has_own_provider);
  return has_default ? name : absl::StrCat(name, "/", servers->front().provider);
}

}  // namespace

// The order of a chain says nothing about its applications: tokens often come first, for the UI.
std::string BackendOfPlainNames(const Settings& settings, const oauth::Settings& oauth) {
  const auto is_internal = [](Kind kind) {
    return kind == Kind::kInternal || kind == Kind::kInternalLoopback;
  };
  for (const auto* const chain : {&settings.chain, &settings.http_chain}) {
    for (const Kind kind : {Kind::kLdap, Kind::kHttp, Kind::kOauth}) {
      const bool has_users = std::ranges::any_of(*chain, [&](const auto& numbered) {
        const Entry& entry = numbered.second;
        const Entry& authn = entry.Authn() == Kind::kCache ? settings.cached : entry;
        const Entry& authz = entry.Authz() == Kind::kCache ? settings.cached : entry;
        return authn.Authn() == kind && !is_internal(authz.Authz());
      });
      if (!has_users) continue;
      return kind == Kind::kOauth ? BackendOfFirstTokens(oauth) : std::string(NameOf(kind));
    }
  }
  return "";
}

Backends::Backends(Settings settings, const base::Clock* clock, base::Logger log)
    : settings_(std::move(settings)), clock_(*clock), log_(std::move(log)) {
  if (settings_.chain.empty()) settings_.chain[1] = {};
}

Backends::~Backends() {
  for (const auto& [kind, backend] : guarded_) backend->Stop();
  client_.Stop();
}

absl::StatusOr<std::unique_ptr<Backends>> Backends::Create(Settings settings,
                                                           const ServerSettings& servers,
                                                           const base::Clock* clock,
                                                           const base::Logger& log) {
  std::unique_ptr<Backends> all(new Backends(std::move(settings), clock, log));
  if (all->settings_.Uses(Kind::kHttp)) {
    all->http_ = std::make_shared<http::Backend>(servers.http, &all->client_);
  }
  if (all->settings_.Uses(Kind::kLdap)) {
    WARREN_ASSIGN_OR_RETURN(all->ldap_, ldap::Backend::Create(servers.ldap, log));
    all->ldap_places_ = servers.ldap.workers_max;
  }
  if (all->settings_.Uses(Kind::kOauth)) {
    WARREN_ASSIGN_OR_RETURN(all->oauth_,
                            oauth::Backend::Create(servers.oauth, &all->client_, log, clock));
  }
  return all;
}

broker::AuthChains Backends::Chains(const broker::TopologyFn& topology) {
  topology_ = topology;
  const auto guard = [this](Kind kind, std::shared_ptr<broker::AuthBackend> backend) {
    if (!settings_.Uses(kind)) return;
    guarded_[kind] =
        std::make_shared<GuardedBackend>(kind, std::move(backend), &settings_, &clock_, log_);
  };
  guard(Kind::kInternal, broker::MakeCatalogBackend(topology));
  guard(Kind::kInternalLoopback, broker::MakeCatalogBackend(topology));
  guard(Kind::kHttp, http_);
  guard(Kind::kLdap, ldap_);
  guard(Kind::kOauth, oauth_);
  if (ldap_ != nullptr) guarded_[Kind::kLdap]->SetPlaces(ldap_places_);
  // A token that waits for a provider's keys occupies nothing that other tokens need.
  if (oauth_ != nullptr) guarded_[Kind::kOauth]->SetPlaces(SIZE_MAX / 4);
  if (settings_.Uses(Kind::kCache)) {
    cache_ = std::make_shared<CacheBackend>(BackendOf(settings_.cached, Cache::kBypass), &settings_,
                                            &clock_);
  }
  broker::AuthChains chains;
  for (const auto& [number, entry] : settings_.chain) {
    chains.clients.push_back(BackendOf(entry, Cache::kUse));
  }
  for (const auto& [number, entry] : settings_.http_chain) {
    chains.http.push_back(BackendOf(entry, Cache::kUse));
  }
  return chains;
}

std::shared_ptr<broker::AuthBackend> Backends::BackendOf(Kind kind, Cache cache) const {
  if (kind != Kind::kCache) return guarded_.find(kind)->second;
  return cache == Cache::kUse ? cache_ : BackendOf(settings_.cached, cache);
}

std::shared_ptr<broker::AuthBackend> Backends::BackendOf(const Entry& entry, Cache cache) const {
  if (entry.Authn() == entry.Authz()) return BackendOf(entry.Authn(), cache);
  return MakePairBackend(BackendOf(entry.Authn(), cache), BackendOf(entry.Authz(), cache));
}

absl::Status Backends::Reload(const ServerSettings& servers) {
  absl::Status status;
  if (http_ != nullptr) http_->Reload(servers.http);
  if (ldap_ != nullptr) status.Update(ldap_->Reload(servers.ldap));
  if (const auto ldap = guarded_.find(Kind::kLdap); ldap != guarded_.end() && status.ok())
    ldap->second->SetPlaces(servers.ldap.workers_max);
  if (oauth_ != nullptr) status.Update(oauth_->Reload(servers.oauth));
  ClearCache();
  return status;
}

void Backends::ClearCache() {
  if (cache_ != nullptr) cache_->Clear();
  for (const auto& [kind, backend] : guarded_) backend->ExpireAnswers();
}

std::vector<BackendCounters> Backends::Counters() const {
  std::vector<BackendCounters> counters;
  for (const auto& [kind, backend] : guarded_) counters.push_back(backend->counters());
  if (cache_ != nullptr) counters.push_back(cache_->counters());
  return counters;
}

std::string Backends::Describe(const Entry& entry) const {
  const auto name = [this](Kind kind) {
    return kind == Kind::kCache ? Describe(settings_.cached) : std::string(NameOf(kind));
  };
  if (entry.Authn() == entry.Authz()) return name(entry.Authn());
  return absl::StrCat(name(entry.Authn()), "+", name(entry.Authz()));
}

std::vector<Step> Backends::Explain(const broker::Credentials& credentials,
                                    std::span<const broker::AccessRequest> requests) const {
  broker::Peer peer;
  peer.address = "127.0.0.1";
  peer.is_loopback = true;
  const bool has_own_chain = credentials.is_for_http && !settings_.http_chain.empty();
  std::vector<Step> steps;
  for (const auto& [number, entry] : has_own_chain ? settings_.http_chain : settings_.chain) {
    const std::shared_ptr<broker::AuthBackend> backend = BackendOf(entry, Cache::kBypass);
    const std::string name = Describe(entry);
    const base::MonotonicTime began = clock_.Now();
    const auto login = base::Await<broker::Login>(
        [&](broker::LoginFn done) { backend->LogIn(credentials, peer, std::move(done)); });
    steps.push_back({.backend = name,
                     .answer = {.is_error = login.is_error, .reason = login.why_not},
                     .duration = clock_.Now() - began});
    if (login.principal == nullptr) continue;
    const std::string tags = absl::StrJoin(login.principal->Tags(*topology_()), ", ");
    steps.back().answer = {
        .is_allowed = true,
        .reason = absl::StrCat("user '", login.principal->name(), "', tags [", tags, "]",
                               credentials.secret.empty() ? "; no password was checked" : "")};
    for (const broker::AccessRequest& request : requests) {
      steps.push_back(Ask(*login.principal, request));
      steps.back().backend = name;
    }
    break;
  }
  return steps;
}

Step Backends::Ask(const broker::Principal& user, const broker::AccessRequest& request) const {
  const base::MonotonicTime began = clock_.Now();
  const std::shared_ptr<const broker::Topology> topology = topology_();
  cluster::AccessRules rules(1);
  const broker::Decision decision = user.Decide(request, *topology, &rules);
  Step step{.backend = {}, .request = &request};
  if (decision == broker::Decision::kPending) {
    step.answer = base::Await<broker::Answer>(
        [&](broker::Principal::AnswerFn done) { user.Ask(request, std::move(done)); });
  } else {
    step.answer = {.is_allowed = decision == broker::Decision::kAllowed,
                   .reason = user.Explain(request, *topology)};
  }
  step.duration = clock_.Now() - began;
  return step;
}

}  // namespace warren::auth
