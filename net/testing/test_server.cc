#include "net/testing/test_server.h"

#include <charconv>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/check.h"

namespace warren::net {
namespace {

class Echo final : public Conversation {
 public:
  Echo(EchoWorld* world, Loop* loop, Peer peer, ConversationPort* port)
      : world_(world),
        peer_(std::move(peer)),
        port_(port),
        deadline_(loop->Now() + absl::Hours(1)),
        is_open_(world->opens_at_once) {}

  Taken OnBytes(const base::Bytes& bytes) override {
    {
      const absl::MutexLock lock(&world_->mutex);
      ++world_->calls;
    }
    Taken taken;
    while (reads_ && !is_over_) {
      const std::string_view rest = bytes.view().substr(taken.consumed);
      const size_t end = rest.find('\n');
      if (end == std::string_view::npos) break;
      const std::string_view line = rest.substr(0, end + 1);
      if (line.starts_with('#')) {
        size_t wanted = 0;
        std::from_chars(line.data() + 1, line.data() + line.size(), wanted);
        if (rest.size() < line.size() + wanted) {
          taken.wanted = line.size() + wanted - rest.size();
          return taken;
        }
        taken.consumed += line.size() + wanted;
        output_.Append(base::Bytes::Copy(absl::StrCat(wanted, "\n")));
        continue;
      }
      taken.consumed += line.size();
      Answer(bytes, line);
    }
    const bool has_more = bytes.view().find('\n', taken.consumed) != std::string_view::npos;
    if (has_more && !reads_) taken.wanted = 0;
    return taken;
  }
  void TakeOutput(base::BytesChain* out, size_t) override {
    out->Append(std::exchange(output_, {}));
    if (pieces_left_ == 0) return;
    --pieces_left_;
    out->Append(base::Bytes::Copy(std::string(4096, 'f')));
  }
  bool WantsToRead() const override { return reads_ && !is_over_; }
  bool IsBlocked() const override { return is_blocked_; }
  bool IsOver() const override { return is_over_; }
  bool IsOpen() const override { return is_open_; }
  std::optional<base::MonotonicTime> NextDeadline() const override { return deadline_; }
  void OnDeadline(base::MonotonicTime) override {}
  void OnWritten(size_t, size_t) override {}
  bool OnPeerGone() override {
    const absl::MutexLock lock(&world_->mutex);
    ++world_->peers_gone;
    return world_->finishes;
  }
  void OnClosed(const std::string& reason) override {
    const absl::MutexLock lock(&world_->mutex);
    world_->closed.push_back(reason);
  }

 private:
  void Answer(const base::Bytes& bytes, std::string_view line) {
    if (line == "peer\n") {
      const std::string text = absl::StrCat(peer_.address, " ", peer_.is_loopback, " ",
                                            peer_.tls_version, " ", peer_.certificate_name, "\n");
      output_.Append(base::Bytes::Copy(text));
      return;
    }
    if (line == "flood\n") pieces_left_ = 4096;
    if (line == "open\n") is_open_ = true;
    if (line == "bye\n") is_over_ = true;
    if (line == "hush\n" || line == "block\n") {
      reads_ = false;
      is_blocked_ = line == "block\n";
      const absl::MutexLock lock(&world_->mutex);
      ++world_->hushed;
      world_->wake.emplace_back([this] {
        reads_ = true;
        is_blocked_ = false;
        port_->WantsAttention();
      });
    }
    const auto at = static_cast<size_t>(line.data() - bytes.data());
    output_.Append(bytes.Slice(at, line.size()));
  }

  EchoWorld* const world_;
  const Peer peer_;
  ConversationPort* const port_;
  const base::MonotonicTime deadline_;
  base::BytesChain output_;
  size_t pieces_left_ = 0;
  bool reads_ = true;
  bool is_blocked_ = false;
  bool is_over_ = false;
  bool is_open_ = false;
};

}  // namespace

class TestServer::Factory final : public ConversationFactory {
 public:
  explicit Factory(TestServer* server) : server_(server) {}
  std::unique_ptr<Conversation> Begin(const Peer& peer, ConversationPort* port) override {
    const absl::MutexLock lock(&server_->world_.mutex);
    ++server_->world_.begun;
    if (!server_->world_.accepts) return nullptr;
    return std::make_unique<Echo>(&server_->world_, &server_->threads_[0]->loop(), peer, port);
  }

 private:
  TestServer* const server_;
};

TestServer::TestServer(const SocketSettings& settings, std::optional<TlsSettings> tls, size_t loops)
    : half_open_(settings.half_open_per_address_max) {
  if (tls.has_value()) {
    auto context = TlsContext::Load(*tls);
    WARREN_CHECK_MSG(context.ok(), std::string(context.status().message()).c_str());
    tls_ = std::make_unique<TlsSlot>(*std::move(context));
  }
  plan_ = {.settings = settings, .tls = tls_.get(), .half_open = &half_open_, .log = {}};
  factory_ = std::make_unique<Factory>(this);
  std::vector<SocketShard*> shards;
  for (size_t i = 0; i < loops; ++i) {
    threads_.push_back(std::make_unique<LoopThread>(*Loop::Make(&clock_), "test"));
    shards_.push_back(std::make_unique<SocketShard>(&threads_[i]->loop(), &plan_, factory_.get()));
    shards.push_back(shards_[i].get());
  }
  WARREN_CHECK(listeners_
                   .Open({{.name = "default",
                           .key = "test",
                           .endpoint = {.address = "127.0.0.1", .port = 0},
                           .tls = tls.has_value()}},
                         settings, loops)
                   .ok());
  WARREN_CHECK(listeners_.Listen().ok());
  for (auto& thread : threads_) thread->Start();
  listeners_.Start(shards,
                   [this](size_t loop, absl::AnyInvocable<void()> task) {
                     threads_[loop]->Post(std::move(task));
                   },
                   {});
}

TestServer::~TestServer() {
  listeners_.Stop();
  for (size_t i = 0; i < threads_.size(); ++i) {
    threads_[i]->Do([this, i] { shards_[i]->CloseAll(); });
    threads_[i]->Stop();
  }
}

std::vector<std::string> TestServer::AwaitClosed(size_t count) {
  const absl::MutexLock lock(&world_.mutex);
  const auto enough = [this, count]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(world_.mutex) {
    return world_.closed.size() >= count;
  };
  world_.mutex.Await(absl::Condition(&enough));
  return world_.closed;
}

}  // namespace warren::net
