#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "amqp/client/channel.h"
#include "amqp/client/options.h"
#include "amqp/table.h"
#include "base/callback.h"

namespace boost::asio {
class io_context;
}

namespace warren::amqp::client {

class Stream;

// A connection to an AMQP 0-9-1 server. It runs on an Asio io_context with a single thread.
//
//   calls, publishes --> output being filled | output being written --> socket
//   callbacks        <-- frames parsed in place <-- read buffer     <-- socket
//
// Output is batched: everything written within one turn of the event loop, or while the previous
// write is in progress, is sent together. The read buffer is reused; a message that fits into it is
// passed to callbacks without a copy.
//
// The connection stays open until either side closes it or it fails, even if no pointer to it is
// left. It sends heartbeats and checks those of the server.
//
// Thread safety: use it only on the context's thread. `amqp/client/co.h` offers the same functions
// as coroutines.
class Connection {
 public:
  using OnOpened = base::Callback<void(absl::StatusOr<std::shared_ptr<Connection>>)>;
  using OnChannel = base::Callback<void(absl::StatusOr<std::shared_ptr<Channel>>)>;

  static void Open(boost::asio::io_context* context, const ConnectionOptions& options,
                   OnOpened opened);
  // Uses a stream that is already connected, for example one within the process. `options.host` and
  // `options.tls` are not used.
  static void Open(boost::asio::io_context* context, const ConnectionOptions& options,
                   std::shared_ptr<Stream> stream, OnOpened opened);

  virtual ~Connection() = default;

  virtual void OpenChannel(OnChannel opened) = 0;
  // Closes the connection and waits for the server's confirmation, but only for a few seconds.
  // `closed` is called exactly once, even if the connection is already closed.
  virtual void Close(base::Callback<void()> closed) = 0;
  virtual bool is_open() const = 0;

  // Output that the socket has not accepted yet. A publisher without confirms must check
  // WouldBlock(), pause, and continue when OnWritable() calls back; otherwise the memory for output
  // is not limited.
  virtual size_t unwritten_bytes() const = 0;
  virtual bool WouldBlock() const = 0;
  // Calls the callback after each completed write and when the connection closes.
  virtual void OnWritable(absl::AnyInvocable<void()> callback) = 0;

  // Stops and resumes reading from the socket, so that the server stops sending. While reading is
  // paused, a silent server is not detected, but heartbeats are still sent. Close() resumes
  // reading.
  virtual void PauseReading() = 0;
  virtual void ResumeReading() = 0;

  // The server has sent connection.blocked and accepts no messages for now.
  virtual bool blocked() const = 0;
  virtual void OnBlocked(absl::AnyInvocable<void(bool blocked, std::string_view reason)>) = 0;
  // Calls the callback once, when the connection closes, with the reason. If it is already closed,
  // the callback runs in the next turn of the event loop.
  virtual void OnClosed(absl::AnyInvocable<void(const absl::Status&)>) = 0;

  virtual const Table& server_properties() const = 0;
  virtual uint32_t frame_max() const = 0;
  // Number of reads from the socket so far. Deliveries that arrived in the same read see the same
  // number.
  virtual uint64_t reads() const = 0;
  virtual boost::asio::io_context* context() const = 0;
};

}  // namespace warren::amqp::client
