#include "amqp/uri.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/text/percent_encoding.h"

namespace warren::amqp {
namespace {

absl::Status Bad(const char* why) {
  return absl::InvalidArgumentError(absl::StrCat("AMQP URI: ", why));
}

absl::StatusOr<std::string> PercentDecode(std::string_view text) {
  std::optional<std::string> decoded = base::DecodePercent(text);
  if (!decoded.has_value()) return Bad("% must be followed by two hexadecimal digits");
  return *std::move(decoded);
}

bool IsSecret(std::string_view name) {
  return absl::StrContains(absl::string_view(name.data(), name.size()), "password");
}

absl::Status ParseUserInfo(std::string_view text, Uri* uri) {
  const size_t colon = text.find(':');
  WARREN_ASSIGN_OR_RETURN(uri->username, PercentDecode(text.substr(0, colon)));
  if (colon == std::string_view::npos) return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(std::string password, PercentDecode(text.substr(colon + 1)));
  uri->password = base::Secret(std::move(password));
  return absl::OkStatus();
}

absl::Status ParseHostPort(std::string_view text, Uri* uri) {
  std::string_view port;
  bool has_port = false;
  if (!text.empty() && text[0] == '[') {
    const size_t end = text.find(']');
    if (end == std::string_view::npos)
      return Bad("the closing bracket of the IPv6 address is missing");
    uri->host = std::string(text.substr(1, end - 1));
    text.remove_prefix(end + 1);
    if (!text.empty() && text[0] != ':')
      return Bad("unexpected text between the address and the port");
    has_port = !text.empty();
    if (has_port) port = text.substr(1);
  } else {
    const size_t colon = text.find(':');
    WARREN_ASSIGN_OR_RETURN(uri->host, PercentDecode(text.substr(0, colon)));
    has_port = colon != std::string_view::npos;
    if (has_port) port = text.substr(colon + 1);
  }
  if (!has_port) return absl::OkStatus();
  uint32_t number = 0;
  if (!absl::SimpleAtoi(absl::string_view(port.data(), port.size()), &number) || number == 0 ||
      number > 65'535) {
    return Bad("the port is not a number from 1 to 65535");
  }
  uri->port = static_cast<uint16_t>(number);
  return absl::OkStatus();
}

absl::Status ParseQuery(std::string_view text, Uri* uri) {
  while (!text.empty()) {
    const size_t end = std::min(text.find('&'), text.size());
    const std::string_view pair = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const size_t equals = pair.find('=');
    if (equals == 0 || equals == std::string_view::npos) {
      return Bad("a query parameter is not name=value");
    }
    WARREN_ASSIGN_OR_RETURN(std::string name, PercentDecode(pair.substr(0, equals)));
    WARREN_ASSIGN_OR_RETURN(std::string value, PercentDecode(pair.substr(equals + 1)));
    uri->parameters.emplace(std::move(name), std::move(value));
  }
  return absl::OkStatus();
}

absl::Status BadHttp(const char* why) {
  return absl::InvalidArgumentError(absl::StrCat("HTTP URI: ", why));
}

bool ConfiguresTls(std::string_view parameter) {
  for (const std::string_view known :
       {"cacertfile", "certfile", "keyfile", "verify", "server_name_indication"}) {
    if (parameter == known) return true;
  }
  return false;
}

}  // namespace

absl::StatusOr<Uri> ParseUri(std::string_view text) {
  Uri uri;
  const size_t scheme_end = text.find("://");
  const std::string scheme =
      absl::AsciiStrToLower(std::string(text.substr(0, std::min(scheme_end, text.size()))));
  if (scheme_end == std::string_view::npos || (scheme != "amqp" && scheme != "amqps")) {
    return Bad("the URI must begin with amqp:// or amqps://");
  }
  uri.tls = scheme == "amqps";
  text.remove_prefix(scheme_end + 3);
  if (text.contains('#')) return Bad("fragments are not supported; write %23 for #");
  if (const size_t query = text.find('?'); query != std::string_view::npos) {
    WARREN_RETURN_IF_ERROR(ParseQuery(text.substr(query + 1), &uri));
    text = text.substr(0, query);
  }
  if (const size_t slash = text.find('/'); slash != std::string_view::npos) {
    const std::string_view path = text.substr(slash + 1);
    if (path.contains('/')) {
      return Bad("the vhost contains a slash; write %2f instead");
    }
    WARREN_ASSIGN_OR_RETURN(uri.vhost, PercentDecode(path));
    text = text.substr(0, slash);
  }
  if (const size_t at = text.rfind('@'); at != std::string_view::npos) {
    WARREN_RETURN_IF_ERROR(ParseUserInfo(text.substr(0, at), &uri));
    text.remove_prefix(at + 1);
  }
  WARREN_RETURN_IF_ERROR(ParseHostPort(text, &uri));
  return uri;
}

absl::StatusOr<HttpUri> ParseHttpUri(std::string_view text) {
  HttpUri uri;
  const std::string scheme = absl::AsciiStrToLower(std::string(text.substr(0, 8)));
  uri.server.tls = absl::StartsWith(scheme, "https://");
  if (!uri.server.tls && !absl::StartsWith(scheme, "http://")) {
    return BadHttp("the URI must begin with http:// or https://");
  }
  text.remove_prefix(uri.server.tls ? 8 : 7);
  const bool is_printable =
      std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < 0x7f && c != '#'; });
  if (!is_printable) return BadHttp("it contains a character that must be percent-encoded");
  std::string_view query;
  if (const size_t question = text.find('?'); question != std::string_view::npos) {
    query = text.substr(question + 1);
    text = text.substr(0, question);
  }
  const size_t slash = std::min(text.find('/'), text.size());
  uri.target = slash < text.size() ? std::string(text.substr(slash)) : "/";
  text = text.substr(0, slash);
  char before = '?';
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(pair.size() + 1, query.size()));
    if (ConfiguresTls(pair.substr(0, pair.find('=')))) {
      if (!ParseQuery(pair, &uri.server).ok()) return BadHttp("a TLS parameter is malformed");
    } else {
      uri.target += std::exchange(before, '&');
      uri.target += pair;
    }
  }
  if (const size_t at = text.rfind('@'); at != std::string_view::npos) {
    if (!ParseUserInfo(text.substr(0, at), &uri.server).ok()) return BadHttp("malformed user name");
    text.remove_prefix(at + 1);
  }
  if (!ParseHostPort(text, &uri.server).ok()) return BadHttp("malformed host or port");
  const std::string& host = uri.server.host;
  const bool is_host = !host.empty() && std::all_of(host.begin(), host.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '.' || c == '-' || c == '_' ||
           c == ':';
  });
  if (!is_host) return BadHttp("the host is missing or malformed");
  return uri;
}

std::string HttpUri::ToText() const {
  const bool is_ipv6 = absl::StrContains(server.host, ':');
  return absl::StrCat(server.tls ? "https://" : "http://", is_ipv6 ? "[" : "", server.host,
                      is_ipv6 ? "]" : "", server.port ? absl::StrCat(":", *server.port) : "");
}

std::string Uri::ToText() const {
  std::string text = tls ? "amqps://" : "amqp://";
  if (username) absl::StrAppend(&text, base::EncodePercent(*username), "@");
  absl::StrAppend(&text, absl::StrContains(host, ':') ? absl::StrCat("[", host, "]")
                                                      : base::EncodePercent(host));
  if (port) absl::StrAppend(&text, ":", *port);
  if (vhost) absl::StrAppend(&text, "/", base::EncodePercent(*vhost));
  char before = '?';
  for (const auto& [name, value] : parameters) {
    if (IsSecret(name)) continue;
    text += std::exchange(before, '&');
    absl::StrAppend(&text, base::EncodePercent(name), "=", base::EncodePercent(value));
  }
  return text;
}

std::string WithoutCredentials(std::string_view text) {
  if (const absl::StatusOr<HttpUri> http = ParseHttpUri(text); http.ok()) return http->ToText();
  if (!ParseUri(text).ok()) return "";
  // The rest keeps its spelling, because tools compare it with the definition.
  const size_t begin = text.find("://") + 3;
  const std::string_view rest = text.substr(begin, text.find('?') - begin);
  const size_t at = rest.rfind('@');
  return std::string(text.substr(0, begin)).append(rest.substr(at == rest.npos ? 0 : at + 1));
}

}  // namespace warren::amqp
