// Connection: the server's side of a connection with AMQP 1.0.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"

#include "protocols/amqp10/error.h"
#include "protocols/amqp10/frames.h"
#include "protocols/socket_client.h"

namespace warren::broker::amqp10_protocol {

class Session;

// Handles SASL, open and close, and passes the other frames to their sessions.
//
// Publishers are slowed down by link credit and session windows, so the connection is still read
// during an alarm. Reading stops only if a client has sent much that cannot be executed yet.
//
// Nothing is destroyed during the execution of a frame or a callback: an error only marks its link,
// session or connection, and Flush() ends it.
//
// Thread safety: its shard only.
class Connection final : public SocketClient {
 public:
  // `name` is that of the protocol in lists, and must be a literal.
  Connection(const ClientPlatform* platform, uint64_t id, Peer peer, std::string_view name,
             absl::AnyInvocable<void()> wake);
  ~Connection() override;

  Taken OnBytes(const base::Bytes& bytes) override;
  void Flush() override;
  bool WantsToRead() const override;
  bool IsOver() const override { return state_ == State::kOver; }
  void OnClosed(const std::string& reason) override;
  void Disconnect(std::string_view reason) override;
  ConnectionRow Describe() const override;

  // ---- For its sessions

  using FieldsFn = absl::FunctionRef<void(Writer&)>;
  void Send(uint16_t channel, Code code, FieldsFn fields);
  // Sends one frame of a message: `fields`, then as much of `head` and `rest` as fits. Removes that
  // from both. `fields` must end with the field before `more`.
  void SendTransfer(uint16_t channel, FieldsFn fields, std::string_view* head,
                    base::BytesChain* rest);
  void Fail(Error error);
  void RenewToken(base::Secret token,
                  base::Callback<void()> done);  // A refusal closes the connection.

  bool is_open() const { return state_ == State::kOpen; }
  bool is_stuck() const { return is_stuck_; }  // A close or a begin waits for a session.
  bool has_alarm() const { return !alarm().empty(); }
  using SocketClient::OutputIsFull;
  void OnPublished(size_t bytes);  // A frame of a message.
  std::string NewTransactionId() { return absl::StrCat(++last_transaction_); }
  void DoomTransaction(const std::string& id);     // In whichever session it is.
  std::string NameOf(cluster::NodeId node) const;  // Empty if it is unknown.
  const std::string& container_id() const { return container_id_; }

  struct Unexecuted {
    size_t frame_bytes = 0;    // Behind a request of their session.
    size_t message_bytes = 0;  // In links whose queues have no room.
  };
  Unexecuted& unexecuted() { return unexecuted_; }

 private:
  enum class State : uint8_t {
    kFirstHeader,  // Expects the protocol header of SASL.
    kSaslInit,
    kSecondHeader,  // Expects the protocol header of AMQP.
    kOpenFrame,
    kOpen,
    kClosing,  // One side wants to close. From here on, input is ignored.
    kLeaving,  // The temporary queues are being deleted.
    kOver,
  };

  // connection.cc. The functions with a result return false if the frame must be passed again
  // later.
  size_t SizeOfNext(std::string_view bytes);  // Returns 0 after an error.
  bool OnFrame(const base::Bytes& frame);
  bool OnSessionFrame(uint16_t channel, const Value& performative, const base::Bytes& frame,
                      std::string_view payload);
  void Begin(uint16_t channel, Fields fields);
  bool OnClose();
  Session* FindSession(uint16_t channel) const;
  void FlushSessions();
  void Close(std::optional<Error> error);
  void SendClose();
  void Over();
  void WriteFrame(uint8_t type, uint16_t channel, std::string_view performative,
                  size_t payload_bytes);
  void Write(std::string_view bytes) { bytes.copy(output().Extend(bytes.size()), bytes.size()); }
  void Resume() override;
  void OnAlarmChanged() override;
  void CheckPermissions() override;
  void SendHeartbeat() override { WriteFrame(0, 0, "", 0); }
  void OnHeartbeatsMissed() override;
  void OnCloseTimeout() override { SendClose(); }

  // handshake.cc
  void OnHeader(std::string_view header);
  void OnSaslFrame(const Value& performative);
  void AnswerLogin(bool is_accepted);
  void OnOpen(const Value& performative);
  void SendOpen();

  State state_ = State::kFirstHeader;
  std::string challenged_mechanism_;  // The client has sent no initial response for it.
  std::string container_id_;
  amqp::PackedTable client_properties_;
  uint32_t sent_frame_bytes_max_ = kFrameBytesMin;
  uint16_t channel_max_ = 0;
  bool has_sent_open_ = false;
  bool is_stuck_ = false;  // The next frame cannot be executed yet.
  uint64_t last_transaction_ = 0;
  Session* last_session_ = nullptr;  // Of the last frame.
  Unexecuted unexecuted_;
  size_t late_bytes_ = 0;  // Of messages that have arrived during the current alarm.
  std::optional<Error> close_error_;
};

}  // namespace warren::broker::amqp10_protocol
