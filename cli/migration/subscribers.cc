#include "cli/migration/subscribers.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <map>
#include <set>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"
#include "base/text/percent_encoding.h"
#include "cli/migration/compared_definitions.h"
#include "cli/migration/json_fields.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;
using Direction = Migration::Direction;
using Texts = std::vector<std::pair<std::string, std::string>>;  // Subjects and details.

constexpr size_t kNamedMax = 20;     // Of each kind; the others are only counted.
constexpr size_t kLookupsMax = 200;  // Requests for the owner of one queue.

struct UnlinkedQueue {
  std::string connection{};  // Empty if it is unknown, or the queue is not exclusive.
  bool belongs_to_link = false;
  std::set<std::string> exchanges{};
};

struct Side {                                                           // One of the two clusters.
  std::map<std::pair<std::string, std::string>, UnlinkedQueue> queues;  // By vhost and name.
  std::map<std::string, std::string> bindings;  // The other bindings: descriptions and vhosts.
};

bool HasGeneratedName(const std::string& name) {
  return name.starts_with("amq.") && !name.starts_with("amq.dead-letters-");
}

// Requires: `side` has its queues.
void AddBinding(const json::value& row, Side* side) {
  const std::string source = TextOf(row, "source");
  if (source.empty() || IsMigrationExchange(source)) return;
  const auto queue = side->queues.find({TextOf(row, "vhost"), TextOf(row, "destination")});
  if (queue != side->queues.end() && TextOf(row, "destination_type") == "queue") {
    queue->second.exchanges.insert(source);
  } else {
    side->bindings.emplace(DescribeBinding(row), TextOf(row, "vhost"));
  }
}

// Not every version lists the owners of its queues. Returns null if the owner is unknown.
json::value ReadOwner(const OldCluster& old, const json::value& queue, size_t* lookups) {
  const json::value& listed = FieldOf(queue, "owner_pid_details");
  if (!listed.is_null() || !IsTrue(queue, "exclusive") || ++*lookups > kLookupsMax) return listed;
  const absl::StatusOr<json::value> one =
      old.Get(absl::StrCat("/api/queues/", base::EncodePercent(TextOf(queue, "vhost")), "/",
                           base::EncodePercent(TextOf(queue, "name"))));
  return one.ok() ? FieldOf(*one, "owner_pid_details") : listed;
}

absl::StatusOr<Side> ReadThere(const OldCluster& old) {
  WARREN_ASSIGN_OR_RETURN(const json::array queues, old.List("/api/queues"));
  WARREN_ASSIGN_OR_RETURN(const json::array bindings, old.List("/api/bindings"));
  WARREN_ASSIGN_OR_RETURN(const std::vector<OldConnection> connections, old.ReadConnections());
  Side side;
  size_t lookups = 0;
  for (const json::value& each : queues) {
    if (IsQueueOfShovel(FieldOf(each, "arguments")))
      side.queues[{TextOf(each, "vhost"), TextOf(each, "name")}].belongs_to_link = true;
    if (!IsTrue(each, "exclusive") && !HasGeneratedName(TextOf(each, "name"))) continue;
    // The lock of a handover can be so new that RabbitMQ does not report its owner.
    if (TextOf(each, "name").starts_with(absl::StrCat(kMigrationName, "-handover-"))) continue;
    const json::value owner = ReadOwner(old, each, &lookups);
    const std::string name = TextOf(owner, "name");
    // A shovel within the cluster has no port.
    side.queues[{TextOf(each, "vhost"), TextOf(each, "name")}] = {
        .connection = name,
        .belongs_to_link = !name.empty() && CountOf(owner, "peer_port").value_or(0) == 0};
  }
  for (const json::value& each : bindings) AddBinding(each, &side);
  std::map<std::string, const OldConnection*> by_name;
  for (const OldConnection& each : connections) by_name[each.name] = &each;
  for (auto& [key, queue] : side.queues) {
    const auto owner = by_name.find(queue.connection);
    if (owner == by_name.end()) continue;
    queue.connection = owner->second->description;
    // The temporary queues of the migration have no bindings.
    if (owner->second->is_ours && queue.exchanges.empty()) queue.belongs_to_link = true;
  }
  return side;
}

// RabbitMQ reports the owner of a new queue only with its next statistics, and it may be a shovel.
absl::StatusOr<Side> ReadThereWithOwners(const OldCluster& old) {
  WARREN_ASSIGN_OR_RETURN(Side side, ReadThere(old));
  const auto lacks_owner = [](const auto& each) {
    return each.second.connection.empty() && !each.second.exchanges.empty();
  };
  if (old.is_warren() || std::ranges::none_of(side.queues, lacks_owner)) return side;
  std::this_thread::sleep_for(kStatisticsAgeMax);
  return ReadThere(old);
}

absl::Status AddVhostHere(Node& node, const std::string& vhost,
                          const std::map<std::string, UnlinkedQueue>& by_owner, Side* side) {
  api::ListQueuesRequest queues;
  queues.set_vhost(vhost);
  const auto add_queue = [&](const api::Queue& row) {
    boost::system::error_code ignored;
    if (IsQueueOfShovel(json::parse(row.arguments().text(), ignored)))
      side->queues[{vhost, row.name()}].belongs_to_link = true;
    if (!row.exclusive() && !HasGeneratedName(row.name())) return;
    const auto owner = by_owner.find(row.owner_pid());
    side->queues[{vhost, row.name()}] = owner == by_owner.end() ? UnlinkedQueue() : owner->second;
  };
  WARREN_RETURN_IF_ERROR(node.Read(&api::QueueAdmin::Stub::ListQueues, queues, add_queue));
  api::ListBindingsRequest bindings;
  bindings.set_vhost(vhost);
  return node.Read(&api::RoutingAdmin::Stub::ListBindings, bindings, [&](const api::Binding& row) {
    boost::system::error_code ignored;
    AddBinding(json::object{{"vhost", vhost},
                            {"source", row.source_name()},
                            {"destination", row.destination_name()},
                            {"destination_type", row.destination_kind()},
                            {"routing_key", row.routing_key()},
                            {"arguments", json::parse(row.arguments().text(), ignored)}},
               side);
  });
}

absl::StatusOr<Side> ReadHere(Call& call) {
  std::map<std::string, UnlinkedQueue> by_owner;
  const auto add_owner = [&by_owner](const api::Connection& row) {
    by_owner[row.pid()] = {.connection = absl::StrCat(row.name(), " of user '", row.user(), "'"),
                           .belongs_to_link = row.port() == 0};
  };
  WARREN_RETURN_IF_ERROR(call.node().Read(&api::ConnectionAdmin::Stub::ListConnections,
                                          api::ListConnectionsRequest(), add_owner));
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> vhosts, call.ReadVhosts());
  Side side;
  for (const std::string& vhost : vhosts) {
    if (call.Has("vhost") && vhost != call.vhost()) continue;
    WARREN_RETURN_IF_ERROR(AddVhostHere(call.node(), vhost, by_owner, &side));
  }
  return side;
}

absl::StatusOr<Side> ReadSide(const Migration& migration, bool is_here) {
  return is_here ? ReadHere(migration.call()) : ReadThere(migration.old());
}

// Keeps the output short.
Texts Shortened(Texts texts, const char* kind, const char* detail) {
  if (texts.size() <= kNamedMax) return texts;
  const size_t others = texts.size() - kNamedMax;
  texts.resize(kNamedMax);
  texts.emplace_back(absl::StrCat(others, " more ", kind), detail);
  return texts;
}

// Describes the queues for which `selects(vhost, is_bound)` is true.
template <typename Selects>
Texts DescribeQueues(const Side& side, const char* advice, Selects selects) {
  Texts texts;
  for (const auto& [key, queue] : side.queues) {
    const bool is_bound = !queue.exchanges.empty();
    if (queue.belongs_to_link || !selects(key.first, is_bound)) continue;
    texts.emplace_back(
        Describe("queue", key.first, key.second),
        absl::StrCat(
            "is exclusive or server-named, so it has no link",
            is_bound ? absl::StrCat("; bound to '", absl::StrJoin(queue.exchanges, "', '"), "'")
                     : "",
            queue.connection.empty() ? "" : "; connection ", queue.connection, ". ", advice));
  }
  return Shortened(std::move(texts), "queues", "have no link either");
}

// Only the virtual hosts that are being migrated.
Texts DescribeMigrated(const Migration& migration, const Side& side, bool bound,
                       const char* advice) {
  return DescribeQueues(side, advice, [&](const std::string& vhost, bool is_bound) {
    return is_bound == bound && migration.scope().vhosts.contains(vhost);
  });
}

constexpr char kSubscriberAdvice[] =
    "It misses what is published in the other cluster: move its consumer and the publishers "
    "together";
constexpr char kCallerAdvice[] =
    "Replies from the other cluster do not reach it: move an RPC caller and its servers together";

absl::StatusOr<bool> AreClientsLeft(const Migration& migration) {
  if (migration.direction() == Direction::kBack) return !RequireNoClients(migration).ok();
  WARREN_ASSIGN_OR_RETURN(const auto connections, migration.old().ReadConnections());
  return !std::ranges::all_of(connections, &OldConnection::is_ours);
}

Texts DescribeNewBindings(const Migration& migration, const Side& from, const Side& to) {
  Texts texts;
  for (const auto& [binding, vhost] : to.bindings) {
    if (from.bindings.contains(binding) || !migration.scope().vhosts.contains(vhost)) continue;
    texts.emplace_back(binding,
                       "is missing in the cluster that the clients leave, so it misses what is "
                       "published there: add it there, or move the publishers");
  }
  return Shortened(std::move(texts), "bindings", "are missing there too");
}

absl::Status WarnOfBothSides(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const bool are_left, AreClientsLeft(migration));
  if (!are_left) return absl::OkStatus();
  const bool is_back = migration.direction() == Direction::kBack;
  WARREN_ASSIGN_OR_RETURN(const Side from, ReadSide(migration, is_back));
  WARREN_ASSIGN_OR_RETURN(const Side to, ReadSide(migration, !is_back));
  const auto warn = [&migration](const char* prefix, const Texts& texts) {
    for (const auto& [subject, detail] : texts)
      migration.call().output().Warn(absl::StrCat(prefix, subject, " ", detail));
  };
  for (const bool bound : {true, false}) {
    const char* const advice = bound ? kSubscriberAdvice : kCallerAdvice;
    warn("moved: ", DescribeMigrated(migration, to, bound, advice));
    warn("not moved: ", DescribeMigrated(migration, from, bound, advice));
  }
  warn("", DescribeNewBindings(migration, from, to));
  return absl::OkStatus();
}

}  // namespace

void AddDirectReplies(Findings* findings) {
  findings->Add(
      kDiffers, "direct reply-to",
      "cannot be seen, and no link carries replies: move RPC callers and their servers together");
}

absl::Status CheckSubscribers(const Migration& migration, Direction direction, Findings* findings) {
  WARREN_ASSIGN_OR_RETURN(const Side side, direction == Direction::kBack
                                               ? ReadHere(migration.call())
                                               : ReadThereWithOwners(migration.old()));
  const auto add = [&](const char* result, const char* advice, auto selects) {
    for (const auto& [subject, detail] : DescribeQueues(side, advice, selects))
      findings->Add(result, subject, detail);
  };
  const auto is_accepted = [&migration](const std::string& vhost) {
    return migration.call().Has("accept-subscribers") || migration.scope().vhosts.contains(vhost);
  };
  add(kFails,
      absl::StrCat(kSubscriberAdvice, ", and confirm that with --accept-subscribers").c_str(),
      [&](const std::string& vhost, bool is_bound) { return is_bound && !is_accepted(vhost); });
  add(kDiffers, kSubscriberAdvice,
      [&](const std::string& vhost, bool is_bound) { return is_bound && is_accepted(vhost); });
  add(kDiffers, kCallerAdvice, [](const std::string&, bool is_bound) { return !is_bound; });
  return absl::OkStatus();
}

void WarnOfSubscribers(const Migration& migration) {
  const absl::Status read = WarnOfBothSides(migration);
  if (read.ok()) return;
  migration.call().output().Warn(absl::StrCat("subscribers are unknown: ", read.message()));
}

absl::StatusOr<Texts> DescribeMovedSubscribers(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const Side side,
                          ReadSide(migration, migration.direction() == Direction::kIn));
  return DescribeMigrated(migration, side, /*bound=*/true,
                          "It has missed whatever was published in the other cluster");
}

}  // namespace warren::cli
