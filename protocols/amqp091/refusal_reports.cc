#include "protocols/amqp091/refusal_reports.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "broker/ports/link_extensions.h"

namespace warren::broker::amqp091 {
namespace {

const char* Explain(queue::Refusal reason) {
  switch (reason) {
    case queue::Refusal::kLength:
      return "is full";
    case queue::Refusal::kSequenceTooOld:
    case queue::Refusal::kProducerFenced:
    case queue::Refusal::kProducerExpired:
      return "cannot tell whether it has stored the message: its position is too old";
    case queue::Refusal::kTooManyProducers:
      return "has too many producers";
    case queue::Refusal::kNone:
    case queue::Refusal::kRemoved:
      break;
  }
  return "is unavailable";
}

bool IsAboutPosition(queue::Refusal reason) {
  using queue::Refusal;
  return reason == Refusal::kSequenceTooOld || reason == Refusal::kProducerFenced ||
         reason == Refusal::kProducerExpired || reason == Refusal::kTooManyProducers;
}

}  // namespace

void RefusalReports::Add(uint64_t number, const QueuePointer& queue, queue::Refusal reason) {
  Refused& refused = messages_[number];
  if (!IsAboutPosition(reason)) refused.is_uncheckable = false;
  if (queue == nullptr) return;
  if (refused.queues.empty()) {
    refused.reason = reason;
  } else if (queues_ >= kQueuesMax) {
    refused.is_complete = false;
    return;
  }
  refused.queues.push_back(queue);
  ++queues_;
}

void RefusalReports::Take(uint64_t first, uint64_t last, size_t properties_bytes_max,
                          absl::FunctionRef<void(const Report&)> send) {
  auto at = messages_.lower_bound(first);
  for (; at != messages_.end() && at->first <= last; at = messages_.erase(at)) {
    const auto& [number, refused] = *at;
    queues_ -= refused.queues.size();
    amqp::Array names;
    for (const QueuePointer& queue : refused.queues) names.emplace_back(queue->name);
    amqp::Properties properties;
    properties.headers.emplace().Set(kPublishNumberHeader, static_cast<int64_t>(number));
    properties.headers->Set(kRefusedByHeader, std::move(names));
    if (refused.is_uncheckable) properties.headers->Set(kUncheckableHeader, true);
    // The encoder omits values beyond kTableFieldsMax.
    const bool fits = refused.queues.size() < amqp::kTableFieldsMax / 2 &&
                      properties.Encode().size() <= properties_bytes_max;
    if (!refused.is_complete || !fits || refused.queues.empty())
      properties.headers->Erase(kRefusedByHeader);
    send({.number = number,
          .text = refused.queues.empty() ? "its queues are being restored"
                                         : absl::StrCat("queue '", refused.queues[0]->name, "' ",
                                                        Explain(refused.reason)),
          .properties = properties.Encode()});
  }
}

}  // namespace warren::broker::amqp091
