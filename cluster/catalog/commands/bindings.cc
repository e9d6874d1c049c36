#include <memory>
#include <utility>

#include "cluster/catalog/applying.h"
#include "cluster/catalog/binding_index.h"
#include "cluster/catalog/exchange_arguments.h"
#include "cluster/catalog/removing.h"

namespace warren::cluster {
namespace {

Subject SourceOf(const Binding& binding) {
  return {.kind = "exchange", .name = binding.source, .vhost = binding.vhost};
}

Subject DestinationOf(const Binding& binding) {
  return {.kind = binding.kind == DestinationKind::kQueue ? "queue" : "exchange",
          .name = binding.destination,
          .vhost = binding.vhost};
}

bool IsOfDefaultExchange(const Binding& binding) {
  return binding.source.empty() ||
         (binding.kind == DestinationKind::kExchange && binding.destination.empty());
}

bool HasDestination(const State& state, const Binding& binding) {
  return binding.kind == DestinationKind::kQueue
             ? state.FindQueue(binding.vhost, binding.destination) != nullptr
             : state.FindExchange(binding.vhost, binding.destination) != nullptr;
}

Binding InCanonicalForm(const Binding& binding) {
  Binding canonical = binding;
  canonical.arguments = binding.arguments.Sorted();
  return canonical;
}

}  // namespace

Refusal Apply(const AddBinding& command, Work& work) {
  const Binding& binding = command.binding;
  const VhostContent* vhost = work.state.FindVhost(binding.vhost);
  if (vhost == nullptr) return NoSuchVhost(binding.vhost);
  if (IsOfDefaultExchange(binding)) return DefaultExchangeRefused();
  const Shared<Exchange>* source = work.state.FindExchange(binding.vhost, binding.source);
  if (source == nullptr) return NotFound(SourceOf(binding));
  if (!HasDestination(work.state, binding)) return NotFound(DestinationOf(binding));
  if (binding.key.size() > 255)
    return PreconditionFailed("the binding key has more than 255 bytes");
  if (Refusal refusal = CheckUtf8("binding key", binding.key)) return refusal;
  if (Refusal refusal = CheckTable("binding arguments", binding.arguments.Unpack())) return refusal;
  if (Refusal refusal = CheckBinding(**source, binding)) return refusal;

  const auto made = std::make_shared<const Binding>(InCanonicalForm(binding));
  if (work.state.AddBinding(made)) work.changes.emplace_back(BindingAdded{made});
  return std::nullopt;
}

Refusal Apply(const RemoveBinding& command, Work& work) {
  const Binding& binding = command.binding;
  const VhostContent* vhost = work.state.FindVhost(binding.vhost);
  if (vhost == nullptr) return NoSuchVhost(binding.vhost);
  if (IsOfDefaultExchange(binding)) return DefaultExchangeRefused();
  if (Refusal refusal = CheckTable("binding arguments", binding.arguments.Unpack())) return refusal;
  // Removing a binding that does not exist is not an error, even if one of its ends does not exist.
  const Shared<Binding> found = vhost->bindings.Find(InCanonicalForm(binding));
  if (found != nullptr) Remove(found, work);
  return std::nullopt;
}

}  // namespace warren::cluster
