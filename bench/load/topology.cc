#include "bench/load/topology.h"

#include <utility>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "amqp/client/co.h"
#include "fmt/format.h"

namespace warren::load {
namespace {

namespace asio = boost::asio;
namespace co = amqp::client::co;
using amqp::client::BindingSpec;
using amqp::client::ExchangeSpec;
using amqp::client::QueueSpec;

// Uses a separate channel, because the server closes it if the exchange does not exist.
asio::awaitable<absl::StatusOr<bool>> ExchangeExists(co::ConnectionPtr connection,
                                                     std::string name) {
  WARREN_CO_ASSIGN_OR_RETURN(const co::ChannelPtr channel, co_await co::OpenChannel(connection));
  ExchangeSpec spec;
  spec.name = std::move(name);
  spec.passive = true;
  const absl::Status found = (co_await co::DeclareExchange(channel, std::move(spec))).status();
  if (found.ok()) (co_await co::Close(channel)).IgnoreError();
  if (!found.ok() && !absl::IsNotFound(found)) co_return found;
  co_return found.ok();
}

asio::awaitable<absl::Status> DeclareTheExchange(co::ConnectionPtr connection,
                                                 const Options* options) {
  if (options->exchange.empty() || absl::StartsWith(options->exchange, "amq.")) {
    co_return absl::OkStatus();
  }
  WARREN_CO_ASSIGN_OR_RETURN(const bool exists,
                             co_await ExchangeExists(connection, options->exchange));
  if (exists) co_return absl::OkStatus();
  WARREN_CO_ASSIGN_OR_RETURN(const co::ChannelPtr channel, co_await co::OpenChannel(connection));
  ExchangeSpec spec;
  spec.name = options->exchange;
  spec.type = options->exchange_type;
  spec.durable = options->IsDurable();
  spec.auto_delete = options->auto_delete;
  WARREN_CO_RETURN_IF_ERROR((co_await co::DeclareExchange(channel, std::move(spec))).status());
  co_return (co_await co::Close(channel)).status();
}

amqp::Table TableOf(const Arguments& arguments) {
  amqp::Table table;
  for (const auto& [name, value] : arguments) {
    std::visit([&table, &key = name](const auto& typed) { table.Set(key, typed); }, value);
  }
  return table;
}

// The stream protocol has names without "x-", and only texts as values.
void SendCreate(StreamConnection* connection, const std::string& name, const Arguments& arguments) {
  std::vector<std::string> values;
  values.reserve(arguments.size());  // The command refers to them.
  stream_protocol::Create create{.stream = name};
  for (const auto& [key, value] : arguments) {
    values.push_back(std::visit([](const auto& typed) { return fmt::to_string(typed); }, value));
    create.arguments.emplace_back(std::string_view(key).substr(key.starts_with("x-") ? 2 : 0),
                                  values.back());
  }
  connection->Send(create);
}

}  // namespace

amqp::Table ConsumerArgumentsOf(const Options& options) {
  constexpr std::string_view kOffset = "x-stream-offset";
  amqp::Table table = TableOf(options.consumer_arguments);
  if (!options.stream_offset.has_value()) return table;
  const stream::OffsetSpec& start = *options.stream_offset;
  if (const auto* offset = std::get_if<stream::Offset>(&start)) {
    table.Set(kOffset, static_cast<int64_t>(offset->value()));
  } else if (const auto* time = std::get_if<stream::Timestamp>(&start)) {
    table.Set(kOffset, amqp::Timestamp{static_cast<uint64_t>(time->ms / 1000)});
  } else if (start != stream::OffsetSpec(stream::NamedOffset::kNext)) {
    table.Set(
        kOffset,
        std::string(start == stream::OffsetSpec(stream::NamedOffset::kFirst) ? "first" : "last"));
  }
  return table;
}

asio::awaitable<absl::Status> CreateStreams(StreamConnection::Ptr connection,
                                            const Options* options, const Plan* plan,
                                            std::vector<std::string>* declared) {
  for (const std::string& name : plan->queues) {
    SendCreate(connection.get(), name, options->queue_arguments);
    const absl::Status created =
        co_await connection->Answer(absl::StrCat("create stream '", name, "'"));
    if (!created.ok() && !absl::IsAlreadyExists(created)) co_return created;
    declared->push_back(name);
  }
  co_return absl::OkStatus();
}

asio::awaitable<void> DeleteStreams(StreamConnection::Ptr connection,
                                    std::vector<std::string> streams) {
  for (const std::string& name : streams) {
    connection->Send(stream_protocol::Delete{.stream = name});
    (co_await connection->Answer("delete")).IgnoreError();  // The stream may be deleted already.
  }
}

asio::awaitable<absl::Status> DeclareTopology(co::ConnectionPtr connection, const Options* options,
                                              const Plan* plan,
                                              std::vector<std::string>* declared) {
  WARREN_CO_RETURN_IF_ERROR(co_await DeclareTheExchange(connection, options));
  WARREN_CO_ASSIGN_OR_RETURN(const co::ChannelPtr channel, co_await co::OpenChannel(connection));
  for (const std::string& queue : plan->queues) {
    QueueSpec spec;
    spec.name = queue;
    spec.durable = options->IsDurable();
    spec.auto_delete = options->auto_delete && !options->stream_queue;
    spec.arguments = TableOf(options->queue_arguments);
    const absl::Status status = (co_await co::DeclareQueue(channel, std::move(spec))).status();
    if (!status.ok()) {
      co_return absl::Status(status.code(),
                             absl::StrCat("declare queue '", queue, "': ", status.message()));
    }
    declared->push_back(queue);
    if (options->exchange.empty()) continue;
    BindingSpec binding;
    binding.source = options->exchange;
    binding.destination = queue;
    binding.routing_key = options->RoutingKeyOf(queue);
    WARREN_CO_RETURN_IF_ERROR((co_await co::Bind(channel, std::move(binding))).status());
  }
  co_return (co_await co::Close(channel)).status();
}

asio::awaitable<void> DeleteQueues(co::ConnectionPtr connection, std::vector<std::string> queues) {
  if (!connection->is_open()) co_return;
  const absl::StatusOr<co::ChannelPtr> channel = co_await co::OpenChannel(connection);
  if (!channel.ok()) co_return;
  for (const std::string& queue : queues) {
    (co_await co::DeleteQueue(*channel, queue)).IgnoreError();  // The queue may be deleted already.
  }
}

asio::awaitable<absl::StatusOr<uint64_t>> CountReady(co::ConnectionPtr connection,
                                                     const Plan* plan) {
  WARREN_CO_ASSIGN_OR_RETURN(const co::ChannelPtr channel, co_await co::OpenChannel(connection));
  uint64_t ready = 0;
  for (const std::string& queue : plan->queues) {
    QueueSpec spec;
    spec.name = queue;
    spec.passive = true;
    WARREN_CO_ASSIGN_OR_RETURN(const amqp::client::Reply reply,
                               co_await co::DeclareQueue(channel, std::move(spec)));
    ready += reply.messages;
  }
  (co_await co::Close(channel)).IgnoreError();
  co_return ready;
}

}  // namespace warren::load
