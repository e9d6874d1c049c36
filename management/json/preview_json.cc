#include "management/json/preview_json.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <utility>

#include "management/http/reply.h"

namespace warren::management {
namespace {

template <typename Message>
void PutMessagesLost(const Message& from, json::object* to) {
  if (from.has_messages_lost()) (*to)["messages_lost"] = from.messages_lost();
  if (from.has_messages_lost_at_least())
    (*to)["messages_lost_at_least"] = from.messages_lost_at_least();
}

}  // namespace

net::HttpResponse AnswerPreview(const admin::v1::Preview& preview) {
  json::array changes;
  for (const admin::v1::PreviewedChange& each : preview.changes()) {
    json::object row{{"action", Text(each.action())},
                     {"kind", Text(each.kind())},
                     {"vhost", Text(each.vhost())},
                     {"name", Text(each.name())},
                     {"detail", Text(each.detail())}};
    PutMessagesLost(each, &row);
    changes.push_back(std::move(row));
  }
  json::object answer;
  answer["changes"] = std::move(changes);
  if (preview.changes_omitted() > 0) answer["changes_omitted"] = preview.changes_omitted();
  PutMessagesLost(preview, &answer);
  json::array skipped;
  for (const admin::v1::Preview::Skipped& each : preview.skipped()) {
    skipped.push_back(
        json::object{{"object", Text(each.object())}, {"reason", Text(each.reason())}});
  }
  if (!skipped.empty()) answer["skipped"] = std::move(skipped);
  return Json(200, json::value(std::move(answer)));
}

}  // namespace warren::management
