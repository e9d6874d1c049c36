#include "replication/simple/simple_call.h"

#include "base/coding.h"

namespace warren::replication {
namespace {

constexpr uint8_t kCallVersion = 1;

}  // namespace

base::Bytes EncodeSimpleCall(const SimpleCall& call) {
  base::BytesBuilder out(2 + 3 * base::kVarint64BytesMax + call.body.size());
  base::PutFixed8(&out, kCallVersion);
  base::PutFixed8(&out, static_cast<uint8_t>(call.type));
  base::PutVarint64(&out, call.subject);
  base::PutVarint64(&out, call.number);
  base::PutVarint64(&out, call.first_pending);
  out.Append(call.body);
  return out.Freeze();
}

std::optional<SimpleCall> DecodeSimpleCall(std::string_view bytes) {
  base::Reader reader(bytes);
  const uint8_t version = reader.Fixed8().value_or(0);
  SimpleCall call;
  call.type = static_cast<SimpleCall::Type>(reader.Fixed8().value_or(0));
  call.subject = reader.Varint64().value_or(0);
  call.number = reader.Varint64().value_or(0);
  call.first_pending = reader.Varint64().value_or(0);
  call.body = reader.rest();
  const bool is_known =
      call.type >= SimpleCall::Type::kRegister && call.type <= SimpleCall::Type::kRemoveMember;
  if (!reader.ok() || version != kCallVersion || !is_known) return std::nullopt;
  return call;
}

base::Bytes EncodeSimpleAnswer(const absl::StatusOr<std::string>& answer) {
  base::BytesBuilder out;
  base::PutFixed8(&out, static_cast<uint8_t>(answer.status().code()));
  if (answer.ok()) {
    out.Append(*answer);
  } else {
    out.Append(std::string(answer.status().message()));
  }
  return out.Freeze();
}

absl::StatusOr<std::string> DecodeSimpleAnswer(std::string_view bytes) {
  if (bytes.empty()) return absl::InternalError("the leader's answer is empty");
  const auto code = static_cast<absl::StatusCode>(bytes.front());
  std::string rest(bytes.substr(1));
  if (code != absl::StatusCode::kOk) return absl::Status(code, rest);
  return rest;
}

}  // namespace warren::replication
