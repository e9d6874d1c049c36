#include "broker/publishing/message_headers.h"

#include <optional>
#include <span>

#include "absl/strings/str_cat.h"

#include "base/text.h"
#include "broker/messages/message.h"
#include "cluster/catalog/refusals.h"

namespace warren::broker {
namespace {

// The broker adds headers such as x-death, and must be able to decode the result.
constexpr size_t kHeadersMax = amqp::kTableFieldsMax - 16;

}  // namespace

absl::StatusOr<amqp::PropertiesView> ReadProperties(std::string_view bytes) {
  absl::StatusOr<amqp::PropertiesView> properties = amqp::PropertiesView::Parse(bytes);
  if (!properties.ok()) return properties;
  const std::optional<amqp::TableView> headers = properties->headers();
  if (!headers || headers->IsValid(kHeadersMax)) return properties;
  const absl::Status fault = headers->Decode().status();
  if (!fault.ok()) return fault;
  return absl::InvalidArgumentError(absl::StrCat("more than ", kHeadersMax, " headers"));
}

bool MayHaveCopies(const amqp::PropertiesView& properties) {
  const auto headers = properties.headers();
  // Also finds "BCC".
  return headers && headers->bytes().find("CC") != std::string_view::npos;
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
