#include "server/config/key.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/text/spelling.h"
#include "server/config/conf_file.h"
#include "server/config/key_builder.h"

namespace warren::server {
namespace {

// Splits a pattern into words. Like WordsOf(), but accepts "$name" and "**".
std::vector<std::string> WordsOfPattern(const std::string& pattern) {
  std::vector<std::string> words(1);
  for (const char c : pattern) {
    if (c == '.') {
      words.emplace_back();
    } else {
      words.back().push_back(c);
    }
  }
  return words;
}

// A key with the words of its pattern.
template <typename K>
struct Indexed {
  const K* key = nullptr;
  std::vector<std::string> pattern;
  size_t wildcards = 0;
};

template <typename K>
std::vector<Indexed<K>> Index(const std::vector<K>& keys) {
  std::vector<Indexed<K>> index;
  index.reserve(keys.size());
  for (const K& key : keys) {
    std::vector<std::string> pattern = WordsOfPattern(key.pattern);
    const auto wildcards = static_cast<size_t>(
        std::count_if(pattern.begin(), pattern.end(),
                      [](const std::string& word) { return word[0] == '$' || word == "**"; }));
    index.push_back({&key, std::move(pattern), wildcards});
  }
  // More specific patterns come first: "log.file.level" before "log.$area.level".
  std::stable_sort(index.begin(), index.end(), [](const Indexed<K>& a, const Indexed<K>& b) {
    return a.wildcards < b.wildcards;
  });
  return index;
}

template <typename K>
const K* FindIn(const std::vector<Indexed<K>>& index, const std::vector<std::string>& words,
                KeyNames* names) {
  for (const Indexed<K>& each : index) {
    if (Matches(each.pattern, words, names)) return each.key;
  }
  return nullptr;
}

const std::vector<Indexed<Key>>& KeyIndex() {
  static const auto* const index = new std::vector<Indexed<Key>>(Index(AllKeys()));
  return *index;
}

// Returns the pattern with its wildcards replaced by the words of a key, as far as there are any.
std::string Filled(const std::vector<std::string>& pattern, const std::vector<std::string>& words) {
  std::vector<std::string> filled;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const bool is_wildcard = pattern[i][0] == '$' && i < words.size();
    filled.push_back(is_wildcard ? words[i] : pattern[i]);
  }
  return KeyOf(filled);
}

}  // namespace

bool Matches(const std::vector<std::string>& pattern, const std::vector<std::string>& words,
             KeyNames* names) {
  KeyNames found;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (i >= words.size()) return false;
    if (pattern[i] == "**") {
      if (names != nullptr) *names = std::move(found);
      return true;
    }
    if (pattern[i][0] == '$') {
      found.push_back(words[i]);
    } else if (pattern[i] != words[i]) {
      return false;
    }
  }
  if (pattern.size() != words.size()) return false;
  if (names != nullptr) *names = std::move(found);
  return true;
}

const std::vector<Key>& AllKeys() {
  static const auto* const keys = [] {
    auto* const all = new std::vector<Key>();
    AddNodeKeys(all);
    AddListenerKeys(all);
    AddTlsKeys(all);
    AddPluginKeys(all);
    AddWebSocketKeys(all,
                     {.protocol = "Web AMQP", .tls_port = 15677, .settings = &Config::web_amqp});
    AddMqttKeys(all);
    AddStompKeys(all);
    AddStreamKeys(all);
    AddAccessKeys(all);
    AddBackendKeys(all);
    AddLdapKeys(all);
    AddOauthKeys(all);
    AddLimitKeys(all);
    AddQueueKeys(all);
    AddDefinitionKeys(all);
    AddShovelKeys(all);
    AddLogKeys(all);
    AddEventKeys(all);
    AddHttpKeys(all);
    AddStatsdKeys(all);
    AddManagementKeys(all);
    AddAdminKeys(all);
    AddClusterKeys(all);
    AddDiscoveryKeys(all);
    AddStandbyKeys(all);
    AddDecoderKeys(all);
    return all;
  }();
  return *keys;
}

const Key* FindKey(const std::vector<std::string>& words, KeyNames* names) {
  const Key* const key = FindIn(KeyIndex(), words, names);
  if (key == nullptr || key->alias_of.empty()) return key;
  const Key* const target = FindIn(KeyIndex(), WordsOfPattern(key->alias_of), names);
  WARREN_CHECK_MSG(target != nullptr && target->alias_of.empty(), "an alias leads to a key");
  return target;
}

const KeyWithoutEffect* FindKeyWithoutEffect(const std::vector<std::string>& words) {
  static const auto* const index =
      new std::vector<Indexed<KeyWithoutEffect>>(Index(AllKeysWithoutEffect()));
  return FindIn(*index, words, nullptr);
}

std::string NearestKey(const std::vector<std::string>& words) {
  const std::string key = KeyOf(words);
  // Longer than any known key, so none is similar, and comparing would take long.
  constexpr size_t kLookedAtMax = 100;
  if (key.size() > kLookedAtMax) return "";
  std::string nearest;
  size_t nearest_distance = std::max<size_t>(key.size() / 3, 1) + 1;
  const auto consider = [&](const std::vector<std::string>& pattern) {
    const std::string candidate = Filled(pattern, words);
    const size_t distance = base::EditDistance(key, candidate);
    if (distance >= nearest_distance) return;
    nearest_distance = distance;
    nearest = candidate;
  };
  for (const Indexed<Key>& each : KeyIndex()) consider(each.pattern);
  for (const KeyWithoutEffect& each : AllKeysWithoutEffect())
    consider(WordsOfPattern(each.pattern));
  return nearest;
}

// ---- Functions of key_builder.h

std::string SizeRange::RangeText() const {
  std::string text = "a size, such as 512MB";
  const bool has_max = max != std::numeric_limits<uint64_t>::max();
  if (min > 0 && has_max)
    return absl::StrCat(text, ", from ", SizeText(min), " to ", SizeText(max));
  if (min > 0) return absl::StrCat(text, ", at least ", SizeText(min));
  if (has_max) return absl::StrCat(text, ", at most ", SizeText(max));
  return text;
}

std::string DurationRange::RangeText() const {
  return absl::StrCat("a duration, such as ", unit == absl::Seconds(1) ? "30s" : "1500ms",
                      " (without a unit: ", unit == absl::Seconds(1) ? "seconds" : "milliseconds",
                      "), from ", DurationText(min), " to ", DurationText(max),
                      is_capped ? ", or infinity" : "");
}

Key CustomKey(KeyDescription description, std::string expects,
              std::function<bool(const KeyNames&, std::string_view, Config*)> set,
              std::function<std::string(const Config&)> get) {
  Key key = KeyOfType(std::move(description), std::move(expects));
  key.set = std::move(set);
  key.get = std::move(get);
  return key;
}

Key AliasKey(std::string pattern, std::string alias_of) {
  Key key;
  key.pattern = std::move(pattern);
  key.alias_of = std::move(alias_of);
  return key;
}

}  // namespace warren::server
