#include "net/http_client.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "base/process/descriptor_limit.h"
#include "base/status_macros.h"
#include "base/text/percent_encoding.h"
#include "base/threads/awaited.h"
#include "base/threads/thread_name.h"

namespace warren::net {
namespace {

constexpr size_t kFieldBytesMax = 64 << 10;

// Reading a device or a pipe could block for ever, and a large file would use up the memory.
absl::Status CheckTlsFile(const std::string& path) {
  constexpr uintmax_t kFileBytesMax = 1 << 20;
  if (path.empty()) return absl::OkStatus();
  std::error_code error;
  const uintmax_t bytes = std::filesystem::file_size(path, error);  // Only of regular files.
  if (!error && bytes <= kFileBytesMax) return absl::OkStatus();
  const bool has_reason = error && error != std::errc::not_supported;
  return absl::UnavailableError(
      absl::StrCat("'", path, "' cannot be used: ",
                   has_reason ? error.message() : "it is not a regular file of at most 1 MiB"));
}

// One call. libcurl keeps pointers to its members.
class Transfer {
 public:
  Transfer(HttpCall call, HttpClient::ReplyFn done)
      : call_(std::move(call)), done_(std::move(done)) {}
  ~Transfer() {
    curl_easy_cleanup(easy_);
    curl_slist_free_all(fields_);
    curl_slist_free_all(connect_to_);
  }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  CURL* easy() const { return easy_; }
  absl::Status Prepare();
  absl::StatusOr<HttpReply> Result(CURLcode code);
  void Finish(absl::StatusOr<HttpReply> result) { done_(std::move(result)); }

 private:
  template <typename Value>
  void Set(CURLoption option, Value value) {
    is_set_ &= curl_easy_setopt(easy_, option, value) == CURLE_OK;
  }
  absl::Status SetRequest();
  absl::Status SetTls();
  static size_t OnField(char* bytes, size_t, size_t size, Transfer* self);
  static size_t OnBody(char* bytes, size_t, size_t size, Transfer* self);
  static curl_socket_t OpenSocket(Transfer* self, curlsocktype, curl_sockaddr* to);

  const HttpCall call_;
  HttpClient::ReplyFn done_;
  CURL* easy_ = nullptr;
  curl_slist* fields_ = nullptr;
  curl_slist* connect_to_ = nullptr;
  bool is_set_ = true;  // libcurl has accepted all options.
  HttpReply reply_;
  size_t field_bytes_ = 0;
  absl::Status own_error_;  // Why a callback has aborted the call.
  std::array<char, CURL_ERROR_SIZE> error_{};
};

absl::Status Transfer::Prepare() {
  easy_ = curl_easy_init();
  if (easy_ == nullptr) return absl::UnavailableError("there is no memory for an HTTP request");
  const auto milliseconds = [](absl::Duration limit) {
    return std::clamp<long>(absl::ToInt64Milliseconds(limit), 1, INT32_MAX);
  };
  Set(CURLOPT_PROTOCOLS_STR, "http,https");
  Set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  Set(CURLOPT_PROXY, "");
  Set(CURLOPT_NOSIGNAL, 1L);
  Set(CURLOPT_QUICK_EXIT, 1L);  // Otherwise a timeout would wait for a silent name server.
  Set(CURLOPT_TCP_KEEPALIVE, 1L);
  Set(CURLOPT_CONNECTTIMEOUT_MS, milliseconds(call_.connect_timeout));
  Set(CURLOPT_TIMEOUT_MS, milliseconds(call_.timeout));
  Set(CURLOPT_ERRORBUFFER, error_.data());
  Set(CURLOPT_HEADERFUNCTION, &OnField);
  Set(CURLOPT_HEADERDATA, this);
  Set(CURLOPT_WRITEFUNCTION, &OnBody);
  Set(CURLOPT_WRITEDATA, this);
  Set(CURLOPT_OPENSOCKETFUNCTION, &OpenSocket);
  Set(CURLOPT_OPENSOCKETDATA, this);
  if (!call_.connect_to.empty()) {
    connect_to_ = curl_slist_append(nullptr, ("::" + call_.connect_to).c_str());
    Set(CURLOPT_CONNECT_TO, connect_to_);
  }
  WARREN_RETURN_IF_ERROR(SetRequest());
  WARREN_RETURN_IF_ERROR(SetTls());
  return is_set_ ? absl::OkStatus() : absl::UnavailableError("libcurl has refused an option");
}

absl::Status Transfer::SetRequest() {
  Set(CURLOPT_URL, call_.url.c_str());
  Set(CURLOPT_PATH_AS_IS, 1L);
  Set(CURLOPT_USERAGENT, "Warren");
  if (call_.method != "GET") {
    Set(CURLOPT_CUSTOMREQUEST, call_.method.c_str());
    Set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(call_.body.size()));
    Set(CURLOPT_POSTFIELDS, call_.body.data());
  }
  fields_ = curl_slist_append(fields_, "Expect:");  // Sends the body without asking first.
  const auto is_type = [](const auto& field) {
    return absl::EqualsIgnoreCase(field.first, "content-type");
  };
  // libcurl would call the body a form.
  if (std::ranges::none_of(call_.fields, is_type))
    fields_ = curl_slist_append(fields_, "Content-Type:");
  for (const auto& [name, value] : call_.fields) {
    const std::string line = value.empty() ? name + ";" : absl::StrCat(name, ": ", value);
    if (line.find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos) {
      return absl::UnavailableError(absl::StrCat("the field ", name, " contains a line end"));
    }
    fields_ = curl_slist_append(fields_, line.c_str());
  }
  Set(CURLOPT_HTTPHEADER, fields_);
  return absl::OkStatus();
}

absl::Status Transfer::SetTls() {
  const ClientTls& tls = call_.tls;
  Set(CURLOPT_SSLVERSION,
      long{tls.allows_tls_1_2 ? CURL_SSLVERSION_TLSv1_2 : CURL_SSLVERSION_TLSv1_3});
  Set(CURLOPT_SSL_VERIFYPEER, tls.verify_peer ? 1L : 0L);
  Set(CURLOPT_SSL_VERIFYHOST, tls.verify_peer && call_.checks_host_name ? 2L : 0L);
  if (tls.verify_peer && !tls.ca_file.empty()) {
    WARREN_RETURN_IF_ERROR(CheckTlsFile(tls.ca_file));
    Set(CURLOPT_CAINFO, tls.ca_file.c_str());
    Set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  } else {
    // OpenSSL reads these variables for all other clients. libcurl ignores them, and knows only the
    // paths of the distribution that has built it.
    if (const char* const file = std::getenv("SSL_CERT_FILE")) Set(CURLOPT_CAINFO, file);
    if (const char* const folder = std::getenv("SSL_CERT_DIR")) Set(CURLOPT_CAPATH, folder);
  }
  if (tls.certificate_file.empty()) return absl::OkStatus();
  WARREN_RETURN_IF_ERROR(CheckTlsFile(tls.certificate_file));
  WARREN_RETURN_IF_ERROR(CheckTlsFile(tls.key_file));
  Set(CURLOPT_SSLCERT, tls.certificate_file.c_str());
  if (!tls.key_file.empty()) Set(CURLOPT_SSLKEY, tls.key_file.c_str());
  // Also if it is empty, because OpenSSL would otherwise ask on the terminal.
  Set(CURLOPT_KEYPASSWD, tls.key_password.Reveal().c_str());
  return absl::OkStatus();
}

size_t Transfer::OnField(char* bytes, size_t, size_t size, Transfer* self) {
  self->field_bytes_ += size;
  if (self->field_bytes_ > kFieldBytesMax) {
    self->own_error_ = absl::UnavailableError("the header of the answer is too long");
    return 0;
  }
  const absl::string_view line(bytes, size);
  const size_t colon = line.find(':');
  if (colon != absl::string_view::npos) {
    self->reply_.fields.emplace_back(absl::AsciiStrToLower(line.substr(0, colon)),
                                     absl::StripAsciiWhitespace(line.substr(colon + 1)));
  }
  return size;
}

size_t Transfer::OnBody(char* bytes, size_t, size_t size, Transfer* self) {
  const size_t bytes_max = self->call_.reply_bytes_max;
  if (bytes_max == 0) return size;
  if (self->reply_.body.size() + size > bytes_max) {
    self->own_error_ =
        absl::UnavailableError(absl::StrCat("the answer has more than ", bytes_max, " bytes"));
    return 0;
  }
  self->reply_.body.append(bytes, size);
  return size;
}

curl_socket_t Transfer::OpenSocket(Transfer* self, curlsocktype, curl_sockaddr* to) {
  if (self->call_.may_connect) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    const void* address = &reinterpret_cast<const sockaddr_in*>(&to->addr)->sin_addr;
    if (to->family == AF_INET6) {
      address = &reinterpret_cast<const sockaddr_in6*>(&to->addr)->sin6_addr;
    }
    if (inet_ntop(to->family, address, text.data(), text.size()) == nullptr) return CURL_SOCKET_BAD;
    self->own_error_ = self->call_.may_connect(text.data());
    if (!self->own_error_.ok()) return CURL_SOCKET_BAD;
  }
  // Operators may need an authentication backend while clients have all their descriptors.
  if (!base::HasDescriptorBelow(base::DescriptorsMaxForHealthChecks(base::DescriptorsMax()))) {
    self->own_error_ = absl::UnavailableError(base::kTooFewDescriptors);
    return CURL_SOCKET_BAD;
  }
  return socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

absl::StatusOr<HttpReply> Transfer::Result(CURLcode code) {
  long status = 0;
  curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
  reply_.status = static_cast<int>(status);
  // A server may refuse a long request, and close the connection before it has received all of it.
  const bool is_early_refusal = code == CURLE_SEND_ERROR && status >= 400;
  // A caller that wants no body has its answer, even if the body is cut off or never ends.
  const bool has_all_wanted = call_.reply_bytes_max == 0 && status >= 200 && own_error_.ok();
  if (code == CURLE_OK || is_early_refusal || has_all_wanted) return std::move(reply_);
  if (!own_error_.ok()) return absl::UnavailableError(own_error_.message());
  if (code == CURLE_OPERATION_TIMEDOUT) {
    const bool is_connected = status != 0 || call_.timeout <= call_.connect_timeout;
    return absl::DeadlineExceededError(is_connected ? "the server has not answered within " +
                                                          absl::FormatDuration(call_.timeout)
                                                    : error_.data());
  }
  if (code == CURLE_WEIRD_SERVER_REPLY || code == CURLE_UNSUPPORTED_PROTOCOL) {
    return absl::UnavailableError("the server has sent an answer that is not HTTP");
  }
  std::string text = error_[0] != '\0' ? error_.data() : curl_easy_strerror(code);
  long number = 0;
  curl_easy_getinfo(easy_, CURLINFO_OS_ERRNO, &number);
  if (code == CURLE_COULDNT_CONNECT && number != 0) {
    absl::StrAppend(&text, " (", std::generic_category().message(static_cast<int>(number)), ")");
  }
  return absl::UnavailableError(text);
}

absl::Status Cancelled() { return absl::CancelledError("the request was cancelled"); }

}  // namespace

class HttpClient::Thread {
 public:
  CallId Send(HttpCall call, ReplyFn done) {
    auto transfer = std::make_unique<Transfer>(std::move(call), std::move(done));
    std::unique_lock lock(mutex_);
    const CallId id = ++last_id_;
    if (is_stopped_ || !Start()) {
      lock.unlock();
      transfer->Finish(Cancelled());
      return id;
    }
    added_.emplace(id, std::move(transfer));
    curl_multi_wakeup(multi_);
    return id;
  }

  void Cancel(CallId id) {
    const std::lock_guard lock(mutex_);
    if (is_stopped_ || multi_ == nullptr) return;
    cancelled_.push_back(id);
    curl_multi_wakeup(multi_);
  }

  void Stop() {
    std::call_once(stop_once_, [this] {
      std::unique_lock lock(mutex_);
      is_stopped_ = true;
      if (multi_ == nullptr) return;
      curl_multi_wakeup(multi_);
      lock.unlock();
      thread_.join();
      curl_multi_cleanup(multi_);
    });
  }

 private:
  using Transfers = std::map<CallId, std::unique_ptr<Transfer>>;

  bool Start() {  // Requires: the mutex is locked.
    static const bool has_library = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
    if (multi_ != nullptr) return true;
    if (!has_library || (multi_ = curl_multi_init()) == nullptr) return false;
    curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, 256L);  // Idle ones.
    thread_ = std::thread([this] {
      base::NameThisThread("http-client");
      while (TakeRequests()) Run();
    });
    return true;
  }

  // Returns false after Stop().
  bool TakeRequests() {
    std::unique_lock lock(mutex_);
    Transfers added = std::exchange(added_, {});
    const std::vector<CallId> cancelled = std::exchange(cancelled_, {});
    const bool is_stopped = is_stopped_;
    lock.unlock();
    for (auto& [id, transfer] : added) {
      absl::Status status = transfer->Prepare();
      if (status.ok()) curl_easy_setopt(transfer->easy(), CURLOPT_PRIVATE, id);
      if (status.ok() && curl_multi_add_handle(multi_, transfer->easy()) == CURLM_OK) {
        running_.emplace(id, std::move(transfer));
      } else {
        transfer->Finish(status.ok() ? Cancelled() : std::move(status));
      }
    }
    for (const CallId id : cancelled) End(id, Cancelled());
    while (is_stopped && !running_.empty()) End(running_.begin()->first, Cancelled());
    return !is_stopped;
  }

  void Run() {
    constexpr int kSleepMilliseconds = 60'000;  // libcurl wakes earlier for its timeouts.
    int count = 0;
    curl_multi_perform(multi_, &count);
    while (const CURLMsg* const message = curl_multi_info_read(multi_, &count)) {
      char* id = nullptr;
      curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &id);
      const auto found = running_.find(reinterpret_cast<CallId>(id));
      End(found->first, found->second->Result(message->data.result));
    }
    curl_multi_poll(multi_, nullptr, 0, kSleepMilliseconds, nullptr);
  }

  void End(CallId id, absl::StatusOr<HttpReply> result) {
    const auto node = running_.extract(id);
    if (node.empty()) return;
    curl_multi_remove_handle(multi_, node.mapped()->easy());
    node.mapped()->Finish(std::move(result));
  }

  std::mutex mutex_;  // Guards the next five members.
  CURLM* multi_ = nullptr;
  CallId last_id_ = 0;
  Transfers added_;
  std::vector<CallId> cancelled_;
  bool is_stopped_ = false;
  Transfers running_;  // Belongs to the thread.
  std::once_flag stop_once_;
  std::thread thread_;
};

HttpClient::HttpClient() : thread_(std::make_unique<Thread>()) {}
HttpClient::~HttpClient() { Stop(); }

HttpClient::CallId HttpClient::Send(HttpCall call, ReplyFn done) {
  return thread_->Send(std::move(call), std::move(done));
}

absl::StatusOr<HttpReply> HttpClient::SendAndWait(HttpCall call) {
  return base::Await<absl::StatusOr<HttpReply>>(
      [&](auto done) { Send(std::move(call), std::move(done)); });
}

void HttpClient::Cancel(CallId id) { thread_->Cancel(id); }
void HttpClient::Stop() { thread_->Stop(); }

std::string_view HttpReply::Field(std::string_view name) const {
  const auto found = std::ranges::find(fields, name, &HttpFields::value_type::first);
  return found == fields.end() ? std::string_view() : found->second;
}

std::string EncodeForm(const HttpFields& fields) {
  std::string form;
  for (const auto& [name, value] : fields) {
    absl::StrAppend(&form, form.empty() ? "" : "&", base::EncodePercent(name), "=",
                    absl::StrReplaceAll(base::EncodePercent(value), {{"%20", "+"}}));
  }
  return form;
}

}  // namespace warren::net
