// Functions for browsers: cross-origin requests and compressed responses.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"

#include "net/http/http_handler.h"

namespace warren::management {

// Web sites that may call the API from a browser.
struct CorsSettings {
  std::vector<std::string> origins;       // "https://example.org", or "*" for all. Empty: none.
  std::optional<absl::Duration> max_age;  // How long browsers may cache the permission.
};

// Adds the CORS headers if the request comes from an allowed site. `methods`: the methods that the
// path supports; only used for OPTIONS.
void AllowOrigin(const CorsSettings& settings, const net::HttpRequest& request,
                 const std::string& methods, net::HttpResponse* response);

// Returns whether a web site that is not allowed made the browser send this POST request. Browsers
// add stored passwords to such requests, so the site could change objects.
bool IsForged(const CorsSettings& settings, const net::HttpRequest& request);

// Compresses the body if the client understands gzip and the body is long enough.
void Compress(const net::HttpRequest& request, net::HttpResponse* response);

// Decompresses a gzip file that is part of the program. Requires: the file is valid.
std::string Decompress(std::string_view gzip);

}  // namespace warren::management
