#include "protocols/amqp10/filter_set.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "protocols/amqp10/error.h"

namespace warren::broker::amqp10_protocol {
namespace {

enum FilterKind : uint8_t {
  kOffsetFilter,
  kValueFilter,
  kUnfilteredFlag,
  kPropertiesFilter,
  kApplicationFilter,
  kSqlFilter,
  kFilterKinds
};

struct FilterName {
  std::string_view symbol;
  uint64_t code = UINT64_MAX;
};
constexpr std::array<FilterName, kFilterKinds> kFilterNames = {
    {{"rabbitmq:stream-offset-spec"},
     {"rabbitmq:stream-filter"},
     {"rabbitmq:stream-match-unfiltered"},
     {"amqp:properties-filter", 0x173},
     {"amqp:application-properties-filter", 0x174},
     {"amqp:sql-filter", 0x120}}};

// Some clients give a value no descriptor, and use that as its key.
FilterKind KindOf(const Value& key, const Value& value) {
  const Value descriptor = value.is_described() ? value.Descriptor() : key;
  const auto matches = [&](const FilterName& name) {
    return descriptor.AsText() == name.symbol || descriptor.AsUnsigned() == name.code;
  };
  return static_cast<FilterKind>(std::ranges::find_if(kFilterNames, matches) -
                                 kFilterNames.begin());
}

// A time is rounded down to seconds, as in RabbitMQ.
amqp::Value ArgumentOf(const Value& value) {
  std::string map;
  Writer writer(&map);
  const Writer::Open open = writer.BeginMap();
  writer.String("value");
  writer.Copy(value);
  writer.End(open);
  const amqp::Table table = TableOf(amqp10::Decoder(map).Next().value_or(Value()));
  return table.empty() ? amqp::Value() : table.begin()->second;
}

using Entries = std::array<std::optional<std::pair<Value, Value>>, kFilterKinds>;

Value ValueOf(const Entries& entries, FilterKind kind) {
  return entries[kind] ? entries[kind]->second : Value();
}

absl::StatusOr<amqp10::FilterPointer> Compile(const Entries& entries) {
  if (entries[kSqlFilter])
    return amqp10::MakeSqlFilter(ValueOf(entries, kSqlFilter).AsText().value_or(""));
  if (!entries[kPropertiesFilter] && !entries[kApplicationFilter]) return nullptr;
  return amqp10::MakePropertyFilter(ValueOf(entries, kPropertiesFilter),
                                    ValueOf(entries, kApplicationFilter));
}

// Returns why the filter cannot be added. Of SQL and property filters, the later one stays.
std::string AddFilter(const Value& key, const Value& value, Entries* entries, FilterSet* set) {
  const FilterKind kind = KindOf(key, value);
  if (kind == kFilterKinds) return "its descriptor is unknown";
  Entries next = *entries;
  next[kind] = {key, value};
  if (kind == kSqlFilter) next[kPropertiesFilter] = next[kApplicationFilter] = std::nullopt;
  if (kind == kPropertiesFilter || kind == kApplicationFilter) next[kSqlFilter] = std::nullopt;
  const absl::StatusOr<amqp10::FilterPointer> filter = Compile(next);
  if (!filter.ok()) return std::string(filter.status().message());
  const auto count = [](const Entries& of) {
    return std::ranges::count_if(of, [](const auto& each) { return each.has_value(); });
  };
  if (count(next) <= count(*entries))
    set->left_out.push_back(absl::StrCat("the filter '", base::Text(key.AsText().value_or("")),
                                         "' replaces an earlier one"));
  set->filter = *filter;
  *entries = next;
  return "";
}

}  // namespace

FilterSet FilterSet::Read(const Value& filters, bool is_for_stream) {
  constexpr size_t kFiltersMax = 16;  // Further ones are not examined.
  FilterSet set;
  Entries entries;
  Elements elements = filters.type() == Type::kMap ? filters.elements() : Elements();
  for (size_t count = 0; !elements.AtEnd() && count < kFiltersMax; ++count) {
    const Value key = elements.Next();
    const Value value = elements.Next();
    const std::string why =
        is_for_stream ? AddFilter(key, value, &entries, &set) : "only streams have filters";
    if (!why.empty())
      set.left_out.push_back(absl::StrCat("the filter '", base::Text(key.AsText().value_or("")),
                                          "' is not applied: ", why));
  }
  for (const auto& [kind, name] : {std::pair(kOffsetFilter, "x-stream-offset"),
                                   {kValueFilter, "x-stream-filter"},
                                   {kUnfilteredFlag, "x-stream-match-unfiltered"}}) {
    if (entries[kind]) set.arguments.Set(name, ArgumentOf(entries[kind]->second));
  }
  if (std::ranges::none_of(entries, [](const auto& each) { return each.has_value(); })) return set;
  Writer writer(&set.applied);
  const Writer::Open map = writer.BeginMap();
  for (const auto& entry : entries) {
    if (!entry) continue;
    writer.Copy(entry->first);
    writer.Copy(entry->second);
  }
  writer.End(map);
  return set;
}

amqp::Array DescribeFilters(const std::string& applied) {
  amqp::Array rows;
  for (Elements elements = amqp10::Decoder(applied).Next().value_or(Value()).elements();
       !elements.AtEnd();) {
    const Value key = elements.Next();
    const Value value = elements.Next();
    rows.emplace_back(amqp::Table{{"name", Printable(key.AsText().value_or(""))},
                                  {"descriptor", kFilterNames[KindOf(key, value)].symbol},
                                  {"value", ArgumentOf(value)}});
  }
  return rows;
}

}  // namespace warren::broker::amqp10_protocol
