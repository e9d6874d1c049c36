// Keys: the chain of authentication backends, its cache, and the HTTP backend.
#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kBackends[] = "Authentication backends";

// Adds the keys PATTERN, PATTERN.authn and PATTERN.authz. `entry_of` returns null for wrong names.
void AddEntryKeys(Keys* keys, const std::string& pattern, const std::string& help,
                  const std::function<auth::Entry*(const KeyNames&, Config*)>& entry_of) {
  const auto add = [&](const char* suffix, std::string text, auto part) {
    keys->push_back(
        CustomKey({pattern + suffix, kBackends, std::move(text)},
                  "internal, internal_loopback, ldap, oauth2, http or cache",
                  [entry_of, part](const KeyNames& names, std::string_view value, Config* config) {
                    const std::optional<auth::Kind> kind = auth::FindKind(value);
                    auth::Entry* const entry = kind ? entry_of(names, config) : nullptr;
                    if (entry != nullptr) entry->*part = kind;
                    return entry != nullptr;
                  }));
  };
  add("", help, &auth::Entry::both);
  add(".authn", "Instead: the backend that checks the credentials.", &auth::Entry::authn);
  add(".authz", "With it: the backend that has the permissions.", &auth::Entry::authz);
}

void AddChainKeys(Keys* keys) {
  const auto of = [](auto chain) {
    return [chain](const KeyNames& names, Config* config) {
      const std::optional<uint64_t> number = ParseNumber(names[0]);
      return number ? &(config->backends.*chain)[*number] : nullptr;
    };
  };
  AddEntryKeys(keys, "auth_backends.$n",
               "The backends are asked in the order of their numbers, until one accepts the login. "
               "Without these keys, there are only internal users.",
               of(&auth::Settings::chain));
  AddEntryKeys(keys, "http_dispatch.auth_backends.$n",
               "Other backends for the HTTP API and the web UI.", of(&auth::Settings::http_chain));
  AddEntryKeys(keys, "auth_cache.cached_backend", "The backend behind the cache.",
               [](const KeyNames&, Config* config) { return &config->backends.cached; });
  const auto place = [](auto field) { return Place{&Config::backends, field}; };
  keys->push_back(
      DurationKey({"auth_cache.cache_ttl", kBackends, "How long the cache keeps an answer."},
                  place(&auth::Settings::cache_time)));
  keys->push_back(FlagKey({"auth_cache.cache_refusals", kBackends,
                           "The cache also keeps refusals. It never keeps errors."},
                          place(&auth::Settings::caches_refusals)));
  keys->push_back(DurationKey(
      {"warren.auth.timeout", kBackends,
       "Maximum time for an answer of a backend, with all its requests and retries."},
      place(&auth::Settings::timeout), {.min = absl::Milliseconds(100), .max = absl::Minutes(10)}));
  keys->push_back(NumberKey({"warren.auth.pending_logins_max", kBackends,
                             "Maximum number of logins that wait for one backend. Further logins "
                             "continue with the next backend."},
                            place(&auth::Settings::pending_logins_max), {.min = 1}));
  keys->push_back(NumberKey(
      {"warren.auth.pending_logins_per_address_max", kBackends,
       "The same for one address, once a call has waited for a tenth of warren.auth.timeout."},
      place(&auth::Settings::pending_logins_per_address_max), {.min = 1}));
  keys->push_back(DurationKey(
      {"warren.auth.refresh_interval", kBackends,
       "How often an LDAP or HTTP server is asked again for the permissions of connected clients."},
      place(&auth::Settings::refresh_interval), {.min = absl::Seconds(1)}));
}

void AddHttpBackendKeys(Keys* keys) {
  using Settings = auth::http::Settings;
  const auto place = [](auto field) { return Place{&Config::auth_http, field}; };
  keys->push_back(ChoiceKey<decltype(place(&Settings::posts)), bool>(
      {"auth_http.http_method", kBackends,
       "The method of the HTTP backend's requests. With get, passwords are part of the URL."},
      place(&Settings::posts), {{"get", false}, {"post", true}}));
  const auto add_url = [keys](const std::string& name, const char* about, auto field) {
    const auto set = [field](const KeyNames&, std::string_view value, Config* config) {
      config->auth_http.*field = value;
      return value.starts_with("http://") || value.starts_with("https://");
    };
    // A URL may contain credentials before its host, and in its query.
    const auto get = [field](const Config& config) {
      const std::string& url = config.auth_http.*field;
      return url.find_first_of("@?") == std::string::npos ? url : base::Secret::kRedacted;
    };
    keys->push_back(CustomKey(
        {"auth_http." + name, kBackends, absl::StrCat("The URL for questions about ", about, ".")},
        "a URL with http:// or https://", set, get));
  };
  add_url("user_path", "logins", &Settings::user_url);
  add_url("vhost_path", "virtual hosts", &Settings::vhost_url);
  add_url("resource_path", "queues and exchanges", &Settings::resource_url);
  add_url("topic_path", "routing keys", &Settings::topic_url);
  const DurationRange range{
      .min = absl::Milliseconds(1), .max = absl::Minutes(10), .is_capped = true};
  keys->push_back(
      DurationKey({"auth_http.request_timeout", kBackends, "Maximum time for a request."},
                  place(&Settings::timeout), range));
  keys->push_back(
      DurationKey({"auth_http.connection_timeout", kBackends, "Maximum time to connect."},
                  place(&Settings::connect_timeout), range));
  AddTlsClientKeys(
      keys, kBackends, "auth_http.ssl_options.",
      [](const KeyNames&, Config* config) -> auto& { return config->auth_http.tls; });
}

}  // namespace

void AddBackendKeys(Keys* keys) {
  AddChainKeys(keys);
  AddHttpBackendKeys(keys);
}

}  // namespace warren::server
