#include "management/live_updates.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/hash/hash.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/text/text.h"
#include "base/text/utf8.h"
#include "management/http/gzip_stream.h"
#include "management/http/reply.h"
#include "management/http/url.h"

namespace warren::management {
namespace {

constexpr char kLivePath[] = "/api/live";
constexpr size_t kStreamsMax = 200;
constexpr size_t kWatchesMax = 16;        // In one stream.
constexpr size_t kRunningOfUserMax = 32;  // Requests, so that other users get their turn.
constexpr size_t kDeliveredBytesMax = 64
                                      << 20;  // Of one response. Further streams get the next one.
constexpr absl::Duration kLoginCheckInterval = absl::Seconds(2);
constexpr int64_t kWatchSecondsMax = 3600;
// If nothing was sent for this time, the server sends a comment. This prevents proxies from closing
// the connection, and detects clients that have disconnected.
constexpr absl::Duration kKeepAliveInterval = absl::Seconds(15);

struct Watch {
  absl::Duration interval;
  std::string target;  // "/api/queues?page=1"
};

std::optional<Watch> ParseWatch(const std::string& text) {
  const size_t colon = text.find(':');
  int64_t seconds = 0;
  if (colon == std::string::npos || !absl::SimpleAtoi(text.substr(0, colon), &seconds) ||
      seconds < 1 || seconds > kWatchSecondsMax) {
    return std::nullopt;
  }
  std::string target = text.substr(colon + 1);
  if (!target.starts_with("/api/")) return std::nullopt;
  return Watch{.interval = absl::Seconds(seconds), .target = std::move(target)};
}

// Returns nullopt if a parameter is invalid, or if there are none or too many.
std::optional<std::vector<Watch>> ParseWatches(const Query& query) {
  std::vector<Watch> watches;
  for (const std::string& text : query.FindAll("watch")) {
    std::optional<Watch> watch = ParseWatch(text);
    if (!watch) return std::nullopt;
    watches.push_back(*std::move(watch));
  }
  if (watches.empty() || watches.size() > kWatchesMax) return std::nullopt;
  return watches;
}

// Returns the request for a watch, with the login and the address of the stream's request.
net::HttpRequest RequestFor(const Watch& watch, const net::HttpRequest& stream) {
  net::HttpRequest request;
  request.method = "GET";
  const size_t mark = watch.target.find('?');
  request.path = watch.target.substr(0, mark);
  if (mark != std::string::npos) request.query = watch.target.substr(mark + 1);
  request.headers.Add("authorization", std::string(stream.headers.Get("authorization")));
  request.peer_address = stream.peer_address;
  request.is_tls = stream.is_tls;
  return request;
}

// Returns the body as JSON in one line, as events require.
std::string LineOf(const net::HttpResponse& response) {
  if (response.body.empty()) return "null";
  if (response.headers.Get("content-type") != "application/json") {
    return json::serialize(Text(base::ToValidUtf8(response.body)));
  }
  std::string line = response.body;
  std::replace(line.begin(), line.end(), '\n', ' ');  // Strings in JSON contain no line breaks.
  return line;
}

// Returns the event's field for the header x-warren-missing-nodes; empty if there is no such
// header.
std::string MissingNodesOf(const net::HttpResponse& response) {
  const std::string_view nodes = response.headers.Get("x-warren-missing-nodes");
  return nodes.empty() ? "" : absl::StrCat(",\"missing_nodes\":", json::serialize(Text(nodes)));
}

// The API executes this handler to check the login and the parameters of a new stream.
net::HttpResponse CheckWatches(const Context&, const Request& request) {
  if (ParseWatches(request.query)) return JsonText(200, "{}");
  return BadRequest(absl::StrCat("`watch` must be SECONDS:/api/PATH, with 1 to ", kWatchSecondsMax,
                                 " seconds, and be given 1 to ", kWatchesMax, " times"));
}

// A client that waits for events. Compressing can take seconds, so each has its own lock.
class LiveStream {
 public:
  LiveStream(std::string user, std::unique_ptr<net::HttpBodyStream> body, bool compresses,
             base::MonotonicTime now)
      : user_(std::move(user)), body_(std::move(body)), last_sent_(now) {
    if (compresses) gzip_ = std::make_unique<GzipStream>();
  }

  void Send(const std::string& text, base::MonotonicTime now) {
    const std::lock_guard lock(mutex_);
    Write(text, now);
  }
  void End() {
    const std::lock_guard lock(mutex_);
    body_.reset();
  }
  // Returns false if the stream is over. Does not wait for a thread that sends.
  bool KeepAlive(base::MonotonicTime now) {
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock.owns_lock()) return true;
    if (now - last_sent_ >= kKeepAliveInterval) Write(":\n\n", now);
    // Writing an empty part sends nothing, but fails if the client has disconnected.
    return body_ != nullptr && body_->Write("");
  }
  const std::string& user() const { return user_; }

 private:
  void Write(const std::string& text, base::MonotonicTime now) {
    if (body_ == nullptr) return;
    last_sent_ = now;
    if (!body_->Write(gzip_ == nullptr ? text : gzip_->Add(text))) body_.reset();
  }

  const std::string user_;
  std::mutex mutex_;
  std::unique_ptr<net::HttpBodyStream> body_;  // Null: the stream has ended.
  std::unique_ptr<GzipStream> gzip_;           // Null: the client does not accept gzip.
  base::MonotonicTime last_sent_;
};

// A request that one or more streams wait for.
struct WatchedRequest {
  struct Listener {
    std::shared_ptr<LiveStream> stream;
    std::optional<size_t> watch;   // nullopt: the request only checks the login.
    std::optional<size_t> last{};  // The hash of the last answer that was sent.
  };
  net::HttpRequest request;
  std::string user;
  absl::Duration interval;
  base::MonotonicTime due;
  bool is_running = false;
  std::vector<Listener> listeners{};
};

}  // namespace

// The open streams and their requests. Shared with running requests, because these may outlive
// LiveUpdates.
class LiveUpdates::Hub {
 public:
  explicit Hub(const base::Clock* clock) : clock_(*clock) {}

  void Open(const net::HttpRequest& request, const std::string& user, net::HttpReplier* replier) {
    const auto watches = ParseWatches(Query(request.query));
    const bool compresses =
        absl::StrContains(base::Text(request.headers.Get("accept-encoding")), "gzip");
    const base::MonotonicTime now = clock_.Now();
    const absl::MutexLock lock(&mutex_);
    if (is_closed_ || !watches || !HasRoomFor(user)) {
      return replier->Reply(Failure(503, "service_unavailable", Text("too many open streams")));
    }
    net::HttpResponse head = Empty(200);
    head.user = user;
    head.headers.Add("content-type", "text/event-stream");
    head.headers.Add("cache-control", "no-store");
    head.headers.Add("x-accel-buffering", "no");  // Tells nginx not to buffer.
    head.headers.Add("x-content-type-options", "nosniff");
    if (compresses) head.headers.Add("content-encoding", "gzip");
    streams_.push_back(std::make_shared<LiveStream>(user, replier->ReplyInParts(std::move(head)),
                                                    compresses, now));
    for (size_t i = 0; i < watches->size(); ++i) Listen((*watches)[i], i, request);
    Listen({.interval = kLoginCheckInterval, .target = "/api/whoami"}, std::nullopt, request);
  }

  // Returns the requests to execute now, with their keys. Removes the streams of clients that have
  // disconnected.
  std::vector<std::pair<std::string, net::HttpRequest>> TakeDue() {
    const base::MonotonicTime now = clock_.Now();
    const absl::MutexLock lock(&mutex_);
    std::erase_if(streams_, [now](const auto& stream) { return !stream->KeepAlive(now); });
    std::map<std::string, size_t> running;                 // By user.
    std::multimap<base::MonotonicTime, std::string> keys;  // Of due requests, the oldest first.
    for (auto next = requests_.begin(); next != requests_.end();) {
      const auto at = next++;
      WatchedRequest& watched = at->second;
      std::erase_if(watched.listeners,
                    [now](const auto& listener) { return !listener.stream->KeepAlive(now); });
      if (watched.is_running) {
        ++running[watched.user];
      } else if (watched.listeners.empty()) {
        requests_.erase(at);
      } else if (watched.due <= now) {
        keys.emplace(watched.due, at->first);
      }
    }
    std::vector<std::pair<std::string, net::HttpRequest>> due;
    for (const auto& [time, key] : keys) {
      WatchedRequest& watched = requests_.at(key);
      if (running[watched.user]++ >= kRunningOfUserMax) continue;
      watched.is_running = true;
      watched.due = now + watched.interval;
      due.emplace_back(key, watched.request);
    }
    return due;
  }

  void Deliver(const std::string& key, const net::HttpResponse& response) {
    const base::MonotonicTime now = clock_.Now();
    const std::string line = LineOf(response);
    const std::string missing = MissingNodesOf(response);
    const size_t hash = absl::HashOf(response.status, missing, line);
    const bool is_login_refused = response.headers.Has("www-authenticate");
    for (const WatchedRequest::Listener& listener : TakeListeners(key, hash, line.size())) {
      if (listener.watch) {
        listener.stream->Send(absl::StrCat("data: {\"watch\":", *listener.watch, ",\"status\":",
                                           response.status, missing, ",\"body\":", line, "}\n\n"),
                              now);
      }
      if (listener.watch ? is_login_refused : response.status == 401) listener.stream->End();
    }
    const absl::MutexLock lock(&mutex_);
    if (const auto found = requests_.find(key); found != requests_.end())
      found->second.is_running = false;
  }

  void Close() {
    const absl::MutexLock lock(&mutex_);
    is_closed_ = true;
    for (const auto& stream : streams_) stream->End();
    streams_.clear();
    requests_.clear();
  }

 private:
  // Returns the listeners that get this answer. They are the last ones for the next.
  std::vector<WatchedRequest::Listener> TakeListeners(const std::string& key, size_t hash,
                                                      size_t bytes) {
    std::vector<WatchedRequest::Listener> taken;
    const absl::MutexLock lock(&mutex_);
    const auto found = requests_.find(key);
    if (found == requests_.end()) return taken;
    std::vector<WatchedRequest::Listener>& listeners = found->second.listeners;
    auto next = listeners.begin();
    for (; next != listeners.end() && taken.size() * bytes < kDeliveredBytesMax; ++next) {
      if (!next->watch || std::exchange(next->last, hash) != hash) taken.push_back(*next);
    }
    std::rotate(listeners.begin(), next, listeners.end());
    return taken;
  }

  // Adds the newest stream to the listeners of a request.
  void Listen(const Watch& watch, std::optional<size_t> number, const net::HttpRequest& request)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const std::string key =
        absl::StrCat(base::Text(request.headers.Get("authorization")), "\n", request.peer_address,
                     "\n", request.is_tls, absl::FormatDuration(watch.interval), watch.target);
    const auto [found, is_new] = requests_.try_emplace(key);
    if (is_new) {
      found->second = {.request = RequestFor(watch, request),
                       .user = streams_.back()->user(),
                       .interval = watch.interval,
                       .due = clock_.Now() + watch.interval};
    }
    found->second.listeners.push_back({.stream = streams_.back(), .watch = number});
  }

  bool HasRoomFor(const std::string& user) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const auto of_user = std::count_if(streams_.begin(), streams_.end(),
                                       [&](const auto& stream) { return stream->user() == user; });
    return streams_.size() + static_cast<size_t>(of_user) < kStreamsMax;  // As in base::FairQueue.
  }

  const base::Clock& clock_;
  absl::Mutex mutex_;
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<std::shared_ptr<LiveStream>> streams_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, WatchedRequest> requests_ ABSL_GUARDED_BY(mutex_);
};

// Opens a stream after `next` has accepted its request, and forwards a refusal.
class LiveUpdates::Opener final : public net::HttpReplier {
 public:
  Opener(std::shared_ptr<Hub> hub, net::HttpRequest request,
         std::unique_ptr<net::HttpReplier> client)
      : hub_(std::move(hub)), request_(std::move(request)), client_(std::move(client)) {}
  void Reply(net::HttpResponse response) override {
    if (response.status != 200) return client_->Reply(std::move(response));
    hub_->Open(request_, response.user, client_.get());
  }
  std::unique_ptr<net::HttpBodyStream> ReplyInParts(net::HttpResponse head) override {
    return client_->ReplyInParts(std::move(head));
  }
  bool IsWanted() const override { return client_->IsWanted(); }
  void ChargeTo(const std::string& user) override { client_->ChargeTo(user); }

 private:
  const std::shared_ptr<Hub> hub_;
  const net::HttpRequest request_;
  const std::unique_ptr<net::HttpReplier> client_;
};

// Receives the response to a repeated request, and sends it to the streams.
class LiveUpdates::Receiver final : public net::HttpReplier {
 public:
  Receiver(std::shared_ptr<Hub> hub, std::string key)
      : hub_(std::move(hub)), key_(std::move(key)) {}
  ~Receiver() override {
    if (!has_answer_) Reply(Empty(500));
  }
  void Reply(net::HttpResponse response) override {
    has_answer_ = true;
    hub_->Deliver(key_, response);
  }
  // The API answers no GET request in parts.
  std::unique_ptr<net::HttpBodyStream> ReplyInParts(net::HttpResponse) override {
    class Nowhere final : public net::HttpBodyStream {
      bool Write(std::string) override { return false; }
    };
    Reply(Empty(500));
    return std::make_unique<Nowhere>();
  }

 private:
  const std::shared_ptr<Hub> hub_;
  const std::string key_;
  bool has_answer_ = false;
};

LiveUpdates::LiveUpdates(net::HttpHandler* next, net::HttpHandler* watches,
                         const base::Clock* clock)
    : next_(*next), watches_(*watches), hub_(std::make_shared<Hub>(clock)) {}

LiveUpdates::~LiveUpdates() {
  thread_.reset();
  hub_->Close();
}

void LiveUpdates::Start() {
  thread_.emplace("live updates", absl::Seconds(1), [this] {
    RepeatDueRequests();
    return absl::Seconds(1);
  });
}

void LiveUpdates::RepeatDueRequests() {
  for (auto& [key, request] : hub_->TakeDue()) {
    watches_.Handle(std::move(request), std::make_unique<Receiver>(hub_, std::move(key)));
  }
}

void LiveUpdates::Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) {
  if (request.path != kLivePath || request.method != "GET") {
    return next_.Handle(std::move(request), std::move(replier));
  }
  net::HttpRequest check = RequestFor({.interval = {}, .target = kLivePath}, request);
  check.query = request.query;
  next_.Handle(std::move(check),
               std::make_unique<Opener>(hub_, std::move(request), std::move(replier)));
}

void AddLiveRoutes(Routes* routes) {
  routes->push_back(
      {"GET", kLivePath, Access::kManagement, CheckWatches,
       "Repeats other GET requests, and sends their responses as server-sent events when they "
       "change. Parameter: watch=SECONDS:/api/PATH, up to 16 times. Not in RabbitMQ"});
}

}  // namespace warren::management
