#include "tests/procedures/saved_queue.h"

#include "replication/session/queue_entry.h"
#include "standby/copied_queue.h"
#include "tests/procedures/test_site.h"

namespace warren::procedures {

SavedQueue::SavedQueue(const std::string& name, raft::GroupId source, size_t messages) {
  declaration.vhost = "/";
  declaration.name = name;
  declaration.durable = true;
  declaration.members = {raft::NodeId(1)};
  declaration.copy_of = {.source = source};

  standby::CopiedQueue machine;
  raft::Index last(1);
  const auto apply = [&](const replication::SealedPayload& payload) {
    raft::Entry& entry = snapshot.entries.emplace_back();
    entry.id.index = last = last + 1;
    entry.time = raft::LogTime(1'000'000);
    entry.payload = payload.bytes;
    machine.Apply(entry);
  };
  constexpr queue::SessionId kSession(7);
  constexpr queue::SessionEpoch kEpoch(1);
  apply(replication::PackCommand(queue::AttachSession{kSession, kEpoch, {}}));
  for (const std::string& body : Numbered(messages)) {
    queue::Publish publish;
    publish.stamp = {kSession, kEpoch, queue::SessionNumber(snapshot.entries.size()), {}};
    publish.messages.emplace_back().persistent = true;
    const base::BytesChain content = ContentOf(body);
    apply(replication::PackContents(publish, {&content, 1}));
  }
  snapshot.entries.erase(snapshot.entries.begin());  // It has no message.
  snapshot.queue = source;
  snapshot.kind = standby::Piece::Kind::kSnapshot;
  snapshot.to = {last, last};
  snapshot.live = machine.Live(last);
  snapshot.state = machine.State();
}

}  // namespace warren::procedures
