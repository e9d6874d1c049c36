#include "federation/former_names.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace warren::federation {
namespace {

constexpr absl::Duration kFormerNameLasts = absl::Hours(24);
constexpr absl::Time kRetired = absl::UnixEpoch();
constexpr absl::Duration kStorePause = absl::Seconds(1);

struct FormerNamesRecord {
  std::string name;
  FormerNames::Entries entries;
};

std::string TextOrEmpty(const boost::json::value* value) {
  const boost::json::string* const text = value == nullptr ? nullptr : value->if_string();
  return text == nullptr ? std::string() : std::string(text->data(), text->size());
}

// Leaves out what is malformed.
FormerNamesRecord ParseFormerNames(const std::string& text) {
  boost::system::error_code error;
  const boost::json::value value = boost::json::parse(text, error);
  const boost::json::object* const object = error ? nullptr : value.if_object();
  const boost::json::value* const links =
      object == nullptr ? nullptr : object->if_contains("links");
  if (links == nullptr || !links->is_array()) return {};
  FormerNamesRecord record{.name = TextOrEmpty(object->if_contains("name")), .entries = {}};
  for (const boost::json::value& each : links->get_array()) {
    const boost::json::array* const row = each.if_array();
    if (row == nullptr || row->size() != 3 || !row->back().is_int64()) continue;
    record.entries[{TextOrEmpty(row->if_contains(0)), TextOrEmpty(row->if_contains(1))}] =
        absl::FromUnixSeconds(row->back().get_int64());
  }
  return record;
}

std::string SerializeFormerNames(const std::string& name, const FormerNames::Entries& entries) {
  const auto text = [](const std::string& plain) {
    return boost::json::string(plain.data(), plain.size());
  };
  boost::json::array links;
  for (const auto& [key, until] : entries)
    links.push_back(
        boost::json::array{text(key.first), text(key.second), absl::ToUnixSeconds(until)});
  return boost::json::serialize(boost::json::object{{"name", text(name)}, {"links", links}});
}

}  // namespace

void FormerNames::NoteRename(std::string link, std::string former, absl::Time now) {
  unstored_[{std::move(link), std::move(former)}] = now + kFormerNameLasts;
  stores_at_ = now;
}

void FormerNames::NoteRetired(std::string link, std::string former, absl::Time now) {
  unstored_[{std::move(link), std::move(former)}] = kRetired;
  stores_at_ = now;
}

FormerNames::Entries FormerNames::Update(const std::string& name, const std::string& stored,
                                         absl::Time now) {
  FormerNamesRecord record = ParseFormerNames(stored);
  const auto is_stored = [&record](const auto& entry) {
    const auto found = record.entries.find(entry.first);
    return found != record.entries.end() && (found->second == kRetired || entry.second != kRetired);
  };
  const auto was_renamed = [&record](const auto& entry) {
    return entry.first.second == record.name;
  };
  if (record.name == name) {
    std::erase_if(unstored_, is_stored);
  } else if (std::ranges::none_of(unstored_, was_renamed)) {
    record.entries.clear();
  }
  // A retired entry stays until the next rename, so that a slow node does not store it again.
  const auto is_void = [&](const auto& entry) {
    return entry.first.second == name || (entry.second <= now && entry.second != kRetired);
  };
  const auto is_over = [now](const auto& entry) { return entry.second <= now; };
  if (record.name != name) std::erase_if(record.entries, is_over);
  std::erase_if(unstored_, is_void);
  std::erase_if(record.entries, is_void);
  for (const auto& [key, until] : unstored_) record.entries[key] = until;
  if (!unstored_.empty() && now >= stores_at_) {
    stores_at_ = now + kStorePause;
    store_(SerializeFormerNames(name, record.entries));
  }
  std::erase_if(record.entries, is_over);
  return std::move(record.entries);
}

}  // namespace warren::federation
