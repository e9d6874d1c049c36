#include "server/monitoring/stream_metrics.h"

namespace warren::server {

void AddStreamSums(const NodeSnapshot& node, MetricsText* page) {
  const broker::QueueSums& sums = node.totals.of_queues;
  page->Counter("stream_segments", "Segments of all streams.", sums.stream_segments);
  page->Gauge("warren_stream_messages",
              "The part of queue_messages_ready that is in streams, and so is no backlog.",
              sums.stream_messages);
  page->Gauge("warren_stream_lost_messages",
              "Messages of streams that were damaged on all replicas.", sums.stream_lost_messages);
  page->Gauge("warren_stream_forgotten_offsets",
              "Stored offsets that streams have forgotten because they had too many.",
              sums.stream_forgotten_offsets);
  page->Gauge("warren_stream_forgotten_publishers",
              "Named publishers that streams have forgotten because they had too many.",
              sums.stream_forgotten_publishers);
  page->Family("stream_consumer_max_offset_lag", MetricsText::Type::kGauge,
               "Most messages that a consumer of a stream has not received yet.");
  if (node.max_offset_lag) page->Value(*node.max_offset_lag);
}

// The broker never sends the last two codes, but RabbitMQ's dashboard asks for them.
void AddStreamErrors(const NodeSnapshot& node, MetricsText* page) {
  const broker::Counters& c = node.totals.counters;
  const auto add = [page](std::string_view name, uint64_t value) {
    page->Counter(name, "Responses of the stream protocol with this error code.", value,
                  {{"protocol", "stream"}});
  };
  add("global_stream_error_stream_does_not_exist_total", c.error_stream_does_not_exist);
  add("global_stream_error_subscription_id_already_exists_total",
      c.error_subscription_id_already_exists);
  add("global_stream_error_subscription_id_does_not_exist_total",
      c.error_subscription_id_does_not_exist);
  add("global_stream_error_stream_already_exists_total", c.error_stream_already_exists);
  add("global_stream_error_stream_not_available_total", c.error_stream_not_available);
  add("global_stream_error_sasl_mechanism_not_supported_total",
      c.error_sasl_mechanism_not_supported);
  add("global_stream_error_authentication_failure_total", c.error_authentication_failure);
  add("global_stream_error_sasl_error_total", c.error_sasl_error);
  add("global_stream_error_vhost_access_failure_total", c.error_vhost_access_failure);
  add("global_stream_error_unknown_frame_total", c.error_unknown_frame);
  add("global_stream_error_frame_too_large_total", c.error_frame_too_large);
  add("global_stream_error_internal_error_total", c.error_internal_error);
  add("global_stream_error_access_refused_total", c.error_access_refused);
  add("global_stream_error_precondition_failed_total", c.error_precondition_failed);
  add("global_stream_error_publisher_does_not_exist_total", c.error_publisher_does_not_exist);
  add("global_stream_error_sasl_challenge_total", 0);
  add("global_stream_error_sasl_authentication_failure_loopback_total", 0);
}

}  // namespace warren::server
