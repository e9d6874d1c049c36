#include "operations/definitions/policy_notes.h"

#include <optional>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/text/text.h"
#include "cluster/catalog/mirroring.h"
#include "cluster/catalog/policies.h"
#include "replication/protocol/versions.h"

namespace warren::operations {
namespace {

using MirroringNotes = std::vector<MirroringNote>;

constexpr std::string_view kNothingToDo = "Nothing needs to be done.";

bool KeyIs(const amqp::Table& definition, std::string_view key, std::string_view text) {
  const amqp::Value* const value = definition.Find(key);
  return value != nullptr && value->AsString() && *value->AsString() == text;
}

void NoteSize(const amqp::Table& definition, const cluster::Mirroring& mirroring, size_t nodes,
              MirroringNotes* notes) {
  const amqp::Value* const count = definition.Find("ha-params");
  const bool asks_for_two =
      mirroring.nodes.size() == 2 ||
      (KeyIs(definition, "ha-mode", "exactly") && count != nullptr && count->AsInteger() == 2);
  if (nodes <= 1) {  // A node without peers is no member of its catalog.
    notes->push_back({.summary = "Mirrored queues have no mirrors in a cluster of one node",
                      .detail = "The cluster has one node, so the queues have no mirrors yet.",
                      .advice = "With three nodes, they continue when one fails."});
  } else if (nodes == 2) {
    notes->push_back(
        {.needs_action = true,
         .summary = "Mirrored queues need both nodes of the cluster",
         .detail = "Both nodes get the messages, but a majority of two needs both. The queues wait "
                   "while either node is down, whereas RabbitMQ's mirrors continued.",
         .advice = "Add a third node."});
  } else if (asks_for_two) {
    notes->push_back({.summary = "Mirrored queues get three replicas instead of two",
                      .detail = "The queues get three replicas instead of two, because a majority "
                                "must remain when a node fails.",
                      .advice = "Plan disk space for the third one."});
  } else if (KeyIs(definition, "ha-mode", "all") && nodes > mirroring.size) {
    notes->push_back(
        {.summary = "Mirrored queues are not on all nodes",
         .detail = absl::StrCat("With ha-mode all, each queue gets ", mirroring.size,
                                " replicas, not one on each of the ", nodes, " nodes."),
         .advice = kNothingToDo});
  }
}

void NoteUnknownNodes(const cluster::Mirroring& mirroring, const cluster::State& state,
                      MirroringNotes* notes) {
  constexpr size_t kNamesMax = 5;
  constexpr size_t kNameBytesMax = 100;
  std::vector<std::string> unknown;
  for (const std::string& name : mirroring.nodes) {
    if (!cluster::FindNamedNode(name, state).IsNone()) continue;
    unknown.push_back(unknown.size() < kNamesMax ? absl::CHexEscape(name.substr(0, kNameBytesMax))
                                                 : "...");
    if (unknown.size() > kNamesMax) break;
  }
  if (unknown.empty()) return;
  notes->push_back(
      {.needs_action = true,
       .summary = "A policy names unknown nodes for mirrors",
       .detail = absl::StrCat("ha-params names unknown nodes: ", absl::StrJoin(unknown, ", "),
                              ". Other nodes take their place."),
       .advice = "To choose them, use the names of `warrenctl cluster_status`."});
}

void NoteIgnoredKeys(const amqp::Table& definition, MirroringNotes* notes) {
  if (KeyIs(definition, "ha-sync-mode", "manual")) {
    notes->push_back({.summary = "Mirrors are synchronised although a policy says manual",
                      .detail = "ha-sync-mode manual has no effect: mirrors are always "
                                "synchronised automatically, which does not block the queue.",
                      .advice = kNothingToDo});
  }
  for (const char* const key : {"ha-promote-on-failure", "ha-promote-on-shutdown"}) {
    if (!KeyIs(definition, key, "always")) continue;
    notes->push_back(
        {.summary = "Mirrors that lack messages are not promoted, although a policy says always",
         .detail = absl::StrCat(key,
                                " always has no effect: only a mirror with all confirmed "
                                "messages can lead, and it needs a majority."),
         .advice = "If most nodes are lost for good, use `warrenctl recover_majority`."});
  }
}

}  // namespace

std::vector<MirroringNote> NotesOnMirroring(const cluster::Policy& policy,
                                            const cluster::State& state) {
  using cluster::ApplyTo;
  const bool is_for_classic = policy.apply_to == ApplyTo::kAll ||
                              policy.apply_to == ApplyTo::kQueues ||
                              policy.apply_to == ApplyTo::kClassicQueues;
  const std::optional<cluster::Mirroring> mirroring = cluster::MirroringOf(policy.definition);
  if (!is_for_classic || !mirroring) return {};
  MirroringNotes notes;
  if (state.settings().protocol < replication::kProtocolMirroredQueues) {
    notes.push_back({.needs_action = true,
                     .summary = "A policy with ha-mode has no effect before an upgrade is complete",
                     .detail = "The queues have one replica until all nodes, also those of a "
                               "standby, run a version with mirrored queues.",
                     .advice = "Finish the upgrade."});
  }
  if (mirroring->size > 1) NoteSize(policy.definition, *mirroring, state.members().size(), &notes);
  NoteUnknownNodes(*mirroring, state, &notes);
  NoteIgnoredKeys(policy.definition, &notes);
  return notes;
}

std::vector<std::string> NotesOnPolicy(const Context& context, const cluster::Policy& policy) {
  MirroringNotes notes;
  std::vector<std::string> texts;
  context.LookAtState([&](const cluster::State& state) {
    notes = NotesOnMirroring(policy, state);
    if (const cluster::VhostContent* const vhost = state.FindVhost(policy.vhost))
      texts = cluster::DescribeReach(*vhost, policy);
  });
  for (const MirroringNote& note : notes) {
    texts.push_back(note.detail);
    if (note.advice != kNothingToDo) absl::StrAppend(&texts.back(), " ", base::Text(note.advice));
  }
  return texts;
}

}  // namespace warren::operations
