// The ids of connections and channels for operators.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace warren::broker {

// Returns for example "<warren@name.17>", where RabbitMQ shows a process id. Operators can also use
// the part within the brackets, or the number alone.
std::string ConnectionPid(std::string_view node, uint64_t connection);
std::string ChannelPid(std::string_view node, uint64_t connection, uint16_t channel);
// Returns nullopt if the id is invalid or belongs to another node.
std::optional<uint64_t> ParseConnectionPid(std::string_view node, std::string_view pid);

}  // namespace warren::broker
