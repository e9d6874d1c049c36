#include "net/http/http_handler.h"

#include "absl/strings/match.h"

#include "base/text/text.h"

namespace warren::net {

void HttpHeaders::Add(std::string name, std::string value) {
  all_.emplace_back(std::move(name), std::move(value));
}

std::string_view HttpHeaders::Get(std::string_view name) const {
  for (const auto& [each, value] : all_) {
    if (absl::EqualsIgnoreCase(each, base::Text(name))) return value;
  }
  return {};
}

bool HttpHeaders::Has(std::string_view name) const {
  for (const auto& [each, value] : all_) {
    if (absl::EqualsIgnoreCase(each, base::Text(name))) return true;
  }
  return false;
}

HttpResponse RefuseWithText(int status, std::string reason) {
  HttpResponse response{.status = status, .headers = {}, .body = std::move(reason)};
  response.headers.Add("Content-Type", "text/plain; charset=utf-8");
  response.body.push_back('\n');
  return response;
}

}  // namespace warren::net
