// Term: the Erlang syntax in which queries are written.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace warren::auth::ldap {

inline constexpr size_t kTermBytesMax = 64 << 10;
inline constexpr int kTermDepthMax = 32;

struct Term {
  enum class Kind : uint8_t { kAtom, kString, kBinary, kTuple, kList };  // Integers are atoms.
  Kind kind = Kind::kAtom;
  std::string text = {};
  std::vector<Term> items = {};
  std::string_view source = {};  // The parsed text, from the beginning of this term. Borrowed.
};

// Parses one term with an optional final dot. A '%' starts a comment.
absl::StatusOr<Term> ParseTerm(std::string_view text);

// Returns a string term that has the value `text`.
std::string StringTerm(std::string_view text);

// Returns INVALID_ARGUMENT with the beginning of `source`.
absl::Status SyntaxError(std::string_view expected, std::string_view source);

}  // namespace warren::auth::ldap
