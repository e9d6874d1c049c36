// Amqp10Client: the client's side of a connection with AMQP 1.0.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"

#include "amqp/client/options.h"
#include "base/monotonic_time.h"
#include "protocols/amqp10/frames.h"

namespace warren::links {

namespace frames = broker::amqp10_protocol;

// Consumes and produces bytes. The listener may call all functions but Receive().
//
// A fault of the server closes the connection. Thread safety: one thread.
class Amqp10Client {
 public:
  struct Options {
    amqp::client::Mechanism mechanism = amqp::client::Mechanism::kPlain;
    std::string user = {};
    base::Secret password = {};
    std::string hostname = {};
    std::string container_id = {};
    std::string connection_name = {};
    uint32_t frame_bytes_max = 131'072;
    uint32_t window = 65'536;  // The frames that a session may receive at once.
    absl::Duration idle_timeout = absl::Seconds(0);  // Twice as much silence ends the connection.
    uint64_t message_bytes_max = uint64_t{512} << 20;
  };
  using SessionId = uint16_t;
  struct LinkId {
    SessionId session = 0;
    uint32_t handle = 0;
    friend auto operator<=>(const LinkId&, const LinkId&) = default;
  };
  struct LinkSpec {
    std::string name = {};  // Empty: generated.
    std::string address = {};
    bool receives = false;
    bool is_settled = false;   // The sender settles each message at once.
    std::string filters = {};  // Encoded maps; may be empty.
    std::string properties = {};
  };
  struct Fault {  // The error of the server; empty if it has given none.
    static Fault Of(const amqp10::Value& error);
    std::string ToText() const;
    std::string condition = {};
    std::string text = {};
    bool has_reason = false;       // A queue has refused a message, as RabbitMQ 4.3 reports it.
    amqp::Array only_queues = {};  // Warren says that all other queues have the message.
  };
  struct Delivery {
    uint32_t id = 0;
    bool is_settled = false;
    bool had_credit = true;
    std::string_view message = {};  // Valid during the call.
  };

  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void OnOpen(const amqp::Table& properties, bool has_link_pairs) = 0;
    virtual void OnBegun(SessionId session) = 0;
    virtual void OnAttached(LinkId link) = 0;
    virtual void OnFlow(LinkId /*link*/) {}  // Of a link that receives.
    virtual void OnMessage(LinkId link, const Delivery& delivery) = 0;
    // `outcome` is null if the server has settled the message without one.
    virtual void OnOutcome(LinkId link, uint64_t number, const amqp10::Value& outcome) = 0;
    // The server has ended or refused the link. Not called after Detach().
    virtual void OnDetached(LinkId link, const Fault& fault) = 0;
    virtual void OnEnded(SessionId session, const Fault& fault) = 0;  // Also after End().
    virtual void OnClosed(const absl::Status& why) = 0;               // OK after Close().
  };

  Amqp10Client(Options options, Listener* listener);

  // Returns how many bytes it has used. Pass the rest again, with more.
  size_t Receive(std::string_view bytes);
  // Call about twice a second. `is_reading`: the server could have been heard meanwhile.
  void Tick(base::MonotonicTime now, bool is_reading);
  std::string& output() { return output_; }
  void Close();

  // These have no effect on a session or link that has ended.
  SessionId Begin();  // Requires: OnOpen() was called.
  void End(SessionId id);
  std::optional<LinkId> Attach(SessionId id, LinkSpec spec);  // Nullopt: no handle is free.
  void Detach(LinkId id);

  // The message waits for credit. `number` is returned with its outcome; 0 settles it.
  void Send(LinkId id, uint64_t number, std::string_view head, std::string_view body);
  size_t waiting_bytes() const { return waiting_bytes_; }
  uint64_t sent_frames() const { return sent_frames_; }  // Of messages.
  uint64_t MessageBytesMax(LinkId id) const;             // Of the server; 0: unknown or no limit.

  enum class Asks : uint8_t { kNothing, kEcho, kDrain };
  void SetCredit(LinkId id, uint32_t credit, Asks asks = Asks::kNothing);
  uint32_t CreditOf(LinkId id) const;
  bool GetsCopies(LinkId id) const;  // The source keeps the messages, as a stream does.
  using FieldsFn = absl::FunctionRef<void(amqp10::Writer&)>;
  void Settle(SessionId id, uint32_t first, uint32_t last, FieldsFn outcome);

 private:
  enum class State : uint8_t {
    kSaslHeader,
    kSasl,
    kAmqpHeader,
    kOpening,
    kOpen,
    kClosing,
    kClosed
  };
  struct Link {
    std::string name = {};
    bool receives = false;
    bool is_attached = false;
    bool is_detaching = false;
    bool gets_copies = false;
    uint32_t count = 0;  // Of deliveries.
    uint32_t credit = 0;
    uint32_t most_credit = 0;  // The server may still use this much earlier credit.
    uint64_t message_bytes_max = 0;
    std::optional<Delivery> partial = {};
    std::string parts = {};
  };
  struct Waiting {
    uint32_t handle = 0;
    uint64_t number = 0;
    std::string bytes = {};
    size_t sent = 0;
  };
  struct Unsettled {
    uint32_t handle = 0;
    uint64_t number = 0;
  };
  struct Session {
    bool is_begun = false;
    bool is_ending = false;
    uint32_t handle_max = 255;
    uint32_t next_incoming_id = 0;
    uint32_t incoming_window = 0;
    uint32_t next_outgoing_id = 0;
    uint32_t remote_window = 0;
    uint64_t next_delivery_id = 0;
    std::map<uint32_t, Link> links = {};
    std::map<uint32_t, uint32_t> handles = {};  // From the server's to ours.
    std::deque<Waiting> waiting = {};
    absl::btree_map<uint64_t, Unsettled> unsettled = {};  // By delivery id.
  };

  size_t ReceiveOne(std::string_view bytes);
  void OnSaslFrame(const amqp10::Value& performative);
  void SendOpen();
  void OnOpenFrame(frames::Fields fields);
  void OnFrame(uint16_t channel, const amqp10::Value& performative, std::string_view payload);
  void OnBegin(uint16_t channel, frames::Fields fields);
  void OnAttach(SessionId id, const frames::Attach& attach);
  void OnFlow(SessionId id, const frames::Flow& flow);
  void OnTransfer(SessionId id, const frames::Transfer& transfer, std::string_view payload);
  void OnDisposition(SessionId id, const frames::Disposition& disposition);
  void OnDetach(SessionId id, frames::Fields fields);
  void DropWaiting(Session& session, std::optional<uint32_t> handle);
  void Fail(const absl::Status& why);

  Session* FindOpen(SessionId id);
  const Link* FindLink(LinkId id) const;
  // Sends frames while the window permits, from byte `sent` on. Returns the bytes sent in all.
  size_t SendFrames(LinkId id, uint64_t number, std::string_view head, std::string_view body,
                    size_t sent);
  void SendWaiting(SessionId id);
  void SendFlow(SessionId id, FieldsFn link_fields);
  // Returns the position of the frame in output_.
  size_t Write(uint16_t channel, frames::Code code, FieldsFn fields);
  void EndFrame(size_t at);

  const Options options_;
  Listener& listener_;
  State state_ = State::kSaslHeader;
  std::string output_;
  uint32_t sent_frame_bytes_max_ = frames::kFrameBytesMin;
  absl::Duration heartbeat_interval_;  // 0: the server needs none.
  bool has_received_ = true;           // Since the last Tick().
  base::MonotonicTime received_at_;
  base::MonotonicTime heartbeat_at_;
  std::map<SessionId, Session> sessions_;
  std::map<uint16_t, SessionId> channels_;  // From the server's to ours.
  uint64_t last_link_ = 0;
  size_t waiting_bytes_ = 0;
  uint64_t sent_frames_ = 0;
};

}  // namespace warren::links
