#include "links/testing/test_run.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/bytes_chain.h"
#include "base/check.h"

namespace warren::links::testing {

using broker::testing::InMemoryBroker;

// ---- MemoryClient -------------------------------------------------------------------------------

MemoryClient::MemoryClient(InMemoryBroker* broker, const amqp::client::ConnectionOptions& options,
                           const bool* is_blocked)
    : SessionConnection(options),
      broker_(*broker),
      is_blocked_(is_blocked),
      connection_(broker->Connect<broker::amqp091::Connection>({}, [] {})) {
  session().Start(broker_.now);
  while (!is_open()) WARREN_CHECK(Pump());
}

MemoryClient::~MemoryClient() { Cut(absl::CancelledError("the test ends")); }

bool MemoryClient::Pump() {
  if (connection_ == nullptr) return false;
  bool did = broker_.Turn();
  if (!session().output().empty()) {
    amqp::client::Output* const output = session().TakeOutput();
    std::vector<std::string_view> pieces;
    output->CollectPieces(&pieces);
    for (const std::string_view piece : pieces) to_broker_.append(piece);
    output->Clear();
  }
  if (!to_broker_.empty() && connection_->WantsToRead()) {
    const auto taken = connection_->OnBytes(base::Bytes::Copy(to_broker_));
    to_broker_.erase(0, taken.consumed);
    did = did || taken.consumed > 0;
  }
  connection_->Flush();
  base::BytesChain answer;
  connection_->TakeOutput(&answer, SIZE_MAX);
  connection_->OnWritten(answer.size(), 0);
  from_broker_.append(answer.Flatten().view());
  // A link stops reading after a piece of its input.
  constexpr size_t kPieceBytes = 16 * 1024;
  while (!is_paused() && !from_broker_.empty()) {
    const size_t size = std::max(kPieceBytes, session().BytesWanted());
    const size_t taken =
        session().Receive(std::string_view(from_broker_).substr(0, size), broker_.now);
    if (taken == 0 && session().BytesWanted() <= size) break;
    from_broker_.erase(0, taken);
    did = did || taken > 0;
  }
  Report();
  if (is_reported_closed() && session().output().empty()) Cut(absl::CancelledError("closed"));
  return did;
}

void MemoryClient::Cut(const absl::Status& why) {
  if (connection_ == nullptr) return;
  broker_.Disconnect(std::move(connection_), "cut");
  session().TransportFailed(why);
  Report();
}

void ImitateRabbitMq(InMemoryBroker* broker) {
  broker->config.server_properties.Set("capabilities", amqp::Table{{"consumer_priorities", true}});
}

// ---- TestRun ------------------------------------------------------------------------------------

class TestRun::TestTimer final : public Timer {
 public:
  explicit TestTimer(TestRun* run) : run_(*run) { run_.timers_.push_back(this); }
  ~TestTimer() override { std::erase(run_.timers_, this); }

  void Set(absl::Duration delay, base::Callback<void()> next) override {
    at = run_.clock_.Now() + delay;
    task = std::move(next);
  }
  void Cancel() override { task = nullptr; }

  base::MonotonicTime at;
  base::Callback<void()> task;

 private:
  TestRun& run_;
};

class TestRun::Ports final : public LinkRunOwner, public Poster {
 public:
  explicit Ports(TestRun* test) : test_(*test) {}

  void OnRunning(ConnectedRun* /*run*/) override {
    test_.is_running = true;
    test_.failure.reset();
  }
  void OnFailed(ConnectedRun* /*run*/, const absl::Status& why, std::optional<End>) override {
    test_.is_running = false;
    test_.failure = why;
    test_.progress_->memory.has_failed = true;
    test_.retry_->Cancel();
  }
  void OnDestinationFailed(ConnectedRun* run, const absl::Status& why) override {
    OnFailed(run, why, End::kDestination);
    test_.retry_->Set(absl::Seconds(1), [run] { run->RetryDestination(); });
  }
  void OnFinished(ConnectedRun* /*run*/) override { test_.is_finished = true; }

  void Post(const HttpPost& post, OnAnswer answered) override {
    WARREN_CHECK_MSG(test_.answered_ == nullptr, "only one message waits for its answer");
    test_.posts.emplace_back(post.fields, post.body);
    test_.answered_ = std::move(answered);
  }
  void Close() override { test_.answered_ = nullptr; }

 private:
  TestRun& test_;
};

TestRun::TestRun(InMemoryBroker* source, InMemoryBroker* destination)
    : brokers_{source, destination},
      ports_(std::make_shared<Ports>(this)),
      progress_(std::make_shared<LinkProgress>(
          LinkProgress{.attempts = Attempts(1, 1, absl::Seconds(1), 0)})),
      retry_(std::make_unique<TestTimer>(this)) {
  static uint64_t runs = 0;
  identity = absl::StrCat("link-", ++runs);
  clock_.Advance(absl::Hours(1));
  platform.clock = &clock_;
  platform.post = [this](base::Callback<void()> task) { posted_.push_back(std::move(task)); };
  platform.make_timer = [this] { return std::make_unique<TestTimer>(this); };
  platform.resolve = [](const Endpoint& endpoint, size_t) {
    Target target;
    target.uri = endpoint.uris.front().Reveal();
    if (endpoint.is_http) target.http.emplace();
    return target;
  };
  platform.connect = [this](const Target& to, auto opened) { Connect(to, std::move(opened)); };
  platform.make_poster = [this](const HttpServer&) { return ports_; };
}

TestRun::~TestRun() {
  RunTasks();
  Cut(End::kSource);
  Cut(End::kDestination);
  run_ = nullptr;
}

void TestRun::Begin(std::unique_ptr<LinkLogic> logic) {
  logic_ = logic.get();
  next_logic_ = std::move(logic);
  LinkSpec spec;
  spec.source.uris = {base::Secret("amqp://source")};
  spec.destination.uris = {base::Secret("amqp://destination")};
  spec.destination.is_http = is_http;
  spec.identity = identity;
  spec.make_logic = [this](const auto&) { return std::move(next_logic_); };
  run_ = ConnectedRun::Start(&platform, spec, progress_, ports_);
  Run();
}

void TestRun::Connect(const Target& target, amqp::client::Connection::OnOpened opened) {
  const size_t side = target.uri == "amqp://source" ? 0 : 1;
  posted_.emplace_back(
      [this, side, options = target.options, opened = std::move(opened)]() mutable {
        if (side == 1 && is_destination_down) return opened(absl::UnavailableError("refused"));
        clients_[side].push_back(std::make_shared<MemoryClient>(brokers_[side], options,
                                                                side == 1 ? &is_blocked : nullptr));
        opened(std::shared_ptr<amqp::client::Connection>(clients_[side].back()));
      });
}

bool TestRun::RunTasks() {
  const auto is_due = [this](TestTimer* timer) {
    return !(timer->task == nullptr) && timer->at <= clock_.Now();
  };
  for (bool did = false;; did = true) {
    const auto due = std::find_if(timers_.begin(), timers_.end(), is_due);
    if (!posted_.empty()) {
      base::Callback<void()> task = std::move(posted_.front());
      posted_.pop_front();
      task();
    } else if (due != timers_.end()) {
      std::exchange((*due)->task, nullptr)();
    } else {
      return did;
    }
  }
}

bool TestRun::Pump(End end) {
  auto& clients = clients_[static_cast<size_t>(end)];
  bool did = false;
  for (const auto& client : clients) did = client->Pump() || did;
  return RunTasks() || did;
}

void TestRun::Run() {
  bool did = true;
  while (did && turns_left > 0) {
    --turns_left;
    did = Pump(End::kSource);
    did = Pump(End::kDestination) || did;
    if (did && latency > absl::ZeroDuration()) Advance(latency);
  }
}

void TestRun::Step(End end) {
  while (Pump(end)) {
  }
}

void TestRun::Advance(absl::Duration span) {
  clock_.Advance(span);
  brokers_[0]->Pass(span);
  if (brokers_[1] != brokers_[0]) brokers_[1]->Pass(span);
  RunTasks();
}

void TestRun::Pass(absl::Duration span) {
  Advance(span);
  Run();
}

void TestRun::Cut(End end) {
  for (const auto& client : std::exchange(clients_[static_cast<size_t>(end)], {})) {
    client->Cut(absl::UnavailableError("the connection is lost"));
  }
  brokers_[static_cast<size_t>(end)]->Run();  // Unacknowledged messages return to their queues.
  RunTasks();
}

LinkStatus TestRun::status() const {
  LinkStatus status;
  run_->Describe(&status);
  return status;
}

void TestRun::Answer(absl::StatusOr<int> status) {
  std::exchange(answered_, nullptr)(std::move(status));
  Run();
}

}  // namespace warren::links::testing
