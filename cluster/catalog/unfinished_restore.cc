#include "cluster/catalog/unfinished_restore.h"

#include <cstddef>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "base/coding.h"
#include "base/crc32c.h"

namespace warren::cluster {
namespace {

constexpr std::string_view kHoldingSuffix = ".held-by-restore";
constexpr size_t kRouteBytesMax = size_t{512} << 10;

std::string EncodeRoutes(const std::set<UnfinishedRestore::Route>& routes) {
  std::string bytes;
  for (const UnfinishedRestore::Route& route : routes) {
    base::PutLengthPrefixed(&bytes, route.vhost);
    base::PutFixed8(&bytes, static_cast<uint8_t>(route.kind));
    base::PutLengthPrefixed(&bytes, route.name);
  }
  return bytes;
}

}  // namespace

std::string ToParameterValue(const UnfinishedRestore& restore) {
  std::string routes = EncodeRoutes(restore.routes);
  if (routes.size() > kRouteBytesMax) {
    std::set<UnfinishedRestore::Route> vhosts;
    for (const UnfinishedRestore::Route& route : restore.routes) vhosts.insert({route.vhost});
    routes = EncodeRoutes(vhosts);
  }
  std::string bytes;
  for (const std::string* text : {&restore.backup, &restore.vhost, &restore.queue, &restore.time})
    base::PutLengthPrefixed(&bytes, *text);
  return absl::StrCat("\"", absl::Base64Escape(bytes + routes), "\"");
}

std::optional<UnfinishedRestore> ReadUnfinishedRestore(const GlobalParameter& parameter) {
  const std::string& value = parameter.value_json;
  std::string bytes;
  if (!parameter.name.starts_with(kRestoreParameterPrefix) || value.size() < 2 ||
      !absl::Base64Unescape(value.substr(1, value.size() - 2), &bytes)) {
    return std::nullopt;
  }
  base::Reader reader(bytes);
  UnfinishedRestore restore;
  for (std::string* text : {&restore.backup, &restore.vhost, &restore.queue, &restore.time})
    *text = reader.LengthPrefixed().value_or("");
  while (reader.ok() && !reader.AtEnd()) {
    UnfinishedRestore::Route route;
    route.vhost = reader.LengthPrefixed().value_or("");
    route.kind = static_cast<UnfinishedRestore::Route::Kind>(reader.Fixed8().value_or(0));
    route.name = reader.LengthPrefixed().value_or("");
    restore.routes.insert(std::move(route));
  }
  if (!reader.ok()) return std::nullopt;
  return restore;
}

std::string HoldingQueueName(const std::string& queue) {
  constexpr size_t kQueueNameBytesMax = 255;
  if (queue.size() + kHoldingSuffix.size() <= kQueueNameBytesMax)
    return queue + std::string(kHoldingSuffix);
  return absl::StrCat(absl::Hex(base::Crc32c(queue)), std::string(kHoldingSuffix));
}

std::optional<std::string> HeldFor(const Queue& queue) {
  if (!queue.user.starts_with(kHoldingUserPrefix)) return std::nullopt;
  std::string target = queue.user.substr(std::string_view(kHoldingUserPrefix).size());
  if (queue.name != HoldingQueueName(target)) return std::nullopt;
  return target;
}

std::string_view NameForPermissions(std::string_view queue) {
  while (queue.size() > kHoldingSuffix.size() && queue.ends_with(kHoldingSuffix))
    queue.remove_suffix(kHoldingSuffix.size());
  return queue;
}

std::string CatchUpParameterName(const Queue& queue) {
  return absl::StrCat(kCatchUpParameterPrefix, queue.group.value());
}

}  // namespace warren::cluster
