#include "cluster/catalog/records/refusals.h"

#include <type_traits>
#include <variant>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "amqp/wire.h"
#include "base/text/text.h"
#include "base/text/utf8.h"

namespace warren::cluster {
namespace {

using amqp::ReplyCode;

constexpr size_t kNameBytesMax = amqp::kShortStringMax;
constexpr size_t kTableFieldsMax = 1024;
constexpr size_t kTableBytesMax = 256 * 1024;

std::string Quoted(std::string_view text) { return absl::StrCat("'", base::Text(text), "'"); }

// Formats a value for a comparison in which the other value is missing.
std::string DescribeValue(const amqp::Value* value) {
  if (value == nullptr) return "none";
  const std::string* text = value->AsString();
  return absl::StrCat("the value '", text != nullptr ? *text : ValueText(*value), "' of type '",
                      base::Text(TypeText(*value)), "'");
}

bool IsReal(const amqp::Value& value) { return value.tag() == 'f' || value.tag() == 'd'; }

// Formats a value for a comparison in which both values exist.
std::string Plain(const amqp::Value& value) {
  const std::string* text = value.AsString();
  return text != nullptr ? *text : ValueText(value);
}

amqp::ReplyError Inequivalent(const Subject& subject, std::string_view field,
                              std::string_view received, std::string_view current) {
  return PreconditionFailed(absl::StrCat("inequivalent arg '", base::Text(field), "' for ",
                                         ToText(subject), ": received ", base::Text(received),
                                         " but current is ", base::Text(current)));
}

}  // namespace

std::string ToText(const Subject& subject) {
  return absl::StrCat(base::Text(subject.kind), " '", base::Text(subject.name), "' in vhost '",
                      base::Text(subject.vhost), "'");
}

std::string_view TypeText(const amqp::Value& value) {
  switch (value.tag()) {
    case 't':
      return "bool";
    case 'b':
      return "byte";
    case 'B':
      return "unsignedbyte";
    case 's':
      return "short";
    case 'u':
      return "unsignedshort";
    case 'I':
      return "signedint";
    case 'i':
      return "unsignedint";
    case 'l':
      return "long";
    case 'f':
      return "float";
    case 'd':
      return "double";
    case 'D':
      return "decimal";
    case 'S':
      return "longstr";
    case 'x':
      return "binary";
    case 'T':
      return "timestamp";
    case 'A':
      return "array";
    case 'F':
      return "table";
    default:
      return "void";
  }
}

std::string ValueText(const amqp::Value& value) {
  if (const std::string* text = value.AsString()) {
    return absl::StrCat("<<\"", absl::CHexEscape(*text), "\">>");
  }
  return value.ToText();
}

amqp::ReplyError PreconditionFailed(std::string_view text) {
  return amqp::Refuse(ReplyCode::kPreconditionFailed, text);
}

amqp::ReplyError NotFound(const Subject& subject) {
  return amqp::Refuse(ReplyCode::kNotFound, "no " + ToText(subject));
}

amqp::ReplyError NoSuchVhost(std::string_view name) {
  return amqp::Refuse(ReplyCode::kNotFound, "no vhost " + Quoted(name));
}

amqp::ReplyError NoSuchUser(std::string_view name) {
  return amqp::Refuse(ReplyCode::kNotFound, "no user " + Quoted(name));
}

amqp::ReplyError DefaultExchangeRefused() {
  return amqp::Refuse(ReplyCode::kAccessRefused, "operation not permitted on the default exchange");
}

amqp::ReplyError NeedsUpgrade(std::string_view what) {
  return PreconditionFailed(
      absl::StrCat("cannot accept ", base::Text(what),
                   ": first upgrade all nodes of the cluster and its standby"));
}

amqp::ReplyError NotTheActiveSite(const Site& site) {
  return PreconditionFailed(absl::StrCat("this cluster is not the active site; its role is ",
                                         std::string(SiteRoleName(site.role)),
                                         ". Use the other site"));
}

amqp::ReplyError IsOnlyACopy(const Queue& queue) {
  return PreconditionFailed(absl::StrCat(
      "queue '", queue.name, "' in vhost '", queue.vhost,
      "' is a copy, for a standby or an unfinished restore. Use the active site, or wait until the "
      "promotion or the restore has ended"));
}

amqp::ReplyError ChangedConcurrently(const Subject& subject) {
  return amqp::Refuse(ReplyCode::kResourceLocked,
                      ToText(subject) + " was changed by another request; try again");
}

Refusal CheckUtf8(std::string_view what, std::string_view text) {
  if (base::IsUtf8(text)) return std::nullopt;
  return PreconditionFailed(absl::StrCat("the ", base::Text(what), " is not valid UTF-8"));
}

Refusal CheckName(std::string_view kind, std::string_view name) {
  if (name.empty())
    return PreconditionFailed(absl::StrCat("the ", base::Text(kind), " has no name"));
  if (name.size() <= kNameBytesMax)
    return CheckUtf8(absl::StrCat("name of the ", base::Text(kind)), name);
  return PreconditionFailed(absl::StrCat("the name of the ", base::Text(kind), " has ", name.size(),
                                         " bytes, at most ", kNameBytesMax, " are taken"));
}

std::optional<std::string> NameFault(const amqp::Value& value) {
  const std::string* text = value.AsString();
  if (text == nullptr) {
    return absl::StrCat("{unacceptable_type,", base::Text(TypeText(value)), "}");
  }
  if (text->size() <= kNameBytesMax) return std::nullopt;
  return absl::StrCat("it has ", text->size(), " bytes, at most ", kNameBytesMax, " are possible");
}

Refusal CheckTable(std::string_view what, const amqp::Table& table) {
  if (table.size() > kTableFieldsMax) {
    return PreconditionFailed(absl::StrCat(base::Text(what), ": ", table.size(),
                                           " fields, at most ", kTableFieldsMax, " are taken"));
  }
  if (!amqp::Encodable(table)) {
    return PreconditionFailed(absl::StrCat(
        base::Text(what), ": too deep, too many fields in one table, or a name is too long"));
  }
  if (!table.empty() && amqp::EncodeTable(table).size() > kTableBytesMax) {
    return PreconditionFailed(
        absl::StrCat(base::Text(what), ": more than ", kTableBytesMax, " bytes"));
  }
  return std::nullopt;
}

Refusal CompareField(const Subject& subject, std::string_view field, std::string_view received,
                     std::string_view current) {
  if (received == current) return std::nullopt;
  return Inequivalent(subject, field, Quoted(received), Quoted(current));
}

Refusal CompareFlag(const Subject& subject, std::string_view field, bool received, bool current) {
  return CompareField(subject, field, received ? "true" : "false", current ? "true" : "false");
}

Refusal CompareArgument(const Subject& subject, std::string_view name, const amqp::Table& received,
                        const amqp::Table& current) {
  const amqp::Value* wanted = received.Find(name);
  const amqp::Value* present = current.Find(name);
  if (wanted == nullptr && present == nullptr) return std::nullopt;
  if (wanted == nullptr || present == nullptr) {
    return Inequivalent(subject, name, DescribeValue(wanted), DescribeValue(present));
  }
  // Integers of different widths are equal, but an integer never equals a floating-point number.
  if (IsReal(*wanted) != IsReal(*present)) {
    return Inequivalent(subject, name, DescribeValue(wanted), DescribeValue(present));
  }
  if (amqp::SameValue(*wanted, *present)) return std::nullopt;
  return Inequivalent(subject, name, Quoted(Plain(*wanted)), Quoted(Plain(*present)));
}

}  // namespace warren::cluster
