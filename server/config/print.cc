#include "server/config/print.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "server/config/key.h"

namespace warren::server {
namespace {

bool NeedsQuotes(const std::string& value) {
  constexpr std::string_view kSpace = " \t\r";
  if (value.empty() || value.front() == '\'' || value.contains('#')) return true;
  return kSpace.contains(value.front()) || kSpace.contains(value.back());
}

std::string QuotedIfNeeded(const std::string& value) {
  if (value.contains('\n')) return absl::StrCat("'''\n", value, "\n'''");
  if (!NeedsQuotes(value)) return value;
  return absl::StrCat("'", absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"'", "\\'"}}), "'");
}

// Escapes text for a table cell.
std::string Cell(const std::string& text) { return absl::StrReplaceAll(text, {{"|", "\\|"}}); }

constexpr char kBeforeKeys[] = R"(# Configuration

For operators: every setting of `warrend`. [clusters.md](clusters.md) explains the settings of a cluster in context.

`warrend` reads `/etc/warren/warren.conf`, or the file given by `--config`. The file has the syntax and the keys of
RabbitMQ's `rabbitmq.conf`. This page is generated from the table of keys in `server/config/`
(`warrend --document-config`); a test compares them.

```
# A comment. A value ends at the end of the line, or at a '#'.
listeners.tcp.default = 5672
listeners.ssl.default = 5671
ssl_options.certfile  = /etc/warren/server.pem
ssl_options.keyfile   = /etc/warren/server.key
default_user = admin
default_pass = 'has a # in it'      # In single quotes '#' is part of the value; \' and \\ stand for ' and \.
include extra/*.conf                # The path is relative to this file.
```

| to | do this |
|---|---|
| check a file | `warrend --check-config FILE` lists all errors with their lines, and suggests a key for each unknown one |
| show the effective configuration and the source of each value | `warrend --print-config`; passwords are redacted |
| override a key on the command line | `warrend --set heartbeat=30`; can be repeated |
| override a key by an environment variable | `WARREN_` and the key in capitals, with `__` for each dot: `WARREN_LISTENERS__TCP__DEFAULT=5673` |
| use the environment variables of RabbitMQ | `RABBITMQ_DEFAULT_USER`, `RABBITMQ_DEFAULT_PASS`, `RABBITMQ_DEFAULT_VHOST`, `RABBITMQ_NODENAME`, `RABBITMQ_CONFIG_FILE`, `RABBITMQ_CONFIG_FILES` (instead of `conf.d`), `RABBITMQ_LOGS`, `RABBITMQ_LOG_BASE`, `RABBITMQ_PRODUCT_NAME`, `RABBITMQ_PRODUCT_VERSION`. `RABBITMQ_ERLANG_COOKIE` sets the cluster's secret and opens port 25672 for other nodes. `RABBITMQ_MNESIA_DIR` or `RABBITMQ_MNESIA_BASE` is the folder in which the data directory `warren` is created. `RABBITMQ_NODE_PORT` and `RABBITMQ_NODE_IP_ADDRESS` count if no file has a key `listeners.tcp`. Other variables of RabbitMQ cause a warning |
| use the files of RabbitMQ's container images | without `/etc/warren/warren.conf`, the server reads `/etc/rabbitmq/rabbitmq.conf` and `/etc/rabbitmq/conf.d`, and the cookie in `/var/lib/rabbitmq/.erlang.cookie`. A file `advanced.config`, and plugins in `enabled_plugins` that Warren does not have, cause a warning |
| write a value with several lines | enclose it in three single quotes: `'''` |
| use several files | put `*.conf` files into the directory `conf.d` next to the main file; they are read in the order of their names |
| keep a password out of the file | `default_pass = $(</run/secrets/password)` reads it from another file, and `default_pass = $(ADMIN_PASSWORD)` from an environment variable. `$(KEY)` inserts the value of another key. This works as in RabbitMQ: everywhere in a value, except that a file must be the whole value |
| encrypt a password | `warrenctl encrypt_conf_value` prints a value that begins with `encrypted:`; RabbitMQ's values work too. Give the node the passphrase with [these keys](#encrypted-values). With the default options it must be long and random. Unlike in RabbitMQ, other values with a colon, such as `abc:def`, are plain text |

Later sources override earlier ones: the main file, `conf.d`, RabbitMQ's variables, Warren's variables, `--set`. At
startup the log shows which settings come from which source.

In the tables below, `$name` stands for a name of your choice, and `$n` for the position in a list: 1, 2, 3 and so on.
Sizes can have the units k, kB, MB, GB (powers of 1000) and KiB, MiB, GiB (powers of 1024). Durations can have us, ms,
s, m, h, d and w, also combined: 1h30m.

SIGHUP reloads certificates, log settings, the cluster's secret, and the keys of the authentication backends. A node also
reloads them within 10 s after a certificate or a file in `$(<FILE)` was replaced. All other changes require a restart.
)";

constexpr char kBeforeIgnored[] = R"(
## Keys without effect

These keys of RabbitMQ, and of earlier versions of Warren, have no effect. They are accepted with a warning, so that
existing files work unchanged. Where a value is listed, every other value is an error, because ignoring it would be
unsafe or misleading.

| key | reason | accepted value |
|---|---|---|
)";

void AppendKey(const Key& key, const Config& defaults, std::string* page) {
  std::string by_default = key.default_text;
  if (by_default.empty() && key.get) {
    by_default = key.get(defaults);
    if (!by_default.empty()) by_default = absl::StrCat("`", by_default, "`");
  }
  if (key.is_secret) by_default = "";
  absl::StrAppend(page, "| `", Cell(key.pattern), "` | ", Cell(key.expects), " | ",
                  Cell(by_default), " | ", Cell(key.help), " |\n");
}

}  // namespace

std::string PrintConfig(const std::vector<EffectiveSetting>& effective) {
  std::string text;
  std::string section;
  for (const EffectiveSetting& setting : effective) {
    if (setting.section != section) {
      absl::StrAppend(&text, section.empty() ? "" : "\n", "# ", setting.section, "\n");
      section = setting.section;
    }
    std::string line = absl::StrCat(setting.key, " = ", QuotedIfNeeded(setting.value));
    constexpr size_t kOriginColumn = 60;
    line.resize(std::max(line.size() + 2, kOriginColumn), ' ');
    absl::StrAppend(&text, line, "# ", setting.origin.ToText(), "\n");
  }
  return text;
}

std::vector<SettingsOfSource> SettingsBySource(const std::vector<EffectiveSetting>& effective) {
  std::vector<SettingsOfSource> sources;
  for (const EffectiveSetting& setting : effective) {
    if (setting.origin == Origin()) continue;
    Origin whole = setting.origin;
    whole.line = 0;
    const std::string source = whole.ToText();
    auto found = std::find_if(sources.begin(), sources.end(),
                              [&](const SettingsOfSource& each) { return each.source == source; });
    if (found == sources.end()) found = sources.insert(found, {.source = source, .settings = ""});
    absl::StrAppend(&found->settings, found->settings.empty() ? "" : ", ", setting.key, " = ",
                    setting.value);
  }
  return sources;
}

std::string DocumentConfig() {
  const Config defaults;
  std::string page = kBeforeKeys;
  std::string section;
  for (const Key& key : AllKeys()) {
    if (!key.alias_of.empty()) continue;
    if (key.section != section) {
      section = key.section;
      absl::StrAppend(&page, "\n## ", section,
                      "\n\n| key | value | default | meaning |\n|---|---|---|---|\n");
    }
    AppendKey(key, defaults, &page);
  }
  absl::StrAppend(&page, "\n## Other names\n\n| key | alias of |\n|---|---|\n");
  for (const Key& key : AllKeys()) {
    if (key.alias_of.empty()) continue;
    absl::StrAppend(&page, "| `", key.pattern, "` | `", key.alias_of, "` |\n");
  }
  absl::StrAppend(&page, kBeforeIgnored);
  for (const KeyWithoutEffect& key : AllKeysWithoutEffect()) {
    const std::string only = key.harmless.empty() ? "" : key.harmless.front();
    absl::StrAppend(&page, "| `", key.pattern, "` | ", key.why, " | ",
                    only == "none" ? "not set" : only, " |\n");
  }
  return page;
}

}  // namespace warren::server
