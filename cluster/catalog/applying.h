// Execution of catalog commands: one overload of Apply() per command, in the source file of its
// subject.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/records/change.h"
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/records/outcome.h"
#include "cluster/catalog/records/refusals.h"
#include "cluster/catalog/state.h"

namespace warren::cluster {

// The state to change and the results of a command.
struct Work {
  State& state;
  std::vector<Change>& changes;
  Outcome& outcome;
};

// Each function makes all checks first, so a refused command has changed nothing.

Refusal Apply(const Batch& batch, Work& work);

Refusal Apply(const DeclareQueue& command, Work& work);
Refusal Apply(const DeleteQueue& command, Work& work);
Refusal Apply(const ChangeQueueType& command, Work& work);
Refusal Apply(const DropOwner& command, Work& work);
Refusal Apply(const ForgetGroups& command, Work& work);

Refusal Apply(const PutMember& command, Work& work);
Refusal Apply(const MarkMember& command, Work& work);
Refusal Apply(const RemoveMember& command, Work& work);
Refusal Apply(const PlaceQueue& command, Work& work);

Refusal Apply(const PutSite& command, Work& work);
Refusal Apply(const RecordCut& command, Work& work);
Refusal Apply(const MarkTakenOver& command, Work& work);
Refusal Apply(const KeepAsCopy& command, Work& work);
Refusal Apply(const PutSetAside& command, Work& work);
// Refuses changes of definitions while the cluster serves no clients: they would be lost.
Refusal CheckRole(const Command& command, const State& state);
Refusal CheckCopiesAreSupported(const State& state);

Refusal Apply(const DeclareExchange& command, Work& work);
Refusal Apply(const DeleteExchange& command, Work& work);

Refusal Apply(const AddBinding& command, Work& work);
Refusal Apply(const RemoveBinding& command, Work& work);

Refusal Apply(const PutVhost& command, Work& work);
Refusal Apply(const DeleteVhost& command, Work& work);
Refusal Apply(const SetVhostLimits& command, Work& work);

Refusal Apply(const PutUser& command, Work& work);
Refusal Apply(const DeleteUser& command, Work& work);
Refusal Apply(const SetUserLimits& command, Work& work);

Refusal Apply(const PutPermission& command, Work& work);
Refusal Apply(const ClearPermission& command, Work& work);
Refusal Apply(const PutTopicPermission& command, Work& work);
Refusal Apply(const ClearTopicPermission& command, Work& work);

Refusal Apply(const PutPolicy& command, Work& work);
Refusal Apply(const DeletePolicy& command, Work& work);
Refusal Apply(const SetClusterSettings& command, Work& work);

Refusal Apply(const PutParameter& command, Work& work);
Refusal Apply(const DeleteParameter& command, Work& work);
Refusal Apply(const PutGlobalParameter& command, Work& work);
Refusal Apply(const DeleteGlobalParameter& command, Work& work);

}  // namespace warren::cluster
