// What links need from their process. The server and the simulator each provide it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "absl/status/statusor.h"

#include "amqp/client/connection.h"
#include "base/callback.h"
#include "base/clock.h"
#include "base/logging/logger.h"
#include "cluster/catalog/records/command.h"
#include "links/endpoint.h"
#include "links/link.h"
#include "links/link_logic.h"
#include "links/link_status.h"

namespace warren::links {

// Posts messages to an HTTP server.
class Poster {
 public:
  using OnAnswer = base::Callback<void(absl::StatusOr<int>)>;
  virtual ~Poster() = default;
  // Calls `answered` with the HTTP status, or with an error if there is no answer; never after
  // Close(). Requires: no other request waits for an answer.
  virtual void Post(const HttpPost& post, OnAnswer answered) = 0;
  virtual void Close() = 0;
};

// All functions are called on the links' thread. The platform must outlive the links.
struct LinkPlatform {
  const base::Clock* clock = nullptr;
  base::Logger log{};
  uint64_t seed = 0;  // For the random choice of the first URI.
  MemoryLimits limits{};
  std::shared_ptr<size_t> held_bytes = std::make_shared<size_t>();  // By all links of the node.
  LinkBug planted_bug = LinkBug::kNone;

  std::function<void(base::Callback<void()>)> post{};  // Runs the task after the current one.
  std::function<std::unique_ptr<Timer>()> make_timer{};
  std::function<absl::StatusOr<Target>(const Endpoint&, size_t uri)> resolve{};
  std::function<void(const Target&, amqp::client::Connection::OnOpened)> connect{};
  std::function<std::shared_ptr<Poster>(const HttpServer&)> make_poster{};

  // Submits a command to the catalog, without waiting for it. May be null.
  std::function<void(cluster::Command)> submit{};
  // Called once when a link has done its work. May be null.
  std::function<void(const LinkSpec&)> finished{};
  // Called when the state of a link has changed, or the link was deleted. May be null.
  std::function<void(const LinkStatus&, LinkChange)> changed{};
};

}  // namespace warren::links
