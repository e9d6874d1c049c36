// StreamReader: a client's consumer that reads whole chunks of one stream.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "broker/clients/client_context.h"
#include "broker/ports/stream_handle.h"

namespace warren::broker {

// Keeps the charge of the consumer, and counts it and its messages.
//
// Thread safety: its shard only.
class StreamReader {
 public:
  // `handle` and `memory` come from QueueAccess. `client` and `listener` must outlive the reader.
  StreamReader(ClientContext* client, std::shared_ptr<QueueHandle> handle, QuotaCharge memory,
               StreamSubscription::Listener* listener, std::optional<ConsumerGroupName> group)
      : counters_(*client->counters()),
        handle_(std::move(handle)),
        memory_(std::move(memory)),
        subscription_(handle_->AsStream()->Subscribe(listener, std::move(group))) {
    ++counters_.consumers_begun;
  }
  ~StreamReader() { ++counters_.consumers_ended; }
  StreamReader(const StreamReader&) = delete;
  StreamReader& operator=(const StreamReader&) = delete;

  const cluster::Queue& stream() const { return *handle_->queue(); }
  uint64_t consumed() const { return consumed_; }

  // See StreamSubscription.
  void Start(const StreamSelection& selection) { subscription_->Start(selection); }
  void Stop() { subscription_->Stop(); }
  stream::Offset last_chunk() const { return subscription_->last_chunk(); }
  // The chunk counts as delivered.
  std::optional<StreamChunk> Next() {
    std::optional<StreamChunk> chunk = subscription_->Next();
    if (!chunk) return chunk;
    consumed_ += chunk->header.records;
    counters_.delivered_auto += chunk->header.records;
    counters_.delivered_bytes += chunk->data.size();
    return chunk;
  }

 private:
  Counters& counters_;
  const std::shared_ptr<QueueHandle> handle_;
  const QuotaCharge memory_;
  const std::unique_ptr<StreamSubscription> subscription_;
  uint64_t consumed_ = 0;
};

}  // namespace warren::broker
