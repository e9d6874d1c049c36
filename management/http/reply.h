// Responses in the format of RabbitMQ's management API.
#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"

#include "amqp/reply.h"
#include "net/http/http_handler.h"

namespace warren::management {

namespace json = boost::json;

inline json::string Text(std::string_view text) { return json::string(text.data(), text.size()); }

net::HttpResponse Empty(int status);
net::HttpResponse JsonText(int status, std::string text);
net::HttpResponse Json(int status, const json::value& value);

// Builds a JSON list as text. A parsed value can need 25 times the memory of its text.
class JsonList {
 public:
  void Add(const json::value& value);
  size_t bytes() const { return text_.size(); }
  net::HttpResponse ToResponse() && { return JsonText(200, std::move(text_) + "]"); }

 private:
  std::string text_ = "[";
};

// {"error":ERROR,"reason":REASON}
net::HttpResponse Failure(int status, std::string_view error, json::value reason);
net::HttpResponse BadRequestWith(json::value reason);
net::HttpResponse BadRequest(std::string_view reason);
net::HttpResponse NotFound();                         // "Object Not Found"
net::HttpResponse NotFound(std::string_view reason);  // "vhost_not_found"
net::HttpResponse NotAuthorised(std::string_view reason);

// Makes the responses to requests that the HTTP server refuses; see net::HttpRefusal.
net::HttpResponse RefuseRequest(int status, std::string_view reason);

// Removes the name of the reply code from the text of an AMQP error: "NOT_FOUND - no queue 'q'"
// becomes "no queue 'q'".
std::string_view WithoutCode(std::string_view text);
// Return the response to a request that the broker refused.
net::HttpResponse Refused(const absl::Status& status);
net::HttpResponse Refused(const amqp::ReplyError& error);

}  // namespace warren::management
