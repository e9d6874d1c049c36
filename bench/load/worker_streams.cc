// Opens the connections, producers and consumers of a worker in the stream protocol.
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "amqp/client/co.h"
#include "bench/load/clock.h"
#include "bench/load/stream_clients.h"
#include "bench/load/worker.h"

namespace warren::load {

namespace asio = boost::asio;

asio::awaitable<absl::StatusOr<StreamConnection::Ptr>> Worker::ConnectStream(uint32_t number,
                                                                             std::string role) {
  const amqp::client::ConnectionOptions server = ServerOf(number, role);
  absl::StatusOr<StreamConnection::Ptr> connection =
      co_await StreamConnection::Open(&context_, server);
  if (!connection.ok()) {
    co_return absl::Status(connection.status().code(), absl::StrCat(server.connection_name, ": ",
                                                                    connection.status().message()));
  }
  Watch(*connection, server.connection_name);
  co_return connection;
}

// The id of a subscription is its index in the group.
asio::awaitable<absl::Status> Worker::OpenStreamConsumers(Group group) {
  WARREN_CO_ASSIGN_OR_RETURN(
      const StreamConnection::Ptr connection,
      co_await ConnectStream(plan_->consumers[group.front()].connection, "consumer"));
  std::vector<StreamConsumer*> by_id;
  for (const size_t planned : group) {
    const auto id = static_cast<stream_protocol::SubscriptionId>(by_id.size());
    auto consumer =
        std::make_unique<StreamConsumer>(options_, ConsumerPlace(planned), connection, id, &stats_);
    by_id.push_back(consumer.get());
    consumers_.push_back(std::move(consumer));
  }
  connection->callbacks()->deliver = [by_id](const stream_protocol::Deliver& deliver) {
    const auto id = static_cast<size_t>(deliver.subscription_id);
    if (id < by_id.size()) by_id[id]->OnChunk(deliver.chunk);
  };
  if (stats_.consuming_nanos == 0) stats_.consuming_nanos = NowNanos();
  for (size_t id = 0; id < group.size(); ++id) {
    const std::string& name = plan_->queues[plan_->consumers[group[id]].queue];
    connection->Send(stream_protocol::Subscribe{
        .subscription_id = static_cast<stream_protocol::SubscriptionId>(id),
        .stream = name,
        .start = options_->stream_offset.value_or(stream::NamedOffset::kNext),
        .credit = options_->initial_credits});
    WARREN_CO_RETURN_IF_ERROR(
        co_await connection->Answer(absl::StrCat("subscribe to '", name, "'")));
  }
  co_return absl::OkStatus();
}

// The id of a publisher is its index in the group.
asio::awaitable<absl::Status> Worker::OpenStreamProducers(Group group) {
  WARREN_CO_ASSIGN_OR_RETURN(
      const StreamConnection::Ptr connection,
      co_await ConnectStream(plan_->producers[group.front()].connection, "producer"));
  std::vector<StreamProducer*> by_id;
  for (const size_t planned : group) {
    const auto id = static_cast<stream_protocol::PublisherId>(by_id.size());
    const Producer::Place place = ProducerPlace(planned);
    connection->Send(stream_protocol::DeclarePublisher{.publisher_id = id, .stream = place.queue});
    WARREN_CO_RETURN_IF_ERROR(
        co_await connection->Answer(absl::StrCat("publish to '", place.queue, "'")));
    auto producer = std::make_unique<StreamProducer>(options_, place, connection, id, &stats_);
    by_id.push_back(producer.get());
    producers_.push_back(std::move(producer));
  }
  const auto pass_on = [by_id](const auto& answer) {
    const auto id = static_cast<size_t>(answer.publisher_id);
    if (id < by_id.size()) by_id[id]->OnAnswer(answer);
  };
  connection->callbacks()->confirm = pass_on;
  connection->callbacks()->error = pass_on;
  connection->WhenWritten([by_id] {
    for (StreamProducer* producer : by_id) producer->Pump();
  });
  co_return absl::OkStatus();
}

}  // namespace warren::load
