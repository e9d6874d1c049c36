#pragma once

#include <cstdint>
#include <memory>

#include "base/callback.h"
#include "links/link.h"
#include "links/link_platform.h"
#include "links/link_status.h"

namespace warren::links {

// A link lingers if it was told to stop, but goes on because its end would lose messages; see
// LinkLogic::BeforeStop(). LinkLogic::Describe() then has this key, with a text for operators.
inline constexpr char kWhyLingering[] = "why_lingering";
inline bool IsLingering(const LinkStatus& status) { return status.details.contains(kWhyLingering); }

// Adds the number of messages that exist only on this node to the status, and a warning.
void AddOnlyCopies(uint64_t messages, LinkStatus* status);

// Keeps one link running: connects it, starts its LinkLogic, and retries after failures. If only
// the destination fails, only the destination is connected again.
//
// Checks every second that both brokers answer and that the destination confirms messages. If not,
// the status of the link is "stalled" within four seconds. Heartbeats detect lost connections.
//
// Threads: the links' thread. Call Stop() before destruction.
class LinkRunner {
 public:
  // `seed` selects the URIs of the first attempt.
  static std::shared_ptr<LinkRunner> Start(const LinkPlatform* platform, LinkSpec spec,
                                           uint64_t seed, LinkMemory memory = {});
  virtual ~LinkRunner() = default;

  virtual const LinkSpec& spec() const = 0;
  // Call if only the data of the definition have changed. Requires: the same revision.
  virtual void SetData(std::shared_ptr<const LinkData> data) = 0;
  virtual void Restart() = 0;
  // Calls `stopped` when all connections are closed: within ten seconds, unless the link lingers.
  virtual void Stop(base::Callback<void()> stopped) = 0;
  virtual bool OnSuccessor(Successor successor) = 0;  // See LinkLogic; after Stop().
  virtual void Abandon() = 0;           // Ends a link that lingers, and logs what that costs.
  virtual LinkMemory TakeMemory() = 0;  // Requires: the link has stopped.
  virtual LinkStatus status() const = 0;
  virtual const StreamPosition& stream_position() const = 0;
  virtual bool HasEnded() const = 0;  // It has done its work, or has given up.
};

}  // namespace warren::links
