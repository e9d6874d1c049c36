#include "cli/migration/leftovers.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/back_policies.h"
#include "cli/migration/compared_definitions.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/kept_settings.h"
#include "cli/migration/policy_ties.h"

namespace warren::cli {
namespace {

namespace json = boost::json;

// The other arguments by which an existing queue would treat messages differently.
constexpr const char* kFixedKeys[] = {
    "dead-letter-exchange", "dead-letter-routing-key", "dead-letter-strategy", "overflow",
    "max-priority",         "single-active-consumer",  "delivery-limit"};

std::string DescribeRow(const std::string& kind, const json::value& row) {
  if (kind == "user") return absl::StrCat("user '", TextOf(row, "name"), "'");
  if (kind == "parameter") return DescribeObject(TextOf(row, "component"), row);
  if (kind == "permission")
    return Describe("permission of", TextOf(row, "vhost"), TextOf(row, "user"));
  if (kind == "topic permission") {
    return Describe(absl::StrCat(kind, " on '", TextOf(row, "exchange"), "' of"),
                    TextOf(row, "vhost"), TextOf(row, "user"));
  }
  if (kind != "binding") return DescribeObject(kind, row);
  return Describe(absl::StrCat("binding '", TextOf(row, "routing_key"), "' from '",
                               TextOf(row, "source"), "' to"),
                  TextOf(row, "vhost"), TextOf(row, "destination"));
}

const json::array& RowsOfKind(const std::string& kind, const json::value& definitions) {
  if (kind == "topic permission") return ListOf(definitions, "topic_permissions");
  return ListOf(definitions, kind == "policy" ? "policies" : (kind + "s").c_str());
}

std::map<std::string, const json::value*> IndexRows(const std::string& kind,
                                                    const json::value& definitions) {
  std::map<std::string, const json::value*> rows;
  for (const json::value& row : RowsOfKind(kind, definitions)) rows[DescribeRow(kind, row)] = &row;
  return rows;
}

// For a queue, a policy, or the parameter of an operator policy. A negative limit is none.
json::value SettingOfRow(const std::string& kind, const json::value& row, const char* key) {
  const json::value& setting =
      kind == "queue"
          ? FieldOf(FieldOf(row, "arguments"), absl::StrCat("x-", key).c_str())
          : FieldOf(FieldOf(kind == "policy" ? row : FieldOf(row, "value"), "definition"), key);
  return IsNegative(setting) ? json::value() : setting;
}

std::string TypeOfQueueRow(const json::value& queue) {
  const std::string declared = TextOf(FieldOf(queue, "arguments"), "x-queue-type");
  return declared.empty() ? TextOf(queue, "type") : declared;
}

bool DropsBy(const std::string& kind, const json::value& row, const char* key) {
  const bool refuses = std::string_view(key).starts_with("max-length") &&
                       TextOf(SettingOfRow(kind, row, "overflow")) == "reject-publish";
  return !refuses && !SettingOfRow(kind, row, key).is_null();
}

std::map<std::string, std::set<std::string>> TagsByUser(const json::array& users) {
  std::map<std::string, std::set<std::string>> all;
  for (const json::value& user : users) all[TextOf(user, "name")] = TagsOfUser(user);
  return all;
}

std::set<std::string> VhostsIn(const json::value& definitions) {
  std::set<std::string> names;
  for (const json::value& each : ListOf(definitions, "vhosts")) names.insert(TextOf(each, "name"));
  return names;
}

}  // namespace

Leftovers::Leftovers(const Migration& migration, Migration::Direction direction,
                     const json::value& source, Findings* findings)
    : migration_(migration),
      source_(source),
      findings_(*findings),
      user_(migration.old().user()),
      is_inbound_(direction == Migration::Direction::kIn),
      is_accepted_(migration.call().Has("accept-differences")),
      place_(is_inbound_ ? "this cluster" : "RabbitMQ"),
      vhosts_(VhostsIn(source)) {}

void Leftovers::Fail(const std::string& subject, const std::string& detail) {
  if (is_accepted_) return findings_.Add(kDiffers, subject, detail);
  findings_.Add(kFails, subject, absl::StrCat(detail, ", or use --accept-differences"));
}

void Leftovers::FailToChange(const std::string& subject, const std::string& difference) {
  Fail(subject, absl::StrCat(difference, " in ", place_, ": delete it in ", place_,
                             " when it is no longer needed"));
}

// After the last `finish`, only this cluster is maintained.
void Leftovers::FailToRestore(const std::string& subject, const std::string& detail) {
  if (!is_inbound_ && !migration_.is_started() && !migration_.call().Has("vhost"))
    return findings_.Add(kDiffers, subject, detail);
  Fail(subject, absl::StrCat(detail, ": make the same change in both"));
}

bool Leftovers::IsMoved(const json::value& row) const {
  const std::string vhost = TextOf(row, "vhost");  // Users have none.
  return (vhost.empty() || vhosts_.contains(vhost)) &&
         !(TextOf(row, "name") + TextOf(row, "source")).starts_with(kMigrationName);
}

absl::Status Leftovers::NameDeleted(const json::value& destination) {
  WARREN_ASSIGN_OR_RETURN(const auto copied,
                          ReadCopiedUsers(migration_, is_inbound_ ? Migration::Direction::kIn
                                                                  : Migration::Direction::kBack));
  for (const std::string kind :
       {"user", "policy", "queue", "exchange", "binding", "parameter", "topic permission"}) {
    const auto wanted = IndexRows(kind, source_);
    for (const auto& [subject, row] : IndexRows(kind, destination)) {
      if (wanted.contains(subject) || !IsMoved(*row)) continue;
      if (kind == "user" && TextOf(*row, "name") == user_) continue;
      if (kind == "user" && copied.names.contains(TextOf(*row, "name"))) continue;
      findings_.Add(kDiffers, subject, absl::StrCat("exists only in ", place_, ", and stays"));
    }
  }
  CheckPermissions(destination, copied.names);
  if (copied.names.empty()) return absl::OkStatus();
  CheckRevoked("permission", destination, copied);
  CheckRevoked("topic permission", destination, copied);
  CheckNewUsers(destination, copied);
  return CheckCopiedUsers(copied.names);
}

// Nothing tells a new user from one that was created in both clusters, and deleted in one.
void Leftovers::CheckNewUsers(const json::value& destination, const CopiedUsers& copied) {
  std::set<std::string> expected = copied.names;
  expected.insert(user_);
  for (const json::value& user : ListOf(destination, "users"))
    expected.insert(TextOf(user, "name"));
  for (const auto& [name, tags] : TagsByUser(ListOf(source_, "users"))) {
    if (expected.contains(name)) continue;
    const std::string subject = absl::StrCat("user '", name, "'");
    if (is_inbound_ && tags.contains("administrator") &&
        !copied.first_administrators.contains(name)) {
      Fail(subject, "would become a new administrator of this cluster: add it here first");
    } else {
      findings_.Add(kDiffers, subject, absl::StrCat("is new in ", place_));
    }
  }
}

// Users belong to the whole cluster, so a step for one vhost compares all of them.
absl::Status Leftovers::CheckCopiedUsers(const std::set<std::string>& copied) {
  WARREN_ASSIGN_OR_RETURN(const json::array theirs, migration_.old().List("/api/users"));
  WARREN_ASSIGN_OR_RETURN(const json::value ours, ReadOwnDefinitions(migration_.call()));
  const auto at_source = TagsByUser(is_inbound_ ? theirs : ListOf(ours, "users"));
  const auto existing = TagsByUser(is_inbound_ ? ListOf(ours, "users") : theirs);
  const auto imported = TagsByUser(ListOf(source_, "users"));
  for (const std::string& name : copied) {
    if (name == user_) continue;
    const std::string subject = absl::StrCat("user '", name, "'");
    if (existing.contains(name) && !at_source.contains(name))
      Fail(subject,
           absl::StrCat("was deleted, but can still log in to ", place_, ": delete it in both"));
    if (!at_source.contains(name)) continue;
    const bool returns = !existing.contains(name);
    if (!imported.contains(name)) {
      if (!returns && existing.at(name) != at_source.at(name))
        findings_.Add(kDiffers, subject, absl::StrCat("keeps other tags in ", place_));
      continue;
    }
    if (!returns && std::ranges::includes(existing.at(name), imported.at(name))) continue;
    const std::string detail = returns
                                   ? absl::StrCat("was deleted in ", place_, ", and would return")
                                   : absl::StrCat("would get more tags in ", place_);
    FailToRestore(subject, detail);
  }
  return absl::OkStatus();
}

void Leftovers::CheckRevoked(const std::string& kind, const json::value& destination,
                             const CopiedUsers& copied) {
  const auto existing = IndexRows(kind, destination);
  const std::set<std::string> vhosts = VhostsIn(destination);
  for (const auto& [subject, row] : IndexRows(kind, source_)) {
    if (!vhosts.contains(TextOf(*row, "vhost"))) continue;
    const json::value* const present = existing.contains(subject) ? existing.at(subject) : nullptr;
    if (present != nullptr && *present == *row) continue;
    if (TextOf(*row, "user") != user_ && copied.HasChanged(*row, present)) {
      FailToRestore(subject,
                    absl::StrCat("was changed or cleared in ", place_, ", and would return"));
    } else {
      findings_.Add(kDiffers, subject,
                    absl::StrCat("is missing or different in ", place_, ", and is copied"));
    }
  }
}

// The import would give a user its present password, and leave it a revoked permission.
void Leftovers::CheckPermissions(const json::value& destination,
                                 std::set<std::string> shared_users) {
  const auto wanted = IndexRows("permission", source_);
  const auto existing = IndexRows("permission", destination);
  for (const json::value& user : ListOf(source_, "users"))
    shared_users.insert(TextOf(user, "name"));
  for (const auto& [subject, row] : existing) {
    if (wanted.contains(subject) || !IsMoved(*row) || TextOf(*row, "user") == user_) continue;
    if (!shared_users.contains(TextOf(*row, "user"))) {
      findings_.Add(kDiffers, subject, absl::StrCat("exists only in ", place_, ", and stays"));
      continue;
    }
    Fail(subject, absl::StrCat("exists only in ", place_, ": clear it, or set it in both"));
  }
}

void Leftovers::CompareFlags(const std::string& subject, const json::value& wanted,
                             const json::value& existing) {
  for (const char* const flag : {"durable", "auto_delete", "internal"}) {
    if (IsTrue(wanted, flag) != IsTrue(existing, flag))
      FailToChange(subject, absl::StrCat("differs in ", flag));
  }
}

void Leftovers::CompareExchanges(const json::value& destination) {
  const auto all = IndexRows("exchange", source_);
  for (const auto& [subject, existing] : IndexRows("exchange", destination)) {
    if (!all.contains(subject)) continue;
    const json::value& wanted = *all.at(subject);
    if (TextOf(wanted, "type") != TextOf(*existing, "type")) {
      FailToChange(subject, absl::StrCat("has the type ", TextOf(*existing, "type")));
    } else if (ArgumentsOfRow(wanted) != ArgumentsOfRow(*existing)) {
      FailToChange(subject, "has other arguments");
    }
    CompareFlags(subject, wanted, *existing);
  }
}

void Leftovers::CompareQueues(const json::array& existing) {
  const auto all = IndexRows("queue", source_);
  for (const json::value& queue : existing) {
    const std::string subject = DescribeObject("queue", queue);
    if (!all.contains(subject)) continue;
    const json::value& wanted = *all.at(subject);
    if (TypeOfQueueRow(wanted) != TextOf(queue, "type")) {
      FailToChange(subject, absl::StrCat("has the type ", TextOf(queue, "type")));
      continue;
    }
    const auto compare = [&](const char* key) {
      if (SettingOfRow("queue", wanted, key) != SettingOfRow("queue", queue, key))
        FailToChange(subject, absl::StrCat("has another x-", key));
    };
    std::ranges::for_each(kDroppingKeys, compare);
    std::ranges::for_each(kFixedKeys, compare);
    CompareFlags(subject, wanted, queue);
  }
}

void Leftovers::CheckPolicies(const json::value& destination) {
  for (const std::string kind : {"policy", "parameter"}) {
    const auto wanted = IndexRows(kind, source_);
    for (const auto& [subject, row] : IndexRows(kind, destination)) {
      if (wanted.contains(subject) || !IsMoved(*row)) continue;
      for (const char* const key : kDroppingKeys) {
        if (!DropsBy(kind, *row, key)) continue;
        Fail(subject, absl::StrCat("exists only in ", place_, ", and its ", key,
                                   " can drop moved messages: clear it, or set it in both"));
      }
    }
  }
}

void Leftovers::CheckTies() {
  const PolicyTies ties(source_);
  for (const json::value& queue : ListOf(source_, "queues")) {
    const std::string names =
        ties.Find(TextOf(queue, "vhost"), TextOf(queue, "name"), TypeOfQueueRow(queue));
    if (names.empty()) continue;
    Fail(DescribeObject("queue", queue),
         absl::StrCat("matches the policies ", names, ", whose limits differ, and ", place_,
                      " may choose either: give them different priorities"));
  }
}

absl::Status CheckLeftoversHere(const Migration& migration, const json::value& definitions,
                                Findings* findings) {
  WARREN_ASSIGN_OR_RETURN(json::value own, ReadOwnDefinitions(migration.call()));
  if (migration.call().Has("vhost")) own = SelectDefinitions(std::move(own), VhostsIn(definitions));
  WARREN_ASSIGN_OR_RETURN(const auto defaults, ReadDefaultPolicies(migration.call().node()));
  FilterList(own, "parameters", [&defaults](const json::value& row) {  // `start` clears them.
    return TextOf(row, "component") != "operator_policy" || !defaults.contains(TextOf(row, "name"));
  });
  Leftovers leftovers(migration, Migration::Direction::kIn, definitions, findings);
  WARREN_RETURN_IF_ERROR(leftovers.NameDeleted(own));
  leftovers.CheckPolicies(own);
  leftovers.CompareExchanges(own);
  leftovers.CompareQueues(ListOf(own, "queues"));
  return absl::OkStatus();
}

absl::StatusOr<json::value> KeepChangedPasswords(const Migration& migration,
                                                 Migration::Direction direction,
                                                 json::value definitions) {
  const bool is_inbound = direction == Migration::Direction::kIn;
  Call& call = migration.call();
  WARREN_ASSIGN_OR_RETURN(const CopiedUsers copied, ReadCopiedUsers(migration, direction));
  if (copied.names.empty()) return definitions;
  WARREN_ASSIGN_OR_RETURN(
      const json::value destination,
      is_inbound ? ReadOwnDefinitions(call) : migration.old().Get("/api/definitions"));
  const auto existing = IndexRows("user", destination);
  for (json::value& user : EditList(definitions, "users")) {
    const auto found = existing.find(DescribeRow("user", user));
    if (found == existing.end()) continue;
    const auto& [subject, present] = *found;
    if (FieldOf(user, "password_hash") == FieldOf(*present, "password_hash")) continue;
    const bool stays = copied.HasChanged(user, present);
    call.output().Warn(absl::StrCat(
        subject, stays ? " keeps its changed password in " : " gets another password in ",
        is_inbound ? "this cluster" : "RabbitMQ",
        stays && copied.HasChanged(user, &user)
            ? ". It was changed in both clusters, and may differ"
            : ""));
    if (!stays) continue;
    for (const char* const field : {"password_hash", "hashing_algorithm"})
      EditField(user, field) = FieldOf(*present, field);
  }
  return definitions;
}

}  // namespace warren::cli
