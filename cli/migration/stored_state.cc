#include "cli/migration/stored_state.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/crc32c.h"
#include "base/status_macros.h"
#include "cli/migration/blocking_clients.h"
#include "cli/migration/compared_definitions.h"
#include "cli/migration/json_fields.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;
using Records = std::map<std::string, json::value>;

constexpr char kRecordPrefix[] = "warren-migration of ";
constexpr char kCopiedUsersPrefix[] = "warren-migration-users of ";

std::string NameWith(const char* prefix, const std::string& name) {
  constexpr size_t kBytesMax = 200;  // Leaves room for the prefix in a name of 255 bytes.
  if (name.size() <= kBytesMax) return prefix + name;
  size_t end = kBytesMax;
  while (end > 0 && (static_cast<uint8_t>(name[end]) & 0xC0) == 0x80) --end;  // Within UTF-8.
  return absl::StrCat(prefix, name.substr(0, end), " ", base::Crc32c(name));
}

std::string RecordNameOf(const std::string& vhost) { return NameWith(kRecordPrefix, vhost); }

std::string ChecksumOf(const json::value& row, std::initializer_list<const char*> fields) {
  json::array values;
  for (const char* const field : fields) values.push_back(FieldOf(row, field));
  return absl::StrCat(absl::Hex(base::Crc32c(json::serialize(values))));
}

std::string VhostChecksum(const json::value& row) { return ChecksumOf(row, {"vhost"}); }

std::string OwnerChecksum(const json::value& row) {
  return ChecksumOf(row, {"name", "user", "exchange"});
}

std::string AccessChecksum(const json::value& row) {
  return ChecksumOf(row, {"password_hash", "configure", "write", "read"});
}

// By their names. The record of an older version is the first.
absl::StatusOr<Records> ReadRecords(Call& call) {
  Records records;
  const auto add = [&records](const api::GlobalParameter& row) {
    if (row.name() != kMigrationName && !row.name().starts_with(kRecordPrefix)) return;
    boost::system::error_code ignored;
    json::value record = json::parse(row.value().text(), ignored);
    if (record.is_object()) records[row.name()] = std::move(record);
  };
  WARREN_RETURN_IF_ERROR(call.node().Read(&api::ParameterAdmin::Stub::ListGlobalParameters,
                                          api::ListGlobalParametersRequest(), add));
  return records;
}

json::array ListOfNames(const std::set<std::string>& names) {
  json::array list;
  for (const std::string& name : names) list.push_back(ToJsonString(name));
  return list;
}

json::value PartOfRecord(const json::value& record, const std::set<std::string>& vhosts) {
  json::array links;
  for (const json::value& link : ListOf(record, "links")) {
    if (vhosts.contains(TextOf(link, "vhost"))) links.push_back(link);
  }
  json::object part = record.get_object();
  part["vhosts"] = ListOfNames(vhosts);
  part["links"] = std::move(links);
  return part;
}

absl::StatusOr<Records> ReadRecordsByVhost(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const Records records, ReadRecords(call));
  Records by_vhost;
  for (const auto& [name, record] : records) {
    for (const json::value& each : ListOf(record, "vhosts")) {
      const std::string vhost = TextOf(each);
      if (call.Has("vhost") && vhost != call.vhost()) continue;
      // Older versions let policymakers store such names. `start` only replaces the vhost's own.
      if (name != kMigrationName && name != RecordNameOf(vhost)) continue;
      json::object& part = (by_vhost[vhost] = PartOfRecord(record, {vhost})).get_object();
      part["is_old"] = name == kMigrationName;
    }
  }
  return by_vhost;
}

}  // namespace

absl::Status RequireDirection(Call& call, const std::set<std::string>& vhosts,
                              std::string_view direction) {
  WARREN_ASSIGN_OR_RETURN(const Records by_vhost, ReadRecordsByVhost(call));
  for (const std::string& vhost : vhosts) {
    const auto found = by_vhost.find(vhost);
    const bool has_ended = found == by_vhost.end();
    const std::string stored = has_ended ? "" : TextOf(found->second, "direction");
    if (!has_ended && (stored.empty() ? "in" : stored) == direction) continue;
    return absl::AbortedError(absl::StrCat(
        "another migrate command has ", has_ended ? "ended" : "redirected",
        " the migration of vhost '", vhost, "' meanwhile, so this one stops. Run migrate status"));
  }
  return absl::OkStatus();
}

absl::StatusOr<json::value> ReadState(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const Records by_vhost, ReadRecordsByVhost(call));
  json::value state;
  for (const auto& [vhost, part] : by_vhost) {
    if (state.is_null()) {
      state = part;
      continue;
    }
    if (TextOf(part, "cluster") != TextOf(state, "cluster") ||
        TextOf(part, "direction") != TextOf(state, "direction")) {
      return absl::FailedPreconditionError(
          absl::StrCat("the vhosts '", by_vhost.begin()->first, "' and '", vhost,
                       "' move between different clusters or in different directions: "
                       "name one with --vhost"));
    }
    // The password of one vhost must not go to the addresses of another.
    if (!call.Has("url") && (TextOf(part, "url") != TextOf(state, "url") ||
                             TextOf(part, "amqp") != TextOf(state, "amqp"))) {
      return absl::FailedPreconditionError(
          absl::StrCat("the vhosts '", by_vhost.begin()->first, "' and '", vhost,
                       "' were started with different users or addresses: name one with --vhost"));
    }
    json::object& all = state.get_object();
    all["vhosts"].get_array().push_back(ToJsonString(vhost));
    for (const json::value& link : ListOf(part, "links")) all["links"].get_array().push_back(link);
    for (const char* const flag : {"is_old", "is_whole", "was_uncounted"}) {
      if (IsTrue(part, flag)) all[flag] = true;
    }
  }
  return state;
}

json::array SplitState(const json::value& state) {
  json::array parameters;
  for (const json::value& vhost : ListOf(state, "vhosts")) {
    parameters.push_back(json::object{{"name", RecordNameOf(TextOf(vhost))},
                                      {"value", PartOfRecord(state, {TextOf(vhost)})}});
  }
  return parameters;
}

bool CopiedUsers::HasChanged(const json::value& row, const json::value* present) const {
  const std::string copied =
      TextOf(FieldOf(checksums, VhostChecksum(row).c_str()), OwnerChecksum(row).c_str());
  return !copied.empty() && (present == nullptr || copied != AccessChecksum(*present));
}

absl::StatusOr<CopiedUsers> ReadCopiedUsers(const Migration& migration,
                                            Migration::Direction direction) {
  Call& call = migration.call();
  const OldCluster& old = migration.old();
  CopiedUsers users;
  const auto add = [&](const api::GlobalParameter& row) {
    if (row.name() != NameWith(kCopiedUsersPrefix, old.name())) return;
    boost::system::error_code ignored;
    const json::value record = json::parse(row.value().text(), ignored);
    const bool is_earlier =
        TextOf(record, "id") != old.id() || IsTrue(record, "is_of_earlier_installation");
    if (direction == Migration::Direction::kBack && is_earlier) return;
    users.is_of_earlier_installation = is_earlier;
    for (const json::value& each : ListOf(record, "users")) users.names.insert(TextOf(each));
    for (const json::value& each : ListOf(record, "first_administrators"))
      users.first_administrators.insert(TextOf(each));
    users.checksums = FieldOf(record, "checksums");
  };
  WARREN_RETURN_IF_ERROR(call.node().Read(&api::ParameterAdmin::Stub::ListGlobalParameters,
                                          api::ListGlobalParametersRequest(), add));
  return users;
}

absl::Status AddCopiedUsers(const Migration& migration, Migration::Direction direction,
                            const json::value& definitions, const json::value& imported) {
  Call& call = migration.call();
  const OldCluster& old = migration.old();
  WARREN_ASSIGN_OR_RETURN(CopiedUsers users, ReadCopiedUsers(migration, direction));
  if (users.first_administrators.empty()) {
    WARREN_ASSIGN_OR_RETURN(const json::array all, old.List("/api/users"));
    for (const json::value& each : all) {
      if (TagsOfUser(each).contains("administrator"))
        users.first_administrators.insert(TextOf(each, "name"));
    }
  }
  for (const json::value& each : ListOf(definitions, "users"))
    users.names.insert(TextOf(each, "name"));
  for (const json::value& vhost : ListOf(definitions, "vhosts"))
    EditField(users.checksums, ChecksumOf(vhost, {"name"}).c_str()).emplace_object();
  for (const char* const section : {"users", "permissions", "topic_permissions"}) {
    const json::array& rows = ListOf(definitions, section);
    for (size_t i = 0; i < rows.size(); ++i) {
      if (rows[i] != ListOf(imported, section).at(i)) continue;
      json::value& of_vhost = EditField(users.checksums, VhostChecksum(rows[i]).c_str());
      EditField(of_vhost, OwnerChecksum(rows[i]).c_str()) = AccessChecksum(rows[i]);
    }
  }
  const json::object record{{"cluster", old.name()},
                            {"id", old.id()},
                            {"is_of_earlier_installation", users.is_of_earlier_installation},
                            {"nodes", ListOfNames(old.running_nodes())},
                            {"users", ListOfNames(users.names)},
                            {"first_administrators", ListOfNames(users.first_administrators)},
                            {"checksums", users.checksums}};
  return StoreGlobal(
      call, json::object{{"name", NameWith(kCopiedUsersPrefix, old.name())}, {"value", record}});
}

absl::Status UseRecordedName(Call& call, OldCluster* old) {
  const auto look = [old](const api::GlobalParameter& row) {
    if (!row.name().starts_with(kCopiedUsersPrefix)) return;
    boost::system::error_code ignored;
    const json::value record = json::parse(row.value().text(), ignored);
    if (old->id().empty() || old->id() != TextOf(record, "id")) return;
    for (const json::value& node : ListOf(record, "nodes")) {
      if (old->running_nodes().contains(TextOf(node))) old->SetName(TextOf(record, "cluster"));
    }
  };
  return call.node().Read(&api::ParameterAdmin::Stub::ListGlobalParameters,
                          api::ListGlobalParametersRequest(), look);
}

absl::Status StoreGlobal(Call& call, const json::value& parameter) {
  api::GlobalParameter request;
  request.set_name(TextOf(parameter, "name"));
  request.mutable_value()->set_text(json::serialize(FieldOf(parameter, "value")));
  api::Done done;
  return call.node().Ask(&api::ParameterAdmin::Stub::SetGlobalParameter, request, &done);
}

absl::Status ClearGlobal(Call& call, const std::string& name) {
  api::ClearGlobalParameterRequest request;
  request.set_name(name);
  api::Done done;
  return call.node().Ask(&api::ParameterAdmin::Stub::ClearGlobalParameter, request, &done);
}

absl::Status RemoveState(Call& call, const std::set<std::string>& vhosts) {
  WARREN_ASSIGN_OR_RETURN(const Records records, ReadRecords(call));
  for (const auto& [name, record] : records) {
    std::set<std::string> others;
    for (const json::value& vhost : ListOf(record, "vhosts")) {
      if (!vhosts.contains(TextOf(vhost))) others.insert(TextOf(vhost));
    }
    if (others.size() == ListOf(record, "vhosts").size()) continue;
    const json::value rest = json::object{{"name", name}, {"value", PartOfRecord(record, others)}};
    WARREN_RETURN_IF_ERROR(others.empty() ? ClearGlobal(call, name) : StoreGlobal(call, rest));
  }
  return absl::OkStatus();
}

}  // namespace warren::cli
