#include "federation/former_names.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace warren::federation {
namespace {

constexpr absl::Duration kFormerNameLasts = absl::Hours(24);
constexpr absl::Time kRetired = absl::UnixEpoch();
constexpr absl::Duration kStorePause = absl::Seconds(1);
constexpr size_t kRetiredNamesMax = 4;  // Each costs a link some round trips when it connects.

struct FormerNamesRecord {
  std::string name;
  FormerNames::Entries entries{};
  std::vector<std::string> retired{};

  void AddRetired(const std::string& former) {
    std::erase(retired, former);
    retired.push_back(former);
    if (retired.size() > kRetiredNamesMax) retired.erase(retired.begin());
  }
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
  FormerNamesRecord record{.name = TextOrEmpty(object->if_contains("name"))};
  for (const boost::json::value& each : links->get_array()) {
    const boost::json::array* const row = each.if_array();
    if (row == nullptr || row->size() != 3 || !row->back().is_int64()) continue;
    record.entries[{TextOrEmpty(row->if_contains(0)), TextOrEmpty(row->if_contains(1))}] =
        absl::FromUnixSeconds(row->back().get_int64());
  }
  if (const auto* const retired = object->if_contains("retired"); retired && retired->is_array()) {
    for (const boost::json::value& each : retired->get_array())
      record.AddRetired(TextOrEmpty(&each));
  }
  return record;
}

std::string SerializeFormerNames(const std::string& name, const FormerNamesRecord& record) {
  const auto text = [](const std::string& plain) {
    return boost::json::string(plain.data(), plain.size());
  };
  boost::json::array links;
  for (const auto& [key, until] : record.entries)
    links.push_back(
        boost::json::array{text(key.first), text(key.second), absl::ToUnixSeconds(until)});
  boost::json::array retired;
  for (const std::string& former : record.retired) retired.push_back(text(former));
  return boost::json::serialize(
      boost::json::object{{"name", text(name)}, {"links", links}, {"retired", retired}});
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
  // The name has new upstream queues, which another rename must retire.
  const bool is_used_again = std::ranges::contains(record.retired, name);
  if (record.name == name) {
    std::erase_if(unstored_, is_stored);
  } else if (std::ranges::none_of(unstored_, was_renamed)) {
    record.entries.clear();
    record.retired.clear();
  }
  const auto is_void = [&](const auto& entry) {
    return entry.first.second == name || (entry.second <= now && entry.second != kRetired);
  };
  std::erase_if(unstored_, is_void);
  std::erase_if(record.entries, is_void);
  std::erase(record.retired, name);
  for (const auto& [key, until] : unstored_) {
    record.entries[key] = until;
    if (until == kRetired) record.AddRetired(key.second);
  }
  // A retired entry stays as long as its name, so that a slow node does not retire it again.
  std::erase_if(record.entries, [&record](const auto& entry) {
    return entry.second == kRetired && !std::ranges::contains(record.retired, entry.first.second);
  });
  if (is_used_again || (!unstored_.empty() && now >= stores_at_)) {
    stores_at_ = now + kStorePause;
    store_(SerializeFormerNames(name, record));
  }
  finished_.clear();
  for (const auto& [key, until] : record.entries) {
    if (until == kRetired) finished_.insert(key);
  }
  for (const Key& key : finished_) record.entries.erase(key);
  return std::move(record.entries);
}

std::vector<std::string> FormerNames::RetiredNames(const std::string& name,
                                                   const std::string& stored) {
  FormerNamesRecord record = ParseFormerNames(stored);
  return record.name == name ? std::move(record.retired) : std::vector<std::string>();
}

}  // namespace warren::federation
