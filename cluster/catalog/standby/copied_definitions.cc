#include "cluster/catalog/standby/copied_definitions.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/queue_type_change.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/catalog/unfinished_restore.h"
#include "replication/transport/hello.h"

namespace warren::cluster {
namespace {

using Steps = std::vector<Step>;

constexpr char kDeclarerPrefix[] = "standby ";  // See DeclarerIn().

// Every vhost has its own, and they cannot be deleted.
bool IsSystemExchange(const Exchange& exchange) {
  return exchange.name.empty() || exchange.name.starts_with("amq.");
}

bool IsInSetAsideVhost(const Step& step) {
  return std::visit(
      []<typename T>(const T& each) {
        if constexpr (std::is_same_v<T, PutVhost> || std::is_same_v<T, DeleteVhost>)
          return each.name == kSetAsideVhost;
        if constexpr (requires { each.vhost; }) return each.vhost == kSetAsideVhost;
        if constexpr (requires { each.parameter.vhost; })
          return each.parameter.vhost == kSetAsideVhost;
        if constexpr (requires { each.permission; }) return each.permission.vhost == kSetAsideVhost;
        if constexpr (requires { each.policy; }) return each.policy.vhost == kSetAsideVhost;
        if constexpr (requires { each.binding; }) return each.binding.vhost == kSetAsideVhost;
        return false;
      },
      step);
}

// The "user" who declares the queues that are not copied. Older queues with their names may have
// messages of this cluster's own.
std::string DeclarerIn(const Site& site) {
  return absl::StrCat(kDeclarerPrefix, absl::Hex(site.origin));
}

// A queue stays the same one when its type changes.
bool IsDeclaredAlike(const Queue& a, const Queue& b) {
  if (a.auto_delete != b.auto_delete || a.is_durable() != b.is_durable()) return false;
  if (a.arguments == b.arguments) return true;
  if (a.auto_delete || a.traits().is_stream || b.traits().is_stream) return false;
  return amqp::PackedTable(ArgumentsAsType(a.arguments.Unpack(), QueueType::kClassic)) ==
         amqp::PackedTable(ArgumentsAsType(b.arguments.Unpack(), QueueType::kClassic));
}

// The source repeats the declaration of a queue whose type has changed, because older readers know
// no other step.
Steps WithChangesOfType(Steps steps) {
  Steps all;
  for (Step& step : steps) {
    const auto* const declare = std::get_if<DeclareQueue>(&all.emplace_back(std::move(step)));
    if (declare == nullptr || !FindFirstDeclaration(declare->arguments)) continue;
    if (const std::optional<QueueType> type = ChangeableTypeIn(declare->arguments))
      all.emplace_back(ChangeQueueType{declare->vhost, declare->name, *type});
  }
  return all;
}

// ---- The steps that create and delete each kind of record

void AddPut(const Vhost& vhost, Steps* to) {
  to->emplace_back(PutVhost{vhost.name, vhost.description, vhost.tags, vhost.default_queue_type,
                            vhost.tracing, vhost.protected_from_deletion});
  to->emplace_back(SetVhostLimits{vhost.name, vhost.limits});
}
void AddDelete(const Vhost& vhost, Steps* to) {
  to->emplace_back(PutVhost{vhost.name, {}, {}, {}, {}, /*protected_from_deletion=*/false});
  to->emplace_back(DeleteVhost{vhost.name});
}
void AddPut(const User& user, Steps* to) {
  to->emplace_back(PutUser{user.name, user.password, user.tags, user.limits});
}
void AddPut(const Exchange& exchange, Steps* to) {
  if (exchange.name.empty()) return;
  to->emplace_back(DeclareExchange{exchange.vhost, exchange.name, exchange.type, exchange.durable,
                                   exchange.auto_delete, exchange.internal,
                                   exchange.arguments.Unpack(), exchange.user, IfExists::kKeep});
}
void AddDelete(const Exchange& exchange, Steps* to) {
  if (!IsSystemExchange(exchange)) to->emplace_back(DeleteExchange{exchange.vhost, exchange.name});
}

// Only in a CopiedDefinitions. A reader of an older version would adopt the parameter cluster_name.
constexpr char kSourceNameParameter[] = "internal_source_name";
constexpr char kSourceIdParameter[] = "internal_source_id";

// Names the kept user of a standby while its source lacks that user, or has another record. When
// the roles change, this record must not undo a deletion or a new password at the other site.
constexpr char kOwnUserParameter[] = "internal_own_user";

// Includes the salt, so that a new password at the active site makes it an ordinary user.
std::string MarkOf(const std::string& user, const PasswordHash& password) {
  return absl::StrCat("\"", absl::BytesToHexString(user + password.bytes.substr(0, 4)), "\"");
}
std::string MarkOf(const User& user) { return MarkOf(user.name, user.password); }

// Returns `own` without the tags that `other` lacks, and with the limits that `other` has set.
User NarrowedTo(const User& other, User own) {
  std::erase_if(own.tags,
                [&other](const auto& tag) { return std::ranges::count(other.tags, tag) == 0; });
  if (other.limits != UserLimits()) own.limits = other.limits;
  return own;
}

std::string OwnUserMarkIn(const State& state) {
  const auto found = state.global_parameters().find(kOwnUserParameter);
  return found == state.global_parameters().end() ? "" : found->second->value_json;
}

// A promoted standby must continue to refuse the messages for which a restore has no queues yet.
// The name of broker::kRestoreSaltParameter matches too, so it is copied; its value is no record.
bool IsRestoreRecord(const std::string& name) {
  return name.starts_with(kRestoreParameterPrefix) && !name.starts_with(kCatchUpParameterPrefix);
}

// Returns whether a standby has this global parameter as its source has it.
bool IsCopied(const std::string& name) {
  return !IsLocalParameter(name) || name == kStaticShovelsPausedParameter ||
         name.starts_with(kLinkPositionParameterPrefix) || IsRestoreRecord(name);
}

// Returns nothing for a global parameter that is not sent.
std::optional<std::string> CopiedName(const std::string& name) {
  if (name == "cluster_name") return kSourceNameParameter;
  if (name == "internal_cluster_id") return kSourceIdParameter;
  if (name == kFederationNameParameter || name == kFormerNamesParameter ||
      name == kLinkIdParameter || name == kOwnUserParameter)
    return name;
  if (!IsCopied(name)) return std::nullopt;
  return name;
}

class StepWriter {
 public:
  StepWriter(CopiedQueues which, absl::FunctionRef<bool(const Binding&)> is_durable, Steps* steps)
      : which_(which), is_durable_(is_durable), steps_(*steps) {}

  void operator()(const QueuePut& put) const {
    if (!put.queue->is_on_disk()) return;
    DeclareQueue command = DeclarationOf(*put.queue);
    command.members = {NodeId(1)};
    if (IsCopied(*put.queue, which_))
      command.copy_of = {.source = put.queue->group,
                         .origin = put.queue->copy_of ? kOriginOfCopiedCopy : 0};
    steps_.emplace_back(std::move(command));
  }
  void operator()(const QueueGone& gone) const {
    if (!gone.queue->is_on_disk()) return;
    steps_.emplace_back(DeleteQueue{gone.queue->vhost, gone.queue->name, GroupId()});
  }
  void operator()(const BindingAdded& added) const {
    if (IsSent(*added.binding)) steps_.emplace_back(AddBinding{*added.binding});
  }
  void operator()(const BindingRemoved& removed) const {
    if (IsSent(*removed.binding)) steps_.emplace_back(RemoveBinding{*removed.binding});
  }
  void operator()(const PermissionsChanged& changed) const {
    steps_.emplace_back(ClearPermission{changed.user, changed.vhost});
    steps_.emplace_back(ClearTopicPermission{changed.user, changed.vhost, std::nullopt});
    if (changed.permission != nullptr) steps_.emplace_back(PutPermission{*changed.permission});
    for (const auto& topic : changed.topics) steps_.emplace_back(PutTopicPermission{*topic});
  }
  void operator()(const ExchangePut& put) const { AddPut(*put.exchange, &steps_); }
  void operator()(const ExchangeGone& gone) const { AddDelete(*gone.exchange, &steps_); }
  void operator()(const VhostPut& put) const { AddPut(*put.vhost, &steps_); }
  void operator()(const VhostGone& gone) const { AddDelete(*gone.vhost, &steps_); }
  void operator()(const UserPut& put) const { AddPut(*put.user, &steps_); }
  void operator()(const UserGone& gone) const { steps_.emplace_back(DeleteUser{gone.user->name}); }
  void operator()(const PolicyPut& put) const {
    steps_.emplace_back(PutPolicy{put.kind, *put.policy});
  }
  void operator()(const PolicyGone& gone) const {
    steps_.emplace_back(DeletePolicy{gone.kind, gone.policy->vhost, gone.policy->name});
  }
  void operator()(const ParameterPut& put) const {
    steps_.emplace_back(PutParameter{*put.parameter});
  }
  void operator()(const ParameterGone& gone) const {
    const Parameter& parameter = *gone.parameter;
    steps_.emplace_back(DeleteParameter{parameter.vhost, parameter.component, parameter.name});
  }
  void operator()(const GlobalParameterPut& put) const {
    if (const auto name = CopiedName(put.parameter->name))
      steps_.emplace_back(PutGlobalParameter{{*name, put.parameter->value_json}});
  }
  void operator()(const GlobalParameterGone& gone) const {
    if (const auto name = CopiedName(gone.parameter->name))
      steps_.emplace_back(DeleteGlobalParameter{*name});
  }
  template <typename Local>
  void operator()(const Local&) const {}

 private:
  bool IsSent(const Binding& binding) const {
    return binding.kind == DestinationKind::kExchange || is_durable_(binding);
  }

  const CopiedQueues which_;
  const absl::FunctionRef<bool(const Binding&)> is_durable_;
  Steps& steps_;
};

// ---- Comparing

template <typename Record>
const Record& RecordIn(const Shared<Record>& record) {
  return *record;
}
const Policy& RecordIn(const CompiledPolicy& compiled) { return *compiled.policy; }

// Calls visit(record) for each record of `one` that `other` lacks, or has with other values.
template <typename Map, typename Visit>
void ForEachDifferent(const Map& one, const Map& other, Visit visit) {
  for (const auto& [key, value] : one) {
    const auto found = other.find(key);
    if (found == other.end() || RecordIn(found->second) != RecordIn(value)) visit(RecordIn(value));
  }
}
template <typename Map, typename Visit>
void ForEachMissing(const Map& one, const Map& other, Visit visit) {
  for (const auto& [key, value] : one) {
    if (!other.contains(key)) visit(RecordIn(value));
  }
}

class Differences {
 public:
  Differences(const State& wanted, const State& own, absl::FunctionRef<bool(GroupId)> is_needed)
      : wanted_(wanted), own_(own), site_(*own.site()), is_needed_(is_needed) {}

  Steps Deletions() {
    const VhostContent nothing;
    for (const auto& [name, own] : own_.vhosts()) {
      const VhostContent* const wanted = wanted_.FindVhost(name);
      const bool keeps_a_copy = DeleteQueues(own, wanted == nullptr ? nothing : *wanted);
      if (wanted != nullptr) {
        DeleteRouting(own, *wanted);
        DeleteSettings(own, *wanted);
      } else if (!keeps_a_copy) {
        AddDelete(*own.vhost, &steps_);
      }
    }
    ForEachMissing(own_.users(), wanted_.users(), [this](const User& user) {
      if (user.name != site_.kept_user) steps_.emplace_back(DeleteUser{user.name});
    });
    ForEachMissing(own_.global_parameters(), wanted_.global_parameters(), [this](const auto& each) {
      if (IsCopied(each.name) || each.name.starts_with(kCatchUpParameterPrefix))
        steps_.emplace_back(DeleteGlobalParameter{each.name});
    });
    return std::move(steps_);
  }

  Steps Additions() {
    ForEachDifferent(wanted_.users(), own_.users(), [this](const User& user) {
      const auto* const own = own_.FindUser(user.name);
      if (own != nullptr && user.name == site_.kept_user) return;
      if (!IsOwnUserOfSource(user)) return AddPut(user, &steps_);
      if (own != nullptr && NarrowedTo(user, **own) != **own)
        AddPut(NarrowedTo(user, **own), &steps_);
    });
    MarkKeptUser();
    ForEachDifferent(wanted_.global_parameters(), own_.global_parameters(),
                     [this](const auto& each) {
                       if (site_.role == SiteRole::kAlone && IsRestoreRecord(each.name)) return;
                       if (IsCopied(each.name) || each.name == kFormerNamesParameter)
                         steps_.emplace_back(PutGlobalParameter{each});
                     });
    Inherit(kFederationNameParameter, kSourceNameParameter);
    Inherit(kLinkIdParameter, kSourceIdParameter);
    const VhostContent nothing;
    for (const auto& [name, wanted] : wanted_.vhosts()) {
      const VhostContent* const own = own_.FindVhost(name);
      if (own == nullptr || *own->vhost != *wanted.vhost) AddPut(*wanted.vhost, &steps_);
      PutContent(wanted, own == nullptr ? nothing : *own);
    }
    return std::move(steps_);
  }

 private:
  // A restore, which has no role, adds all users.
  bool IsOwnUserOfSource(const User& user) const {
    return site_.role != SiteRole::kAlone && MarkOf(user) == OwnUserMarkIn(wanted_);
  }

  bool IsLeftOut(const std::string& user) const {
    const auto* const wanted = wanted_.FindUser(user);
    return own_.FindUser(user) == nullptr && wanted != nullptr && IsOwnUserOfSource(**wanted);
  }

  void MarkKeptUser() {
    const auto* const own = own_.FindUser(site_.kept_user);
    const auto* const wanted = wanted_.FindUser(site_.kept_user);
    const bool differs = own != nullptr && (wanted == nullptr || **wanted != **own);
    const std::string mark = differs ? MarkOf(**own) : "";
    if (mark == OwnUserMarkIn(own_)) return;
    steps_.push_back(differs ? Step(PutGlobalParameter{{kOwnUserParameter, mark}})
                             : Step(DeleteGlobalParameter{kOwnUserParameter}));
  }

  // Sets `parameter` to what the source has inherited, or else to its own value.
  void Inherit(const char* parameter, const char* own_of_source) {
    const auto& wanted = wanted_.global_parameters();
    auto value = wanted.find(parameter);
    if (value == wanted.end()) value = wanted.find(own_of_source);
    const auto own = own_.global_parameters().find(parameter);
    const std::string stored = own == own_.global_parameters().end() ? "" : own->second->value_json;
    if (value == wanted.end()) {  // The source is older. An operator may have set the parameter.
      if (stored.starts_with(kSplitIdPrefix)) steps_.emplace_back(DeleteGlobalParameter{parameter});
    } else if (stored != value->second->value_json) {
      steps_.emplace_back(PutGlobalParameter{{parameter, value->second->value_json}});
    }
  }

  std::optional<CopyOf> InStandby(const Queue& wanted) const {
    if (!wanted.copy_of) return std::nullopt;
    return CopyOf{.source = wanted.copy_of->source, .origin = site_.origin};
  }

  // Returns whether a copy stays although its source was deleted.
  bool DeleteQueues(const VhostContent& own, const VhostContent& wanted) {
    bool keeps_one = false;
    for (const auto& [name, queue] : own.queues) {
      const auto found = wanted.queues.find(name);
      if (queue->set_aside) {
        keeps_one = true;
        continue;
      }
      if (found != wanted.queues.end()) {
        const Queue& other = *found->second;
        if (!IsOwnQueue(*queue, site_) && queue->copy_of == InStandby(other) &&
            IsDeclaredAlike(*queue, other))
          continue;
      } else if (queue->copy_of && queue->copy_of->origin == site_.origin &&
                 is_needed_(queue->copy_of->source)) {
        keeps_one = true;
        continue;
      }
      steps_.emplace_back(DeleteQueue{queue->vhost, name, queue->group});
    }
    return keeps_one;
  }

  void DeleteRouting(const VhostContent& own, const VhostContent& wanted) {
    own.bindings.ForEach([&](const Shared<Binding>& binding) {
      if (wanted.bindings.Find(*binding) == nullptr) steps_.emplace_back(RemoveBinding{*binding});
    });
    const auto declared = [](const Exchange& each) {
      return std::tie(each.type, each.durable, each.auto_delete, each.internal, each.arguments);
    };
    for (const auto& [name, exchange] : own.exchanges) {
      const auto found = wanted.exchanges.find(name);
      if (found == wanted.exchanges.end() || declared(*found->second) != declared(*exchange))
        AddDelete(*exchange, &steps_);
    }
  }

  void DeleteSettings(const VhostContent& own, const VhostContent& wanted) {
    const auto is_copied = [this](const std::string& user) {
      return wanted_.FindUser(user) != nullptr;
    };
    ForEachMissing(own.permissions, wanted.permissions, [&](const Permission& each) {
      if (is_copied(each.user)) steps_.emplace_back(ClearPermission{each.user, each.vhost});
    });
    ForEachMissing(own.topics, wanted.topics, [&](const TopicPermission& each) {
      if (is_copied(each.user))
        steps_.emplace_back(ClearTopicPermission{each.user, each.vhost, each.exchange});
    });
    ForEachMissing(own.parameters, wanted.parameters, [this](const Parameter& each) {
      steps_.emplace_back(DeleteParameter{each.vhost, each.component, each.name});
    });
    for (const PolicyKind kind : {PolicyKind::kUser, PolicyKind::kOperator}) {
      ForEachMissing(own.Policies(kind), wanted.Policies(kind), [&](const Policy& each) {
        steps_.emplace_back(DeletePolicy{kind, each.vhost, each.name});
      });
    }
  }

  void PutContent(const VhostContent& wanted, const VhostContent& own) {
    ForEachDifferent(wanted.permissions, own.permissions, [this](const auto& each) {
      if (!IsLeftOut(each.user)) steps_.emplace_back(PutPermission{each});
    });
    ForEachDifferent(wanted.topics, own.topics, [this](const auto& each) {
      if (!IsLeftOut(each.user)) steps_.emplace_back(PutTopicPermission{each});
    });
    ForEachDifferent(wanted.parameters, own.parameters,
                     [this](const auto& each) { steps_.emplace_back(PutParameter{each}); });
    for (const PolicyKind kind : {PolicyKind::kUser, PolicyKind::kOperator}) {
      ForEachDifferent(wanted.Policies(kind), own.Policies(kind), [&](const Policy& each) {
        steps_.emplace_back(PutPolicy{kind, each});
      });
    }
    ForEachMissing(wanted.exchanges, own.exchanges,
                   [this](const Exchange& each) { AddPut(each, &steps_); });
    ForEachMissing(wanted.queues, own.queues, [this](const Queue& each) {
      DeclareQueue command = DeclarationOf(each);
      command.copy_of = InStandby(each);
      if (!command.copy_of) command.user = DeclarerIn(site_);
      steps_.emplace_back(std::move(command));
    });
    for (const auto& [name, queue] : wanted.queues) {
      const auto found = own.queues.find(name);
      if (found == own.queues.end() || !HasChangedType(*queue)) continue;
      if (found->second->type != queue->type || !HasChangedType(*found->second))
        steps_.emplace_back(ChangeQueueType{queue->vhost, name, queue->type});
    }
    wanted.bindings.ForEach([&](const Shared<Binding>& binding) {
      if (own.bindings.Find(*binding) == nullptr) steps_.emplace_back(AddBinding{*binding});
    });
  }

  const State& wanted_;
  const State& own_;
  const Site& site_;
  const absl::FunctionRef<bool(GroupId)> is_needed_;
  Steps steps_;
};

// As a standby, the catalog leaves it to the source to delete exchanges that are no longer used.
std::unique_ptr<State> EmptyState() {
  auto state = std::make_unique<State>();
  state->SetSettings({.protocol = replication::kProtocolMax});
  state->SetSite(std::make_shared<const Site>(Site{.role = SiteRole::kStandby}));
  return state;
}

}  // namespace

bool IsCopied(const Queue& queue, CopiedQueues which) {
  return queue.is_on_disk() && queue.copy_of.has_value() == (which == CopiedQueues::kCopies) &&
         queue.vhost != kSetAsideVhost &&
         (which != CopiedQueues::kForStandby || queue.standby_mode != StandbyMode::kExcluded);
}

void AppendSteps(const Change& change, CopiedQueues which,
                 absl::FunctionRef<bool(const Binding&)> is_durable, std::vector<Step>* steps) {
  const auto earlier = std::ssize(*steps);
  std::visit(StepWriter(which, is_durable, steps), change);
  steps->erase(std::remove_if(steps->begin() + earlier, steps->end(), IsInSetAsideVhost),
               steps->end());
}

CopiedDefinitions::CopiedDefinitions() : catalog_(EmptyState()) {}

absl::Status CopiedDefinitions::Apply(const base::Bytes& steps) {
  WARREN_ASSIGN_OR_RETURN(Command command, DecodeCommand(steps.view()), "the definitions");
  auto* const batch = std::get_if<Batch>(&command);
  if (batch == nullptr) return absl::DataLossError("the definitions are not a batch");
  batch->steps = WithChangesOfType(std::move(batch->steps));
  batch->steps.insert(batch->steps.begin(), RecordCut());
  std::vector<Change> changes;
  const Outcome outcome = catalog_.Apply(command, &changes);
  if (outcome.error) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this version of Warren refuses a definition of the source: ", outcome.error->text));
  }
  ForgetGroups deleted;
  for (const auto& [group, tombstone] : state().groups_to_delete()) deleted.groups.push_back(group);
  catalog_.Apply(deleted, &changes);
  return absl::OkStatus();
}

DeclareQueue DeclarationOf(const Queue& queue) {
  DeclareQueue command;
  command.vhost = queue.vhost;
  command.name = queue.name;
  command.durable = queue.durable;
  command.auto_delete = queue.auto_delete;
  command.arguments = queue.arguments.Unpack();
  command.user = queue.user;
  command.if_exists = IfExists::kKeep;
  return command;
}

bool IsOwnQueue(const Queue& queue, const Site& site) {
  return !queue.copy_of && queue.user != DeclarerIn(site);
}

bool WasDeclaredEmpty(const Queue& queue) {
  return !queue.copy_of && queue.user.starts_with(kDeclarerPrefix);
}

bool HasUnfinishedRestore(const State& copied) {
  const auto& all = copied.global_parameters();
  return std::any_of(all.begin(), all.end(), [](const auto& each) {
    return IsRestoreRecord(each.first) && ReadUnfinishedRestore(*each.second);
  });
}

bool IsWanted(const Queue& copy, const State& wanted) {
  const Shared<Queue>* const found = wanted.FindQueue(copy.vhost, copy.name);
  return found != nullptr && (*found)->copy_of && copy.copy_of &&
         (*found)->copy_of->source == copy.copy_of->source && IsDeclaredAlike(copy, **found);
}

std::vector<Step> StepsTowards(const State& wanted, const State& own,
                               absl::FunctionRef<bool(GroupId source)> is_needed) {
  Steps steps = Differences(wanted, own, is_needed).Deletions();
  return steps.empty() ? Differences(wanted, own, is_needed).Additions() : steps;
}

Command WithOwnUserMark(Command command, const Site& site, const User* kept) {
  const bool is_standby = site.role == SiteRole::kStandby || site.role == SiteRole::kTakingOver;
  if (!is_standby && site.role != SiteRole::kActive) return command;
  std::optional<PasswordHash> password;  // Set if the record changes.
  const auto note = [&](const auto& step) {
    const auto* const put = std::get_if<PutUser>(&step);
    if (put == nullptr || put->name != site.kept_user) return;
    if (put->password && (kept == nullptr || kept->password != *put->password))
      password = put->password;
    if (is_standby && !password && kept != nullptr && put->tags && *put->tags != kept->tags)
      password = kept->password;
  };
  auto* const batch = std::get_if<Batch>(&command);
  note(command);
  if (batch != nullptr) std::ranges::for_each(batch->steps, note);
  if (!password) return command;
  Batch marked = batch != nullptr ? std::move(*batch) : Batch{{std::get<PutUser>(command)}};
  marked.steps.emplace_back(PutGlobalParameter{
      {kOwnUserParameter, is_standby ? MarkOf(site.kept_user, *password) : R"("")"}});
  return marked;
}

}  // namespace warren::cluster
