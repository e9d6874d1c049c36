// The files of the web UI.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "net/http/http_handler.h"

namespace warren::management {

// A file of the web UI. The build embeds the files in the program.
struct StaticFile {
  std::string_view path;   // "/main-QN5RDTMC.js"; "/" is the page itself.
  std::string_view type;   // "text/javascript; charset=utf-8"
  std::string_view etag;   // Quoted. Changes with the content.
  std::string_view gzip;   // The content, compressed.
  bool is_hashed = false;  // The name changes with the content, so browsers may keep the file.
};

// Returns all files; none if the build had no Node.js. Defined by the library warren::ui in
// management/ui/.
std::span<const StaticFile> UiFiles();

// Returns the program rabbitmqadmin, which clients can download at /cli/rabbitmqadmin.
std::string_view RabbitmqadminProgram();

// Answers requests for the web UI, rabbitmqadmin and the reference of the API, /api/index.html.
// Returns nullopt if the request is for the API. If `files` is empty, the page explains how to
// build Warren with the web UI.
std::optional<net::HttpResponse> AnswerFile(std::span<const StaticFile> files,
                                            const net::HttpRequest& request);

}  // namespace warren::management
