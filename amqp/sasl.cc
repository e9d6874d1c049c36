#include "amqp/sasl.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"

#include "amqp/table.h"

namespace warren::amqp {

// Error messages must not quote the input, because it contains a password.

absl::StatusOr<Credentials> ParsePlain(std::string_view response) {
  if (std::count(response.begin(), response.end(), '\0') != 2) {
    return absl::InvalidArgumentError(
        "PLAIN: the response must have three parts separated by zero bytes");
  }
  const size_t first = response.find('\0');
  const size_t second = response.find('\0', first + 1);
  return Credentials{.username = std::string(response.substr(first + 1, second - first - 1)),
                     .password = base::Secret(std::string(response.substr(second + 1)))};
}

std::string EncodePlain(const Credentials& credentials) {
  std::string response(1, '\0');
  response += credentials.username;
  response += '\0';
  response += credentials.password.Reveal();
  return response;
}

absl::StatusOr<Credentials> ParseAmqplain(std::string_view response) {
  const TableView table(response);
  if (!table.IsValid())
    return absl::InvalidArgumentError("AMQPLAIN: the response is not a field table");
  const std::optional<std::string_view> login = table.FindText("LOGIN");
  const std::optional<std::string_view> password = table.FindText("PASSWORD");
  if (!login || !password) {
    return absl::InvalidArgumentError("AMQPLAIN: LOGIN or PASSWORD is missing or not a string");
  }
  return Credentials{.username = std::string(*login),
                     .password = base::Secret(std::string(*password))};
}

std::string EncodeAmqplain(const Credentials& credentials) {
  return EncodeTable(
      {{"LOGIN", credentials.username}, {"PASSWORD", credentials.password.Reveal()}});
}

}  // namespace warren::amqp
