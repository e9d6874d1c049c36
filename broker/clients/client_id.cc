#include "broker/clients/client_id.h"

#include "absl/strings/numbers.h"

#include "base/text/text.h"
#include "fmt/format.h"

namespace warren::broker {

std::string ConnectionPid(std::string_view node, uint64_t connection) {
  return fmt::format("<{}.{}>", node, connection);
}

std::string ChannelPid(std::string_view node, uint64_t connection, uint16_t channel) {
  return fmt::format("<{}.{}.{}>", node, connection, channel);
}

std::optional<uint64_t> ParseConnectionPid(std::string_view node, std::string_view pid) {
  if (pid.starts_with('<') && pid.ends_with('>')) pid = pid.substr(1, pid.size() - 2);
  if (pid.starts_with(node) && pid.substr(node.size()).starts_with('.')) {
    pid.remove_prefix(node.size() + 1);
  }
  uint64_t number = 0;
  if (!absl::SimpleAtoi(base::Text(pid), &number)) return std::nullopt;
  return number;
}

}  // namespace warren::broker
