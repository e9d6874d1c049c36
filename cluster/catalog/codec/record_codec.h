// Converts records to and from the messages of proto/catalog.proto. Private to the catalog's codec.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"

#include "cluster/catalog/records/command.h"
#include "cluster/catalog/records/records.h"
#include "proto/catalog.pb.h"

namespace warren::cluster {

namespace wire = ::warren::catalog::v1;

void ToWire(const ExclusiveOwner& from, wire::Owner* to);
void ToWire(const Queue& from, wire::Queue* to);
void ToWire(const Exchange& from, wire::Exchange* to);
void ToWire(const Binding& from, wire::Binding* to);
void ToWire(const VhostLimits& from, wire::VhostLimits* to);
void ToWire(const Vhost& from, wire::Vhost* to);
void ToWire(const PasswordHash& from, wire::PasswordHash* to);
void ToWire(const UserLimits& from, wire::UserLimits* to);
void ToWire(const User& from, wire::User* to);
void ToWire(const Permission& from, wire::Permission* to);
void ToWire(const TopicPermission& from, wire::TopicPermission* to);
void ToWire(const Policy& from, wire::Policy* to);
void ToWire(const Parameter& from, wire::Parameter* to);
void ToWire(const GlobalParameter& from, wire::GlobalParameter* to);
void ToWire(const ClusterSettings& from, wire::ClusterSettings* to);
void ToWire(const StreamAddresses& from, wire::StreamAddresses* to);
void ToWire(const MemberRecord& from, wire::Member* to);
void ToWire(const Tombstone& from, wire::Tombstone* to);
void ToWire(const CopyOf& from, wire::CopyOf* to);
void ToWire(const SetAside& from, wire::SetAside* to);
void ToWire(const ReturnedLog& from, wire::ReturnedLog* to);
void ToWire(const SiteCut& from, wire::SiteCut* to);
void ToWire(const Site& from, wire::Site* to);
wire::PolicyKind ToWire(PolicyKind kind);
wire::QueueType ToWire(QueueType type);

// Reads fields and remembers the first error, so that each field can be read in one line.
class WireReader {
 public:
  amqp::Table Table(const std::string& bytes);
  QueueType Type(wire::QueueType type);
  PolicyKind Kind(wire::PolicyKind kind);
  ExclusiveOwner Owner(const wire::Owner& from);

  Queue Read(const wire::Queue& from);  // Without the calculated fields.
  Exchange Read(const wire::Exchange& from);
  Binding Read(const wire::Binding& from);
  VhostLimits Read(const wire::VhostLimits& from);
  Vhost Read(const wire::Vhost& from);
  PasswordHash Read(const wire::PasswordHash& from);
  UserLimits Read(const wire::UserLimits& from);
  User Read(const wire::User& from);
  Permission Read(const wire::Permission& from);
  TopicPermission Read(const wire::TopicPermission& from);
  Policy Read(const wire::Policy& from);
  Parameter Read(const wire::Parameter& from);
  GlobalParameter Read(const wire::GlobalParameter& from);
  ClusterSettings Read(const wire::ClusterSettings& from);
  static StreamAddresses Read(const wire::StreamAddresses& from);
  static MemberRecord Read(const wire::Member& from);
  Tombstone Read(const wire::Tombstone& from);
  static CopyOf Read(const wire::CopyOf& from);
  SetAside Read(const wire::SetAside& from);
  static ReturnedLog Read(const wire::ReturnedLog& from);
  static SiteCut Read(const wire::SiteCut& from);
  Site Read(const wire::Site& from);

  void Fail(absl::Status status);  // Keeps only the first error.
  const absl::Status& status() const { return status_; }

 private:
  absl::Status status_;
};

// Lists of names and of ids.
template <typename Repeated>
std::vector<std::string> Strings(const Repeated& from) {
  return {from.begin(), from.end()};
}
template <typename Id, typename Repeated>
std::vector<Id> Ids(const Repeated& from) {
  std::vector<Id> ids;
  for (const uint64_t id : from) ids.push_back(Id(id));
  return ids;
}

}  // namespace warren::cluster
