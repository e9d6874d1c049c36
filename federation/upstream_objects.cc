#include "federation/upstream_objects.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/uri.h"

namespace warren::federation {

using amqp::client::Channel;
using amqp::client::Reply;

namespace {

// Within these looks, a new link starts to consume, and the broker drops a lost consumer.
constexpr int kLooksForNamesake = 7;
constexpr absl::Duration kNamesakeInterval = absl::Seconds(4);

bool ShareAnAddress(const FederationLink& a, const FederationLink& b) {
  const auto addresses = [](const FederationLink& link) {
    std::set<std::string> all;
    for (size_t i = 0; i < link.upstream.uris.size(); ++i) {
      if (const auto uri = amqp::ParseUri(link.upstream.uris[i].Reveal()); uri.ok())
        all.insert(absl::StrCat(uri->host, ":", uri->PortOrDefault(), "/",
                                uri->vhost.value_or(link.vhost)));
    }
    return all;
  };
  const std::set<std::string> of_b = addresses(b);
  return std::ranges::any_of(addresses(a),
                             [&of_b](const std::string& each) { return of_b.contains(each); });
}

bool MayConnectTo(const FederationLink& link, const std::string& vhost) {
  for (size_t i = 0; i < link.upstream.uris.size(); ++i) {
    const auto uri = amqp::ParseUri(link.upstream.uris[i].Reveal());
    if (!uri.ok() || uri->vhost.value_or(link.vhost) == vhost) return true;
  }
  return false;
}

bool MayEndWithNameAlone(const FederationLink& link) {
  return link.upstream.object != link.object && MayConnectTo(link, link.vhost);
}

std::string EndOfQueueName(const Origin& origin, const FederationLink& link) {
  if (origin.vhost != link.vhost) return absl::StrCat(":", link.vhost, ":", link.object);
  return link.upstream.object == link.object ? "" : absl::StrCat(":", link.object);
}

}  // namespace

std::string UpstreamQueueName(const Origin& origin, const FederationLink& link) {
  return absl::StrCat("federation: ", link.upstream.object, " -> ", link.federation_name,
                      EndOfQueueName(origin, link));
}

bool MayShareUpstreamQueue(const broker::Topology& topology, const FederationLink& link) {
  if (link.kind != Kind::kExchange) return false;
  for (size_t at = link.object.find(':'); at != std::string::npos;
       at = link.object.find(':', at + 1)) {
    const std::string first = link.object.substr(0, at);
    if (topology.FindVhost(link.vhost + ":" + first) != nullptr) return true;
    if (first != link.vhost && topology.FindVhost(first) != nullptr && MayEndWithNameAlone(link))
      return true;
  }
  return false;
}

std::string UpstreamExchangeName(const std::string& queue, char suffix) {
  return absl::StrCat(queue, " ", std::string(1, suffix));
}

void CurrentLinks::Set(std::shared_ptr<const broker::Topology> topology, Links links,
                       std::set<FormerNames::Key> retired) {
  const absl::MutexLock lock(&mutex_);
  topology_ = std::move(topology);
  links_ = std::move(links);
  retired_ = std::move(retired);
}

bool CurrentLinks::IsRetired(const FormerNames::Key& key) const {
  const absl::MutexLock lock(&mutex_);
  return retired_.contains(key);
}

bool CurrentLinks::HasRival(const Origin& origin, const FederationLink& link) const {
  const std::string end = EndOfQueueName(origin, link);
  const absl::MutexLock lock(&mutex_);
  for (const auto& each : links_) {
    if (each->kind != Kind::kExchange || each->vhost == link.vhost) continue;
    if (each->upstream.object == link.upstream.object && EndOfQueueName(origin, *each) == end &&
        MayConnectTo(*each, origin.vhost) && !MayShareUpstreamQueue(*topology_, *each))
      return true;
  }
  return false;
}

CurrentLinks::Links CurrentLinks::NamesakesOf(const FederationLink& link) const {
  const auto names = [](const FederationLink& of) {
    return std::tie(of.kind, of.vhost, of.object, of.upstream.object, of.federation_name);
  };
  Links found;
  const absl::MutexLock lock(&mutex_);
  for (const auto& each : links_) {
    if (names(*each) == names(link)) found.push_back(each);
  }
  return found;
}

std::string CurrentLinks::PresentNameOf(const FederationLink& link) const {
  const auto names = [](const FederationLink& of) {
    return std::tie(of.kind, of.vhost, of.object, of.upstream.object);
  };
  const absl::MutexLock lock(&mutex_);
  for (const auto& each : links_) {
    if (names(*each) == names(link)) return each->federation_name;
  }
  return "";
}

void UpstreamRemoval::Begin(links::LinkRun* run) {
  run_ = run;
  queue_ = UpstreamQueueName(OriginOf(*run, *link_), *link_);
  looks_left_ = kLooksForNamesake;
  channels_.emplace(run, link_->upstream);
  channels_->Open([this] { OnWake(); });
}

// Other addresses can lead to the same cluster too. Then the namesake soon consumes from the queue.
void UpstreamRemoval::OnWake() {
  const auto namesakes =
      current_ == nullptr ? CurrentLinks::Links() : current_->NamesakesOf(*link_);
  if (namesakes.empty()) return Delete();
  for (const auto& each : namesakes) {
    if (ShareAnAddress(*each, *link_)) return Leave();
    if (each->upstream.is_paused) {
      return run_->Fail(absl::FailedPreconditionError(
          absl::StrCat("the queue '", queue_, "' may belong to the paused upstream '",
                       each->upstream.name, "'")));
    }
  }
  channels_->ProbeQueue(queue_, [this](bool exists) {
    if (!exists) return Delete();
    amqp::client::QueueSpec spec(queue_);
    spec.passive = true;
    channels_->commands().DeclareQueue(spec, [this](const absl::StatusOr<Reply>& reply) {
      if (!reply.ok()) return run_->Fail(reply.status());
      if (--looks_left_ > 0) return run_->WakeAt(run_->Now() + kNamesakeInterval);
      reply->consumers > 0 ? Leave() : Delete();
    });
  });
}

void UpstreamRemoval::Leave() {
  run_->log().Info("link.queue_left", {{"queue", queue_}});
  run_->Finish();
}

// Deleting an object that does not exist succeeds.
void UpstreamRemoval::Delete() {
  // The removal can be late, and vhosts may have been added or deleted since.
  if (current_ != nullptr && current_->HasRival(OriginOf(*run_, *link_), *link_)) return Leave();
  Channel& channel = channels_->commands();
  channel.DeleteExchange(UpstreamExchangeName(queue_, 'A'), {}, nullptr);
  channel.DeleteExchange(UpstreamExchangeName(queue_, 'B'), {}, nullptr);
  channel.DeleteQueue(queue_, {}, channels_->OrFail("cannot delete the upstream queue", [this] {
    run_->Finish();
  }));
}

}  // namespace warren::federation
