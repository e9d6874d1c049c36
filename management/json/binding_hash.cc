// RabbitMQ represents arguments as the Erlang term [{Name, Type, Value}] and hashes it with
// Erlang's phash2, which uses Bob Jenkins' hash function of 1996 ("lookup2").
#include "management/json/binding_hash.h"

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <variant>

#include "absl/strings/escaping.h"

#include "cluster/catalog/records/refusals.h"

namespace warren::management {
namespace {

constexpr uint32_t kGoldenRatio = 0x9e3779b9;

// The kinds of terms, with the numbers by which phash2 distinguishes them.
enum class Term : uint32_t {
  kSmallInteger = 1,  // At most 28 bits.
  kEndOfList = 2,
  kAtom = 3,
  kTuple = 9,
  kNegativeInteger = 10,
  kPositiveInteger = 11,
  kFloat = 12,
  kBinary = 13,
};

constexpr uint32_t SeedOf(Term term) { return kGoldenRatio * static_cast<uint32_t>(term); }

struct Mixer {
  void Mix() {
    Round(13, 8, 13);
    Round(12, 16, 5);
    Round(3, 10, 15);
  }
  void Round(int first, int second, int third) {
    a = (a - b - c) ^ (c >> first);
    b = (b - c - a) ^ (a << second);
    c = (c - a - b) ^ (b >> third);
  }

  uint32_t a = kGoldenRatio;
  uint32_t b = kGoldenRatio;
  uint32_t c = 0;
};

// Returns up to four bytes as a little-endian number.
uint32_t WordAt(std::string_view bytes, size_t position) {
  uint32_t word = 0;
  for (size_t i = 0; i < 4 && position + i < bytes.size(); ++i) {
    word |= uint32_t{static_cast<uint8_t>(bytes[position + i])} << (8 * i);
  }
  return word;
}

uint32_t HashOfAtom(std::string_view name) {
  uint32_t hash = 0;
  for (const char letter : name) {
    hash = (hash << 4) + static_cast<uint8_t>(letter);
    const uint32_t top = hash & 0xf0000000;
    hash ^= (top >> 24) ^ top;
  }
  return hash;
}

class TermHasher {
 public:
  uint32_t hash() const { return hash_; }

  void AddTable(const amqp::Table& table) {
    for (const auto& [name, value] : table) {
      Add(Term::kTuple, 3);
      AddBinary(name);
      AddTypeAndValue(value);
    }
    Add(Term::kEndOfList, 2);
  }

 private:
  void Add(Term term, uint32_t first, uint32_t second = 0) {
    Mixer mixer{SeedOf(term) + first, SeedOf(term) + second, hash_};
    mixer.Mix();
    hash_ = mixer.c;
  }

  void AddAtom(std::string_view name) { Add(Term::kAtom, HashOfAtom(name)); }

  void AddBinary(std::string_view bytes) {
    Mixer mixer;
    mixer.c = SeedOf(Term::kBinary) + hash_;
    size_t position = 0;
    for (; bytes.size() - position >= 12; position += 12) {
      mixer.a += WordAt(bytes, position);
      mixer.b += WordAt(bytes, position + 4);
      mixer.c += WordAt(bytes, position + 8);
      mixer.Mix();
    }
    if (!bytes.empty()) {
      mixer.a += WordAt(bytes, position);
      mixer.b += WordAt(bytes, position + 4);
      mixer.c += static_cast<uint32_t>(bytes.size()) + (WordAt(bytes, position + 8) << 8);
      mixer.Mix();
    }
    hash_ = mixer.c;
  }

  void AddInteger(int64_t number) {
    constexpr int64_t kSmallEnd = int64_t{1} << 27;
    const auto bits = static_cast<uint64_t>(number);
    const uint64_t magnitude = number < 0 ? -bits : bits;
    if (number >= -kSmallEnd && number < kSmallEnd) {
      if (number < 0) Add(Term::kSmallInteger, static_cast<uint32_t>(magnitude));
      Add(Term::kSmallInteger, static_cast<uint32_t>(number));
      return;
    }
    Add(number < 0 ? Term::kNegativeInteger : Term::kPositiveInteger,
        static_cast<uint32_t>(magnitude), static_cast<uint32_t>(magnitude >> 32));
  }

  void AddFloat(double number) {
    const auto bits = std::bit_cast<uint64_t>(number == 0 ? 0.0 : number);  // Not -0.0.
    Add(Term::kFloat, static_cast<uint32_t>(bits >> 32), static_cast<uint32_t>(bits));
  }

  void AddArray(const amqp::Array& array) {
    for (const amqp::Value& value : array) {
      Add(Term::kTuple, 2);
      AddTypeAndValue(value);
    }
    Add(Term::kEndOfList, 2);
  }

  // The depth of the recursion is limited by amqp::kTableDepthMax.
  void AddTypeAndValue(const amqp::Value& value) {
    AddAtom(cluster::TypeText(value));
    if (const std::string* const text = value.AsString()) return AddBinary(*text);
    if (const amqp::Table* const table = value.AsTable()) return AddTable(*table);
    if (const amqp::Array* const array = value.AsArray()) return AddArray(*array);
    if (const auto* const bytes = std::get_if<amqp::ByteArray>(&value.data)) {
      return AddBinary(bytes->bytes);
    }
    if (const auto* const time = std::get_if<amqp::Timestamp>(&value.data)) {
      return AddInteger(static_cast<int64_t>(time->seconds));
    }
    if (const auto* const decimal = std::get_if<amqp::Decimal>(&value.data)) {
      Add(Term::kTuple, 2);
      AddInteger(decimal->scale);
      return AddInteger(decimal->unscaled);
    }
    if (const auto truth = value.AsBool()) return AddAtom(*truth ? "true" : "false");
    if (const auto integer = value.AsInteger()) return AddInteger(*integer);
    if (const auto number = value.AsNumber()) return AddFloat(*number);
    AddAtom("undefined");
  }

  uint32_t hash_ = 0;
};

}  // namespace

std::string BindingHash(const amqp::Table& arguments) {
  TermHasher hasher;
  hasher.AddTable(arguments);
  std::string bytes;
  for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(hasher.hash() >> shift);
  return absl::WebSafeBase64Escape(bytes);
}

}  // namespace warren::management
