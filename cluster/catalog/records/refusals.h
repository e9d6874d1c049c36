// Errors with RabbitMQ's texts.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "amqp/reply.h"
#include "amqp/table.h"
#include "cluster/catalog/records/records.h"
#include "cluster/catalog/records/site.h"

namespace warren::cluster {

using Refusal = std::optional<amqp::ReplyError>;  // nullopt if there is no error.

// The object that an error text refers to.
struct Subject {
  std::string_view kind;  // "queue", "exchange".
  std::string_view name;
  std::string_view vhost;
};
std::string ToText(const Subject& subject);  // Returns, for example, "queue 'q' in vhost '/'".

// Return the type of a value, or the value, in the notation of RabbitMQ's texts: signedint,
// <<"text">>.
std::string_view TypeText(const amqp::Value& value);
std::string ValueText(const amqp::Value& value);

amqp::ReplyError PreconditionFailed(std::string_view text);
amqp::ReplyError NotFound(const Subject& subject);  // For example "no queue 'q' in vhost '/'".
amqp::ReplyError NoSuchVhost(std::string_view name);
amqp::ReplyError NoSuchUser(std::string_view name);
amqp::ReplyError DefaultExchangeRefused();
// 406 for a value that the nodes of an earlier version would refuse.
amqp::ReplyError NeedsUpgrade(std::string_view what);

// The object is not in the state that the command expects.
amqp::ReplyError ChangedConcurrently(const Subject& subject);
amqp::ReplyError NotTheActiveSite(const Site& site);
amqp::ReplyError IsOnlyACopy(const Queue& queue);  // Requires: Queue::copy_of.

// JSON can contain only UTF-8, so other texts could not be exported.
Refusal CheckUtf8(std::string_view what, std::string_view text);
// Checks that a name has 1 to 255 bytes of UTF-8.
Refusal CheckName(std::string_view kind, std::string_view name);
// Checks a value that names an exchange or a routing key. Returns the error, or nullopt if the
// value is valid.
std::optional<std::string> NameFault(const amqp::Value& value);
// Checks that a table can be encoded and does not exceed the size limit.
Refusal CheckTable(std::string_view what, const amqp::Table& table);

// ---- Comparison of an existing object with a new declaration

Refusal CompareField(const Subject& subject, std::string_view field, std::string_view received,
                     std::string_view current);
Refusal CompareFlag(const Subject& subject, std::string_view field, bool received, bool current);
// The argument may be missing in either table.
Refusal CompareArgument(const Subject& subject, std::string_view name, const amqp::Table& received,
                        const amqp::Table& current);

}  // namespace warren::cluster
