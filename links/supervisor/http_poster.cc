#include "links/supervisor/http_poster.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/status_macros.h"
#include "base/text/text.h"
#include "net/peer.h"

namespace warren::links {

HttpPoster::HttpPoster(boost::asio::io_context* context, net::HttpClient* client, HttpServer server,
                       absl::Duration first_timeout)
    : context_(*context),
      client_(*client),
      server_(std::move(server)),
      timeout_(absl::ToChronoNanoseconds(first_timeout)) {}

absl::StatusOr<net::HttpCall> HttpPoster::CallFor(const HttpPost& post) const {
  const amqp::client::ConnectionOptions& options = server_.options;
  const amqp::client::TlsOptions& tls = options.tls;
  const std::string address = net::EndText(options.host, options.port);
  const bool has_other_name = tls.enabled && !tls.server_name.empty();
  const absl::Duration limit = absl::FromChrono(timeout_.limit());
  net::HttpCall call{
      .method = "POST",
      .url = absl::StrCat(tls.enabled ? "https://" : "http://",
                          has_other_name ? net::EndText(tls.server_name, options.port) : address,
                          server_.target),
      .body = std::string(post.body),
      .connect_to = has_other_name ? address : "",
      .checks_host_name = tls.has_server_name,
      .connect_timeout = limit,
      .timeout = limit,
      .reply_bytes_max = 0,
      .may_connect = options.check_address};
  if (has_other_name) call.fields.emplace_back("Host", address);
  if (!server_.authorization.empty()) {
    call.fields.emplace_back("Authorization", server_.authorization.Reveal());
  }
  for (const auto line : absl::StrSplit(base::Text(post.fields), "\r\n", absl::SkipEmpty())) {
    call.fields.push_back(absl::StrSplit(line, absl::MaxSplits(": ", 1)));
  }
  if (!tls.enabled) return call;
  call.tls = {.verify_peer = tls.verify_peer,
              .ca_file = tls.verify_peer ? tls.ca_file : "",
              .certificate_file = tls.certificate_file,
              .key_file = tls.key_file,
              .key_password = tls.key_password};
  for (auto* const path : {&call.tls.ca_file, &call.tls.certificate_file, &call.tls.key_file}) {
    if (path->empty() || !options.check_file) continue;
    std::error_code error;
    *path = std::filesystem::absolute(path->c_str(), error).lexically_normal();
    WARREN_RETURN_IF_ERROR(options.check_file(*path));
  }
  return call;
}

void HttpPoster::Post(const HttpPost& post, OnAnswer answered) {
  using Steady = std::chrono::steady_clock;
  answered_ = std::move(answered);
  auto done = [weak = weak_from_this(), work = boost::asio::make_work_guard(context_),
               began = Steady::now()](const absl::StatusOr<net::HttpReply>& reply) {
    absl::StatusOr<int> answer = reply.ok() ? absl::StatusOr<int>(reply->status) : reply.status();
    boost::asio::post(work.get_executor(),
                      [weak, answer = std::move(answer), took = Steady::now() - began] {
                        if (const auto self = weak.lock()) self->Finish(answer, took);
                      });
  };
  absl::StatusOr<net::HttpCall> call = CallFor(post);
  if (!call.ok()) return done(call.status());
  call_ = client_.Send(*std::move(call), std::move(done));
}

void HttpPoster::Finish(const absl::StatusOr<int>& answer, std::chrono::nanoseconds took) {
  if (answer.ok()) timeout_.OnSuccess(took);
  if (absl::IsDeadlineExceeded(answer.status())) timeout_.OnTimeout();
  std::exchange(answered_, nullptr)(answer);
}

void HttpPoster::Close() {
  if (std::exchange(answered_, nullptr) != nullptr) client_.Cancel(call_);
}

}  // namespace warren::links
