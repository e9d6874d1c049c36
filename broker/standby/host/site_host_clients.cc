// SiteHost: whether this node serves clients.
#include <optional>
#include <string>
#include <utility>

#include "broker/standby/host/site_host.h"

namespace warren::broker {
namespace {

bool IsReplacement(const cluster::Site& site, const Reaction& reaction) {
  return site.role != cluster::SiteRole::kReplaced && reaction.next &&
         reaction.next->role == cluster::SiteRole::kReplaced;
}

}  // namespace

// Submits the record that the greeting asks for, if any.
Reaction SiteHost::React(const standby::Greeting& peer) {
  Reaction reaction = ReactTo(peer, context_.site(), context_.random() | 1);
  if (!successor_ && IsReplacement(context_.site(), reaction)) {
    successor_ = peer;
    if (context_.catalog->is_alone())
      context_.logger.Warning("standby.node_fenced", {{"epoch", peer.epoch}});
    UpdateService();
    context_.platform.changed(context_.site());
  }
  if (reaction.next && !context_.catalog->is_alone() && !std::exchange(is_reacting_, true)) {
    context_.Put(*reaction.next, lifetime_.Guard([this](const absl::Status& status) {
      is_reacting_ = false;
      if (status.ok()) OnSiteChanged();
    }));
  }
  return reaction;
}

// Returns the record that the cluster must have, if it was replaced and does not say so yet.
std::optional<cluster::Site> SiteHost::UnrecordedReplacement() const {
  if (!successor_) return std::nullopt;
  Reaction reaction = ReactTo(*successor_, context_.site(), /*random=*/1);
  return IsReplacement(context_.site(), reaction) ? std::move(reaction.next) : std::nullopt;
}

void SiteHost::UpdateService() {
  const std::optional<cluster::Site> replaced = UnrecordedReplacement();
  if (!replaced) successor_.reset();
  why_no_clients_ = WhyNoClients(replaced.value_or(context_.site()), first_role_);
  // The shards read the record themselves.
  context_.fence(context_.site().ServesClients() ? why_no_clients_ : "");
}

}  // namespace warren::broker
