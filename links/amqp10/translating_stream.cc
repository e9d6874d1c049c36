#include "links/amqp10/translating_stream.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "amqp/client/stream.h"
#include "base/clock.h"
#include "links/amqp10/translator.h"

namespace warren::links {
namespace {

using amqp::client::Stream;

// Passes the back-pressure of each side on: it reads from the server only while the client reads,
// and completes a write only while few bytes wait for the socket or for credit.
class TranslatingStream final : public Stream,
                                public std::enable_shared_from_this<TranslatingStream> {
 public:
  TranslatingStream(boost::asio::io_context* context, std::shared_ptr<Stream> server,
                    Amqp10Client::Options options, Translation translation)
      : context_(*context),
        server_(std::move(server)),
        translator_(std::move(options), std::move(translation)),
        timer_(*context) {}
  ~TranslatingStream() override { server_->Close(); }

  void Tick() {
    if (!ended_.ok()) return;
    translator_.Tick(base::SystemClock().Now(), is_reading_);
    timer_.expires_after(std::chrono::milliseconds(500));
    timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
      if (const auto self = weak.lock(); self != nullptr && !error) self->Tick();
    });
    Continue();
  }

  void Read(char* into, size_t size, Done done) override {
    read_ = {into, size, std::move(done)};
    Continue();
  }

  void Write(const std::vector<std::string_view>& pieces, Done done) override {
    std::string joined;
    for (const std::string_view piece :
         pieces.size() == 1 ? std::vector<std::string_view>() : pieces)
      joined += piece;
    if (ended_.ok()) translator_.FromClient(pieces.size() == 1 ? pieces.front() : joined);
    written_ = std::move(done);
    Continue();
  }

  void Close() override {
    End(absl::CancelledError("the connection is closed"));
    Continue();
  }

 private:
  struct PendingRead {
    char* into = nullptr;
    size_t size = 0;
    Done done = nullptr;
  };
  static constexpr size_t kReadBytes = size_t{64} << 10;
  static constexpr size_t kWaitingBytesMax = size_t{1} << 20;

  void End(const absl::Status& why) {
    ended_.Update(why);
    server_->Close();
  }

  void Complete(Done* done, absl::StatusOr<size_t> result) {
    boost::asio::post(context_, [then = std::exchange(*done, nullptr),
                                 result = std::move(result)]() mutable { then(result); });
  }

  void Continue() {
    WriteToServer();
    if (translator_.ended()) End(*translator_.ended());
    std::string& output = translator_.to_client();
    if (read_.done != nullptr && passed_ < output.size()) {
      const size_t size = output.copy(read_.into, read_.size, passed_);
      passed_ += size;
      if (passed_ == output.size()) {
        output.clear();
        if (std::exchange(passed_, 0) > kWaitingBytesMax) output.shrink_to_fit();
      }
      Complete(&read_.done, size);
    }
    // The client must first read what came before the end.
    if (!ended_.ok() && read_.done != nullptr) Complete(&read_.done, ended_);
    const bool has_room =
        translator_.to_server().size() + translator_.waiting_bytes() < kWaitingBytesMax;
    if (written_ != nullptr && (has_room || !ended_.ok())) Complete(&written_, size_t{0});
    if (read_.done != nullptr && translator_.to_server().size() < 4 * kWaitingBytesMax)
      ReadFromServer();
  }

  void ReadFromServer() {
    if (std::exchange(is_reading_, true)) return;
    input_.resize(
        std::max(input_.size(), unread_ + (has_filled_input_ ? kReadBytes : kReadBytes / 16)));
    server_->Read(input_.data() + unread_, input_.size() - unread_,
                  [self = shared_from_this()](const absl::StatusOr<size_t>& size) {
                    self->is_reading_ = false;
                    size.ok() ? self->OnRead(*size) : self->End(size.status());
                    self->Continue();
                  });
  }

  void OnRead(size_t size) {
    unread_ += size;
    has_filled_input_ = unread_ == input_.size();
    const size_t used = translator_.FromServer({input_.data(), unread_});
    std::copy(input_.begin() + static_cast<ptrdiff_t>(used),
              input_.begin() + static_cast<ptrdiff_t>(unread_), input_.begin());
    unread_ -= used;
  }

  void WriteToServer() {
    if (!ended_.ok() || !writing_.empty() || translator_.to_server().empty()) return;
    writing_.swap(translator_.to_server());
    pieces_ = {writing_};
    server_->Write(pieces_, [self = shared_from_this()](const absl::StatusOr<size_t>& written) {
      self->writing_.clear();
      if (self->writing_.capacity() > kWaitingBytesMax) self->writing_.shrink_to_fit();
      if (!written.ok()) self->End(written.status());
      self->Continue();
    });
  }

  boost::asio::io_context& context_;
  const std::shared_ptr<Stream> server_;
  Translator translator_;
  boost::asio::steady_timer timer_;
  absl::Status ended_;

  PendingRead read_;
  size_t passed_ = 0;  // The bytes of Translator::to_client() that the client has read.
  Done written_;

  std::string input_;
  size_t unread_ = 0;
  bool has_filled_input_ = false;
  bool is_reading_ = false;
  std::string writing_;
  std::vector<std::string_view> pieces_;
};

}  // namespace

std::string Amqp10SaslOf(const amqp::Uri& uri, const amqp::client::ConnectionOptions& options) {
  if (const auto found = uri.parameters.find("sasl"); found != uri.parameters.end())
    return found->second;
  if (options.mechanism == amqp::client::Mechanism::kExternal) return "external";
  return uri.username ? "plain" : "anon";
}

absl::Status UseAmqp10(const amqp::Uri& uri, Translation translation,
                       amqp::client::ConnectionOptions* options) {
  using amqp::client::Mechanism;
  const auto parameter = [&uri](const char* name, const std::string& otherwise) {
    const auto found = uri.parameters.find(name);
    return found == uri.parameters.end() ? otherwise : found->second;
  };
  const std::string sasl = Amqp10SaslOf(uri, *options);
  const bool has_vhost = !uri.vhost.value_or("").empty();
  Amqp10Client::Options own{
      .mechanism = sasl == "external" ? Mechanism::kExternal
                   : sasl == "anon"   ? Mechanism::kAnonymous
                                      : Mechanism::kPlain,
      .user = options->username,
      .password = options->password,
      .hostname = parameter("hostname", has_vhost ? "vhost:" + *uri.vhost : uri.host),
      .container_id = parameter("container_id", ""),
      .message_bytes_max = options->received_message_bytes_max};
  uint32_t idle_ms = 0;
  if (!absl::SimpleAtoi(parameter("idle_time_out", absl::StrCat(options->heartbeat_seconds * 1000)),
                        &idle_ms) ||
      !absl::SimpleAtoi(parameter("max_frame_size", "131072"), &own.frame_bytes_max) ||
      own.frame_bytes_max < frames::kFrameBytesMin ||
      (sasl != "plain" && sasl != "anon" && sasl != "external"))
    return absl::InvalidArgumentError("the URI's sasl, idle_time_out or max_frame_size is invalid");
  own.idle_timeout = absl::Milliseconds(idle_ms);
  own.frame_bytes_max = std::min<uint32_t>(own.frame_bytes_max, 16 << 20);
  options->heartbeat_seconds = 0;
  options->frame_max = UINT32_MAX;
  options->wrap_stream = [own, translation = std::move(translation)](
                             boost::asio::io_context* context, std::shared_ptr<Stream> server,
                             const std::string& connection_name) {
    Amqp10Client::Options named = own;
    named.connection_name = connection_name;
    if (named.container_id.empty())
      named.container_id =
          absl::StrCat("warren-", absl::Hex(absl::ToUnixNanos(base::SystemClock().WallNow())));
    auto stream = std::make_shared<TranslatingStream>(context, std::move(server), std::move(named),
                                                      translation);
    stream->Tick();
    return stream;
  };
  return absl::OkStatus();
}

}  // namespace warren::links
