#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"

#include "links/link.h"
#include "links/link_logic.h"

namespace warren::links {

// Whether a running link makes progress.
enum class LinkFlow : uint8_t {
  kFree,     // Messages can flow.
  kStalled,  // An end does not answer or confirm, or LinkLogic::Problem() returns a reason.
  kBlocked,  // The destination has an alarm (connection.blocked) and accepts no messages.
};

enum class LinkState : uint8_t {
  kStarting,  // Connecting or setting up, but not after a failure.
  kRunning,   // Set up. See also LinkStatus::flow.
  kFailed,    // Not running since a failure. Connects again, unless reconnect_delay is 0.
  kPaused,    // An operator has paused it.
  kFinished,  // Its work is done. The definition is being deleted.
};
std::string_view StateName(LinkState state);  // "starting", "running", "failed", ...

enum class LinkChange : uint8_t { kState, kDeleted };

struct LinkStatus {
  LinkId id;
  LinkState state = LinkState::kStarting;
  absl::Time since;  // When the link entered this state.
  LinkFlow flow = LinkFlow::kFree;
  // The latest error, or why no messages can flow, or else LinkMemory::last_gap. Empty while it
  // runs well. Without credentials.
  std::string last_error;
  std::optional<absl::Time> last_message;  // When a message was forwarded last.
  std::optional<uint64_t> backlog;         // Messages in the source queue at the latest check.
  double rate = 0;                         // Messages per second, an average of some seconds.
  // How long a message that arrives in the source queue now will probably wait there. Not set if
  // the link does not run, or its backlog is unknown.
  std::optional<absl::Duration> lag;
  uint64_t failures = 0;  // Since the definition was loaded on this node.
  LinkCounters counters;
  uint64_t held_messages = 0;  // Taken from the source, and not settled yet.
  uint64_t held_bytes = 0;
  uint64_t isolated_messages = 0;  // The part of them that the destination refuses permanently.
  uint64_t last_copies = 0;        // Messages without a return left at the source's delivery limit.
  uint64_t only_copies = 0;        // The part of them that the source has dropped already.
  std::string source_uri, destination_uri;  // Of the latest attempt, without credentials.
  std::shared_ptr<const LinkData> data;     // See LinkSpec::data.
  boost::json::object details;              // See LinkLogic::Describe().
};

}  // namespace warren::links
