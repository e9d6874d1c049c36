#include "cli/migration/migration.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/process/read_password.h"
#include "base/status_macros.h"
#include "base/text/percent_encoding.h"
#include "cli/definitions_upload.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/moved_counts.h"
#include "cli/migration/stored_state.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;
using Parameters = api::ParameterAdmin::Stub;

constexpr char kUpstreamComponent[] = "federation-upstream";

// An operator may have deleted the object, or its virtual host.
absl::Status IgnoreNotFound(const absl::Status& status) {
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

json::value ParseOrNull(const api::Json& text) {
  boost::system::error_code ignored;
  return json::parse(text.text(), ignored);
}

absl::Status ReadParameters(Call& call, const std::string& vhost,
                            const std::function<void(const api::Parameter&)>& on_row) {
  api::ListParametersRequest request;
  request.set_vhost(vhost);
  request.set_for_migration(true);
  return IgnoreNotFound(call.node().Read(&Parameters::ListParameters, request, on_row));
}

// Returns the URIs of one upstream of the migration; none if all were deleted.
absl::StatusOr<std::vector<amqp::Uri>> ReadUpstreamUris(Call& call, const json::value& state) {
  std::vector<amqp::Uri> uris;
  const auto take = [&uris](const api::Parameter& row) {
    if (row.name() != kMigrationName) return;
    const json::value upstream = ParseOrNull(row.value());
    for (const json::value& text : ListOf(upstream, "uri")) {
      if (const auto uri = amqp::ParseUri(TextOf(text)); uri.ok()) uris.push_back(*uri);
    }
  };
  for (const json::value& vhost : ListOf(state, "vhosts")) {
    if (uris.empty()) WARREN_RETURN_IF_ERROR(ReadParameters(call, TextOf(vhost), take));
  }
  return uris;
}

// Older versions let every policymaker change the state. So its addresses only get the password if
// the upstreams already send it there.
absl::Status CheckOldAddresses(const std::vector<amqp::Uri>& upstream, const amqp::Uri& management,
                               const std::vector<amqp::Uri>& amqp_uris) {
  const auto is_known = [&upstream](const amqp::Uri& uri) {
    return std::ranges::any_of(upstream, [&uri](const amqp::Uri& each) {
      return each.host == uri.host && each.port == uri.port;
    });
  };
  if (std::ranges::count(upstream, management.host, &amqp::Uri::host) > 0 &&
      std::ranges::all_of(amqp_uris, is_known)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      "an older version started this migration, and its stored addresses cannot be verified: "
      "repeat migrate start with the URL, and with --amqp if you need it");
}

// Returns the password that the upstreams use. Reads it from the standard input if the call has a
// URL, or if there are no upstreams.
absl::StatusOr<base::Secret> FindPassword(Call& call, const json::value& state,
                                          const amqp::Uri& management,
                                          const std::vector<amqp::Uri>& amqp_uris) {
  std::optional<base::Secret> password;
  if (!call.Has("url")) {
    WARREN_ASSIGN_OR_RETURN(const auto upstream, ReadUpstreamUris(call, state));
    if (IsTrue(state, "is_old")) {
      if (absl::Status status = CheckOldAddresses(upstream, management, amqp_uris); !status.ok())
        return status;
    }
    if (!upstream.empty()) password = upstream.front().password;
  }
  if (!password) password.emplace(base::ReadPassword("password for RabbitMQ: "));
  if (!password->empty()) return *password;
  return absl::InvalidArgumentError("no password given: pass it on the standard input");
}

absl::StatusOr<std::vector<amqp::Uri>> ParseAmqpUris(const std::string& list) {
  std::vector<amqp::Uri> uris;
  for (const absl::string_view text : absl::StrSplit(list, ',', absl::SkipEmpty())) {
    WARREN_ASSIGN_OR_RETURN(amqp::Uri uri, amqp::ParseUri(std::string(text)), "--amqp");
    if (uri.host.empty() || uri.username || uri.parameters.contains("password")) {
      return absl::InvalidArgumentError("--amqp: each URI needs a host, and no user or password");
    }
    uris.push_back(std::move(uri));
  }
  return uris;
}

std::string WithoutPassword(const amqp::HttpUri& uri) {
  // Has the form amqp[s]://user@host[:port][?TLS parameters].
  std::string text = uri.server.ToText().replace(0, 4, "http");
  return text.insert(std::min(text.find('?'), text.size()), uri.target);
}

}  // namespace

absl::StatusOr<Migration> Migration::Open(Call* call) {
  WARREN_ASSIGN_OR_RETURN(const json::value state, ReadState(*call));
  const std::string url = call->Get("url", TextOf(state, "url"));
  if (url.empty()) return absl::FailedPreconditionError("no migration is in progress");
  WARREN_ASSIGN_OR_RETURN(amqp::HttpUri uri, amqp::ParseHttpUri(url));
  if (!uri.server.username || uri.target.contains('?')) {
    return absl::InvalidArgumentError("the URL must have the form http://USER@HOST:15672");
  }
  const bool is_old = IsTrue(state, "is_old");
  // A password that comes with a URL never goes to stored addresses: see CheckOldAddresses().
  const std::string amqp = call->Get("amqp", call->Has("url") ? "" : TextOf(state, "amqp"));
  if (!call->Has("amqp") && amqp != TextOf(state, "amqp")) {
    call->output().Warn("the earlier --amqp is not used: repeat it if you need it");
  }
  WARREN_ASSIGN_OR_RETURN(std::vector<amqp::Uri> amqp_uris, ParseAmqpUris(amqp));
  if (!uri.server.password) {
    WARREN_ASSIGN_OR_RETURN(uri.server.password, FindPassword(*call, state, uri.server, amqp_uris));
  }
  if (is_old) {
    call->output().Warn(absl::StrCat(
        "an older version started this migration, and showed the password of '",
        *uri.server.username, "' to policymakers: change it, and repeat migrate start"));
  }
  if (call->Has("vhost") && call->vhost().empty()) {
    return absl::InvalidArgumentError("--vhost needs a name");
  }
  WARREN_ASSIGN_OR_RETURN(OldCluster old, OldCluster::Open(uri, std::move(amqp_uris)));
  if (old.name() != TextOf(state, "cluster")) WARREN_RETURN_IF_ERROR(UseRecordedName(*call, &old));
  if (!state.is_null() && old.name() != TextOf(state, "cluster")) {
    return absl::FailedPreconditionError(
        absl::StrCat("a migration from the cluster '", TextOf(state, "cluster"),
                     "' is in progress, but the URL leads to '", old.name(), "'"));
  }
  const std::string id = TextOf(state, "cluster_id");
  if (call->Has("url") && !id.empty() && id != old.id() && !call->Has("accept-differences")) {
    return absl::FailedPreconditionError(absl::StrCat(
        "a migration from another cluster named '", old.name(),
        "' is in progress. If the one at this URL replaces it, use --accept-differences"));
  }
  Migration migration(call, std::move(old));
  migration.is_started_ = !state.is_null();
  if (TextOf(state, "direction") == "back") migration.direction_ = Direction::kBack;
  if (TextOf(state, "direction") == "abort") migration.SetAborting();
  migration.url_ = WithoutPassword(uri);
  migration.amqp_ = amqp;
  migration.is_whole_ = is_old || IsTrue(state, "is_whole");
  migration.was_uncounted_ = is_old || IsTrue(state, "was_uncounted");
  if (call->Has("vhost")) migration.old_.LimitTo(std::set<std::string>{call->vhost()});
  for (const json::value& vhost : ListOf(state, "vhosts")) {
    migration.scope_.vhosts.insert(TextOf(vhost));
  }
  for (const json::value& link : ListOf(state, "links")) {
    migration.scope_.links.emplace(TextOf(link, "component"), TextOf(link, "vhost"),
                                   TextOf(link, "name"));
  }
  return migration;
}

absl::Status Migration::LimitToStarted() {
  if (call_->Has("vhost")) return absl::OkStatus();
  std::set<std::string> vhosts = scope_.vhosts;
  if (is_whole_) {  // The others that exist here were finished or aborted.
    WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> here, call_->ReadVhosts());
    WARREN_ASSIGN_OR_RETURN(const json::array there, old_.List("/api/vhosts"));
    for (const json::value& each : there) {
      if (std::ranges::count(here, TextOf(each, "name")) == 0) vhosts.insert(TextOf(each, "name"));
    }
  }
  old_.LimitTo(std::move(vhosts));
  return absl::OkStatus();
}

void Migration::SetDirection(Direction direction) {
  direction_ = direction;
  is_aborting_ = false;
  is_whole_ = is_whole_ || !call_->Has("vhost");
}

void Migration::SetAborting() {
  direction_ = Direction::kBack;
  is_aborting_ = true;
}

const char* Migration::DirectionName() const {
  if (is_aborting_) return "abort";
  return direction_ == Direction::kBack ? "back" : "in";
}

absl::Status Migration::RequireUnchanged() const {
  return RequireDirection(*call_, scope_.vhosts, DirectionName());
}

json::array Migration::StateParameters() const {
  json::array vhosts;
  for (const std::string& vhost : scope_.vhosts) vhosts.push_back(ToJsonString(vhost));
  json::array links;
  for (const auto& [component, vhost, name] : scope_.links) {
    links.push_back(json::object{{"component", component}, {"vhost", vhost}, {"name", name}});
  }
  return SplitState(json::object{{"url", url_},
                                 {"amqp", amqp_},
                                 {"cluster", old_.name()},
                                 {"cluster_id", old_.id()},
                                 {"is_whole", is_whole_},
                                 {"was_uncounted", was_uncounted_},
                                 {"direction", DirectionName()},
                                 {"vhosts", vhosts},
                                 {"links", links}});
}

json::object Migration::UpstreamParameter(const std::string& vhost, Flow flow) const {
  const bool is_in = direction_ == Direction::kIn;
  const std::string mode =
      absl::StrCat(is_in ? "move-in" : "move-out", flow == Flow::kDrain ? "-drain" : "");
  return {{"component", kUpstreamComponent},
          {"vhost", vhost},
          {"name", kMigrationName},
          {"value", json::object{{"uri", old_.UrisOf(vhost)},
                                 {"all-queues", mode},
                                 {"paused", flow == Flow::kPaused},
                                 {"trust-user-id", is_in || old_.may_impersonate()}}}};
}

absl::StatusOr<std::vector<api::Queue>> Migration::ReadQueues() const {
  std::vector<api::Queue> queues;
  for (const std::string& vhost : scope_.vhosts) {
    api::ListQueuesRequest request;
    request.set_vhost(vhost);
    WARREN_RETURN_IF_ERROR(IgnoreNotFound(
        call_->node().Read(&api::QueueAdmin::Stub::ListQueues, request, [&](const api::Queue& row) {
          if (!row.exclusive()) queues.push_back(row);
        })));
  }
  return queues;
}

absl::StatusOr<std::set<Migration::Link>> Migration::ReadParameterNames() const {
  std::set<Link> names;
  for (const std::string& vhost : scope_.vhosts) {
    WARREN_RETURN_IF_ERROR(ReadParameters(*call_, vhost, [&](const api::Parameter& row) {
      names.emplace(row.component(), vhost, row.name());
    }));
  }
  return names;
}

absl::Status Migration::SetParameter(const json::object& parameter) const {
  const json::value fields = parameter;
  api::Parameter request;
  request.set_vhost(TextOf(fields, "vhost"));
  request.set_component(TextOf(fields, "component"));
  request.set_name(TextOf(fields, "name"));
  request.mutable_value()->set_text(json::serialize(FieldOf(fields, "value")));
  api::Done done;
  return call_->node().Ask(&Parameters::SetParameter, request, &done);
}

absl::Status Migration::StoreState() const {
  for (const json::value& each : StateParameters())
    WARREN_RETURN_IF_ERROR(StoreGlobal(*call_, each));
  return absl::OkStatus();
}

absl::Status Migration::StoreStateAndLinks() const {
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> existing, call_->ReadVhosts());
  json::array upstreams;
  for (const std::string& vhost : existing) {
    if (scope_.vhosts.contains(vhost))
      upstreams.push_back(UpstreamParameter(vhost, Flow::kOnDemand));
  }
  const json::object all{{"parameters", upstreams}, {"global_parameters", StateParameters()}};
  return ImportQuietly(*call_, json::serialize(all));
}

absl::StatusOr<std::set<Migration::Flow>> Migration::ReadFlows() const {
  std::set<Flow> flows;
  const auto add = [&flows](const api::Parameter& row) {
    if (row.component() != kUpstreamComponent || row.name() != kMigrationName) return;
    const json::value upstream = ParseOrNull(row.value());
    const bool drains = TextOf(upstream, "all-queues").ends_with("drain");
    const Flow unless_paused = drains ? Flow::kDrain : Flow::kOnDemand;
    flows.insert(IsTrue(upstream, "paused") ? Flow::kPaused : unless_paused);
  };
  for (const std::string& vhost : scope_.vhosts) {
    WARREN_RETURN_IF_ERROR(ReadParameters(*call_, vhost, add));
  }
  return flows;
}

absl::Status Migration::SetFlow(Flow flow) const {
  WARREN_RETURN_IF_ERROR(RequireUnchanged());
  for (const std::string& vhost : scope_.vhosts) {
    WARREN_RETURN_IF_ERROR(IgnoreNotFound(SetParameter(UpstreamParameter(vhost, flow))));
  }
  return absl::OkStatus();
}

absl::Status Migration::SetImportedLinks(Links state) const {
  using ShovelStub = api::ShovelAdmin::Stub;
  using FederationStub = api::FederationAdmin::Stub;
  WARREN_RETURN_IF_ERROR(RequireUnchanged());
  const bool pauses = state == Links::kPaused;
  for (const Link& link : scope_.links) {
    const auto ask = [&](auto method, auto request) {
      request.set_vhost(std::get<1>(link));
      request.set_name(std::get<2>(link));
      api::Done done;
      return IgnoreNotFound(call_->node().Ask(method, request, &done));
    };
    WARREN_RETURN_IF_ERROR(
        std::get<0>(link) == kUpstreamComponent
            ? ask(pauses ? &FederationStub::PauseUpstream : &FederationStub::ResumeUpstream,
                  api::UpstreamRequest())
            : ask(pauses ? &ShovelStub::PauseShovel : &ShovelStub::ResumeShovel,
                  api::ShovelRequest()));
  }
  return absl::OkStatus();
}

absl::Status Migration::RemoveOwn(const std::string& component) const {
  WARREN_ASSIGN_OR_RETURN(const std::set<Link> parameters, ReadParameterNames());
  for (const auto& [its_component, vhost, name] : parameters) {
    if (its_component != component || !name.starts_with(kMigrationName)) continue;
    api::ClearParameterRequest request;
    request.set_vhost(vhost);
    request.set_component(component);
    request.set_name(name);
    api::Done done;
    WARREN_RETURN_IF_ERROR(call_->node().Ask(&Parameters::ClearParameter, request, &done));
  }
  return absl::OkStatus();
}

absl::Status Migration::Remove() const {
  WARREN_RETURN_IF_ERROR(RequireUnchanged());
  WARREN_RETURN_IF_ERROR(RemoveShovels());
  WARREN_RETURN_IF_ERROR(RemoveOwn(kUpstreamComponent));
  WARREN_RETURN_IF_ERROR(RemoveState(*call_, scope_.vhosts));
  // After the state, because a repeated step would report 0 as exact, and miss the marks of queues.
  WARREN_RETURN_IF_ERROR(RemoveMovedCounts(*this));
  RemoveOldExchanges();
  return absl::OkStatus();
}

// Only warns: the step cannot be repeated now, and these exchanges do no harm.
void Migration::RemoveOldExchanges() const {
  const absl::StatusOr<json::array> exchanges = old_.List("/api/exchanges?disable_stats=true");
  absl::Status deleted = exchanges.status();
  for (const json::value& each : exchanges.value_or(json::array())) {
    const std::string vhost = TextOf(each, "vhost");
    const std::string name = TextOf(each, "name");
    if (!IsMigrationExchange(name) || !scope_.vhosts.contains(vhost)) continue;
    deleted.Update(old_.Send("DELETE", absl::StrCat("/api/exchanges/", base::EncodePercent(vhost),
                                                    "/", base::EncodePercent(name))));
  }
  if (deleted.ok()) return;
  call_->output().Warn(absl::StrCat("delete the exchanges ", kMigrationName,
                                    "* in the other cluster: ", deleted.message()));
}

absl::Status Migration::Await(const std::function<absl::StatusOr<std::string>()>& pending) const {
  std::string shown;
  while (true) {
    absl::StatusOr<std::string> text = pending();
    if (text.ok() && text->empty()) return absl::OkStatus();
    // Only requests to the node observe the timeout.
    const absl::Status status = text.ok() ? RequireUnchanged() : text.status();
    if (absl::IsDeadlineExceeded(status) && !shown.empty()) {
      return absl::DeadlineExceededError(absl::StrCat("timed out while waiting for ", shown));
    }
    if (!status.ok()) return status;
    if (*text != shown) call_->output().Remark(absl::StrCat("waiting for ", *text));
    call_->output().Flush();
    shown = *std::move(text);
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

}  // namespace warren::cli
