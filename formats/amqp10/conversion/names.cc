#include "formats/amqp10/conversion/names.h"

#include <cstddef>
#include <cstdint>

namespace warren::amqp10 {
namespace {

constexpr std::string_view kUrnPattern = "urn:uuid:########-####-####-####-############";
constexpr std::string_view kUrnDigits = "0123456789abcdef";
static_assert(kUrnPattern.size() == UuidUrn().size());

}  // namespace

UuidUrn FormatUuidUrn(std::string_view uuid) {
  UuidUrn urn = {};
  for (size_t i = 0, digits = 0; i < urn.size(); ++i) {
    urn[i] = kUrnPattern[i];
    if (urn[i] != '#') continue;
    const size_t byte = static_cast<uint8_t>(uuid[digits / 2]);
    urn[i] = kUrnDigits[digits++ % 2 == 0 ? byte / 16 : byte % 16];
  }
  return urn;
}

std::optional<Uuid> ParseUuidUrn(std::string_view text) {
  if (text.size() != kUrnPattern.size()) return std::nullopt;
  Uuid uuid = {};
  for (size_t i = 0, digits = 0; i < text.size(); ++i) {
    if (kUrnPattern[i] != '#') {
      if (text[i] != kUrnPattern[i]) return std::nullopt;
      continue;
    }
    const size_t digit = kUrnDigits.find(text[i]);
    if (digit == std::string_view::npos) return std::nullopt;
    char& byte = uuid[digits++ / 2];
    byte = static_cast<char>(size_t{static_cast<uint8_t>(byte)} * 16 + digit);
  }
  return uuid;
}

}  // namespace warren::amqp10
