// Topics and filters of MQTT, and their routing keys.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace warren::broker::mqtt {

// Returns whether the text is UTF-8 without control characters and non-characters. Clients may
// disconnect if they receive other text.
bool IsValidText(std::string_view text);
// These two check only the wildcards and the length.
bool IsValidTopic(std::string_view topic);
bool IsValidFilter(std::string_view filter);
bool Matches(std::string_view filter, std::string_view topic);

// Returns RabbitMQ's key for a topic or a filter. Permissions apply to it.
std::string KeyOf(std::string_view topic);
std::string_view ShortKey(std::string_view key);  // At most 255 bytes of whole characters.
std::string TopicOfKey(std::string_view key);     // Always valid.
std::string FilterOfKey(std::string_view key);

// RabbitMQ's key cannot tell a dot from a slash, and may be too long for a binding. So a topic may
// have further keys, which only reach the queues of MQTT:
//
//   topic        keys            filter     its binding key
//   a/b          a.b             a/+        a.*
//   a/b.c        a.b.c  a.b/c    +/b.c      *.b/c
//   LONG         LONG   digest   LONG       digest
//
// A binding may match too many topics, but never too few.
std::vector<std::string> KeysOf(std::string_view topic);  // The first one is KeyOf().
// Returns nullopt if the filter has wildcards and more than 255 bytes.
std::optional<std::string> BindingKeyOf(std::string_view filter);
bool KeyMatches(std::string_view binding_key, std::string_view key);

}  // namespace warren::broker::mqtt
