#include "operations/queues/message_search.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <string>
#include <tuple>
#include <vector>

#include "base/status_macros.h"
#include "cluster/definitions/table_json.h"
#include "operations/messages/message_scan.h"
#include "operations/queues/queues.h"

namespace warren::operations {
namespace {

constexpr int kMatchesMax = 100;
constexpr size_t kSectionBytesMax = size_t{1} << 20;
constexpr int kUnsearchedMax = 1000;

struct QueueToSearch {
  broker::QueuePointer queue;
  bool is_available = false;
  uint64_t messages = 0;
};

// Leaves out queues that are known to be empty.
std::vector<QueueToSearch> QueuesToSearch(const Context& context, const std::string& vhost) {
  std::vector<QueueToSearch> queues;
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const view = topology->FindVhost(vhost);
  if (view == nullptr) return queues;
  Question question;
  question.set_vhost(vhost);
  const QueueFigures figures(context, question);
  view->ForEachQueue([&](const broker::QueuePointer& queue) {
    const reports::QueueState* const state = figures.StateOf(*queue);
    const uint64_t messages = state == nullptr ? 0 : state->messages() + state->delayed();
    if (state != nullptr && messages == 0 && !queue->traits().keeps_delivered) return;
    queues.push_back({.queue = queue, .is_available = state != nullptr, .messages = messages});
  });
  std::ranges::sort(queues, {}, [](const QueueToSearch& each) {
    return std::tuple<bool, uint64_t, std::string_view>(each.queue->traits().keeps_delivered,
                                                        each.messages, each.queue->name);
  });
  return queues;
}

bool IsWanted(const api::FindMessageRequest& request, const amqp::PropertiesView& properties) {
  if (request.has_id()) return properties.message_id() == std::string_view(request.id());
  const std::optional<amqp::TableView> headers = properties.headers();
  const std::optional<amqp::Value> value = headers ? headers->Find(request.header()) : std::nullopt;
  if (!value) return false;
  if (const std::string* const text = value->AsString()) return *text == request.value();
  if (const auto* const array = std::get_if<amqp::ByteArray>(&value->data)) {
    return array->bytes == request.value();
  }
  return value->ToText() == request.value();
}

void AddMatch(const cluster::Queue& queue, const ScannedMessage& message,
              api::FoundMessages* found) {
  api::FoundMessage& match = *found->add_matches();
  match.set_queue(queue.name);
  if (message.position) match.set_position(*message.position);
  match.set_state(std::string(message.state));
  if (const auto id = message.properties.message_id()) match.set_message_id(std::string(*id));
  match.set_routing_key(std::string(message.routing_key));
  if (found->ByteSizeLong() > kSectionBytesMax) return;
  if (const auto shown = message.stored.ShowSections()) {
    const auto text = boost::json::serialize(cluster::TableToJson(shown->sections));
    if (text.size() <= kSectionBytesMax) match.set_sections(text.data(), text.size());
  }
}

}  // namespace

absl::StatusOr<api::FoundMessages> FindMessage(
    const Context& context, const api::FindMessageRequest& request,
    absl::FunctionRef<bool(const cluster::Queue&)> may_read, MayShowLoss may_show) {
  if (request.has_id() == request.has_header() || request.has_header() != request.has_value()) {
    return absl::InvalidArgumentError("give either an id, or a header and its value");
  }
  WARREN_RETURN_IF_ERROR(context.FindVhost(request.vhost()));
  const std::vector<QueueToSearch> queues = QueuesToSearch(context, request.vhost());
  api::FoundMessages found;
  MessageScan scan(context);
  for (const QueueToSearch& each : queues) {
    const auto visit = [&](const ScannedMessage& message) {
      if (IsWanted(request, message.properties)) AddMatch(*each.queue, message, &found);
      return found.matches_size() < kMatchesMax;
    };
    const bool is_searched = found.matches_size() < kMatchesMax && !scan.IsOver() &&
                             each.is_available && !each.queue->owner && may_read(*each.queue) &&
                             scan.Visit(each.queue, visit).value_or(false);
    if (!is_searched && found.unsearched_size() < kUnsearchedMax) {
      found.add_unsearched(each.queue->name);
    }
  }
  std::sort(found.mutable_matches()->begin(), found.mutable_matches()->end(),
            [](const api::FoundMessage& a, const api::FoundMessage& b) {
              return a.queue() != b.queue() ? a.queue() < b.queue() : a.position() < b.position();
            });
  // Last, because a message may be discarded during the search.
  if (request.has_id()) FindLosses(context, request.vhost(), request.id(), may_show, &found);
  found.set_scanned(scan.scanned());
  found.set_is_complete(found.unsearched().empty());
  return found;
}

}  // namespace warren::operations
