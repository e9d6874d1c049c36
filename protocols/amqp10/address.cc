#include "protocols/amqp10/address.h"

#include <utility>

#include "absl/strings/str_replace.h"

#include "base/text/percent_encoding.h"
#include "base/text/text.h"

namespace warren::broker::amqp10_protocol {
namespace {

bool TakePrefix(std::string_view* text, std::string_view prefix) {
  if (!text->starts_with(prefix)) return false;
  text->remove_prefix(prefix.size());
  return true;
}

std::optional<std::string> DecodeV2(std::string_view part) {
  if (part.find_first_of("/ ") != std::string_view::npos) return std::nullopt;
  return base::DecodePercent(part);
}

std::string DecodeV1(std::string_view part) {
  return absl::StrReplaceAll(base::Text(part), {{"%2F", "/"}});
}

std::optional<Address> ExchangeOfV2(std::string_view rest) {
  const size_t slash = rest.find('/');
  std::optional<std::string> name = DecodeV2(rest.substr(0, slash));
  std::optional<std::string> key =
      DecodeV2(slash == std::string_view::npos ? "" : rest.substr(slash + 1));
  if (!name || !key || name->empty() || name == "amq.default") return std::nullopt;
  return Address{Address::Kind::kExchange, *std::move(name), *std::move(key)};
}

std::optional<Address> ParseV1(std::string_view text) {
  using Kind = Address::Kind;
  if (text == "/queue") return Address{Kind::kExchangeBySubject, "", "", true};
  if (TakePrefix(&text, "/topic/"))
    return Address{Kind::kExchange, "amq.topic", DecodeV1(text), true};
  if (TakePrefix(&text, "/exchange/")) {
    const size_t slash = text.find('/');
    std::string name = DecodeV1(text.substr(0, slash));
    if (name == "amq.default") name.clear();
    if (slash == std::string_view::npos) return Address{Kind::kExchangeBySubject, name, "", true};
    return Address{Kind::kExchange, name, DecodeV1(text.substr(slash + 1)), true};
  }
  const bool must_exist = TakePrefix(&text, "/amq/queue/");
  if (!must_exist) TakePrefix(&text, "/queue/");
  if (text.empty() || text.starts_with('/')) return std::nullopt;
  return Address{must_exist ? Kind::kQueue : Kind::kQueueToDeclare, "", DecodeV1(text), true};
}

}  // namespace

std::optional<Address> Address::Parse(std::string_view text, Versions versions) {
  if (TakePrefix(&text, "/exchanges/")) return ExchangeOfV2(text);
  if (!TakePrefix(&text, "/queues/"))
    return versions == Versions::kBoth ? ParseV1(text) : std::nullopt;
  std::optional<std::string> name = DecodeV2(text);
  if (!name || name->empty()) return std::nullopt;
  return Address{Kind::kQueue, "", *std::move(name)};
}

std::string Address::OfQueue(std::string_view name) {
  return "/queues/" + base::EncodePercent(name);
}

}  // namespace warren::broker::amqp10_protocol
