#include "cli/migration/steps/continuity.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/crc32c.h"
#include "base/status_macros.h"
#include "cli/migration/compared_definitions.h"
#include "cli/migration/json_fields.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

constexpr char kCopiedFrom[] = "x-copied-from";

// `queue` is a row of the management API's list.
bool GetsALink(const json::value& queue) {
  return !TextOf(queue, "name").starts_with("amq.") && !IsTrue(queue, "exclusive") &&
         TextOf(queue, "type") != "stream" &&
         FieldOf(FieldOf(queue, "arguments"), "x-internal-purpose").is_null();
}

Continuity::Key KeyOfRow(const json::value& queue) {
  return {TextOf(queue, "vhost"), TextOf(queue, "name")};
}

// The id of a group is never used again.
uint64_t IdentityOfGroup(const std::string& id) { return uint64_t{base::Crc32c(id + ">")} + 1; }

// The pid has the form <LEADER.GROUP>.
uint64_t IdentityOf(const api::Queue& queue) {
  const std::string rest = queue.pid().substr(queue.pid().rfind('.') + 1);
  return IdentityOfGroup(rest.substr(0, rest.find('>')));
}

json::value RowOfOwnQueue(const api::Queue& queue) {
  boost::system::error_code ignored;
  return json::object{{"vhost", queue.vhost()},
                      {"name", queue.name()},
                      {"type", queue.type()},
                      {"durable", queue.durable()},
                      {"auto_delete", queue.auto_delete()},
                      {"arguments", json::parse(queue.arguments().text(), ignored)},
                      {"effective_policy_definition",
                       json::parse(queue.effective_policy_definition().text(), ignored)}};
}

bool RowExpires(const json::value& queue) {
  return !FieldOf(FieldOf(queue, "arguments"), "x-expires").is_null() ||
         !FieldOf(FieldOf(queue, "effective_policy_definition"), "expires").is_null();
}

// A queue that is not durable ends with its node.
bool CanDeleteItself(const json::value& queue) {
  return IsTrue(queue, "auto_delete") || !IsTrue(queue, "durable") || RowExpires(queue);
}

// Returns a text that is equal for equal bindings of both clusters.
std::string IdOfBinding(const json::value& binding) {
  json::array id;
  for (const char* const field :
       {"vhost", "source", "destination_type", "destination", "routing_key"})
    id.push_back(FieldOf(binding, field));
  std::set<std::string> arguments;
  if (const json::object* const table = FieldOf(binding, "arguments").if_object()) {
    for (const auto& each : *table)
      arguments.insert(absl::StrCat(each.key_c_str(), "=", json::serialize(each.value())));
  }
  return absl::StrCat(json::serialize(id), absl::StrJoin(arguments, ","));
}

// Returns the binding of which a link has made `note`.
json::value CopyOf(json::value note) {
  const std::string source = TextOf(FieldOf(note, "arguments"), kCopiedFrom);
  EditField(note, "source") = ToJsonString(source);
  EraseKey(EditField(note, "arguments"), kCopiedFrom);
  return note;
}

MovedCounts::Queue CountsOf(const Continuity::Key& key, const MovedCounts& counts) {
  return counts.queues.contains(key) ? counts.queues.at(key) : MovedCounts::Queue();
}

// How many queues of this name the other cluster is known to have had.
uint64_t LivesOf(const MovedCounts::Queue& counts) {
  return (counts.found > 0 ? 1 : 0) + counts.declared;
}

absl::Status BindToWatchExchange(const OldCluster& old, const std::set<Continuity::Key>& queues) {
  if (queues.empty()) return absl::OkStatus();
  json::array exchanges;
  json::array bindings;
  for (const auto& [vhost, name] : queues) {
    if (exchanges.empty() || TextOf(exchanges.back(), "vhost") != vhost) {
      exchanges.push_back(json::object{{"vhost", vhost},
                                       {"name", kWatchExchange},
                                       {"type", "fanout"},
                                       {"durable", true},
                                       {"auto_delete", false},
                                       {"internal", true},
                                       {"arguments", json::object()}});
    }
    bindings.push_back(json::object{{"vhost", vhost},
                                    {"source", kWatchExchange},
                                    {"destination", name},
                                    {"destination_type", "queue"},
                                    {"routing_key", ""},
                                    {"arguments", json::object()}});
  }
  return old.Send("POST", "/api/definitions",
                  json::serialize(json::object{{"exchanges", exchanges}, {"bindings", bindings}}));
}

}  // namespace

bool CanExpire(const api::Queue& queue) { return RowExpires(RowOfOwnQueue(queue)); }

absl::StatusOr<std::set<Continuity::Key>> Continuity::ReadLinked(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  std::set<Key> linked;
  for (const api::Queue& queue : queues) linked.emplace(queue.vhost(), queue.name());
  return linked;
}

// RabbitMQ reports the policy of a new queue late, so the queue here counts too.
absl::Status Continuity::ReadQueues(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> own, migration.ReadQueues());
  for (const api::Queue& queue : own) {
    const json::value row = RowOfOwnQueue(queue);
    if (!GetsALink(row)) continue;
    here_[KeyOfRow(row)] = IdentityOf(queue);
    if (CanDeleteItself(row)) can_delete_itself_.insert(KeyOfRow(row));
  }
  WARREN_ASSIGN_OR_RETURN(const json::array theirs, migration.old().List("/api/queues"));
  for (const json::value& row : theirs) {
    if (!GetsALink(row)) continue;
    there_.insert(KeyOfRow(row));
    if (CanDeleteItself(row)) can_delete_itself_.insert(KeyOfRow(row));
  }
  return absl::OkStatus();
}

absl::Status Continuity::Mark(const Migration& migration, const json::value& definitions,
                              const std::set<Key>& linked) {
  WARREN_RETURN_IF_ERROR(ReadQueues(migration));
  WARREN_ASSIGN_OR_RETURN(MovedCounts counts, ReadMovedCounts(migration));
  for (const json::value& each : ListOf(definitions, "queues")) {
    const Key key = KeyOfRow(each);
    if (linked.contains(key) || !here_.contains(key)) continue;
    MovedCounts::Queue& queue = counts.queues[key];
    if (queue.found > 0) continue;  // It has only ended in this cluster.
    queue.found = here_.at(key);
    if (can_delete_itself_.contains(key)) queue.marked = queue.found;
    if (there_.contains(key)) marked_by_step_.insert(key);
  }
  // In this order, a failure leaves a queue in doubt only if its mark may be missing.
  const absl::Status bound = BindToWatchExchange(migration.old(), marked_by_step_);
  if (!bound.ok()) {
    for (const Key& key : marked_by_step_) counts.queues[key].marked = 0;
  }
  WARREN_RETURN_IF_ERROR(StoreFoundQueues(migration, counts));
  return bound;
}

void Continuity::Watch(const Migration& migration, const json::value& definitions,
                       const std::set<Key>& linked) {
  const absl::Status marked = Continuity().Mark(migration, definitions, linked);
  if (marked.ok()) return;
  migration.call().output().Warn(absl::StrCat("the proof will not be exact: ", marked.message()));
}

absl::StatusOr<Continuity> Continuity::Read(const Migration& migration) {
  Continuity continuity;
  continuity.is_returning_ =
      migration.direction() == Migration::Direction::kBack && !migration.is_aborting();
  WARREN_RETURN_IF_ERROR(continuity.ReadQueues(migration));
  WARREN_ASSIGN_OR_RETURN(const json::array bindings, migration.old().List("/api/bindings"));
  std::set<std::string> copied;
  for (const json::value& each : bindings) {
    const std::string source = TextOf(each, "source");
    const Key key(TextOf(each, "vhost"), TextOf(each, "destination"));
    if (source == kWatchExchange) continuity.marked_by_step_.insert(key);
    if (!source.starts_with(kDeclaredExchangePrefix)) continue;
    if (FieldOf(FieldOf(each, "arguments"), kCopiedFrom).is_null()) {
      continuity.marked_by_link_[key] = IdentityOfGroup(TextOf(each, "routing_key"));
    } else {
      copied.insert(IdOfBinding(CopyOf(each)));
    }
  }
  for (const json::value& each : bindings) {
    if (copied.contains(IdOfBinding(each))) continuity.copies_.push_back(each);
  }
  return continuity;
}

absl::Status Continuity::WarnOfOutdatedCopies(const Migration& migration) const {
  if (copies_.empty()) return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(const json::value own, ReadOwnDefinitions(migration.call()));
  std::set<std::string> current;
  for (const json::value& each : ListOf(own, "bindings")) current.insert(IdOfBinding(each));
  // After the bindings: a queue that has ended here has lost them, but may be in use there.
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  std::set<Key> lasting;
  for (const api::Queue& queue : queues) {
    const auto mark = marked_by_link_.find({queue.vhost(), queue.name()});
    if (mark != marked_by_link_.end() && mark->second == IdentityOf(queue))
      lasting.insert(mark->first);
  }
  for (const json::value& each : copies_) {
    const Key key(TextOf(each, "vhost"), TextOf(each, "destination"));
    if (!lasting.contains(key) || current.contains(IdOfBinding(each))) continue;
    migration.call().output().Warn(absl::StrCat(Describe("queue", key.first, key.second),
                                                " was unbound here from '", TextOf(each, "source"),
                                                "' with the key '", TextOf(each, "routing_key"),
                                                "', but not in the other cluster: unbind it there "
                                                "unless an application needs the binding"));
  }
  return absl::OkStatus();
}

std::string Continuity::Doubt(const Key& key, const MovedCounts& counts) const {
  const MovedCounts::Queue queue = CountsOf(key, counts);
  std::string doubt = DoubtThere(key, queue);
  if (doubt.empty()) doubt = DoubtHere(key, queue, counts.has_lost_node);
  if (!doubt.empty() || !there_.contains(key)) return doubt;
  if (!here_.contains(key) && LivesOf(queue) == 0) return "";  // It is no part of the migration.
  if (queue.found > 0 ? marked_by_step_.contains(key) : marked_by_link_.contains(key)) return "";
  return "the other cluster may have replaced this queue: the migration has not watched it all the "
         "time";
}

std::string Continuity::DoubtThere(const Key& key, const MovedCounts::Queue& counts) const {
  if (!there_.contains(key) && LivesOf(counts) > 0)
    return "the other cluster has deleted this queue, with any messages in it";
  if (LivesOf(counts) > 1 || (counts.marked > 0 && !marked_by_step_.contains(key))) {
    return "the other cluster has deleted this queue, with any messages in it, and could not route "
           "to it until it was declared again";
  }
  return "";
}

// A lost disk replaces its classic queues, and the removal of a node deletes them.
std::string Continuity::DoubtHere(const Key& key, const MovedCounts::Queue& counts,
                                  bool has_lost_node) const {
  const uint64_t now = here_.contains(key) ? here_.at(key) : 0;
  // On the way back, its publishers are the last to leave this cluster.
  if (is_returning_ && counts.marked > 0 && now != counts.marked)
    return "this cluster has deleted or replaced this queue, and could not route to it meanwhile";
  // The mark of a queue that can delete itself may only name the latest of several queues.
  const bool is_declared = counts.found == 0 && marked_by_link_.contains(key);
  const uint64_t first =
      is_declared && !can_delete_itself_.contains(key) ? marked_by_link_.at(key) : counts.found;
  const bool had_messages = counts.in > 0 || (is_returning_ && (first > 0 || is_declared));
  if (!had_messages || (first > 0 && now == first)) return "";
  const bool may_have_ended_in_order = first == 0 || (now == 0 && counts.marked > 0);
  if (!may_have_ended_in_order)
    return "this cluster has lost, deleted or replaced this queue, with any messages in it";
  return has_lost_node ? "this cluster has lost or removed a node, and perhaps this queue with it"
                       : "";
}

bool Continuity::HasEndedHere(const Key& key, const MovedCounts& counts) const {
  if (CountsOf(key, counts).in == 0) return false;
  if (!here_.contains(key)) return true;
  return marked_by_link_.contains(key) && marked_by_link_.at(key) != here_.at(key);
}

}  // namespace warren::cli
