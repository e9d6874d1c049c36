#include "amqp/client/stream.h"

#include <algorithm>
#include <atomic>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/connect.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <exception>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

#include "base/back_off.h"
#include "base/process/descriptor_limit.h"
#include "base/status_macros.h"

namespace warren::amqp::client {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

constexpr auto kAsTuple = asio::as_tuple(asio::use_awaitable);

absl::Status StatusOf(const error_code& error, std::string_view what) {
  if (error == asio::error::operation_aborted) return absl::CancelledError("closed by the client");
  if (error == asio::error::eof || error == asio::ssl::error::stream_truncated) {
    return absl::UnavailableError("the peer closed the connection");
  }
  return absl::UnavailableError(absl::StrCat(std::string(what), ": ", error.message()));
}

tcp::socket* SocketOf(tcp::socket& stream) { return &stream; }
tcp::socket* SocketOf(asio::ssl::stream<tcp::socket>& stream) { return &stream.next_layer(); }

template <typename S>
class SocketStream final : public Stream, public std::enable_shared_from_this<SocketStream<S>> {
 public:
  template <typename... Arguments>
  explicit SocketStream(Arguments&&... arguments)
      : stream_(std::forward<Arguments>(arguments)...) {}

  S* stream() { return &stream_; }

  void Read(char* into, size_t size, Done done) override {
    stream_.async_read_some(asio::buffer(into, size), Handler(std::move(done), "read"));
  }

  void Write(const std::vector<std::string_view>& pieces, Done done) override {
    buffers_.clear();
    for (const std::string_view piece : pieces) buffers_.emplace_back(piece.data(), piece.size());
    asio::async_write(stream_, std::span<const asio::const_buffer>(buffers_),
                      Handler(std::move(done), "write"));
  }

  void Close() override {
    error_code ignored;
    SocketOf(stream_)->shutdown(tcp::socket::shutdown_both, ignored);
    SocketOf(stream_)->close(ignored);
  }

 private:
  auto Handler(Done done, const char* what) {
    return [self = this->shared_from_this(), done = std::move(done), what](const error_code& error,
                                                                           size_t size) mutable {
      if (error) {
        done(StatusOf(error, what));
      } else {
        done(size);
      }
    };
  }

  S stream_;
  std::vector<asio::const_buffer> buffers_;  // For the current write.
};

using PlainStream = SocketStream<tcp::socket>;
using TlsStream = SocketStream<asio::ssl::stream<tcp::socket>>;

// Reading a device or a pipe could block for ever, and a large file would use up the memory.
absl::Status CheckFile(const ConnectionOptions& options, std::string* path) {
  constexpr uintmax_t kFileBytesMax = 1 << 20;
  if (path->empty()) return absl::OkStatus();
  std::error_code error;
  *path = std::filesystem::absolute(path->c_str(), error).lexically_normal();
  if (options.check_file) WARREN_RETURN_IF_ERROR(options.check_file(*path));
  const uintmax_t bytes = std::filesystem::file_size(*path, error);  // Only of regular files.
  if (!error && bytes <= kFileBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "'", *path, "' cannot be used: ",
      error && error != std::errc::not_supported ? error.message()
                                                 : "it is not a regular file of at most 1 MiB"));
}

absl::Status SetUpTls(const TlsOptions& options, asio::ssl::context* context) {
  error_code error;
  if (!options.verify_peer) {
    context->set_verify_mode(asio::ssl::verify_none, error);
  } else {
    context->set_verify_mode(asio::ssl::verify_peer, error);
    if (options.ca_file.empty()) {
      context->set_default_verify_paths(error);
    } else {
      context->load_verify_file(options.ca_file, error);
      if (error) {
        return absl::InvalidArgumentError(absl::StrCat("authorities in '", options.ca_file,
                                                       "' cannot be used: ", error.message()));
      }
    }
  }
  SSL_CTX_set_min_proto_version(context->native_handle(), TLS1_2_VERSION);
  if (options.certificate_file.empty()) return absl::OkStatus();
  // Without a callback, OpenSSL asks for the password on the terminal, and blocks this thread.
  context->set_password_callback(
      [password = options.key_password](size_t, asio::ssl::context::password_purpose) {
        return password.Reveal();
      },
      error);
  context->use_certificate_chain_file(options.certificate_file, error);
  if (!error) context->use_private_key_file(options.key_file, asio::ssl::context::pem, error);
  if (!error) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("the certificate in '", options.certificate_file,
                                                 "' or its key in '", options.key_file,
                                                 "' cannot be used: ", error.message()));
}

// The results of the steps before connecting that may block.
struct Preparation {
  std::vector<tcp::endpoint> endpoints;
  std::optional<asio::ssl::context> tls;
  absl::Status status;
  std::atomic<bool> is_done = false;
};

absl::Status FindEndpoints(const ConnectionOptions& options, std::vector<tcp::endpoint>* found) {
  error_code error;
  const auto address = asio::ip::make_address(options.host, error);
  if (!error) {
    found->emplace_back(address, options.port);
  } else {
    asio::io_context unused;
    for (const auto& entry :
         tcp::resolver(unused).resolve(options.host, absl::StrCat(options.port), error)) {
      found->push_back(entry.endpoint());
    }
    if (error) return StatusOf(error, absl::StrCat("look up ", options.host, ":", options.port));
  }
  // Only the checked addresses are used, so a name cannot change its address in between.
  absl::Status refusal;
  std::erase_if(*found, [&](const tcp::endpoint& endpoint) {
    const absl::Status checked = options.check_address
                                     ? options.check_address(endpoint.address().to_string())
                                     : absl::OkStatus();
    refusal.Update(checked);
    return !checked.ok();
  });
  return found->empty() ? refusal : absl::OkStatus();
}

absl::Status PrepareTls(const ConnectionOptions& options, Preparation* result) {
  TlsOptions tls = options.tls;
  if (!tls.verify_peer) tls.ca_file.clear();
  for (std::string* const path : {&tls.ca_file, &tls.certificate_file, &tls.key_file}) {
    WARREN_RETURN_IF_ERROR(CheckFile(options, path));
  }
  return SetUpTls(tls, &result->tls.emplace(asio::ssl::context::tls_client));
}

absl::Status Prepare(const ConnectionOptions& options, Preparation* result) try {
  WARREN_RETURN_IF_ERROR(options.tls.enabled ? PrepareTls(options, result) : absl::OkStatus());
  return FindEndpoints(options, &result->endpoints);
} catch (const std::exception& thrown) {
  return absl::UnavailableError(thrown.what());
}

// Prepares on a thread of its own, because a file system or a name server may never answer. The
// thread refers to nothing of the caller. Returns false if too many such threads are running.
bool StartPreparing(const ConnectionOptions& options, std::shared_ptr<Preparation> result) {
  constexpr int kThreadsMax = 128;
  static std::atomic<int> threads = 0;
  if (++threads <= kThreadsMax) {
    try {
      std::thread([options, result = std::move(result)]() mutable {
        result->status = Prepare(options, result.get());
        std::exchange(result, nullptr)->is_done = true;
        --threads;
      }).detach();
      return true;
    } catch (const std::system_error&) {  // NOLINT(bugprone-empty-catch): the caller tries again.
    }
  }
  --threads;
  return false;
}

// An attempt to open a stream.
class Opening : public std::enable_shared_from_this<Opening> {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<std::shared_ptr<Stream>>)>;

  Opening(asio::io_context* context, ConnectionOptions options, Done done)
      : options_(std::move(options)),
        socket_(*context),
        deadline_(*context),
        done_(std::move(done)) {}

  void Start() {
    deadline_.expires_after(absl::ToChronoNanoseconds(options_.open_timeout));
    deadline_.async_wait([self = shared_from_this()](const error_code& error) {
      if (!error) self->GiveUp();
    });
    asio::co_spawn(socket_.get_executor(), Run(shared_from_this()),
                   [self = shared_from_this()](const std::exception_ptr& thrown) {
                     if (thrown != nullptr)
                       self->Finish(absl::InternalError("an exception in Asio"));
                   });
  }

 private:
  void GiveUp() {
    expired_ = true;
    error_code ignored;
    socket_.close(ignored);
    if (tls_ != nullptr) tls_->Close();
  }

  void Finish(absl::StatusOr<std::shared_ptr<Stream>> result) {
    if (done_ == nullptr) return;
    deadline_.cancel();
    if (!result.ok() && expired_) {
      result = absl::DeadlineExceededError(
          absl::StrCat(options_.host, ":", options_.port, " does not answer"));
    }
    std::exchange(done_, nullptr)(std::move(result));
  }

  static asio::awaitable<void> Run(std::shared_ptr<Opening> self) {
    const absl::Status connected = co_await Connect(self);
    if (!connected.ok()) {
      self->Finish(connected);
      co_return;
    }
    if (self->options_.tls.enabled) {
      const absl::Status shaken = co_await RunHandshake(self);
      if (!shaken.ok()) {
        self->Finish(shaken);
      } else {
        self->Finish(std::shared_ptr<Stream>(std::move(self->tls_)));
      }
      co_return;
    }
    self->Finish(std::shared_ptr<Stream>(std::make_shared<PlainStream>(std::move(self->socket_))));
  }

  // Polls, because the other thread may outlive the context and so cannot post to it.
  static asio::awaitable<absl::Status> AwaitPreparation(std::shared_ptr<Opening> self) {
    error_code no_address;
    asio::ip::make_address(self->options_.host, no_address);
    if (!no_address && !self->options_.tls.enabled) {
      co_return Prepare(self->options_, self->prepared_.get());  // Nothing can block.
    }
    asio::steady_timer timer(self->socket_.get_executor());
    bool is_started = false;
    base::BackOff pauses(absl::Microseconds(250), absl::Milliseconds(50));
    while (!self->prepared_->is_done && !self->expired_) {
      is_started = is_started || StartPreparing(self->options_, self->prepared_);
      timer.expires_after(absl::ToChronoMicroseconds(pauses.Next()));
      co_await timer.async_wait(kAsTuple);
    }
    co_return self->expired_ ? absl::DeadlineExceededError("") : self->prepared_->status;
  }

  static asio::awaitable<absl::Status> Connect(std::shared_ptr<Opening> self) {
    const std::string target = absl::StrCat(self->options_.host, ":", self->options_.port);
    const absl::Status prepared = co_await AwaitPreparation(self);
    if (!prepared.ok()) co_return prepared;
    if (!base::HasDescriptorBelow(base::DescriptorsMaxForLinks(base::DescriptorsMax()))) {
      co_return absl::UnavailableError(
          absl::StrCat("connect to ", target, ": ", base::kTooFewDescriptors));
    }
    const auto [refused, endpoint] =
        co_await asio::async_connect(self->socket_, self->prepared_->endpoints, kAsTuple);
    if (refused) co_return StatusOf(refused, absl::StrCat("connect to ", target));
    error_code ignored;
    self->socket_.set_option(tcp::no_delay(true), ignored);
    co_return absl::OkStatus();
  }

  static asio::awaitable<absl::Status> RunHandshake(std::shared_ptr<Opening> self) {
    const TlsOptions& tls = self->options_.tls;
    // The stream holds a reference to the OpenSSL context, so the preparation may be destroyed.
    self->tls_ = std::make_shared<TlsStream>(std::move(self->socket_), *self->prepared_->tls);
    auto* stream = self->tls_->stream();
    if (tls.has_server_name) {
      const std::string& name = tls.server_name.empty() ? self->options_.host : tls.server_name;
      SSL_set_tlsext_host_name(stream->native_handle(), name.c_str());
      error_code error;
      if (tls.verify_peer) {
        stream->set_verify_callback(asio::ssl::host_name_verification(name), error);
      }
    }
    const auto [failed] =
        co_await stream->async_handshake(asio::ssl::stream_base::client, kAsTuple);
    if (failed) co_return StatusOf(failed, "TLS handshake");
    co_return absl::OkStatus();
  }

  const ConnectionOptions options_;
  const std::shared_ptr<Preparation> prepared_ = std::make_shared<Preparation>();
  tcp::socket socket_;
  asio::steady_timer deadline_;
  std::shared_ptr<TlsStream> tls_;
  bool expired_ = false;
  Done done_;
};

}  // namespace

void OpenStream(boost::asio::io_context* context, const ConnectionOptions& options,
                absl::AnyInvocable<void(absl::StatusOr<std::shared_ptr<Stream>>)> done) {
  std::make_shared<Opening>(context, options, std::move(done))->Start();
}

}  // namespace warren::amqp::client
