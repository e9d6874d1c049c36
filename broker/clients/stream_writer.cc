#include "broker/clients/stream_writer.h"

#include <utility>

namespace warren::broker {

StreamWriter::StreamWriter(ClientContext* client, Options options)
    : client_(*client),
      reference_(std::exchange(options.reference, {})),
      options_(std::move(options)),
      stream_(*options_.handle->AsStream()) {
  ++client_.counters()->publishers_begun;
}

StreamWriter::~StreamWriter() {
  options_.handle->Forget(this);
  ++client_.counters()->publishers_ended;
}

bool StreamWriter::HasRoom() {
  const bool is_held_back =
      ExceedsStandbyLag(client_.platform(), stream()) && client_.IsHeldBack(stream());
  if (!is_held_back) return stream_.HasRoomFor(this);
  if (!std::exchange(awaits_standby_, true)) {
    client_.AwaitStandby({handle()->queue()},
                         [ended = lifetime_.Guard([this] { awaits_standby_ = false; }),
                          wake = options_.wake]() mutable {
                           ended();
                           wake();
                         });
  }
  return false;
}

StreamWriter::Admission StreamWriter::Admit(uint64_t messages, uint64_t bytes) {
  VhostQuota& quota = *client_.quota();
  QuotaCharge reserved;
  QuotaWait wait = quota.Await(MessageDemand(messages, bytes), &turn_);
  if (!wait && published_ == 0 && !reference_.empty()) {
    QuotaCharge name;  // The stream's memory is measured soon.
    wait =
        quota.Reserve({.in_memory = QueueAccess::kStreamWriterBytes}, Overdraft::kConsumer, &name);
  }
  if (!wait) wait = quota.Reserve({.bytes = bytes}, Overdraft::kNone, &reserved);
  if (!wait) {
    run_.reserved = std::move(reserved);
    return Admission::kAdmitted;
  }
  if (wait.is_endless() && client_.Consumes()) {
    client_.NoteAtQuota(wait);
    turn_ = {};
    return Admission::kRefused;
  }
  if (!std::exchange(awaits_quota_, true)) {
    client_.AwaitQuota(wait, lifetime_.Guard([this] {
      awaits_quota_ = false;
      options_.wake();
    }));
  }
  return Admission::kMustWait;
}

uint64_t StreamWriter::EndRun(uint64_t refused) {
  Run run = std::exchange(run_, {});
  turn_ = {};
  published_ += run.entries + refused;
  Counters& counters = *client_.counters();
  counters.published += run.entries;
  counters.published_confirm += run.entries;
  counters.routed += run.entries;
  counters.published_bytes += run.bytes;
  if (run.reserved)
    client_.platform().keep_until_measured(stream().group, *std::move(run.reserved));
  return run.entries + refused;
}

void StreamWriter::CountOutcomes(uint64_t entries, bool is_confirmed) {
  (is_confirmed ? confirmed_ : errored_) += entries;
  (is_confirmed ? client_.counters()->confirmed : client_.counters()->refused) += entries;
}

}  // namespace warren::broker
