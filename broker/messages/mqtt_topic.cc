#include "broker/messages/mqtt_topic.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"

#include "amqp/wire.h"
#include "base/text/text.h"
#include "base/text/utf8.h"
#include "cluster/access/fingerprint.h"

namespace warren::broker::mqtt {
namespace {

constexpr size_t kNone = std::string_view::npos;

// Returns the size of the first character; 0 if it is not valid. Requires: !text.empty().
size_t ValidCharacterSize(std::string_view text) {
  const auto byte = [text](size_t at) { return static_cast<uint8_t>(text[at]); };
  if (byte(0) < 0x80) return byte(0) >= 0x20 && byte(0) != 0x7f ? 1 : 0;
  const size_t size = base::Utf8CharacterSize(text);
  if (size == 0) return 0;
  uint32_t code = byte(0) & (0x7fU >> size);
  for (size_t at = 1; at < size; ++at) code = code << 6 | (byte(at) & 0x3fU);
  const bool is_no_character = (code >= 0xfdd0 && code <= 0xfdef) || (code & 0xfffe) == 0xfffe;
  return code <= 0x9f || is_no_character ? 0 : size;
}

// Replaces each character of `from` by that of `to` at the same place.
std::string Translated(std::string_view text, std::string_view from, std::string_view to) {
  std::string result(text);
  for (char& each : result) {
    for (size_t i = 0; i < from.size(); ++i) {
      if (each != from[i]) continue;
      each = to[i];
      break;
    }
  }
  return result;
}

std::string KeyWithDots(std::string_view topic) { return Translated(topic, "/.+", "./*"); }

// It has as many words as the key. So a pattern of only wildcards matches both or neither.
std::string DigestOfKey(std::string_view key) {
  constexpr ptrdiff_t kDotsMax = 110;
  std::string digest = absl::StrCat("mqtt-digest/", absl::Hex(cluster::Fingerprint({}, key)));
  for (ptrdiff_t dots = std::min(std::ranges::count(key, '.'), kDotsMax); dots > 0; --dots)
    digest += "./";
  return digest;
}

bool MatchesLevels(std::string_view pattern, std::string_view text, char separator,
                   std::string_view any_level) {
  for (;;) {
    const size_t pattern_end = pattern.find(separator);
    const size_t text_end = text.find(separator);
    const std::string_view level = pattern.substr(0, pattern_end);
    if (level == "#") return true;
    if (level != any_level && level != text.substr(0, text_end)) return false;
    if (pattern_end == kNone) return text_end == kNone;
    pattern.remove_prefix(pattern_end + 1);
    if (text_end == kNone) return pattern == "#";
    text.remove_prefix(text_end + 1);
  }
}

}  // namespace

bool IsValidText(std::string_view text) {
  while (!text.empty()) {
    const size_t size = ValidCharacterSize(text);
    if (size == 0) return false;
    text.remove_prefix(size);
  }
  return true;
}

bool IsValidTopic(std::string_view topic) {
  return !topic.empty() && topic.find('+') == kNone && topic.find('#') == kNone;
}

bool IsValidFilter(std::string_view filter) {
  for (size_t at = 0; at < filter.size(); ++at) {
    if (filter[at] != '+' && filter[at] != '#') continue;
    const bool ends_level = at + 1 == filter.size() || (filter[at] == '+' && filter[at + 1] == '/');
    if (!ends_level || (at > 0 && filter[at - 1] != '/')) return false;
  }
  return !filter.empty();
}

bool Matches(std::string_view filter, std::string_view topic) {
  if (topic.starts_with('$') && !filter.starts_with('$')) return false;
  return MatchesLevels(filter, topic, '/', "+");
}

std::string KeyOf(std::string_view topic) { return Translated(topic, "/+", ".*"); }

std::string_view ShortKey(std::string_view key) {
  size_t size = std::min(key.size(), amqp::kShortStringMax);
  while (size > 0 && size < key.size() && (static_cast<uint8_t>(key[size]) & 0xc0) == 0x80) --size;
  return key.substr(0, size);
}

std::string TopicOfKey(std::string_view key) {
  std::string topic;
  while (!key.empty()) {
    const size_t size = key[0] == '+' || key[0] == '#' ? 0 : ValidCharacterSize(key);
    topic += key[0] == '.' ? "/" : size == 0 ? "\uFFFD" : key.substr(0, size);
    key.remove_prefix(std::max<size_t>(size, 1));
  }
  return topic.empty() ? "/" : topic;
}

std::string FilterOfKey(std::string_view key) { return Translated(key, ".*", "/+"); }

std::vector<std::string> KeysOf(std::string_view topic) {
  std::vector<std::string> keys;
  keys.push_back(KeyOf(topic));
  if (topic.find('.') != kNone) keys.push_back(KeyWithDots(topic));
  if (topic.size() > amqp::kShortStringMax) keys.push_back(DigestOfKey(keys.front()));
  return keys;
}

std::optional<std::string> BindingKeyOf(std::string_view filter) {
  if (filter.size() > amqp::kShortStringMax)
    return IsValidTopic(filter) ? std::optional(DigestOfKey(KeyOf(filter))) : std::nullopt;
  return filter.find('+') == kNone ? KeyOf(filter) : KeyWithDots(filter);
}

bool KeyMatches(std::string_view binding_key, std::string_view key) {
  return MatchesLevels(binding_key, key, '.', "*");
}

}  // namespace warren::broker::mqtt
