// HttpLimits: limits of an HTTP server.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/time/time.h"

namespace warren::net {

struct HttpLimits {
  // Open connections. If there are more, a new connection replaces the one that was idle for the
  // longest time. While few are idle, it replaces the newest one of a user who has more busy ones.
  uint32_t connections_max = 64;
  // The request line and header fields; larger ones get status 414 or 431.
  size_t header_bytes_max = size_t{16} << 10;
  // The body of a request; larger ones get status 413.
  size_t body_bytes_max = size_t{64} << 10;
  // The bodies of all unanswered requests together. If a body that is being received exceeds the
  // limit, its request gets status 503. If body_bytes_max is larger, it is the limit instead.
  size_t all_bodies_bytes_max = size_t{128} << 20;
  // The time to receive a request from its first to its last byte, otherwise status 408.
  absl::Duration request_timeout = absl::Seconds(10);
  // The time for the handler to answer, otherwise status 503.
  absl::Duration reply_timeout = absl::Seconds(10);
  // A connection is closed if no request arrives, or if the client accepts no bytes of a response,
  // for this time.
  absl::Duration idle_timeout = absl::Seconds(60);
  // Maximum number of unsent bytes of a response that is sent in parts (HttpBodyStream). If there
  // are more, the connection is closed.
  size_t unsent_bytes_max = size_t{1} << 20;
  // The responses that the clients of one user, or those without a login, have not received yet.
  // While there are more, a new response replaces those that are older than `slow_response_after`,
  // and one of up to 1 MiB also replaces others of this size. If that is not sufficient, GET
  // requests get status 503 instead, and streams are closed.
  size_t all_responses_bytes_max = size_t{32} << 20;
  absl::Duration slow_response_after = absl::Seconds(5);
};

}  // namespace warren::net
