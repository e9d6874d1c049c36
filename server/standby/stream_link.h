// Connects a gRPC stream to the SiteHost.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/broker.h"
#include "broker/standby/host/site_host.h"

namespace warren::server {

// A stream in both directions. Each frame is standby::Compress() of an encoded standby::Message.
// `read` and `write` wait, and return false when the stream has ended. `cancel` ends it, and may be
// called on any thread.
struct FrameStream {
  std::function<bool(std::string* frame)> read;
  std::function<bool(std::string frame)> write;
  std::function<void()> cancel;
};

// Serves a stream that a peer has opened, and returns when it has ended. If the SiteHost ends it,
// the last message is a standby::Refusal. Must not be called on a shard.
void ServeStream(broker::Broker* broker, const FrameStream& stream, broker::SiteHost::Peer peer);

// For a stream that this node opens: the link exists before the stream does.
class StreamOutbox;
struct NewLink {
  std::unique_ptr<broker::SiteLink> link;
  std::shared_ptr<StreamOutbox> outbox;
};
NewLink MakeLink();
// Carries the messages of the link, and returns when the stream has ended. Afterwards, the caller
// must call ReportEnd().
void RunStream(broker::Broker* broker, broker::SiteLinkId id, StreamOutbox* outbox,
               const FrameStream& stream);
// Until RunStream(), the end of the link calls `cancel`; also if it has ended already.
void SetCancel(StreamOutbox* outbox, std::function<void()> cancel);
void ReportEnd(broker::Broker* broker, broker::SiteLinkId id, absl::Status why);

}  // namespace warren::server
