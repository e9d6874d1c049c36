#include "broker/dead_letters/death_headers.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace warren::broker {
namespace {

constexpr std::string_view kDeath = "x-death";
constexpr std::string_view kFirst = "x-first-death-";
constexpr std::string_view kLast = "x-last-death-";
constexpr std::string_view kCopies = "CC";
// The header x-death repeats the routing keys for each queue. If a message has hundreds of keys,
// its headers would soon be too large to be delivered.
constexpr size_t kRecordedCopiesMax = 16;

std::string TextOr(const amqp::Table& table, std::string_view name, std::string_view otherwise) {
  const amqp::Value* value = table.Find(name);
  const std::string* text = value == nullptr ? nullptr : value->AsString();
  return text == nullptr ? std::string(otherwise) : *text;
}

std::optional<queue::Death> ReadDeath(const amqp::Table& table) {
  const auto reason = queue::DeathReasonOf(TextOr(table, "reason", ""));
  if (!reason) return std::nullopt;
  queue::Death death;
  death.queue = TextOr(table, "queue", "");
  death.reason = *reason;
  death.exchange = TextOr(table, "exchange", "");
  death.routing_keys = TextsOf(table, "routing-keys");
  if (const amqp::Value* count = table.Find("count")) {
    death.count = static_cast<uint64_t>(std::max<int64_t>(count->AsInteger().value_or(1), 1));
  }
  if (const amqp::Value* time = table.Find("time")) {
    if (const auto* stamp = std::get_if<amqp::Timestamp>(&time->data)) {
      death.first_time =
          queue::Time(std::min(stamp->seconds, queue::kSpanMax / queue::kSecond) * queue::kSecond);
    }
  }
  if (table.Find("original-expiration") != nullptr) {
    death.original_expiration = TextOr(table, "original-expiration", "");
  }
  return death;
}

amqp::Table ToTable(const queue::Death& death) {
  amqp::Array keys;
  for (const std::string& key : death.routing_keys) keys.emplace_back(key);
  amqp::Table table = {
      {"count", static_cast<int64_t>(std::min<uint64_t>(death.count, INT64_MAX))},
      {"reason", queue::DeathReasonName(death.reason)},
      {"queue", death.queue},
      {"time", amqp::Timestamp{.seconds = death.first_time.value() / queue::kSecond}},
      {"exchange", death.exchange},
      {"routing-keys", std::move(keys)}};
  if (death.original_expiration) table.Set("original-expiration", *death.original_expiration);
  return table;
}

std::string Name(std::string_view prefix, std::string_view what) {
  return std::string(prefix) + std::string(what);
}

std::optional<queue::DeathMark> ReadMark(const amqp::Table& headers, std::string_view prefix) {
  const auto reason = queue::DeathReasonOf(TextOr(headers, Name(prefix, "reason"), ""));
  if (!reason) return std::nullopt;
  return queue::DeathMark{.queue = TextOr(headers, Name(prefix, "queue"), ""),
                          .reason = *reason,
                          .exchange = TextOr(headers, Name(prefix, "exchange"), "")};
}

void WriteMark(const std::optional<queue::DeathMark>& mark, std::string_view prefix,
               amqp::Table* headers) {
  if (!mark) return;
  headers->Set(Name(prefix, "reason"), queue::DeathReasonName(mark->reason));
  headers->Set(Name(prefix, "queue"), mark->queue);
  headers->Set(Name(prefix, "exchange"), mark->exchange);
}

}  // namespace

std::vector<std::string> TextsOf(const amqp::Table& headers, std::string_view name) {
  std::vector<std::string> texts;
  const amqp::Value* value = headers.Find(name);
  const amqp::Array* array = value == nullptr ? nullptr : value->AsArray();
  if (array == nullptr) return texts;
  for (const amqp::Value& each : *array) {
    if (const std::string* text = each.AsString()) texts.push_back(*text);
  }
  return texts;
}

queue::Deaths ReadDeaths(const amqp::Table& headers) {
  std::vector<queue::Death> deaths;
  const amqp::Value* value = headers.Find(kDeath);
  if (const amqp::Array* array = value == nullptr ? nullptr : value->AsArray()) {
    for (const amqp::Value& each : *array) {
      const amqp::Table* table = each.AsTable();
      if (table == nullptr) continue;
      if (auto death = ReadDeath(*table)) deaths.push_back(*std::move(death));
    }
  }
  if (deaths.empty()) return {};
  return queue::Deaths(deaths, ReadMark(headers, kFirst), ReadMark(headers, kLast));
}

void WriteDeaths(const queue::Deaths& deaths, amqp::Table* headers) {
  amqp::Array array;
  for (const queue::Death& death : deaths.entries()) array.emplace_back(ToTable(death));
  headers->Set(kDeath, std::move(array));
  WriteMark(deaths.first(), kFirst, headers);
  WriteMark(deaths.last(), kLast, headers);
}

Dead Die(const DeadLetterCopy& dying, amqp::Properties properties) {
  Dead dead;
  if (!properties.headers) properties.headers.emplace();
  amqp::Table& headers = *properties.headers;
  if (dying.deaths_are_ours) {
    dead.deaths = ReadDeaths(headers);
  } else {
    for (const std::string_view prefix : {kFirst, kLast}) {
      for (const std::string_view what : {"reason", "queue", "exchange"}) {
        headers.Erase(Name(prefix, what));
      }
    }
  }
  const std::vector<std::string> copies = TextsOf(headers, kCopies);

  queue::Death death;
  death.queue = std::string(dying.queue);
  death.reason = dying.reason;
  death.exchange = std::string(dying.exchange);
  death.routing_keys.emplace_back(dying.routing_key);
  const size_t recorded = std::min(copies.size(), kRecordedCopiesMax);
  death.routing_keys.insert(death.routing_keys.end(), copies.begin(),
                            copies.begin() + static_cast<ptrdiff_t>(recorded));
  death.first_time = dying.now;
  death.original_expiration = std::exchange(properties.expiration, std::nullopt);
  dead.deaths.Add(std::move(death));
  WriteDeaths(dead.deaths, &headers);

  dead.routing_key = std::string(dying.new_routing_key.value_or(dying.routing_key));
  dead.keys.push_back(dead.routing_key);
  if (dying.new_routing_key) {
    headers.Erase(kCopies);
  } else {
    dead.keys.insert(dead.keys.end(), copies.begin(), copies.end());
    dead.keys.insert(dead.keys.end(), dying.blind_keys.begin(), dying.blind_keys.end());
    dead.blind_keys = dying.blind_keys;
  }
  dead.properties = std::move(properties);
  return dead;
}

}  // namespace warren::broker
