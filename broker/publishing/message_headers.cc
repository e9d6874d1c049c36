#include "broker/publishing/message_headers.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "broker/messages/message.h"
#include "cluster/catalog/records/refusals.h"

namespace warren::broker {
namespace {

// The broker adds headers such as x-death, and must be able to decode the result.
constexpr size_t kHeadersMax = amqp::kTableFieldsMax - 16;

constexpr std::string_view kTimestampHeader = "timestamp_in_ms";

// Returns the size of the headers with names that brokers and links use, for example x-death.
uint64_t AddedBytes(std::string_view properties) {
  const auto view = amqp::PropertiesView::Parse(properties);
  const auto headers = view.ok() ? view->headers() : std::nullopt;
  uint64_t bytes = 0;
  if (!headers) return bytes;
  headers->ForEach([&bytes](std::string_view name, char /*tag*/, std::string_view value) {
    if (name.starts_with("x-") || name == kTimestampHeader) bytes += name.size() + value.size() + 2;
    return true;
  });
  return bytes;
}

}  // namespace

MessageLimits MessageLimits::Of(const ClientConfig& config) {
  const uint64_t frame = config.frame_bytes_max;
  return {.message_bytes = config.message_bytes_max,
          .properties_bytes = frame == 0 ? UINT64_MAX : frame - frame / 16,
          .added_bytes = frame / 32};
}

Refusal MessageLimits::CheckLarge(uint64_t body_bytes, std::string_view properties) const {
  if (body_bytes > message_bytes) {
    return amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                        absl::StrCat("message size ", body_bytes,
                                     " is larger than configured max size ", message_bytes));
  }
  if (properties.size() <= properties_bytes + std::min(AddedBytes(properties), added_bytes)) {
    return std::nullopt;
  }
  return amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                      absl::StrCat("the message's properties and headers have ", properties.size(),
                                   " bytes; the maximum is ", properties_bytes));
}

absl::StatusOr<amqp::PropertiesView> ReadProperties(std::string_view bytes) {
  absl::StatusOr<amqp::PropertiesView> properties = amqp::PropertiesView::Parse(bytes);
  if (!properties.ok()) return properties;
  const std::optional<amqp::TableView> headers = properties->headers();
  if (!headers || headers->IsValid(kHeadersMax)) return properties;
  const absl::Status fault = headers->Decode().status();
  if (!fault.ok()) return fault;
  return absl::InvalidArgumentError(absl::StrCat("more than ", kHeadersMax, " headers"));
}

std::string Intercept(const amqp::PropertiesView& properties, const Interceptors& interceptors,
                      absl::Time now) {
  amqp::Properties changed = amqp::Properties::DecodeValid(properties.bytes());
  amqp::Table& headers = changed.headers ? *changed.headers : changed.headers.emplace();
  const auto set = [&headers](std::string_view name, amqp::Value value, bool overwrites) {
    if (overwrites || headers.Find(name) == nullptr) headers.Set(name, std::move(value));
  };
  if (const std::optional<bool> overwrites = interceptors.timestamp) {
    set(kTimestampHeader, absl::ToUnixMillis(now), *overwrites);
    if (*overwrites || !changed.timestamp)
      changed.timestamp = static_cast<uint64_t>(absl::ToUnixSeconds(now));
  }
  if (const std::optional<bool> overwrites = interceptors.routing_node)
    set("x-routed-by", interceptors.node_name, *overwrites);
  return changed.Encode();
}

bool MayHaveCopies(const amqp::PropertiesView& properties) {
  const auto headers = properties.headers();
  // Also finds "BCC".
  return headers && headers->bytes().contains("CC");
}

absl::Status TakeKeys(const amqp::Table& headers, std::string_view name,
                      std::vector<std::string>* keys) {
  const amqp::Value* value = headers.Find(name);
  if (value == nullptr) return absl::OkStatus();
  const amqp::Array* array = value->AsArray();
  if (array == nullptr) {
    return absl::InvalidArgumentError(
        absl::StrCat("invalid message: {unacceptable_type_in_header,\"", base::Text(name), "\",",
                     base::Text(cluster::TypeText(*value)), "}"));
  }
  for (const amqp::Value& each : *array) {
    if (const std::string* key = each.AsString()) keys->push_back(*key);
  }
  return absl::OkStatus();
}

absl::Status MessageKeys::ReadCopies(const amqp::Table& headers) {
  if (absl::Status status = TakeKeys(headers, "CC", &copies); !status.ok()) return status;
  const size_t open = copies.size();
  if (absl::Status status = TakeKeys(headers, "BCC", &copies); !status.ok()) return status;
  all.insert(all.end(), copies.begin(), copies.end());
  blind = JoinKeys(std::span(copies).subspan(open));
  return absl::OkStatus();
}

}  // namespace warren::broker
