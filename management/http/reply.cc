#include "management/http/reply.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "base/text/utf8.h"

namespace warren::management {
net::HttpResponse Empty(int status) { return {.status = status, .headers = {}, .body = ""}; }

net::HttpResponse JsonText(int status, std::string text) {
  net::HttpResponse response{
      .status = status, .headers = {}, .body = base::ToValidUtf8(std::move(text))};
  response.headers.Add("content-type", "application/json");
  return response;
}

net::HttpResponse Json(int status, const json::value& value) {
  return JsonText(status, json::serialize(value));
}

void JsonList::Add(const json::value& value) {
  absl::StrAppend(&text_, text_.size() > 1 ? "," : "", json::serialize(value));
}

net::HttpResponse Failure(int status, std::string_view error, json::value reason) {
  json::object body;
  body["error"] = Text(error);
  body["reason"] = std::move(reason);
  return Json(status, json::value(std::move(body)));
}

net::HttpResponse BadRequestWith(json::value reason) {
  return Failure(400, "bad_request", std::move(reason));
}

net::HttpResponse BadRequest(std::string_view reason) {
  return BadRequestWith(json::value(Text(reason)));
}

net::HttpResponse NotFound() { return Failure(404, "Object Not Found", Text("Not Found")); }

net::HttpResponse NotFound(std::string_view reason) {
  return Failure(404, "not_found", Text(reason));
}

net::HttpResponse NotAuthorised(std::string_view reason) {
  return Failure(401, "not_authorised", Text(reason));
}

net::HttpResponse RefuseRequest(int status, std::string_view reason) {
  constexpr int kTooLarge = 413;
  if (status == kTooLarge) return BadRequest("Exceeded HTTP request body size limit");
  return Failure(status, status == 503 ? "service_unavailable" : "bad_request", Text(reason));
}

std::string_view WithoutCode(std::string_view text) {
  const size_t dash = text.find(" - ");
  if (dash == std::string_view::npos || dash == 0) return text;
  const std::string_view name = text.substr(0, dash);
  const bool is_code = std::all_of(name.begin(), name.end(),
                                   [](char c) { return (c >= 'A' && c <= 'Z') || c == '_'; });
  return is_code ? text.substr(dash + 3) : text;
}

net::HttpResponse Refused(const absl::Status& status) {
  const std::string_view text =
      WithoutCode(std::string_view(status.message().data(), status.message().size()));
  switch (status.code()) {
    case absl::StatusCode::kNotFound:
      return NotFound(text);
    case absl::StatusCode::kPermissionDenied:
      return NotAuthorised("Access refused.");
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kDeadlineExceeded:
      return Failure(503, "service_unavailable", Text(text));
    default:
      return BadRequest(text);
  }
}

net::HttpResponse Refused(const amqp::ReplyError& error) {
  if (error.is_outcome_unknown) return Refused(absl::UnavailableError(error.text));
  switch (error.code) {
    case amqp::ReplyCode::kAccessRefused:
      return NotAuthorised("Access refused.");
    case amqp::ReplyCode::kNotFound:
      return NotFound(WithoutCode(error.text));
    default:
      return BadRequest(WithoutCode(error.text));
  }
}

}  // namespace warren::management
