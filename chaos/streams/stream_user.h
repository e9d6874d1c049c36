// The base classes of the users of a stream.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "broker/ports/lifetime.h"
#include "chaos/broker/user.h"
#include "chaos/streams/stream_book.h"

namespace warren::stream_sim {

// Uses one stream, and breaks its connection from time to time.
class StreamUser : public broker_sim::User {
 public:
  // `book` must outlive it.
  StreamUser(World* world, StreamBook* book) : User(world, world->users().size()), book_(*book) {}

  void OnOpen() final;
  std::string Describe() const final;

 protected:
  virtual void OnConnected() = 0;

  StreamBook& book_;
};

// Calls a StreamHandle on a shard of its node, as a connection of the stream protocol does. Its
// AMQP connection carries no requests; it only selects the node and ends when the node fails.
class HandleUser : public StreamUser {
 public:
  using StreamUser::StreamUser;
  void OnLost() final;

 protected:
  virtual void OnAttached() = 0;
  virtual void OnDetaching() = 0;  // The handle is still open.
  // Runs the action on the shard after about this time, unless the handle is closed before.
  void OnShard(Duration mean, absl::AnyInvocable<void()> action);
  broker::StreamHandle& stream() { return *handle_->AsStream(); }

  std::shared_ptr<broker::QueueHandle> handle_;
  broker::Lifetime attachment_;

 private:
  void OnConnected() final;
  void Attach();
  void Detach();

  broker_sim::ShardNo shard_ = 0;
};

}  // namespace warren::stream_sim
