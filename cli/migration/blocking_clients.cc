#include "cli/migration/blocking_clients.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/json/parse.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

#include "amqp/client/connection.h"
#include "base/status_macros.h"
#include "cli/migration/json_fields.h"
#include "net/http_client.h"
#include "net/peer.h"

namespace warren::cli {
namespace {

namespace client = amqp::client;
using boost::asio::io_context;

constexpr std::chrono::seconds kAnswerTimeout(120);  // A large cluster lists its queues slowly.
constexpr size_t kBodyBytesMax = size_t{1} << 30;
constexpr size_t kProbesAtOnce = 16;  // Each needs a channel, which operators may have limited.

// Calls start(callback), and runs the event loop until the callback has received its result.
template <typename Result, typename Start>
absl::StatusOr<Result> RunUntilAnswered(io_context* context, Start start) {
  const auto result = std::make_shared<std::optional<absl::StatusOr<Result>>>();
  start([result](absl::StatusOr<Result> given) { result->emplace(std::move(given)); });
  const auto deadline = std::chrono::steady_clock::now() + kAnswerTimeout;
  context->restart();
  while (!result->has_value()) {
    if (context->run_one_until(deadline) == 0) return absl::UnavailableError("no answer");
  }
  return std::move(**result);
}

// `channel` is alive while it calls back.
void Probe(client::Channel* channel, const QueueProbe& queue,
           const std::function<void(const ProbedCounts&)>& done) {
  client::QueueSpec spec(queue.name);
  spec.passive = true;
  channel->DeclareQueue(spec, [=](const absl::StatusOr<client::Reply>& declared) {
    if (!declared.ok()) return done({});
    if (declared->messages > 0 || !queue.confirms_zero)
      return done({.ready = declared->messages, .consumers = declared->consumers});
    const auto answered = [done, consumers = declared->consumers](const auto& got) {
      if (!got.ok()) return done({});
      done({.ready = got->has_value() ? 1 : 0, .consumers = consumers});
    };
    channel->Get(queue.name, client::AckMode::kManual, answered);
  });
}

// Asks as many of `queues` at once as it gets channels. Those without an answer stay unknown.
std::vector<ProbedCounts> ProbeSome(io_context* context, client::Connection& connection,
                                    std::span<const QueueProbe> queues,
                                    std::vector<std::shared_ptr<client::Channel>>* channels) {
  // The server closes a channel after each error.
  std::erase_if(*channels, [](const auto& channel) { return !channel->is_open(); });
  while (channels->size() < queues.size()) {
    const auto opened = RunUntilAnswered<std::shared_ptr<client::Channel>>(
        context, [&](auto done) { connection.OpenChannel(std::move(done)); });
    if (!opened.ok()) break;
    channels->push_back(*opened);
  }
  if (channels->empty()) return std::vector<ProbedCounts>(queues.size());
  queues = queues.first(std::min(queues.size(), channels->size()));  // See channel_max.
  const auto counts = std::make_shared<std::vector<ProbedCounts>>(queues.size());
  const auto pending = std::make_shared<size_t>(queues.size());
  const auto ask = [&](const auto& done) {
    for (size_t i = 0; i < queues.size(); ++i) {
      Probe((*channels)[i].get(), queues[i], [counts, pending, done, i](const ProbedCounts& found) {
        (*counts)[i] = found;
        if (--*pending == 0) done(true);
      });
    }
  };
  if (RunUntilAnswered<bool>(context, ask).ok()) return *counts;
  for (const auto& channel : *channels) channel->Close(nullptr);  // Some still wait.
  return *counts;
}

}  // namespace

absl::StatusOr<std::string> HttpGet(const amqp::HttpUri& base, const std::string& path) {
  return HttpSend(base, "GET", path, "");
}

absl::StatusOr<std::string> HttpSend(const amqp::HttpUri& base, const std::string& method,
                                     const std::string& path, std::string body) {
  WARREN_ASSIGN_OR_RETURN(auto options, client::ConnectionOptions::FromUri(base.server));
  const std::string login = absl::StrCat(base.server.username.value_or(""), ":",
                                         base.server.password.value_or(base::Secret()).Reveal());
  const client::TlsOptions& tls = options.tls;
  const uint16_t port = base.PortOrDefault();
  const std::string& name = tls.server_name.empty() ? options.host : tls.server_name;
  auto reply = net::HttpClient().SendAndWait(
      {.method = method,
       .url = absl::StrCat(tls.enabled ? "https://" : "http://", net::EndText(name, port),
                           absl::StripSuffix(base.target, "/"), path),
       .fields = {{"Authorization", "Basic " + absl::Base64Escape(login)},
                  {"Accept", "application/json"},
                  {"Content-Type", "application/json"}},
       .body = std::move(body),
       .tls = {.verify_peer = tls.verify_peer,
               .ca_file = tls.ca_file,
               .certificate_file = tls.certificate_file,
               .key_file = tls.key_file,
               .key_password = tls.key_password},
       .connect_to = net::EndText(options.host, port),
       .checks_host_name = tls.has_server_name,
       .timeout = absl::FromChrono(kAnswerTimeout),
       .reply_bytes_max = kBodyBytesMax});
  if (!reply.ok()) {
    return absl::UnavailableError(
        absl::StrCat(reply.status().message(), "; use the port of the management API"));
  }
  if (reply->status / 100 == 2) return std::move(reply->body);
  if (reply->status == 401) {
    return absl::UnauthenticatedError("wrong password, or the user is not an administrator");
  }
  boost::system::error_code ignored;
  const std::string reason = TextOf(boost::json::parse(reply->body, ignored), "reason");
  return absl::UnavailableError(
      absl::StrCat("HTTP status ", reply->status, reason.empty() ? "" : ": ", reason));
}

absl::StatusOr<std::vector<ProbedCounts>> CountReadyMessages(
    const amqp::Uri& uri, const std::vector<QueueProbe>& queues) {
  WARREN_ASSIGN_OR_RETURN(auto options, client::ConnectionOptions::FromUri(uri));
  options.connection_name = kMigrationName;
  io_context context;
  const auto open = [&](auto done) {
    client::Connection::Open(&context, options, std::move(done));
  };
  WARREN_ASSIGN_OR_RETURN(const auto connection,
                          RunUntilAnswered<std::shared_ptr<client::Connection>>(&context, open));
  std::vector<ProbedCounts> counts;
  std::vector<std::shared_ptr<client::Channel>> channels;
  while (counts.size() < queues.size()) {
    const auto next = std::span(queues).subspan(
        counts.size(), std::min(kProbesAtOnce, queues.size() - counts.size()));
    const std::vector<ProbedCounts> found = ProbeSome(&context, *connection, next, &channels);
    counts.insert(counts.end(), found.begin(), found.end());
  }
  const auto close = [&](const auto& done) { connection->Close([done] { done(true); }); };
  WARREN_RETURN_IF_ERROR(RunUntilAnswered<bool>(&context, close).status());
  return counts;
}

}  // namespace warren::cli
