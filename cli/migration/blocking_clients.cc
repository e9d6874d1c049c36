#include "cli/migration/blocking_clients.h"

#include <boost/asio/io_context.hpp>
#include <boost/json/parse.hpp>
#include <chrono>
#include <memory>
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

ProbedCounts Probe(io_context* context, client::Channel& channel, const QueueProbe& queue) {
  client::QueueSpec spec(queue.name);
  spec.passive = true;
  const auto declared = RunUntilAnswered<client::Reply>(
      context, [&](auto done) { channel.DeclareQueue(spec, std::move(done)); });
  if (!declared.ok()) return {};
  if (declared->messages > 0 || !queue.confirms_zero)
    return {.ready = declared->messages, .consumers = declared->consumers};
  const auto got = RunUntilAnswered<std::optional<client::Delivery>>(context, [&](auto done) {
    channel.Get(queue.name, client::AckMode::kManual, std::move(done));
  });
  if (!got.ok()) return {};
  return {.ready = got->has_value() ? 1 : 0, .consumers = declared->consumers};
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
  absl::StatusOr<std::shared_ptr<client::Channel>> channel;
  for (const QueueProbe& queue : queues) {
    if (!channel.ok() || !(*channel)->is_open()) {  // The server closes it after each error.
      channel = RunUntilAnswered<std::shared_ptr<client::Channel>>(
          &context, [&](auto done) { connection->OpenChannel(std::move(done)); });
    }
    counts.push_back(channel.ok() ? Probe(&context, **channel, queue) : ProbedCounts());
  }
  const auto close = [&](auto done) { connection->Close([done] { done(true); }); };
  WARREN_RETURN_IF_ERROR(RunUntilAnswered<bool>(&context, close).status());
  return counts;
}

}  // namespace warren::cli
