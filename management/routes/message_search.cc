// A route that finds messages in all queues of a virtual host.
#include "operations/queues/message_search.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <utility>

#include "cluster/parameters/json_text.h"
#include "management/http/reply.h"
#include "management/route.h"
#include "management/routes/balance.h"

namespace warren::management {
namespace {

net::HttpResponse GetFoundMessages(const Context& context, const Request& request) {
  api::FindMessageRequest asked;
  asked.set_vhost(request.Argument("vhost"));
  if (const std::string* const id = request.query.Find("id")) asked.set_id(*id);
  if (const std::string* const header = request.query.Find("header")) asked.set_header(*header);
  if (const std::string* const value = request.query.Find("value")) asked.set_value(*value);
  const absl::StatusOr<api::FoundMessages> found = operations::FindMessage(
      context, asked, [&](const cluster::Queue& queue) { return MayRead(context, request, queue); },
      LossFilter(&context, &request, asked.vhost()));
  if (!found.ok()) return Refused(found.status());
  json::array matches;
  for (const api::FoundMessage& match : found->matches()) {
    json::object row{{"queue", Text(match.queue())},
                     {"state", Text(match.state())},
                     {"routing_key", Text(match.routing_key())}};
    if (match.has_position()) row["position"] = match.position();
    if (match.has_message_id()) row["message_id"] = Text(match.message_id());
    if (match.has_sections()) row["sections"] = cluster::ParseStoredJson(match.sections());
    matches.push_back(std::move(row));
  }
  json::array unsearched;
  for (const std::string& name : found->unsearched()) unsearched.push_back(Text(name));
  return Json(200, json::value(json::object{{"matches", std::move(matches)},
                                            {"losses", LossesToJson(request, found->losses())},
                                            {"are_losses_a_sample", found->are_losses_a_sample()},
                                            {"scanned", found->scanned()},
                                            {"is_complete", found->is_complete()},
                                            {"unsearched", std::move(unsearched)}}));
}

}  // namespace

void AddSearchRoutes(Routes* routes) {
  routes->push_back({"GET", "/api/vhosts/{vhost}/find-message", Access::kVhost, GetFoundMessages,
                     "Finds messages in the queues that the user may read, and an id also among "
                     "the latest losses. Parameters: id, or "
                     "header and value. Not in RabbitMQ"});
}

}  // namespace warren::management
