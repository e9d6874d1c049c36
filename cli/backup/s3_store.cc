// The requests of S3 that a Store needs, signed with AWS Signature Version 4.
#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"

#include "base/back_off.h"
#include "base/clock.h"
#include "base/secret.h"
#include "base/status_macros.h"
#include "base/text/percent_encoding.h"
#include "cli/backup/crypto.h"
#include "cli/backup/store.h"
#include "net/http_client.h"

namespace warren::backup {
namespace {

constexpr int kS3AttemptsMax = 6;
constexpr absl::Duration kS3RetryPause = absl::Milliseconds(250);  // Doubles with each attempt.
constexpr absl::Duration kS3Timeout = absl::Minutes(10);           // For one request.
constexpr size_t kS3ReplyBytesMax = size_t{1} << 30;

std::string AwsVariable(const char* name, const std::string& otherwise = "") {
  const char* const value = std::getenv(name);
  return value == nullptr || *value == '\0' ? otherwise : value;
}

// Returns the texts of all elements with this name. Requires: they have no attributes.
std::vector<std::string> XmlElements(const std::string& xml, const std::string& name) {
  const std::string open = "<" + name + ">";
  std::vector<std::string> texts;
  for (size_t at = xml.find(open); at != std::string::npos; at = xml.find(open, at)) {
    at += open.size();
    texts.push_back(absl::StrReplaceAll(
        xml.substr(at, xml.find('<', at) - at),
        {{"&lt;", "<"}, {"&gt;", ">"}, {"&quot;", "\""}, {"&apos;", "'"}, {"&amp;", "&"}}));
  }
  return texts;
}

struct Bucket {
  std::string url;     // As the user has written it.
  std::string origin;  // "https://host:port"
  std::string path;    // "/bucket", or empty if the host names the bucket.
  std::string prefix;  // Empty, or ends with a slash.
  std::string region;
  std::string access_key;
  base::Secret secret_key;
  base::Secret token;
};

class S3Store final : public Store {
 public:
  explicit S3Store(Bucket bucket) : bucket_(std::move(bucket)) {}

  std::string PathOf(const std::string& name) const override {
    return name.empty() ? bucket_.url : absl::StrCat(bucket_.url, "/", name);
  }

  absl::StatusOr<std::string> Read(const std::string& name) override {
    WARREN_ASSIGN_OR_RETURN(net::HttpReply reply, Send({.method = "GET", .name = name}));
    if (reply.status == 404) return absl::NotFoundError(PathOf(name) + " is missing");
    if (reply.status != 200) return Refused("read", name, reply);
    return std::move(reply.body);
  }

  // Not all servers know the condition, so it looks first.
  absl::Status Write(const std::string& name, std::string_view bytes, IfExists rule) override {
    const absl::Status exists = absl::AlreadyExistsError(PathOf(name) + " exists");
    if (rule == IfExists::kFail) {
      const absl::Status found = Read(name).status();
      if (!absl::IsNotFound(found)) return found.ok() ? exists : found;
    }
    Request put{.method = "PUT", .name = name, .body = bytes, .rule = rule};
    WARREN_ASSIGN_OR_RETURN(net::HttpReply reply, Send(put));
    if (reply.status == 501 && rule == IfExists::kFail) {
      put.rule = IfExists::kReplace;
      WARREN_ASSIGN_OR_RETURN(reply, Send(put));
    }
    if (reply.status == 200) return absl::OkStatus();
    if (reply.status != 412) return Refused("write", name, reply);
    // An earlier attempt may have succeeded.
    WARREN_ASSIGN_OR_RETURN(const std::string stored, Read(name));
    return stored == bytes ? absl::OkStatus() : exists;
  }

  absl::Status Remove(const std::string& name) override {
    WARREN_ASSIGN_OR_RETURN(const net::HttpReply reply, Send({.method = "DELETE", .name = name}));
    const bool is_gone = reply.status / 100 == 2 || reply.status == 404;
    return is_gone ? absl::OkStatus() : Refused("remove", name, reply);
  }

  absl::StatusOr<std::vector<std::string>> List(const std::string& folder) override {
    WARREN_ASSIGN_OR_RETURN(const Sizes sizes, ListSizes(folder));
    std::vector<std::string> names;
    for (const auto& [name, bytes] : sizes) names.push_back(name);
    return names;
  }

  absl::StatusOr<Sizes> ListSizes(const std::string& folder) override {
    const std::string prefix = bucket_.prefix + (folder.empty() ? "" : folder + "/");
    Request request{.method = "GET",
                    .query = {{"list-type", "2"}, {"delimiter", "/"}, {"prefix", prefix}}};
    Sizes sizes;
    while (true) {
      WARREN_ASSIGN_OR_RETURN(const net::HttpReply reply, Send(request));
      if (reply.status != 200) return Refused("list", folder, reply);
      const auto numbers = XmlElements(reply.body, "Size");  // One for each key.
      size_t at = 0;
      for (std::string& name : XmlElements(reply.body, folder.empty() ? "Prefix" : "Key")) {
        uint64_t bytes = 0;
        if (!folder.empty() && (at == numbers.size() || !absl::SimpleAtoi(numbers[at++], &bytes)))
          return absl::UnavailableError("the server lists no sizes for " + PathOf(folder));
        if (name.ends_with('/')) name.pop_back();
        if (name.size() > prefix.size()) sizes[name.substr(prefix.size())] = bytes;
      }
      const auto next = XmlElements(reply.body, "NextContinuationToken");
      if (next.empty() || next.front().empty()) return sizes;
      request.query["continuation-token"] = next.front();
    }
  }

 private:
  using Sorted = std::map<std::string, std::string>;
  struct Request {
    std::string method;
    std::string name{};  // Empty: the bucket.
    Sorted query{};
    std::string_view body{};
    IfExists rule = IfExists::kReplace;
  };

  // The rest of the reply may repeat the request with its token.
  absl::Status Refused(const char* verb, const std::string& name,
                       const net::HttpReply& reply) const {
    return absl::UnavailableError(absl::StrCat(
        "cannot ", verb, " ", PathOf(name), ": the server answers ", reply.status, " ",
        absl::StrJoin(XmlElements(reply.body, "Code"), " "),
        reply.status < 500 ? "; check the bucket, AWS_REGION and the credentials" : ""));
  }

  absl::StatusOr<net::HttpReply> Send(const Request& request) {
    base::BackOff pauses(kS3RetryPause, absl::InfiniteDuration());
    for (int attempt = 1;; ++attempt) {
      absl::StatusOr<net::HttpReply> reply = client_.SendAndWait(Signed(request));
      const int status = reply.ok() ? reply->status : 503;
      const bool may_pass = (status >= 500 && status != 501) || status == 409 || status == 429;
      if (may_pass && attempt < kS3AttemptsMax) {
        absl::SleepFor(pauses.Next());
        continue;
      }
      WARREN_RETURN_IF_ERROR(reply.status(), "cannot reach " + PathOf(request.name));
      return reply;
    }
  }

  net::HttpCall Signed(const Request& request) const {
    const auto is_kept = [](char c) { return c == '/' || base::IsUnreservedInUri(c); };
    std::string path = bucket_.path;
    if (!request.name.empty() || path.empty()) path += "/";
    if (!request.name.empty()) path += base::EncodePercent(bucket_.prefix + request.name, is_kept);
    const std::string query =
        absl::StrJoin(request.query, "&", [](std::string* out, const auto& pair) {
          absl::StrAppend(out, pair.first, "=", base::EncodePercent(pair.second));
        });
    const std::string time =
        absl::FormatTime("%Y%m%dT%H%M%SZ", base::SystemClock().WallNow(), absl::UTCTimeZone());
    const std::string body_hash = absl::BytesToHexString(Sha256(request.body));
    Sorted fields = {{"host", bucket_.origin.substr(bucket_.origin.find("://") + 3)},
                     {"x-amz-content-sha256", body_hash},
                     {"x-amz-date", time}};
    if (!bucket_.token.empty()) fields["x-amz-security-token"] = bucket_.token.Reveal();
    if (request.rule == IfExists::kFail) fields["if-none-match"] = "*";

    std::string canonical = absl::StrCat(request.method, "\n", path, "\n", query, "\n");
    std::string names;
    for (const auto& [name, value] : fields) {
      absl::StrAppend(&canonical, name, ":", value, "\n");
      absl::StrAppend(&names, names.empty() ? "" : ";", name);
    }
    absl::StrAppend(&canonical, "\n", names, "\n", body_hash);
    const std::vector<std::string> parts = {time.substr(0, 8), bucket_.region, "s3",
                                            "aws4_request"};
    const std::string scope = absl::StrJoin(parts, "/");
    std::string key = "AWS4" + std::string(bucket_.secret_key.Reveal());
    for (const std::string& part : parts) key = HmacSha256(key, part);
    const std::string signature =
        HmacSha256(key, absl::StrCat("AWS4-HMAC-SHA256\n", time, "\n", scope, "\n",
                                     absl::BytesToHexString(Sha256(canonical))));
    fields["authorization"] =
        absl::StrCat("AWS4-HMAC-SHA256 Credential=", bucket_.access_key, "/", scope,
                     ", SignedHeaders=", names, ", Signature=", absl::BytesToHexString(signature));
    return {.method = request.method,
            .url = absl::StrCat(bucket_.origin, path, query.empty() ? "" : "?", query),
            .fields = {fields.begin(), fields.end()},
            .body = std::string(request.body),
            .tls = {.ca_file = AwsVariable("AWS_CA_BUNDLE")},
            .timeout = kS3Timeout,
            .reply_bytes_max = kS3ReplyBytesMax};
  }

  const Bucket bucket_;
  net::HttpClient client_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Store>> OpenBucket(std::string_view url) {
  while (url.ends_with('/')) url.remove_suffix(1);
  const std::string rest(url.substr(std::min(url.size(), std::string_view("s3://").size())));
  const std::string name = rest.substr(0, rest.find('/'));
  if (name.empty() || !std::ranges::all_of(name, base::IsUnreservedInUri))
    return absl::InvalidArgumentError("the target names no bucket; use s3://bucket/prefix");
  Bucket bucket{.url = std::string(url),
                .origin = AwsVariable("AWS_ENDPOINT_URL"),
                .path = "/" + name,
                .prefix = rest == name ? "" : rest.substr(name.size() + 1) + "/",
                .region = AwsVariable("AWS_REGION", AwsVariable("AWS_DEFAULT_REGION", "us-east-1")),
                .access_key = AwsVariable("AWS_ACCESS_KEY_ID"),
                .secret_key = base::Secret(AwsVariable("AWS_SECRET_ACCESS_KEY")),
                .token = base::Secret(AwsVariable("AWS_SESSION_TOKEN"))};
  if (bucket.access_key.empty() || bucket.secret_key.empty())
    return absl::InvalidArgumentError("for S3, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  while (bucket.origin.ends_with('/')) bucket.origin.pop_back();
  if (bucket.origin.empty()) {
    // AWS's certificates do not cover a bucket with a dot as a part of the host's name.
    const bool is_in_host = !name.contains('.');
    bucket.origin = absl::StrCat("https://", is_in_host ? name + "." : "", "s3.", bucket.region,
                                 ".amazonaws.com");
    if (is_in_host) bucket.path.clear();
  }
  if ((!bucket.origin.starts_with("http://") && !bucket.origin.starts_with("https://")) ||
      std::ranges::count(bucket.origin, '/') != 2) {
    return absl::InvalidArgumentError("AWS_ENDPOINT_URL must have the form https://host:port");
  }
  return std::make_unique<S3Store>(std::move(bucket));
}

}  // namespace warren::backup
