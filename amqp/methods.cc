#include "amqp/methods.h"

#include <array>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

#include "base/text/utf8.h"

namespace warren::amqp {
namespace {

constexpr size_t kMethods = std::variant_size_v<Method>;
constexpr uint8_t kNone = 255;
static_assert(kMethods < kNone);

// Table of all methods by id. There are few classes, and their method ids are below 128.
constexpr size_t kMethodIds = 128;
constexpr std::array<uint16_t, 8> kClasses = {10, 20, 30, 40, 50, 60, 85, 90};

constexpr size_t ClassIndex(uint16_t class_id) {
  for (size_t i = 0; i < kClasses.size(); ++i) {
    if (kClasses[i] == class_id) return i;
  }
  return kClasses.size();
}

struct Entry {
  MethodId id;
  std::string_view name;
  bool has_content = false;
  bool (*read)(WireReader& reader, Method* out) = nullptr;
};

template <typename MethodT>
bool ReadInto(WireReader& reader, Method* out) {
  ReadFields(reader, &out->emplace<MethodT>());
  return reader.AtEnd();
}

template <size_t... Indexes>
constexpr std::array<Entry, kMethods> MakeEntries(std::index_sequence<Indexes...>) {
  return {Entry{.id = std::variant_alternative_t<Indexes, Method>::kId,
                .name = std::variant_alternative_t<Indexes, Method>::kName,
                .has_content = std::variant_alternative_t<Indexes, Method>::kHasContent,
                .read = &ReadInto<std::variant_alternative_t<Indexes, Method>>}...};
}
constexpr std::array<Entry, kMethods> kEntries = MakeEntries(std::make_index_sequence<kMethods>());

constexpr auto MakeIndex() {
  std::array<std::array<uint8_t, kMethodIds>, kClasses.size()> index = {};
  for (auto& row : index) row.fill(kNone);
  for (size_t i = 0; i < kMethods; ++i) {
    index[ClassIndex(kEntries[i].id.class_id)][kEntries[i].id.method_id] = static_cast<uint8_t>(i);
  }
  return index;
}
constexpr auto kIndex = MakeIndex();

const Entry* Find(MethodId id) {
  const size_t row = ClassIndex(id.class_id);
  if (row == kClasses.size() || id.method_id >= kMethodIds) return nullptr;
  const uint8_t at = kIndex[row][id.method_id];
  return at == kNone ? nullptr : &kEntries[at];
}

}  // namespace

MethodId PeekMethodId(std::string_view payload) {
  if (payload.size() < 4) return {};
  return {.class_id = FromBigEndian<uint16_t>(payload.data()),
          .method_id = FromBigEndian<uint16_t>(payload.data() + 2)};
}

absl::StatusOr<Method> DecodeMethod(std::string_view payload) {
  if (payload.size() < 4) return absl::InvalidArgumentError("a method frame without a method");
  const MethodId id = PeekMethodId(payload);
  const Entry* entry = Find(id);
  if (entry == nullptr) {
    return absl::UnimplementedError(
        absl::StrCat("unknown method ", id.method_id, " of class ", id.class_id));
  }
  WireReader reader(payload.substr(4));
  Method method;
  if (!entry->read(reader, &method)) {
    const char* why = reader.ok() ? " is followed by other bytes" : " is truncated";
    return absl::InvalidArgumentError(
        absl::StrCat(absl::string_view(entry->name.data(), entry->name.size()), why));
  }
  return method;
}

bool HasValidNames(const Method& method) {
  return std::visit(
      [](const auto& each) {
        const auto is_valid = [&each](const auto& field) {
          if constexpr (requires { base::IsUtf8(each.*field.member); }) {
            return field.kind != FieldKind::kShortString || base::IsUtf8(each.*field.member);
          } else {
            return true;
          }
        };
        return each.kHasContent ||
               std::apply([&](const auto&... field) { return (is_valid(field) && ...); },
                          each.Fields());
      },
      method);
}

MethodId IdOf(const Method& method) { return kEntries[method.index()].id; }
std::string_view NameOf(const Method& method) { return kEntries[method.index()].name; }

std::string_view MethodName(MethodId id) {
  const Entry* entry = Find(id);
  return entry == nullptr ? std::string_view() : entry->name;
}

bool HasContent(MethodId id) {
  const Entry* entry = Find(id);
  return entry != nullptr && entry->has_content;
}

}  // namespace warren::amqp
