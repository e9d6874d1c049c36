// ScriptedDns: a NameResolver whose answers a test controls.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "replication/transport/grpc/sockets/name_resolver.h"

namespace warren::replication {

// All names have the same answer. Lookups wait until there is one. Thread safety: any thread.
class ScriptedDns {
 public:
  using Hosts = absl::StatusOr<std::vector<std::string>>;

  ~ScriptedDns() { Answer(absl::UnavailableError("the test has ended")); }

  const std::shared_ptr<NameResolver>& resolver() const { return resolver_; }

  void Answer(Hosts hosts) { Set(std::move(hosts)); }
  void Hang() { Set(std::nullopt); }
  // Waits until this many lookups have begun, and returns their number.
  int AwaitLookups(int count) {
    std::unique_lock lock(script_->mutex);
    script_->changed.wait(lock, [&] { return script_->lookups >= count; });
    return script_->lookups;
  }

 private:
  struct Script {
    std::mutex mutex;
    std::condition_variable changed;
    std::optional<Hosts> answer;
    int lookups = 0;
  };

  void Set(std::optional<Hosts> answer) {
    const std::lock_guard lock(script_->mutex);
    script_->answer = std::move(answer);
    script_->changed.notify_all();
  }

  const std::shared_ptr<Script> script_ = std::make_shared<Script>();
  const std::shared_ptr<NameResolver> resolver_ =
      std::make_shared<NameResolver>([script = script_](const std::string& /*host*/) {
        std::unique_lock lock(script->mutex);
        ++script->lookups;
        script->changed.notify_all();
        script->changed.wait(lock, [&] { return script->answer.has_value(); });
        return *script->answer;
      });
};

}  // namespace warren::replication
