// HttpClient: sends HTTP and HTTPS requests, with libcurl.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/callback.h"
#include "net/client_tls.h"

namespace warren::net {

using HttpFields = std::vector<std::pair<std::string, std::string>>;

struct HttpCall {
  std::string method = "GET";
  std::string url = {};  // http or https. May contain secrets, so errors never repeat it.
  HttpFields fields = {};
  std::string body = {};
  ClientTls tls = {};
  std::string connect_to = {};   // "host:port" to use instead of the URL's.
  bool checks_host_name = true;  // False: the certificate may have any name.
  absl::Duration connect_timeout = absl::Seconds(15);
  absl::Duration timeout = absl::Seconds(15);  // For the whole call.
  size_t reply_bytes_max = size_t{1} << 20;    // A longer body is an error. 0: skip the body.
  // Called on the client's thread with each address, such as "10.0.0.1", before connecting to it.
  // An error forbids the address. Null: all are allowed. A connection is used again for later
  // calls, so all calls of a client must have the same rule.
  std::function<absl::Status(const std::string& address)> may_connect = nullptr;
};

struct HttpReply {
  int status = 0;
  HttpFields fields = {};  // With names in lower case.
  std::string body = {};
  std::string_view Field(std::string_view name) const;  // Empty if there is none.
};

// Runs any number of calls at the same time on one thread, which starts with the first call. Keeps
// connections open. Never follows redirects, and ignores the proxy variables of the environment.
//
// Thread safety: any thread.
class HttpClient {
 public:
  HttpClient();
  ~HttpClient();  // Calls Stop().

  // Calls `done` once, usually on the client's thread; it must not block. The result is an error
  // only if there is no complete reply: DEADLINE_EXCEEDED, CANCELLED or UNAVAILABLE.
  using ReplyFn = base::Callback<void(absl::StatusOr<HttpReply>)>;
  using CallId = uint64_t;
  CallId Send(HttpCall call, ReplyFn done);
  absl::StatusOr<HttpReply> SendAndWait(HttpCall call);  // Must not be called by a callback.
  void Cancel(CallId id);                                // No effect if the call has ended.
  // Cancels all present and later calls, and waits for their callbacks. Must not be called by a
  // callback.
  void Stop();

 private:
  class Thread;
  const std::unique_ptr<Thread> thread_;
};

// Returns "a=1&b=x+y", for a query or a form.
std::string EncodeForm(const HttpFields& fields);

}  // namespace warren::net
