// The routes that tell where messages have gone.
#include "management/routes/balance.h"

#include <boost/json/array.hpp>
#include <utility>

#include "management/http/reply.h"
#include "operations/statistics/balance.h"

namespace warren::management {
namespace {

json::object EntriesToJson(const google::protobuf::RepeatedPtrField<api::BalanceEntry>& entries) {
  json::object object;
  for (const api::BalanceEntry& entry : entries) object[entry.name()] = entry.messages();
  return object;
}

json::object BalanceToJson(const api::QueueBalance& queue) {
  json::object row{{"name", Text(queue.name())}, {"state", Text(queue.state())}};
  if (!queue.has_in()) return row;
  if (queue.has_since_ms()) row["since"] = queue.since_ms();
  row["in"] = queue.in();
  row["out"] = queue.out();
  row["present"] = queue.present();
  row["discarded"] = queue.discarded();
  row["arrivals"] = EntriesToJson(queue.arrivals());
  row["departures"] = EntriesToJson(queue.departures());
  row["states"] = EntriesToJson(queue.states());
  row["fates"] = EntriesToJson(queue.fates());
  if (queue.has_missed_by_consumers()) row["missed_by_consumers"] = queue.missed_by_consumers();
  return row;
}

net::HttpResponse AnswerBalance(const Context& context, const Request& request,
                                const api::GetBalanceRequest& asked) {
  const absl::StatusOr<api::Balance> balance =
      operations::GetBalance(context, asked, LossFilter(&context, &request, asked.vhost()));
  if (!balance.ok()) return Refused(balance.status());
  json::object answer;
  if (asked.has_queue()) {
    answer = BalanceToJson(balance->queues(0));
  } else {
    json::array queues;
    for (const api::QueueBalance& each : balance->queues()) queues.push_back(BalanceToJson(each));
    answer["queues"] = std::move(queues);
    answer["totals"] = EntriesToJson(balance->totals());
    answer["lacks_former_nodes"] = balance->lacks_former_nodes();
  }
  answer["vhost"] = Text(balance->vhost());
  answer["lost"] = LossesToJson(request, balance->lost());
  answer["recent"] = LossesToJson(request, balance->recent());
  answer["recent_since"] = balance->recent_since_ms();
  answer["is_sample"] = balance->is_sample();
  json::array missing;
  for (const std::string& node : balance->missing_nodes()) missing.push_back(Text(node));
  answer["missing_nodes"] = std::move(missing);
  return Json(200, json::value(std::move(answer)));
}

net::HttpResponse GetVhostBalance(const Context& context, const Request& request) {
  api::GetBalanceRequest asked;
  asked.set_vhost(request.Argument("vhost"));
  return AnswerBalance(context, request, asked);
}

net::HttpResponse GetQueueBalance(const Context& context, const Request& request) {
  api::GetBalanceRequest asked;
  asked.set_vhost(request.Argument("vhost"));
  asked.set_queue(request.Argument("name"));
  return AnswerBalance(context, request, asked);
}

}  // namespace

bool LossFilter::operator()(const api::Loss& loss) const {
  using Kind = broker::AccessRequest::Kind;
  const std::string name = loss.has_queue()          ? loss.queue()
                           : loss.exchange().empty() ? "amq.default"
                                                     : loss.exchange();
  const auto may = [&](Kind kind, std::string_view key = {}) {
    const broker::AccessRequest access{.kind = kind, .vhost = vhost_, .name = name, .key = key};
    const auto [known, is_new] = answers_.try_emplace({kind, name, std::string(key)});
    if (is_new) known->second = IsAllowed(context_, request_, access);
    return known->second;
  };
  if (!may_enter_) may_enter_ = IsAllowed(context_, request_, {.vhost = vhost_});
  if (!*may_enter_) return false;
  if (loss.has_queue()) return may(Kind::kQueue);
  return may(Kind::kExchange) && (may(Kind::kEveryKey) || may(Kind::kKey, loss.routing_key()));
}

json::array LossesToJson(const Request& request,
                         const google::protobuf::RepeatedPtrField<api::Loss>& losses) {
  json::array rows;
  for (const api::Loss& loss : losses) {
    json::object row{{"time", loss.time_ms()}, {"reason", Text(loss.reason())}};
    row["messages"] = loss.has_messages() ? json::value(loss.messages()) : json::value("unknown");
    if (loss.has_queue()) row["queue"] = Text(loss.queue());
    if (loss.has_exchange()) row["exchange"] = Text(loss.exchange());
    if (loss.has_routing_key()) row["routing_key"] = Text(loss.routing_key());
    if (loss.has_message_id()) row["message_id"] = Text(loss.message_id());
    const bool may_see_client = request.MayMonitor();
    if (may_see_client && !loss.user().empty()) row["user"] = Text(loss.user());
    if (may_see_client && !loss.client().empty()) row["client"] = Text(loss.client());
    // The text of a refusal may name the user.
    if (!loss.detail().empty() && (may_see_client || loss.reason() != "refused"))
      row["detail"] = Text(loss.detail());
    rows.push_back(std::move(row));
  }
  return rows;
}

void AddBalanceRoutes(Routes* routes) {
  routes->push_back({"GET", "/api/balance/{vhost}", Access::kVhostVisible, GetVhostBalance,
                     "How messages have entered and left each queue, what no queue can count, and "
                     "the latest losses. Not in RabbitMQ"});
  routes->push_back({"GET", "/api/balance/{vhost}/{name}", Access::kVhostVisible, GetQueueBalance,
                     "The balance of one queue, and its latest losses. Not in RabbitMQ"});
}

}  // namespace warren::management
