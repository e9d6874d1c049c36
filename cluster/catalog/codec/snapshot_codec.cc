#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/coding.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/codec/record_codec.h"
#include "cluster/catalog/policies.h"

namespace warren::cluster {
namespace {

constexpr uint64_t kRecordBytesMax = uint64_t{1} << 30;  // Below the limit of protobuf.

// ---- Encoding ---------------------------------------------------------------------------------

// Encodes one record after the other, so that a large catalog is not in memory twice.
class Writer {
 public:
  explicit Writer(std::string* bytes) : bytes_(bytes) { bytes_->push_back(kSnapshotVersion); }

  // Calls `fill` with an empty record and appends the result.
  template <typename Fill>
  void Add(Fill fill) {
    record_.Clear();
    fill(&record_);
    base::PutVarint64(bytes_, record_.ByteSizeLong());
    record_.AppendToString(bytes_);
    ++records_;
  }
  uint64_t records() const { return records_; }

 private:
  std::string* bytes_;
  wire::SnapshotRecord record_;
  uint64_t records_ = 0;
};

using Record = wire::SnapshotRecord;

void WriteVhost(const VhostContent& content, Writer* writer) {
  writer->Add([&](Record* to) { ToWire(*content.vhost, to->mutable_vhost()); });
  for (const auto& [key, parameter] : content.parameters) {
    writer->Add([&parameter](Record* to) { ToWire(*parameter, to->mutable_parameter()); });
  }
  for (const PolicyKind kind : {PolicyKind::kUser, PolicyKind::kOperator}) {
    for (const auto& [name, compiled] : content.Policies(kind)) {
      writer->Add([kind, &compiled](Record* to) {
        to->mutable_policy()->set_kind(ToWire(kind));
        ToWire(*compiled.policy, to->mutable_policy()->mutable_policy());
      });
    }
  }
  for (const auto& [name, exchange] : content.exchanges) {
    writer->Add([&exchange](Record* to) { ToWire(*exchange, to->mutable_exchange()); });
  }
  for (const auto& [name, queue] : content.queues) {
    writer->Add([&queue](Record* to) { ToWire(*queue, to->mutable_queue()); });
  }
  content.bindings.ForEach([&](const Shared<Binding>& binding) {
    writer->Add([&](Record* to) { ToWire(*binding, to->mutable_binding()); });
  });
  for (const auto& [user, permission] : content.permissions) {
    writer->Add([&permission](Record* to) { ToWire(*permission, to->mutable_permission()); });
  }
  for (const auto& [key, topic] : content.topics) {
    writer->Add([&topic](Record* to) { ToWire(*topic, to->mutable_topic_permission()); });
  }
}

// ---- Decoding ---------------------------------------------------------------------------------

// Adds records to a state and refuses those that would violate its invariants, because the bytes
// are not trusted.
class Loader {
 public:
  absl::Status Load(std::string_view bytes) {
    base::Reader reader(bytes);
    while (!ended_) {
      const std::optional<std::string_view> record_bytes = reader.LengthPrefixed(kRecordBytesMax);
      if (!record_bytes) return absl::DataLossError("catalog snapshot: its end is missing");
      Record record;
      if (!record.ParseFromArray(record_bytes->data(), static_cast<int>(record_bytes->size()))) {
        return Damaged("a record is invalid protobuf data");
      }
      if (absl::Status status = Take(record); !status.ok()) return status;
      if (!wire_.status().ok()) return wire_.status();
      ++records_;
    }
    if (!reader.AtEnd()) return Damaged("followed by other bytes");
    for (const auto& [name, content] : state_->vhosts()) {
      if (!content.exchanges.contains("")) return Damaged("a vhost without a default exchange");
    }
    return absl::OkStatus();
  }

  std::unique_ptr<State> TakeState() { return std::move(state_); }

 private:
  static absl::Status Damaged(const std::string& what) {
    return absl::InvalidArgumentError(absl::StrCat("catalog snapshot: ", what));
  }

  absl::Status Take(const Record& record) {
    if ((records_ == 0) != record.has_begin()) return Damaged("the header is missing");
    switch (record.kind_case()) {
      case Record::kBegin:
        state_->SetNextGroup(GroupId(record.begin().next_group()));
        state_->SetSettings(wire_.Read(record.begin().settings()));
        for (const wire::Member& member : record.begin().former_members())
          state_->AddFormerMember(Keep(WireReader::Read(member)));
        for (const uint64_t group : record.begin().lost_groups())
          state_->AddLostGroup(GroupId(group));
        for (const wire::LastHistory& last : record.begin().last_histories())
          state_->AddLastHistory(GroupId(last.group()), last.history());
        return absl::OkStatus();
      case Record::kEnd:
        ended_ = true;
        return record.end().records() == records_ ? absl::OkStatus()
                                                  : Damaged("records are missing");
      case Record::kGlobalParameter:
        state_->PutGlobalParameter(Keep(wire_.Read(record.global_parameter())));
        return absl::OkStatus();
      case Record::kUser:
        state_->PutUser(Keep(wire_.Read(record.user())));
        return absl::OkStatus();
      case Record::kVhost:
        state_->PutVhost(Keep(wire_.Read(record.vhost())));
        return absl::OkStatus();
      case Record::kMember:
        state_->PutMember(Keep(WireReader::Read(record.member())));
        return absl::OkStatus();
      case Record::kSite:
        state_->SetSite(Keep(wire_.Read(record.site())));
        return absl::OkStatus();
      case Record::kTombstone:
        return TakeTombstone(wire_.Read(record.tombstone()));
      case Record::KIND_NOT_SET:
        return absl::UnimplementedError("catalog snapshot: a record of a later version");
      default:
        return TakeWithinVhost(record);
    }
  }

  absl::Status TakeWithinVhost(const Record& record) {
    switch (record.kind_case()) {
      case Record::kParameter: {
        auto parameter = Keep(wire_.Read(record.parameter()));
        if (!Knows(parameter->vhost)) return Damaged("a parameter has no vhost");
        state_->PutParameter(parameter);
        return absl::OkStatus();
      }
      case Record::kPolicy: {
        auto policy = Keep(wire_.Read(record.policy().policy()));
        const PolicyKind kind = wire_.Kind(record.policy().kind());
        if (!Knows(policy->vhost)) return Damaged("a policy has no vhost");
        state_->PutPolicy(kind, policy);
        return absl::OkStatus();
      }
      case Record::kExchange:
        return TakeExchange(wire_.Read(record.exchange()));
      case Record::kQueue:
        return TakeQueue(wire_.Read(record.queue()));
      case Record::kBinding:
        return TakeBinding(wire_.Read(record.binding()));
      case Record::kPermission: {
        auto permission = Keep(wire_.Read(record.permission()));
        if (!Knows(permission->vhost) || !state_->FindUser(permission->user)) {
          return Damaged("a permission has no user");
        }
        state_->PutPermission(permission);
        return absl::OkStatus();
      }
      default: {
        auto topic = Keep(wire_.Read(record.topic_permission()));
        if (!Knows(topic->vhost) || !state_->FindUser(topic->user)) {
          return Damaged("a topic permission has no user");
        }
        state_->PutTopic(topic);
        return absl::OkStatus();
      }
    }
  }

  absl::Status TakeExchange(Exchange exchange) {
    if (!Knows(exchange.vhost)) return Damaged("an exchange has no vhost");
    Resolve(*state_->FindVhost(exchange.vhost), &exchange);
    state_->PutExchange(Keep(std::move(exchange)));
    return absl::OkStatus();
  }

  absl::Status TakeQueue(Queue queue) {
    if (!Knows(queue.vhost)) return Damaged("a queue has no vhost");
    if (state_->FindQueue(queue.vhost, queue.name) != nullptr ||
        state_->FindQueue(queue.group) != nullptr || !state_->IsGiven(queue.group)) {
      return Damaged("a queue's name or group is not unique");
    }
    if (queue.members.empty()) return Damaged("a queue has no members");
    Resolve(*state_->FindVhost(queue.vhost), state_->settings(), &queue);
    state_->PutQueue(Keep(std::move(queue)));
    return absl::OkStatus();
  }

  absl::Status TakeBinding(Binding binding) {
    const bool has_destination =
        binding.kind == DestinationKind::kQueue
            ? state_->FindQueue(binding.vhost, binding.destination) != nullptr
            : state_->FindExchange(binding.vhost, binding.destination) != nullptr;
    if (binding.source.empty() || !has_destination ||
        state_->FindExchange(binding.vhost, binding.source) == nullptr) {
      return Damaged("a binding has no destination");
    }
    binding.arguments = binding.arguments.Sorted();
    state_->AddBinding(Keep(std::move(binding)));
    return absl::OkStatus();
  }

  absl::Status TakeTombstone(Tombstone tombstone) {
    if (!state_->IsGiven(tombstone.group) || state_->FindQueue(tombstone.group) != nullptr) {
      return Damaged("a tombstone for a group that never existed or still exists");
    }
    state_->PutTombstone(std::move(tombstone));
    return absl::OkStatus();
  }

  bool Knows(const std::string& vhost) const { return state_->FindVhost(vhost) != nullptr; }
  template <typename T>
  static Shared<T> Keep(T record) {
    return std::make_shared<const T>(std::move(record));
  }

  std::unique_ptr<State> state_ = std::make_unique<State>();
  WireReader wire_;
  uint64_t records_ = 0;
  bool ended_ = false;
};

}  // namespace

std::string EncodeSnapshot(const State& state) {
  std::string bytes;
  Writer writer(&bytes);
  writer.Add([&](Record* to) {
    to->mutable_begin()->set_next_group(state.next_group().value());
    ToWire(state.settings(), to->mutable_begin()->mutable_settings());
    for (const Shared<MemberRecord>& member : state.former_members())
      ToWire(*member, to->mutable_begin()->add_former_members());
    for (const GroupId group : state.lost_groups())
      to->mutable_begin()->add_lost_groups(group.value());
    for (const auto& [group, history] : state.last_histories()) {
      wire::LastHistory& last = *to->mutable_begin()->add_last_histories();
      last.set_group(group.value());
      last.set_history(history);
    }
  });
  if (state.site()->version > 0) {
    writer.Add([&](Record* to) { ToWire(*state.site(), to->mutable_site()); });
  }
  for (const auto& [node, member] : state.members()) {
    writer.Add([&member](Record* to) { ToWire(*member, to->mutable_member()); });
  }
  for (const auto& [name, parameter] : state.global_parameters()) {
    writer.Add([&parameter](Record* to) { ToWire(*parameter, to->mutable_global_parameter()); });
  }
  for (const auto& [name, user] : state.users()) {
    writer.Add([&user](Record* to) { ToWire(*user, to->mutable_user()); });
  }
  for (const auto& [name, content] : state.vhosts()) WriteVhost(content, &writer);
  for (const auto& [group, tombstone] : state.groups_to_delete()) {
    writer.Add([&tombstone](Record* to) { ToWire(tombstone, to->mutable_tombstone()); });
  }
  writer.Add([&](Record* to) { to->mutable_end()->set_records(writer.records()); });
  return bytes;
}

absl::StatusOr<std::unique_ptr<State>> DecodeSnapshot(std::string_view bytes) {
  if (bytes.empty()) return absl::InvalidArgumentError("catalog snapshot: empty");
  if (bytes.front() != kSnapshotVersion) {
    return absl::UnimplementedError(absl::StrCat("catalog snapshot of version ", int{bytes.front()},
                                                 ", this program supports ",
                                                 int{kSnapshotVersion}));
  }
  Loader loader;
  if (absl::Status status = loader.Load(bytes.substr(1)); !status.ok()) return status;
  return loader.TakeState();
}

}  // namespace warren::cluster
