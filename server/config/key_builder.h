// Functions for defining keys: the field in the configuration and its permitted values.
//
//   DurationKey({"handshake_timeout", kListeners, "For ..."},
//               Place{&Config::sockets, &net::SocketSettings::handshake_timeout},
//               {.unit = absl::Milliseconds(1), .min = absl::Milliseconds(100)})
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

#include "net/client_tls.h"
#include "server/config/key.h"
#include "server/config/value.h"

namespace warren::server {

// A field in a part of the configuration.
template <typename Part, typename Field>
struct Place {
  Part Config::*part;
  Field Part::*field;
  Field& Of(Config& config) const { return config.*part.*field; }
  const Field& Of(const Config& config) const { return config.*part.*field; }
};
template <typename Part, typename Field>
Place(Part Config::*, Field Part::*) -> Place<Part, Field>;

struct KeyDescription {  // The description of a key, independent of its type.
  std::string pattern;
  std::string section;
  std::string help;
};

inline Key KeyOfType(KeyDescription description, std::string expects) {
  Key key;
  key.pattern = std::move(description.pattern);
  key.section = std::move(description.section);
  key.help = std::move(description.help);
  key.expects = std::move(expects);
  return key;
}

template <typename P>
Key FlagKey(KeyDescription description, P place) {
  Key key = KeyOfType(std::move(description), "true or false");
  key.set = [place](const KeyNames&, std::string_view value, Config* config) {
    const auto flag = ParseFlag(value);
    if (flag.has_value()) place.Of(*config) = *flag;
    return flag.has_value();
  };
  key.get = [place](const Config& config) { return place.Of(config) ? "true" : "false"; };
  return key;
}

struct NumberRange {
  uint64_t min = 0;
  uint64_t max = std::numeric_limits<uint32_t>::max();
  bool is_capped = false;  // Larger numbers, and "infinity", have the effect of `max`.
  std::string RangeText() const {
    return absl::StrCat("a number from ", min, " to ", max, is_capped ? ", or infinity" : "");
  }
  std::optional<uint64_t> Parse(std::string_view value) const {
    if (is_capped && IsInfinity(value)) return max;
    const auto number = ParseNumber(value);
    return is_capped && number.has_value() ? std::min(*number, max) : number;
  }
  bool Holds(const std::optional<uint64_t>& number) const {
    return number.has_value() && *number >= min && *number <= max;
  }
};

template <typename P>
Key NumberKey(KeyDescription description, P place, NumberRange range = {}) {
  Key key = KeyOfType(std::move(description), range.RangeText());
  key.set = [place, range](const KeyNames&, std::string_view value, Config* config) {
    const auto number = range.Parse(value);
    if (!range.Holds(number)) return false;
    auto& field = place.Of(*config);
    field = static_cast<std::decay_t<decltype(field)>>(*number);
    return true;
  };
  key.get = [place](const Config& config) { return absl::StrCat(place.Of(config)); };
  return key;
}

// A number, or "infinity" for no limit.
template <typename P>
Key LimitKey(KeyDescription description, P place, NumberRange range = {}) {
  Key key = KeyOfType(std::move(description), absl::StrCat(range.RangeText(), ", or infinity"));
  key.set = [place, range](const KeyNames&, std::string_view value, Config* config) {
    auto& field = place.Of(*config);
    if (IsInfinity(value)) {
      field.reset();
      return true;
    }
    const auto number = ParseNumber(value);
    if (!range.Holds(number)) return false;
    field = static_cast<typename std::decay_t<decltype(field)>::value_type>(*number);
    return true;
  };
  key.get = [place](const Config& config) {
    const auto& field = place.Of(config);
    return field.has_value() ? absl::StrCat(*field) : "infinity";
  };
  return key;
}

struct SizeRange {
  uint64_t min = 0;
  uint64_t max = std::numeric_limits<uint64_t>::max();
  bool is_optional = false;
  std::string RangeText() const;
};

template <typename P>
Key SizeKey(KeyDescription description, P place, SizeRange range = {}) {
  Key key = KeyOfType(std::move(description), range.RangeText());
  key.set = [place, range](const KeyNames&, std::string_view value, Config* config) {
    const auto bytes = ParseSize(value);
    if (!bytes.has_value() || *bytes < range.min || *bytes > range.max) return false;
    auto& field = place.Of(*config);
    if constexpr (requires { field.reset(); }) {
      field = static_cast<typename std::decay_t<decltype(field)>::value_type>(*bytes);
    } else {
      field = static_cast<std::decay_t<decltype(field)>>(*bytes);
    }
    return true;
  };
  key.get = [place](const Config& config) -> std::string {
    const auto& field = place.Of(config);
    if constexpr (requires { field.has_value(); }) {
      return field.has_value() ? SizeText(*field) : std::string();
    } else {
      return SizeText(field);
    }
  };
  return key;
}

struct DurationRange {
  absl::Duration unit = absl::Milliseconds(1);  // For numbers without a unit.
  absl::Duration min = absl::ZeroDuration();
  absl::Duration max = absl::Hours(24 * 366);
  bool is_capped = false;  // Longer durations, and "infinity", have the effect of `max`.
  std::string RangeText() const;
  std::optional<absl::Duration> Parse(std::string_view value) const {
    if (is_capped && IsInfinity(value)) return max;
    const auto duration = ParseDuration(value, unit);
    return is_capped && duration.has_value() ? std::min(*duration, max) : duration;
  }
};

template <typename P>
Key DurationKey(KeyDescription description, P place, DurationRange range = {}) {
  constexpr bool kIsOptional = requires(Config & config) { place.Of(config).reset(); };
  Key key = KeyOfType(std::move(description),
                      absl::StrCat(range.RangeText(), kIsOptional ? ", or infinity" : ""));
  key.set = [place, range](const KeyNames&, std::string_view value, Config* config) {
    auto& field = place.Of(*config);
    if constexpr (kIsOptional) {
      if (IsInfinity(value)) {
        field.reset();
        return true;
      }
    }
    const auto duration = range.Parse(value);
    if (!duration.has_value() || *duration < range.min || *duration > range.max) return false;
    field = *duration;
    return true;
  };
  key.get = [place](const Config& config) -> std::string {
    const auto& field = place.Of(config);
    if constexpr (kIsOptional) {
      return field.has_value() ? DurationText(*field) : "infinity";
    } else {
      return DurationText(field);
    }
  };
  return key;
}

template <typename P>
Key TextKey(KeyDescription description, P place, std::string expects = "a text") {
  Key key = KeyOfType(std::move(description), std::move(expects));
  key.set = [place](const KeyNames&, std::string_view value, Config* config) {
    place.Of(*config) = std::string(value);
    return true;
  };
  key.get = [place](const Config& config) { return place.Of(config); };
  return key;
}

// An optional port number; 0 is any free port.
template <typename P>
Key PortKey(KeyDescription description, P place) {
  Key key = KeyOfType(std::move(description), "a port");
  key.set = [place](const KeyNames&, std::string_view value, Config* config) {
    const auto number = ParseNumber(value);
    if (!number.has_value() || *number > 65'535) return false;
    place.Of(*config) = static_cast<uint16_t>(*number);
    return true;
  };
  key.get = [place](const Config& config) -> std::string {
    const std::optional<uint16_t>& port = place.Of(config);
    return port.has_value() ? absl::StrCat(*port) : "";
  };
  return key;
}

// An address or host name to listen on.
template <typename P>
Key AddressKey(KeyDescription description, P place) {
  Key key = KeyOfType(std::move(description), "an address");
  key.set = [place](const KeyNames&, std::string_view value, Config* config) {
    const auto endpoint = ParseEndpoint(absl::StrCat("[", std::string(value), "]:0"));
    if (endpoint.has_value()) place.Of(*config) = endpoint->address;
    return endpoint.has_value();
  };
  key.get = [place](const Config& config) { return place.Of(config); };
  key.default_text = "all";
  return key;
}

// Never printed, not even in error messages.
template <typename P>
Key SecretKey(KeyDescription description, P place) {
  Key key = KeyOfType(std::move(description), "a text");
  key.is_secret = true;
  key.set = [place](const KeyNames&, std::string_view value, Config* config) {
    place.Of(*config) = base::Secret(std::string(value));
    return true;
  };
  key.get = [place](const Config& config) -> std::string {
    return place.Of(config).empty() ? "" : base::Secret::kRedacted;
  };
  return key;
}

template <typename Enum>
using Choices = std::vector<std::pair<std::string, Enum>>;

// If a value has several names, the first one is printed.
template <typename P, typename Enum>
Key ChoiceKey(KeyDescription description, P place, const Choices<Enum>& choices) {
  std::string expects;
  for (const auto& [name, value] : choices) {
    absl::StrAppend(&expects, expects.empty() ? "" : ", ", name);
  }
  Key key = KeyOfType(std::move(description), absl::StrCat("one of ", expects));
  key.set = [place, choices](const KeyNames&, std::string_view value, Config* config) {
    for (const auto& [name, choice] : choices) {
      if (value == name) {
        place.Of(*config) = choice;
        return true;
      }
    }
    return false;
  };
  key.get = [place, choices](const Config& config) -> std::string {
    for (const auto& [name, choice] : choices) {
      if (place.Of(config) == choice) return name;
    }
    return "";
  };
  return key;
}

// A key with its own setter, for wildcards and special formats.
Key CustomKey(KeyDescription description, std::string expects,
              std::function<bool(const KeyNames&, std::string_view, Config*)> set,
              std::function<std::string(const Config&)> get = nullptr);
Key AliasKey(std::string pattern, std::string alias_of);

using Keys = std::vector<Key>;
void AddNodeKeys(Keys* keys);
void AddAdminKeys(Keys* keys);
void AddClusterKeys(Keys* keys);
void AddStandbyKeys(Keys* keys);
void AddDiscoveryKeys(Keys* keys);
void AddDecoderKeys(Keys* keys);
void AddListenerKeys(Keys* keys);
void AddTlsKeys(Keys* keys);
void AddManagementTlsKeys(Keys* keys);
void AddHttpTlsKeys(Keys* keys);
void AddLimitKeys(Keys* keys);
void AddAccessKeys(Keys* keys);
void AddDefinitionKeys(Keys* keys);
void AddShovelKeys(Keys* keys);
void AddQueueKeys(Keys* keys);
void AddLogKeys(Keys* keys);
void AddEventKeys(Keys* keys);
void AddHttpKeys(Keys* keys);
void AddStatsdKeys(Keys* keys);
void AddPluginKeys(Keys* keys);
void AddMqttKeys(Keys* keys);
void AddStompKeys(Keys* keys);
struct WebSocketKeys {
  std::string_view protocol;  // Its name in AllProtocols().
  uint16_t tls_port = 0;
  net::WebSocketSettings Config::*settings = nullptr;
};
void AddWebSocketKeys(Keys* keys, const WebSocketKeys& web);
void AddStreamKeys(Keys* keys);
// Adds the keys of the listeners of the protocol with this name in protocols.h.
void AddProtocolListenerKeys(Keys* keys, const std::string& section, std::string_view name);
// Adds the keys of a TLS server. They begin with `prefix`, such as "ssl_options.".
void AddTlsServerKeys(Keys* keys, const std::string& section, const std::string& prefix,
                      net::TlsSettings Config::*part);
// Adds the keys of a TLS client. They begin with `prefix`, such as "auth_ldap.ssl_options.", which
// may have wildcards. `place` returns the settings for the words that match them.
using ClientTlsPlace = std::function<net::ClientTls&(const KeyNames&, Config*)>;
void AddTlsClientKeys(Keys* keys, const std::string& section, const std::string& prefix,
                      const ClientTlsPlace& place);
void AddBackendKeys(Keys* keys);
void AddLdapKeys(Keys* keys);
void AddOauthKeys(Keys* keys);
void AddManagementKeys(Keys* keys);

}  // namespace warren::server
