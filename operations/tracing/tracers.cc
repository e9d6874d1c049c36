#include "operations/tracing/tracers.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/threads/thread_name.h"
#include "broker/events/system_exchanges.h"

namespace warren::operations {
namespace {

// The file is flushed if no message has arrived for this time.
constexpr absl::Duration kIdle = absl::Milliseconds(200);
// When a trace is stopped, it continues to write the waiting messages for at most this time.
constexpr absl::Duration kLastMessages = absl::Seconds(1);
constexpr int64_t kQueueBytesMax = int64_t{16} << 20;

absl::Status ToStatus(const broker::Refusal& refusal) {
  return refusal ? absl::PermissionDeniedError(refusal->text) : absl::OkStatus();
}

// Declares an exclusive queue for a trace, and starts a consumer.
absl::Status Subscribe(broker::LocalClient* client, const std::string& queue,
                       const std::string& pattern) {
  client->Call(&broker::Declarer::DeclareQueue,
               broker::QueueDeclaration{.name = queue,
                                        .exclusive = true,
                                        .arguments = {{"x-queue-type", "classic"},
                                                      {"x-max-length-bytes", kQueueBytesMax}}});
  cluster::Binding binding;
  binding.source = broker::kTraceExchange;
  binding.destination = queue;
  binding.key = pattern;
  client->Call(&broker::Declarer::Bind, binding);
  return ToStatus(client->Consume(queue));  // Also returns earlier refusals.
}

}  // namespace

Tracers::Tracers(Platform platform) : platform_(std::move(platform)) {}

Tracers::~Tracers() { StopAll(); }

void Tracers::StopAll() {
  const absl::MutexLock lock(&mutex_);
  for (const auto& trace : traces_) trace->stops = true;  // All at the same time.
  traces_.clear();
}

Tracers::Trace::~Trace() {
  stops = true;
  if (thread.joinable()) thread.join();
}

TraceFolder Tracers::folder() const {
  return TraceFolder(platform_.host->facts().data_directory + "/traces");
}

absl::Status Tracers::Start(const TraceSettings& settings, const std::string& user) {
  const broker::Login login = user.empty()
                                  ? broker::Login{.principal = broker::NodePrincipal()}
                                  : platform_.broker->LogIn(broker::OwnerCredentials(user), {});
  if (login.principal == nullptr) return absl::PermissionDeniedError(login.why_not);
  const absl::MutexLock lock(&mutex_);
  std::erase_if(traces_, [](const auto& trace) { return trace->has_ended.load(); });
  for (const auto& trace : traces_) {
    if (trace->running.settings.name == settings.name) {
      return absl::AlreadyExistsError("a trace with this name is already running on this node");
    }
  }
  if (traces_.size() >= kTracesMax) {
    return absl::ResourceExhaustedError(
        absl::StrCat("this node already writes ", kTracesMax, " traces; delete one of them first"));
  }
  auto trace = std::make_unique<Trace>();
  const int64_t now = absl::ToUnixNanos(platform_.clock->WallNow());
  trace->running = {.settings = settings,
                    .queue = absl::StrCat("warren.trace.", settings.name, ".", now)};
  trace->client = std::make_unique<broker::LocalClient>(platform_.broker, broker::Peer(),
                                                        login.principal, settings.vhost);
  WARREN_RETURN_IF_ERROR(Subscribe(trace->client.get(), trace->running.queue, settings.pattern));
  WARREN_ASSIGN_OR_RETURN(trace->file, folder().Write(settings.name));
  trace->thread = std::thread([this, trace = trace.get()] { Write(trace); });
  traces_.push_back(std::move(trace));
  return absl::OkStatus();
}

bool Tracers::Stop(std::string_view vhost, std::string_view name) {
  std::unique_ptr<Trace> found;  // Destroyed without the lock.
  {
    const absl::MutexLock lock(&mutex_);
    const auto at = std::find_if(traces_.begin(), traces_.end(), [&](const auto& trace) {
      return trace->running.settings.vhost == vhost && trace->running.settings.name == name;
    });
    if (at == traces_.end()) return false;
    found = std::move(*at);
    traces_.erase(at);
  }
  return true;
}

std::vector<Tracers::Running> Tracers::List() const {
  const absl::MutexLock lock(&mutex_);
  std::vector<Running> running;
  for (const auto& trace : traces_) {
    if (!trace->has_ended) running.push_back(trace->running);
  }
  return running;
}

void Tracers::Write(Trace* trace) const {
  base::NameThisThread("trace");
  const absl::Status written = WriteUntilStopped(trace);
  trace->client->Close();
  if (!written.ok()) {
    platform_.log.Warning("trace.ended", {{"vhost", trace->running.settings.vhost},
                                          {"trace", trace->running.settings.name},
                                          {"why", written.ToString()}});
  }
  trace->has_ended = true;
}

absl::Status Tracers::WriteUntilStopped(Trace* trace) const {
  std::optional<base::MonotonicTime> deadline;  // Set when the trace stops.
  bool is_idle = false;
  while (!deadline || (!is_idle && platform_.clock->Now() < *deadline)) {
    if (trace->stops && !deadline) deadline = platform_.clock->Now() + kLastMessages;
    WARREN_ASSIGN_OR_RETURN(is_idle, WriteNext(trace));
  }
  return trace->file->Flush();
}

absl::StatusOr<bool> Tracers::WriteNext(Trace* trace) const {
  std::optional<broker::LocalClient::Received> message;
  const broker::Refusal refusal = trace->client->Receive(kIdle, &message);
  if (message) {
    WARREN_RETURN_IF_ERROR(trace->file->Append(Record(trace->running.settings, *message)));
    return false;
  }
  WARREN_RETURN_IF_ERROR(trace->file->Flush());
  if (refusal) return absl::UnavailableError(refusal->text);
  return true;
}

std::string Tracers::Record(const TraceSettings& settings,
                            const broker::LocalClient::Received& message) const {
  const amqp::Table none;
  const TracedCopy copy{.routing_key = message.routing_key,
                        .headers = message.properties.headers ? *message.properties.headers : none,
                        .body = message.body.view()};
  return FormatTrace(settings.format, copy, platform_.clock->WallNow(),
                     settings.payload_bytes_max.value_or(SIZE_MAX));
}

}  // namespace warren::operations
