// A backend for tests, which behaves like a directory server: it answers late, and the catalog
// does not have its users.
#pragma once

#include <functional>
#include <memory>

#include "absl/functional/any_invocable.h"

#include "broker/access/authenticator.h"

namespace warren::broker {

// For each user NAME of the catalog, the backend has three users with the same password, tags and
// permissions:
//
//   NAME@late       Each answer comes later.
//   NAME@no-login   The login is never answered.
//   NAME@no-rights  The user can enter vhosts. Other requests are never answered.
//
// `later` runs a task after a delay, on any thread. `stop` is called by AuthBackend::Stop().
using LaterFn = std::function<void(absl::AnyInvocable<void()>)>;
std::shared_ptr<AuthBackend> MakeLateBackend(TopologyFn topology, LaterFn later,
                                             std::function<void()> stop);
// The same with a thread of its own, which answers after a few milliseconds.
std::shared_ptr<AuthBackend> StartLateBackend(TopologyFn topology);

}  // namespace warren::broker
