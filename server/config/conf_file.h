// Parses the format of rabbitmq.conf: one `key = value` per line.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/config/fault.h"

namespace warren::server {

// A setting that was read. The key may be unknown.
struct Setting {
  std::string key;
  std::string value;
  Origin origin;
  std::string referenced_file{};  // The value is the content of this file: references.h.
};

// An `include FILE` line. The caller reads the file.
struct Include {
  size_t before_setting = 0;  // Insert the file's settings before settings[before_setting].
  std::string file;  // As written: relative to the including file, possibly with wildcards.
  Origin origin;
};

struct ConfText {
  std::vector<Setting> settings;
  std::vector<Include> includes;
  std::vector<Remark> faults;    // Invalid lines; all others were read.
  std::vector<Remark> warnings;  // Lines that may not mean what their author wanted.
};

// Larger files are refused without reading them.
inline constexpr size_t kConfBytesMax = size_t{1} << 20;
// Limits for the words of a key, and for the bytes of a key and a value.
inline constexpr size_t kKeyWordsMax = 16;
inline constexpr size_t kKeyBytesMax = 512;
inline constexpr size_t kValueBytesMax = 16'384;

// A line is empty, a comment that starts with '#', `key = value`, or `include file`.
//   - A key consists of words that are separated by '.'. Words consist of letters, digits, '_', '-'
//     and characters outside of ASCII; "\." is a dot within a word.
//   - A value ends at the end of the line, or at a '#'. Surrounding white space is ignored. Between
//     single quotes, all characters except \' and \\ are literal. A value between ''' and ''' is
//     literal and can have several lines; line ends at its beginning and end are ignored.
//
// Each invalid line is reported as a fault; the others are parsed. `name` is used for the origins.
ConfText ParseConf(std::string_view text, const std::string& name);

// Returns the words of a key: "a.b\.c" has the words "a" and "b.c". Empty if the key is invalid.
std::vector<std::string> WordsOf(std::string_view key);
// The reverse of WordsOf().
std::string KeyOf(const std::vector<std::string>& words);

}  // namespace warren::server
