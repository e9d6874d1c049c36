// Session: executes the frames of one session of AMQP 1.0.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/containers/ring.h"
#include "broker/clients/client_channel.h"
#include "protocols/amqp10/connection.h"
#include "protocols/amqp10/transactions.h"

namespace warren::broker::amqp10_protocol {

class Link;

// A frame after its header.
struct Frame {
  base::Bytes bytes = {};
  Value performative = {};  // Refers to `bytes`, like the payload.
  std::string_view payload = {};
};

// Owns the links and both windows. Frames are executed in order. One that needs an answer of the
// broker, such as an attach, is a *request*: later frames of the session wait for its end. A
// message whose queue has no room waits in its link instead, so it delays no other link.
//
// Thread safety: its shard only.
class Session final : public ClientChannel {
 public:
  struct Peer {  // From its begin.
    uint32_t next_outgoing_id = 0;
    uint32_t incoming_window = 0;
    uint32_t outgoing_window = 0;
    uint32_t handle_max = 0;
  };

  Session(Connection* connection, uint16_t channel, const Peer& peer);  // Answers the begin.
  ~Session() override;

  // ---- For its connection

  void OnFrame(const Frame& frame);
  bool Flush();  // Returns false if there was nothing to do.
  void SendOutcomes();
  // Returns whether all frames and messages were executed. If not, Flush() will return true again.
  bool PrepareEnd();
  void CheckPermissions();
  bool has_received_end() const { return has_received_end_; }
  bool IsOver() const { return state_ == State::kEnded && has_received_end_; }

  void FlushLater() override;
  void Release() override;
  void OnReply(const ReplyAddress& address, const base::Bytes& content) override;
  ChannelRow Describe() const override;

  // ---- For its links

  using ClientChannel::access;
  using ClientChannel::own_counters;
  using ClientChannel::subscriber;
  Connection& connection() const { return connection_; }
  const ClientPlatform& platform() const { return connection_.platform(); }
  LocalTransactions& local_transactions() { return local_transactions_; }
  const std::map<uint32_t, std::unique_ptr<Link>>& links() const { return links_; }
  Link* FindLink(uint32_t handle) const;
  bool TakesMessages() const override { return connection_.TakesMessages() && HasWindow(); }
  void Fail(Error error);
  void AddWaitingBytes(int64_t bytes);  // Of messages that wait for room in their queues.
  void Report(const Error& error) const { ReportError(error.ForLog()); }  // To the log.

  bool is_open() const { return state_ == State::kOpen && connection_.is_open(); }
  bool is_busy() const { return is_busy_; }
  void BeginRequest() { is_busy_ = true; }  // Requires: not busy.
  void EndRequest();
  // A request whose message waits in publisher(). Calls `again` if it must be published again.
  void AwaitPublisher(base::Callback<void()> again);

  void Send(Code code, Connection::FieldsFn fields);
  void SendFlow(Connection::FieldsFn link_fields);  // They begin with the handle.
  enum class Role : bool { kSender, kReceiver };
  enum class Settles : bool { kNo, kYes };
  struct Ids {
    uint32_t first = 0;
    uint32_t last = 0;
  };
  void SendDisposition(Role role, Ids ids, Settles settles, Connection::FieldsFn state);

  bool HasWindow() const { return is_open() && remote_window_ > 0 && !unsent_; }
  // Sends as much of the message as the window permits, and the rest later. Returns the delivery
  // id, which does not wrap around. Requires: HasWindow().
  uint64_t SendMessage(uint32_t handle, Settles settles, std::string_view head,
                       base::BytesChain rest);
  bool HasCoordinator() const;
  bool IsSending(uint32_t handle) const { return unsent_ && unsent_->handle == handle; }

 private:
  enum class State : uint8_t {
    kOpen,
    kEnding,   // From here on, frames other than end are ignored.
    kLeaving,  // Auto-delete queues are being deleted.
    kEnded,    // The end was sent.
  };
  struct Unsent {  // The rest of a message.
    uint32_t handle = 0;
    Settles settles = Settles::kNo;
    base::BytesChain bytes;
    uint64_t held_bytes = 0;  // The rest keeps the whole message in memory.
  };

  bool Execute(const Frame& frame);  // Returns false if the frame must wait.
  bool MustAwaitTurn();
  bool OnAttach(const Frame& frame, const Attach& attach);
  void OnFlow(const Flow& flow);
  void OnTransfer(const Frame& frame, const Transfer& transfer);
  void OnDisposition(const Disposition& disposition);
  void OnDetach(uint32_t handle, bool is_closed);
  Link* FindAttached(uint32_t handle);  // Ends the session if there is none.
  void ExecuteBacklog();
  void DropBacklog();
  void FlushLinks();
  void RenewWindow();
  uint32_t IncomingWindow() const { return RestOf(window_size_, window_start_, next_incoming_id_); }
  void SendUnsent();

  void Deliver(const Deliveries& deliveries) override;
  void OnCancelledByBroker(const std::string& tag, ConsumerEnd why) override;
  void OnQueuesDeleted() override;
  void OnSkipped(uint64_t first_offset, uint64_t messages) override;
  void OnRoom() override { EndRequest(); }
  void OnAccessDecided() override;

  Connection& connection_;
  State state_ = State::kOpen;
  std::optional<Error> end_error_;
  bool has_received_end_ = false;
  bool wants_flush_ = false;
  bool is_busy_ = false;
  base::Callback<void()> publish_again_;
  base::Ring<Frame> backlog_;
  const uint32_t handle_max_;
  LocalTransactions local_transactions_{this};
  std::map<uint32_t, std::unique_ptr<Link>> links_;  // By handle. Both sides use the same one.
  QuotaCharge memory_;                               // Of the messages in the links.

  uint64_t waiting_bytes_ = 0;
  uint32_t next_incoming_id_;
  uint32_t window_start_;  // The window that the client was last told.
  uint32_t window_size_;
  uint32_t open_window_start_;  // Of the last window that was not closed.

  uint32_t next_outgoing_id_ = 0;
  uint32_t remote_window_;
  uint32_t remote_outgoing_window_;  // Only for operators.
  uint64_t next_delivery_id_ = 0;
  std::optional<Unsent> unsent_;
};

}  // namespace warren::broker::amqp10_protocol
