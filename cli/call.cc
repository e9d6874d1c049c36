#include "cli/call.h"

#include <algorithm>
#include <limits>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

#include "base/process/read_password.h"
#include "base/status_macros.h"
#include "cli/columns.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

absl::Status SetNumber(const std::string& name, const std::string& text,
                       const FieldDescriptor& field, Message* message) {
  const auto& reflection = *message->GetReflection();
  int64_t number = 0;
  const bool is_signed = field.cpp_type() == FieldDescriptor::CPPTYPE_INT32;
  const bool is_wide = field.cpp_type() == FieldDescriptor::CPPTYPE_UINT64;
  const int64_t min = is_signed ? std::numeric_limits<int32_t>::min() : 0;
  const int64_t max = is_wide     ? std::numeric_limits<int64_t>::max()
                      : is_signed ? std::numeric_limits<int32_t>::max()
                                  : std::numeric_limits<uint32_t>::max();
  if (!absl::SimpleAtoi(text, &number) || number < min || number > max) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, ": '", text, "' is not an integer from ", min, " to ", max));
  }
  if (is_signed) {
    reflection.SetInt32(message, &field, static_cast<int32_t>(number));
  } else if (is_wide) {
    reflection.SetUInt64(message, &field, static_cast<uint64_t>(number));
  } else {
    reflection.SetUInt32(message, &field, static_cast<uint32_t>(number));
  }
  return absl::OkStatus();
}

// Adds tags, which may be separate words or separated by commas.
void AddWords(const std::vector<std::string>& texts, admin::v1::Tags* tags) {
  for (const std::string& text : texts) {
    for (const auto& word : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
      tags->add_tags(std::string(absl::StripAsciiWhitespace(word)));
    }
  }
}

}  // namespace

absl::Status Call::ReadPassword() {
  const bool is_given = Has("password");
  password_ = base::Secret(is_given ? Get("password") : base::ReadPassword("password: "));
  if (is_given || !password_.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "no password given: pass it as an argument or on the standard input");
}

absl::StatusOr<std::vector<std::string>> Call::ReadVhosts() const {
  std::vector<std::string> names;
  WARREN_RETURN_IF_ERROR(
      node_.Read(&admin::v1::VhostAdmin::Stub::ListVhosts, admin::v1::ListVhostsRequest(),
                 [&names](const admin::v1::Vhost& vhost) { names.push_back(vhost.name()); }));
  return names;
}

absl::Status Call::Fill(Message* request) const {
  for (int i = 0; i < request->GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor& field = *request->GetDescriptor()->field(i);
    std::string name = field.name();
    std::replace(name.begin(), name.end(), '_', '-');
    const bool is_message = field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE;
    WARREN_RETURN_IF_ERROR(is_message ? FillMessage(name, field, request)
                                      : FillValue(name, field, request));
  }
  return absl::OkStatus();
}

absl::Status Call::FillMessage(const std::string& name, const FieldDescriptor& field,
                               Message* request) const {
  const auto& reflection = *request->GetReflection();
  const auto* const type = field.message_type();
  // Set only by commands that need it.
  if (type == admin::v1::Password::descriptor()) return absl::OkStatus();
  const bool is_json = type == admin::v1::Json::descriptor();
  if (!is_json && type != admin::v1::Tags::descriptor()) {
    return Fill(reflection.MutableMessage(request, &field));
  }
  if (!Has(name)) return absl::OkStatus();
  Message* const message = reflection.MutableMessage(request, &field);
  if (is_json) {
    static_cast<admin::v1::Json*>(message)->set_text(Get(name));
  } else {
    AddWords(line_.values.find(name)->second, static_cast<admin::v1::Tags*>(message));
  }
  return absl::OkStatus();
}

absl::Status Call::FillValue(const std::string& name, const FieldDescriptor& field,
                             Message* request) const {
  const auto& reflection = *request->GetReflection();
  if (name == "vhost" && !field.has_presence()) {
    reflection.SetString(request, &field, vhost());
    return absl::OkStatus();
  }
  if (!Has(name)) return absl::OkStatus();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_ENUM:  // Only commands set these fields, not users.
      return absl::OkStatus();
    case FieldDescriptor::CPPTYPE_STRING:
      reflection.SetString(request, &field, Get(name));
      return absl::OkStatus();
    case FieldDescriptor::CPPTYPE_BOOL: {
      bool value = false;
      if (!absl::SimpleAtob(Get(name, "true"), &value)) {
        return absl::InvalidArgumentError(absl::StrCat(name, ": expected true or false"));
      }
      reflection.SetBool(request, &field, value);
      return absl::OkStatus();
    }
    default:
      return SetNumber(name, Get(name), field, request);
  }
}

void Call::PrintResult(const Message& reply) const {
  if (command().done.empty()) return;
  std::string text(command().done);
  const auto put = [&text](const std::string& name, const std::string& value) {
    text = absl::StrReplaceAll(text, {{absl::StrCat("{", name, "}"), value}});
  };
  for (int i = 0; i < reply.GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor* const field = reply.GetDescriptor()->field(i);
    put(field->name(), ToText(reply, {field->name(), field}));
  }
  for (const Argument& argument : command().arguments) {
    put(std::string(argument.name), Get(argument.name));
  }
  put("vhost", vhost());
  output_.Remark(text);
}

}  // namespace warren::cli
