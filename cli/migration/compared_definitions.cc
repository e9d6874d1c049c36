#include "cli/migration/compared_definitions.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

#include "base/status_macros.h"
#include "cli/migration/json_fields.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;
// The properties of an object as texts, in a form that both brokers agree on.
using Traits = std::map<std::string, std::string>;

// RabbitMQ writes an empty table as a list.
Traits TraitsOfTable(const json::value& table) {
  Traits traits;
  if (!table.is_object()) return traits;
  for (const auto& field : table.get_object()) {
    traits[std::string(field.key().data(), field.key().size())] = json::serialize(field.value());
  }
  return traits;
}

// Returns an empty text if they are equal.
std::string DescribeChanges(const Traits& there, const Traits& here) {
  std::vector<std::string> parts;
  Traits all = there;
  all.insert(here.begin(), here.end());
  for (const auto& [name, ignored] : all) {
    const std::string old_text = there.contains(name) ? there.at(name) : "none";
    const std::string text = here.contains(name) ? here.at(name) : "none";
    if (old_text == text) continue;
    parts.push_back(absl::StrCat(name, " is ", old_text, " there, and ", text, " here"));
  }
  return absl::StrJoin(parts, "; ");
}

// Returns the name by which both clusters know the object, and its properties.
std::pair<std::string, Traits> Identify(const std::string& kind, const json::value& row) {
  Traits traits = TraitsOfTable(FieldOf(row, kind == "policy" ? "definition" : "arguments"));
  const std::string vhost = TextOf(row, "vhost");
  if (kind == "binding") {
    const std::string ends =
        absl::StrCat(TextOf(row, "source"), " -> ", TextOf(row, "destination_type"), " ",
                     TextOf(row, "destination"));
    return {absl::StrCat(Describe(kind, vhost, ends), " with the key '", TextOf(row, "routing_key"),
                         "'", traits.empty() ? "" : " and ",
                         absl::StrJoin(traits, ", ", absl::PairFormatter("="))),
            {}};
  }
  if (kind == "user") {
    return {absl::StrCat("user '", TextOf(row, "name"), "'"),
            {{"tags", absl::StrCat("[", absl::StrJoin(TagsOfUser(row), ","), "]")}}};
  }
  for (const char* const key : {"type", "durable", "auto_delete", "pattern", "apply-to", "priority",
                                "configure", "write", "read"}) {
    if (!FieldOf(row, key).is_null()) traits[key] = json::serialize(FieldOf(row, key));
  }
  if (kind == "exchange") traits["internal"] = IsTrue(row, "internal") ? "true" : "false";
  if (kind == "queue") {  // ComparePolicies() and CompareTypes() use the lists of queues.
    traits.erase("type");
    traits.erase("x-queue-type");
    traits.erase("x-default-delivery-limit");  // It stands for the default of RabbitMQ 3.
  }
  std::string name = TextOf(row, kind.ends_with("permission") ? "user" : "name");
  if (kind == "topic permission") absl::StrAppend(&name, " on ", TextOf(row, "exchange"));
  return {Describe(kind, vhost, name), std::move(traits)};
}

std::map<std::string, Traits> IndexDefinitions(const json::value& definitions) {
  constexpr std::pair<const char*, const char*> kSections[] = {
      {"queues", "queue"},
      {"exchanges", "exchange"},
      {"bindings", "binding"},
      {"policies", "policy"},
      {"permissions", "permission"},
      {"topic_permissions", "topic permission"},
      {"users", "user"}};
  // Each cluster's shovels have queues of their own. RabbitMQ exports only their bindings.
  std::set<std::pair<std::string, std::string>> queues;
  for (const json::value& row : ListOf(definitions, "queues")) {
    if (!IsQueueOfShovel(FieldOf(row, "arguments")))
      queues.emplace(TextOf(row, "vhost"), TextOf(row, "name"));
  }
  std::map<std::string, Traits> objects;
  for (const auto& [section, kind] : kSections) {
    const bool is_queue = std::string_view(kind) == "queue";
    for (const json::value& row : ListOf(definitions, section)) {
      const bool has_queue = is_queue || TextOf(row, "destination_type") == "queue";
      const std::string queue = TextOf(row, is_queue ? "name" : "destination");
      if (!has_queue || queues.contains({TextOf(row, "vhost"), queue}))
        objects.insert(Identify(kind, row));
    }
  }
  return objects;
}

// The export of RabbitMQ 3 has no type for a queue that was declared without one.
absl::Status CompareTypes(const OldCluster& old, const std::vector<api::Queue>& queues,
                          ComparedDefinitions* result) {
  WARREN_ASSIGN_OR_RETURN(const json::array listed, old.List("/api/queues?disable_stats=true"));
  std::map<std::pair<std::string, std::string>, std::string> types;
  for (const json::value& row : listed) {
    types[{TextOf(row, "vhost"), TextOf(row, "name")}] = TextOf(row, "type");
  }
  for (const api::Queue& queue : queues) {
    const auto there = types.find({queue.vhost(), queue.name()});
    if (there == types.end() || there->second == queue.type()) continue;
    result->differences.emplace_back(
        Describe("queue", queue.vhost(), queue.name()),
        DescribeChanges({{"type", there->second}}, {{"type", queue.type()}}));
  }
  return absl::OkStatus();
}

}  // namespace

std::set<std::string> TagsOfUser(const json::value& row) {
  std::set<std::string> tags = absl::StrSplit(TextOf(row, "tags"), ',', absl::SkipEmpty());
  for (const json::value& tag : ListOf(row, "tags")) tags.insert(TextOf(tag));  // Since 3.9.
  return tags;
}

bool IsQueueOfShovel(const json::value& arguments) {
  return TextOf(arguments, "x-internal-purpose") == "shovel";
}

std::string DescribeBinding(const json::value& row) { return Identify("binding", row).first; }

absl::StatusOr<json::value> ReadOwnDefinitions(Call& call) {
  std::string text;
  WARREN_RETURN_IF_ERROR(call.node().Read(
      &api::DefinitionsAdmin::Stub::ExportDefinitions, api::ExportDefinitionsRequest(),
      [&text](const api::Piece& piece) { text += piece.text(); }));
  boost::system::error_code error;
  json::parse_options options;
  options.max_depth = 64;
  json::value definitions = json::parse(text, error, {}, options);
  if (error) return absl::InternalError("the definitions of this cluster are not JSON");
  return definitions;
}

absl::StatusOr<ComparedDefinitions> ComparePolicies(const OldCluster& old,
                                                    const EffectivePolicies& here) {
  WARREN_ASSIGN_OR_RETURN(const json::array queues, old.List("/api/queues"));
  ComparedDefinitions result;
  for (const json::value& queue : queues) {
    const auto own = here.find({TextOf(queue, "vhost"), TextOf(queue, "name")});
    if (own == here.end()) continue;
    const std::string subject =
        "effective policy of " + Describe("queue", own->first.first, own->first.second);
    const json::value& reported = FieldOf(queue, "effective_policy_definition");
    if (reported.is_null()) {
      result.differences.emplace_back(subject, "is unknown: the other cluster has not reported it");
      continue;
    }
    ++result.compared;
    const Traits there = TraitsOfTable(reported);
    Traits traits = TraitsOfTable(own->second);
    // No limit is the default of RabbitMQ 3, and of all queues except for quorum queues.
    const bool is_unlimited =
        !there.contains("delivery-limit") &&
        (old.version().starts_with("3.") || TextOf(queue, "type") != "quorum");
    if (is_unlimited && FieldOf(own->second, "delivery-limit") == -1)
      traits.erase("delivery-limit");
    const std::string changes = DescribeChanges(there, traits);
    if (!changes.empty()) result.differences.emplace_back(subject, changes);
  }
  return result;
}

absl::StatusOr<ComparedDefinitions> CompareDefinitions(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  EffectivePolicies policies;
  for (const api::Queue& queue : queues) {
    boost::system::error_code ignored;
    policies[{queue.vhost(), queue.name()}] =
        json::parse(queue.effective_policy_definition().text(), ignored);
  }
  WARREN_ASSIGN_OR_RETURN(ComparedDefinitions result, ComparePolicies(migration.old(), policies));
  WARREN_RETURN_IF_ERROR(CompareTypes(migration.old(), queues, &result));
  WARREN_ASSIGN_OR_RETURN(json::value theirs, migration.old().Get("/api/definitions"));
  WARREN_ASSIGN_OR_RETURN(json::value ours, ReadOwnDefinitions(migration.call()));
  const auto there =
      IndexDefinitions(SelectDefinitions(std::move(theirs), migration.scope().vhosts));
  const auto here = IndexDefinitions(SelectDefinitions(std::move(ours), migration.scope().vhosts));
  for (const auto& [subject, traits] : there) {
    ++result.compared;
    const std::string changes =
        here.contains(subject) ? DescribeChanges(traits, here.at(subject)) : "only exists there";
    if (!changes.empty()) result.differences.emplace_back(subject, changes);
  }
  for (const auto& [subject, traits] : here) {
    if (there.contains(subject)) continue;
    ++result.compared;
    result.differences.emplace_back(subject, "only exists here");
  }
  return result;
}

}  // namespace warren::cli
