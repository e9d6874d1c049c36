#include "server/config/assemble.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "fmt/format.h"
#include "server/config/check.h"
#include "server/config/decoder.h"
#include "server/config/key.h"
#include "server/config/protocols.h"
#include "server/config/value.h"

namespace warren::server {
namespace {

constexpr size_t kShownValueBytesMax = 100;
// Four of them fill the largest possible log segment.
constexpr uint64_t kMessageBytesMax = uint64_t{255} << 20;

// Compares numbers by value, so that ciphers.10 follows ciphers.9.
bool ComesBefore(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  return std::lexicographical_compare(a.begin(), a.end(), b.begin(), b.end(),
                                      [](const std::string& left, const std::string& right) {
                                        const auto left_number = ParseNumber(left);
                                        const auto right_number = ParseNumber(right);
                                        if (left_number.has_value() && right_number.has_value())
                                          return *left_number < *right_number;
                                        return left < right;
                                      });
}

struct WordsLess {
  bool operator()(const std::vector<std::string>& a, const std::vector<std::string>& b) const {
    if (ComesBefore(a, b)) return true;
    if (ComesBefore(b, a)) return false;
    return a < b;  // For "01" and "1".
  }
};

bool ListenerHasTls(const std::vector<Setting>& settings) {
  bool has_tls = false;
  for (const Setting& setting : settings) {
    if (setting.key == "management.listener.ssl") has_tls = ParseFlag(setting.value) == true;
  }
  return has_tls;
}

// Translates the keys of management.listener that describe a listener with TLS.
std::vector<std::string> WithCurrentName(std::vector<std::string> words) {
  if (words.size() < 3 || words[0] != "management" || words[1] != "listener") return words;
  if (words[2] == "ssl_opts") {
    words.erase(words.begin() + 2);
    words[1] = "ssl";
  } else if (words[2] == "port" || words[2] == "ip") {
    words[1] = "ssl";
  }
  return words;
}

struct Chosen {
  const Key* key;
  KeyNames names;
  Setting setting;
};

class Assembler {
 public:
  Assembled Run(const std::vector<Setting>& settings, FileCheck files) {
    const bool listener_has_tls = ListenerHasTls(settings);
    for (const Setting& setting : settings) {
      const std::vector<std::string> words = WordsOf(setting.key);
      Take(setting, listener_has_tls ? WithCurrentName(words) : words);
    }
    for (const bool of_decoder : {true, false}) {  // The other values may need the passphrase.
      for (const auto& [words, chosen] : chosen_) {
        if (chosen.key->pattern.starts_with(kDecoderKeys) == of_decoder) Apply(chosen);
      }
    }
    Finish();
    const auto origin_of = [this](const std::string& key) { return OriginOf(key); };
    CheckConfig(result_.config, origin_of, &result_.remarks);
    if (files == FileCheck::kReadable) CheckFiles(result_.config, origin_of, &result_.remarks);
    ListEffective();
    return std::move(result_);
  }

 private:
  void Fault(const Setting& setting, std::string text) {
    result_.remarks.faults.push_back({setting.origin, setting.key, std::move(text)});
  }
  void Warning(const Setting& setting, std::string text) {
    result_.remarks.warnings.push_back({setting.origin, setting.key, std::move(text)});
  }

  void Take(const Setting& setting, const std::vector<std::string>& words) {
    if (words.empty()) return Fault(setting, "is not a key; expected words separated by '.'");
    KeyNames names;
    const Key* const key = FindKey(words, &names);
    if (key == nullptr) return TakeUnknown(setting, words);
    std::vector<std::string> canonical = Canonical(*key, names);
    const auto earlier = chosen_.find(canonical);
    if (earlier != chosen_.end()) {
      const Setting& other = earlier->second.setting;
      // RabbitMQ has a listener for each form, so one value must not weaken the other.
      if (key->pattern.starts_with("management.ssl.") && other.value != setting.value &&
          WordsOf(other.key) != WordsOf(setting.key)) {
        return Fault(setting,
                     absl::StrCat("differs from ", other.key,
                                  ", but there is only one listener with TLS; remove one of them"));
      }
      // As in RabbitMQ, the newer key wins in any order.
      if (setting.key == "queue_master_locator" && other.key == "queue_leader_locator")
        return Warning(setting, "has no effect here: queue_leader_locator is set");
      const Origin& origin = other.origin;
      const bool same_file = origin.kind == OriginKind::kFile && origin.file == setting.origin.file;
      if (same_file) Warning(setting, absl::StrCat("replaces the value in line ", origin.line));
    }
    chosen_.insert_or_assign(std::move(canonical), Chosen{key, std::move(names), setting});
  }

  // Returns the words of the pattern with its wildcards replaced by names.
  static std::vector<std::string> Canonical(const Key& key, const KeyNames& names) {
    std::vector<std::string> words;
    size_t next = 0;
    std::string word;
    for (const char c : key.pattern + ".") {
      if (c != '.') {
        word.push_back(c);
        continue;
      }
      words.push_back(word[0] == '$' ? names[next++] : word);
      word.clear();
    }
    return words;
  }

  void TakeUnknown(const Setting& setting, const std::vector<std::string>& words) {
    const KeyWithoutEffect* const known = FindKeyWithoutEffect(words);
    if (known == nullptr) {
      const std::string nearest = NearestKey(words);
      return Fault(setting, nearest.empty()
                                ? "unknown key"
                                : absl::StrCat("unknown key; did you mean ", nearest, "?"));
    }
    if (known->harmless.empty()) {
      return Warning(setting, absl::StrCat("has no effect here: ", known->why));
    }
    const auto& harmless = known->harmless;
    if (std::find(harmless.begin(), harmless.end(), setting.value) == harmless.end()) {
      const std::string only = harmless.front() == "none"
                                   ? "remove this setting"
                                   : absl::StrCat("the only accepted value is ", harmless.front());
      Fault(setting, absl::StrCat("is not supported: ", known->why, "; ", only));
    }
  }

  void Apply(const Chosen& chosen) {
    const Key& key = *chosen.key;
    const Setting& setting = chosen.setting;
    if (!setting.referenced_file.empty()) {
      result_.referenced_files.push_back(setting.referenced_file);
    }
    const absl::StatusOr<std::string> value = Decoded(key, setting.value, result_.config.decoder);
    if (!value.ok()) return Fault(setting, std::string(value.status().message()));
    if (key.is_secret && HasOtherTag(setting.value)) {
      Warning(setting, "is used as plain text; if it is encrypted, let it begin with 'encrypted:'");
    }
    if (key.begin && begun_.insert(&key).second) key.begin(&result_.config);
    if (key.set(chosen.names, *value, &result_.config)) {
      std::string warning = key.warn ? key.warn(*value) : "";
      if (!warning.empty()) Warning(setting, std::move(warning));
      return;
    }
    const std::string shown = setting.value.size() > kShownValueBytesMax
                                  ? setting.value.substr(0, kShownValueBytesMax) + "..."
                                  : setting.value;
    Fault(setting, key.is_secret ? absl::StrCat("is not ", key.expects)
                                 : absl::StrCat("'", shown, "' is not ", key.expects));
  }

  // Sets the defaults that depend on several keys.
  void Finish() {
    Config& config = result_.config;
    for (const ProtocolEntry& protocol : AllProtocols()) {
      ProtocolListeners& listeners = config.*protocol.listeners;
      if (listeners.tcp.empty())
        listeners.tcp["default"] = {.address = "", .port = protocol.default_port};
      if (!listeners.tcp_enabled) listeners.tcp.clear();
      if (!listeners.tls_enabled) listeners.tls.clear();
    }
    ManagementSettings& management = config.management;
    if (management.listener_has_tls && !management.tls_port) management.tls_port = 15672;
    if (config.protocol.message_bytes_max > kMessageBytesMax) {
      config.protocol.message_bytes_max = kMessageBytesMax;
      const std::string key = "max_message_size";
      result_.remarks.warnings.push_back(
          {OriginOf(key), key,
           absl::StrCat("exceeds the maximum; ", SizeText(kMessageBytesMax), " is used")});
    }
    if (!IsSet("warren.storage.segment_size")) {
      config.storage.segment_bytes =
          std::max(config.storage.segment_bytes, SegmentBytesFor(config.protocol));
    }
    // RabbitMQ's default user. Its default password is not used.
    AccessSettings& access = config.access;
    if (access.default_user.empty() && !access.default_password.empty()) {
      access.default_user = "guest";
    }
    // To continue on a full disk, the log needs one segment, and the same space in the store for
    // the entries of an old one.
    const uint64_t segment_bytes = config.storage.segment_bytes;
    if (!IsSet("warren.storage.reserve")) config.storage.reserve_bytes = 2 * segment_bytes;
    if (!IsSet("disk_free_limit.absolute")) {
      config.resources.disk_free_absolute = 3 * segment_bytes;
    }
    // For clients behind a local proxy, the address that the proxy reports counts.
    if (!config.access.loopback_enabled) config.access.loopback_users.clear();
  }

  bool IsSet(const std::string& key) const { return chosen_.contains(WordsOf(key)); }

  Origin OriginOf(const std::string& key) const {
    const std::vector<std::string> words = WordsOf(key);
    const auto found = chosen_.find(words);
    if (found != chosen_.end()) return found->second.setting.origin;
    // For a family of keys such as "auth_mechanisms": its first key.
    const auto next = chosen_.upper_bound(words);
    if (next == chosen_.end() || next->first.size() <= words.size()) return {};
    const bool is_of_it = std::equal(words.begin(), words.end(), next->first.begin());
    return is_of_it ? next->second.setting.origin : Origin{};
  }

  void ListEffective() {
    for (const Key& key : AllKeys()) {
      if (!key.alias_of.empty()) continue;
      bool description = false;
      for (const auto& [words, chosen] : chosen_) {
        if (chosen.key != &key) continue;
        description = true;
        const std::string value = key.get ? key.get(result_.config) : chosen.setting.value;
        result_.effective.push_back({.key = KeyOf(words),
                                     .value = key.is_secret ? "<redacted>" : value,
                                     .section = key.section,
                                     .origin = chosen.setting.origin});
      }
      if (description || !key.get) continue;
      const std::string value = key.get(result_.config);
      if (value.empty()) continue;  // Empty values are omitted.
      result_.effective.push_back(
          {.key = key.pattern, .value = value, .section = key.section, .origin = {}});
    }
  }

  Assembled result_;
  std::map<std::vector<std::string>, Chosen, WordsLess> chosen_;
  std::set<const Key*> begun_;
};

}  // namespace

Assembled Assemble(const std::vector<Setting>& settings, FileCheck files) {
  return Assembler().Run(settings, files);
}

}  // namespace warren::server
