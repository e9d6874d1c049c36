// Messages are published to an exchange, but match no binding.
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindUnroutableMessages(const Observation& seen, Findings* found) {
  struct Counts {
    reports::Increase dropped;
    reports::Increase returned;
  };
  std::map<std::pair<std::string, std::string>, Counts> exchanges;
  for (const reports::Recent* const node : seen.Reports()) {
    for (const reports::Recent::Exchange& exchange : node->exchanges()) {
      Counts& sum = exchanges[{exchange.vhost(), exchange.name()}];
      AddTo(exchange.dropped(), &sum.dropped);
      AddTo(exchange.returned(), &sum.returned);
    }
  }
  for (const auto& [exchange, counts] : exchanges) {
    const bool drops = IsSteady(counts.dropped);
    if (!drops && !IsSteady(counts.returned)) continue;
    const uint64_t messages = Total(drops ? counts.dropped : counts.returned);
    const bool is_default = exchange.second.empty();
    const std::string_view kind =
        NameOf(drops ? broker::LossReason::kUnroutable : broker::LossReason::kReturned);
    std::string example;
    for (const Recurrence& each : seen.recurrences) {
      if (each.topic.kind == kind && each.topic.subject == exchange.second &&
          each.topic.vhost == exchange.first && !each.example.empty())
        example = " The latest: " + each.example + ".";
    }
    found->push_back(
        {.severity = drops ? Severity::kWarning : Severity::kInfo,
         .object = {.type = "exchange",
                    .vhost = exchange.first,
                    .name = is_default ? "amq.default" : exchange.second},
         .summary = drops ? "An exchange drops messages that match no queue"
                          : "An exchange returns messages that match no queue",
         .evidence = absl::StrCat(
             "It has recently ", drops ? "dropped " : "returned ", CountText(messages, "message"),
             drops ? ". Their publishers are not told." : " to their publishers."),
         .next_step =
             is_default
                 ? "A publisher names a queue that does not exist. The routing key is its name."
                 : "Compare its bindings with the publishers' routing keys. An alternate exchange "
                   "keeps such messages.",
         .weight = static_cast<double>(messages),
         .for_administrators = example});
  }
}

}  // namespace warren::operations
