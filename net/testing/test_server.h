// TestServer: a server with several loops, whose conversation echoes lines.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "base/clock.h"
#include "net/loop_thread.h"
#include "net/sockets/listeners.h"

namespace warren::net {

// Commands of the conversation. Other lines are echoed.
//
//   peer     answered with the client's address and TLS data
//   bye      echoed; ends the conversation
//   hush     echoed; stops reading until `wake` is called
//   block    like hush, and IsBlocked() is true
//   open     echoed; completes the handshake: IsOpen() is true
//   flood    echoed, and followed by 16 MiB, of which each TakeOutput() has 4 KiB
//   #N       followed by N bytes; the server waits for all of them, and answers with N
struct EchoWorld {
  absl::Mutex mutex;
  std::vector<std::string> closed ABSL_GUARDED_BY(mutex);  // The reasons, in order.
  size_t begun ABSL_GUARDED_BY(mutex) = 0;
  size_t calls ABSL_GUARDED_BY(mutex) = 0;  // Of OnBytes().
  size_t hushed ABSL_GUARDED_BY(mutex) = 0;
  // For conversations that stopped reading.
  std::vector<std::function<void()>> wake ABSL_GUARDED_BY(mutex);
  bool opens_at_once = true;
  bool accepts = true;
  bool finishes = false;  // The result of OnPeerGone().
  size_t peers_gone ABSL_GUARDED_BY(mutex) = 0;
};

class TestServer {
 public:
  TestServer(const SocketSettings& settings, std::optional<TlsSettings> tls, size_t loops = 1);
  ~TestServer();

  uint16_t port() const { return listeners_.reports()[0].port; }
  EchoWorld& world() { return world_; }
  // The server's clock stands still, so that a slow machine reaches no deadline. These two move it.
  void SkipSeconds(int seconds) { clock_.skipped_seconds += seconds; }
  void StartClock() { clock_.is_running = true; }
  TlsSlot& tls() { return *tls_; }
  SocketPlan& plan() { return plan_; }  // Change it only on the loop's thread.
  LoopThread& thread(size_t loop) { return *threads_[loop]; }
  SocketShard& shard(size_t loop) { return *shards_[loop]; }  // Use it only on the loop's thread.
  const SocketCounters& counters(size_t loop) const { return shards_[loop]->counters(); }

  // Waits until this number of conversations have ended. Returns their reasons.
  std::vector<std::string> AwaitClosed(size_t count);

 private:
  class Factory;

  struct SkippingClock final : base::Clock {
    base::MonotonicTime Now() const override {
      return (is_running ? base::SystemClock().Now() : start) +
             absl::Seconds(skipped_seconds.load());
    }
    absl::Time WallNow() const override { return base::SystemClock().WallNow(); }
    const base::MonotonicTime start = base::SystemClock().Now();
    std::atomic<int> skipped_seconds = 0;
    std::atomic<bool> is_running = false;
  };

  SkippingClock clock_;
  EchoWorld world_;
  std::unique_ptr<TlsSlot> tls_;
  HalfOpenLimiter half_open_;
  SocketPlan plan_;
  std::unique_ptr<Factory> factory_;
  std::vector<std::unique_ptr<LoopThread>> threads_;
  std::vector<std::unique_ptr<SocketShard>> shards_;
  Listeners listeners_;
};

}  // namespace warren::net
