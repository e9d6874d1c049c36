// Converts the records of site.h to and from their wire format.
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

#include "cluster/catalog/codec/record_codec.h"

namespace warren::cluster {

void ToWire(const SetAside& from, wire::SetAside* to) {
  to->set_vhost(from.vhost);
  to->set_name(from.name);
  to->set_source(from.source.value());
  to->set_origin(from.origin);
  to->set_cause(static_cast<uint32_t>(from.cause));
  to->set_since_us(from.since.value());
  to->set_retry_at_us(from.retry_at.value());
  if (from.messages) to->set_messages(*from.messages);
  if (from.shared) to->set_shared(from.shared->value());
}

void ToWire(const ReturnedLog& from, wire::ReturnedLog* to) {
  to->set_copy(from.copy.value());
  to->set_last_copy(from.last_copy.value());
  to->set_queue(from.queue);
  to->set_source(from.source.value());
  to->set_after(from.after.value());
  to->set_history(from.history);
  to->set_is_complete(from.is_complete);
}

void ToWire(const SiteCut& from, wire::SiteCut* to) {
  to->set_generation(from.generation);
  to->set_round(from.round);
  to->set_time_us(from.time.value());
  for (const GroupId group : from.incomplete) to->add_incomplete(group.value());
  to->set_bytes_behind(from.bytes_behind);
}

void ToWire(const Site& from, wire::Site* to) {
  to->set_version(from.version);
  to->set_role(static_cast<uint32_t>(from.role));
  to->set_epoch(from.epoch);
  to->set_id(from.id);
  to->set_peer_id(from.peer_id);
  to->set_secret(from.secret);
  for (const std::string& address : from.peer_addresses) to->add_peer_addresses(address);
  to->set_kept_user(from.kept_user);
  to->set_is_planned(from.is_planned);
  to->set_switchover_timeout_us(from.switchover_timeout);
  to->set_switchover_failure(from.switchover_failure);
  to->set_runs_alone(from.runs_alone);
  to->set_taken_from(from.taken_from);
  for (const TakenQueue& queue : from.taken) {
    to->add_taken(queue.group.value());
    to->add_taken(queue.through.value());
    if (from.taken_epoch == 0) continue;
    wire::TakenHistories& histories = *to->add_taken_histories();
    histories.set_source(queue.history);
    histories.set_own_group(queue.own.value());
    histories.set_own(queue.own_history);
  }
  to->set_source_catalog(from.source_catalog);
  to->set_taken_epoch(from.taken_epoch);
  to->set_secret_before_split(from.secret_before_split);
  for (const auto& [group, index] : from.handed_over) {
    to->add_handed_over(group.value());
    to->add_handed_over(index.value());
  }
  for (const ReturnedLog& log : from.returned) ToWire(log, to->add_returned());
  to->set_origin(from.origin);
  to->set_generation(from.generation);
  if (from.cut) ToWire(*from.cut, to->mutable_cut());
}

SetAside WireReader::Read(const wire::SetAside& from) {
  const bool is_known = from.cause() <= static_cast<uint32_t>(SetAside::Cause::kSwitchover);
  if (!is_known) Fail(absl::UnimplementedError(absl::StrCat("cause ", from.cause(), " of a copy")));
  SetAside read{.vhost = from.vhost(),
                .name = from.name(),
                .source = GroupId(from.source()),
                .origin = from.origin(),
                .cause = static_cast<SetAside::Cause>(is_known ? from.cause() : 0),
                .since = queue::Time(from.since_us()),
                .retry_at = queue::Time(from.retry_at_us())};
  if (from.has_messages()) read.messages = from.messages();
  if (from.has_shared()) read.shared = raft::Index(from.shared());
  return read;
}

ReturnedLog WireReader::Read(const wire::ReturnedLog& from) {
  return {.copy = GroupId(from.copy()),
          .last_copy = GroupId(from.last_copy()),
          .queue = from.queue(),
          .source = GroupId(from.source()),
          .after = raft::Index(from.after()),
          .history = from.history(),
          .is_complete = from.is_complete()};
}

SiteCut WireReader::Read(const wire::SiteCut& from) {
  return {.generation = from.generation(),
          .round = from.round(),
          .time = queue::Time(from.time_us()),
          .incomplete = Ids<GroupId>(from.incomplete()),
          .bytes_behind = from.bytes_behind()};
}

Site WireReader::Read(const wire::Site& from) {
  const bool is_known = from.role() <= static_cast<uint32_t>(SiteRole::kTakingOver);
  if (!is_known) Fail(absl::UnimplementedError(absl::StrCat("role ", from.role(), " of a site")));
  Site site{.version = from.version(),
            .role = is_known ? static_cast<SiteRole>(from.role()) : SiteRole::kReplaced,
            .epoch = from.epoch(),
            .id = from.id(),
            .peer_id = from.peer_id(),
            .secret = from.secret(),
            .peer_addresses = Strings(from.peer_addresses()),
            .kept_user = from.kept_user(),
            .is_planned = from.is_planned(),
            .switchover_timeout = from.switchover_timeout_us(),
            .switchover_failure = from.switchover_failure(),
            .runs_alone = from.runs_alone(),
            .taken_from = from.taken_from(),
            .origin = from.origin(),
            .generation = from.generation(),
            .source_catalog = from.source_catalog(),
            .taken_epoch = from.taken_epoch(),
            .secret_before_split = from.secret_before_split()};
  for (int i = 0; i + 1 < from.taken_size(); i += 2) {
    const bool has_more = site.taken_epoch != 0 && i / 2 < from.taken_histories_size();
    const wire::TakenHistories& more =
        has_more ? from.taken_histories(i / 2) : wire::TakenHistories::default_instance();
    site.taken.push_back({GroupId(from.taken(i)), raft::Index(from.taken(i + 1)), more.source(),
                          GroupId(more.own_group()), more.own()});
  }
  for (int i = 0; i + 1 < from.handed_over_size(); i += 2)
    site.handed_over[GroupId(from.handed_over(i))] = raft::Index(from.handed_over(i + 1));
  for (const wire::ReturnedLog& log : from.returned()) site.returned.push_back(Read(log));
  if (from.has_cut()) site.cut = Read(from.cut());
  return site;
}

}  // namespace warren::cluster
