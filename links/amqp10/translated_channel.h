// TranslatedChannel: a channel of AMQP 0-9-1 on a session of AMQP 1.0.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "absl/container/btree_map.h"

#include "amqp/client/confirm_window.h"
#include "amqp/frame.h"
#include "amqp/methods.h"
#include "amqp/reply.h"
#include "links/amqp10/client.h"
#include "links/amqp10/translated_messages.h"

namespace warren::links {

// The count of queue.declare-ok if the server does not tell it.
inline constexpr uint32_t kUnknownMessages = UINT32_MAX;

struct Translation {
  enum class Role : uint8_t {
    kRabbitMqClient,  // Names are those of queues and exchanges, with RabbitMQ's addresses.
    kSource,          // The name of a queue is an address. So it is for a destination.
    kDestination,
  };
  Role role = Role::kRabbitMqClient;
  // For kDestination. If it is set, all messages go there, and their exchange and routing key
  // become annotations. Otherwise the routing key is the address.
  std::string target = {};
  amqp10::Edits edits = {};
};

//   method           frames
//   queue.declare    A request to /management, if the server has that. A destination checks that
//                    the queue exists by attaching to it.
//   basic.consume    A link whose credit keeps the unsettled messages below the prefetch count.
//   basic.cancel     The credit is withdrawn. The link stays for the next consumer of its address,
//                    because a temporary queue or a position in a stream would end with it.
//   basic.publish    A link for each address. `accepted` becomes an ack; an error about the content
//                    closes the channel; other outcomes become a nack.
//
// Thread safety: one thread.
class TranslatedChannel {
 public:
  struct Context {  // Shared by the channels of a connection.
    Amqp10Client* client = nullptr;
    Translation translation = {};
    bool has_management = false;
    TranslatedMessages messages = {};
    std::string output = {};  // For the client.
    uint32_t frame_bytes_max = 131'072;
  };
  using LinkId = Amqp10Client::LinkId;

  TranslatedChannel(Context* context, uint16_t number);  // Begins the session.
  Amqp10Client::SessionId session() const { return session_; }

  // ---- From the client
  void OnFrame(const amqp::FrameView& frame);
  void ReleaseAll();
  void Flush();  // Sends the collected outcomes and confirms, and gives credit.
  void Tick();

  // ---- From the server
  void OnBegun();
  void OnAttached(LinkId link);
  void OnFlow(LinkId link);
  void OnMessage(LinkId link, const Amqp10Client::Delivery& delivery);
  void OnOutcome(uint64_t number, const amqp10::Value& outcome);
  void OnEnded(const Amqp10Client::Fault& fault);
  void Fail(const Amqp10Client::Fault& fault);

 private:
  struct Consumer {
    std::string address = {};
    std::string tag = {};
    bool acknowledges = true;
    TranslatedMessages::Body body = {};
    uint32_t prefetch = 0;
    uint32_t unsettled = 0;
    enum class State : uint8_t { kAttaching, kRunning, kStopping, kStopped };
    State state = State::kAttaching;
    uint32_t stopping_ticks = 0;
  };
  struct Unacknowledged {
    uint32_t handle = 0;
    uint32_t id = 0;
    bool is_settled = false;  // By the server.
  };
  struct Range {
    uint64_t first = 0;
    uint64_t last = 0;
  };

  template <typename Method>
  void Write(const Method& method) {
    amqp::AppendMethodFrame(&context_.output, number_, method);
  }
  void WriteContent(std::string_view properties, std::string_view body);
  template <typename Method>
  void Answer(const Method& method);  // Ends the current request.
  void Close(amqp::ReplyCode code, const std::string& text);
  void ExecuteRequests();
  void Execute(const amqp::Method& method);
  void Declare(const amqp::QueueDeclare& method);
  void AskManagement(std::string_view verb, const std::string& path, std::string_view body);
  void OnManagementAnswer(std::string_view message);
  void Consume(const amqp::BasicConsume& method);
  void Cancel(const amqp::BasicCancel& method);
  void Stop(Consumer& consumer);
  void Settle(uint64_t tag, bool multiple, frames::Code outcome);
  void SendOutcomes();
  std::string AddressOf(std::string_view exchange, std::string_view key) const;
  std::optional<LinkId> FindSender(const std::string& address);
  void Publish();
  void SendConfirms();

  Context& context_;
  Amqp10Client& client_;
  const uint16_t number_;
  const Amqp10Client::SessionId session_;
  enum class State : uint8_t { kOpen, kClosing, kFailed };
  State state_ = State::kOpen;

  std::deque<std::string> requests_;  // Encoded methods that wait for the current request.
  bool is_busy_ = true;
  std::string declared_;                  // The queue of the current queue.declare.
  std::optional<LinkId> awaited_sender_;  // By that.
  struct Management {
    LinkId requests;
    LinkId answers;
    std::string unsent = {};  // Until `answers` has credit.
  };
  std::optional<Management> management_;

  uint32_t prefetch_ = 0;
  std::map<uint32_t, Consumer> consumers_;                    // By handle.
  absl::btree_map<uint64_t, Unacknowledged> unacknowledged_;  // By tag.
  uint64_t next_tag_ = 1;
  std::optional<Range> settled_;  // Delivery ids that are not sent yet.
  frames::Code settled_as_ = frames::Code::kAccepted;

  struct Publishing {
    std::string method = {};
    std::string properties = {};
    std::string body = {};
    uint64_t body_size = 0;
  };
  Publishing publishing_;
  std::map<std::string, LinkId> senders_;  // By address.
  bool confirms_ = false;
  amqp::client::ConfirmWindow unconfirmed_;
  uint64_t confirmed_ =
      0;  // If not 0, all messages up to this one have an outcome, but no ack yet.
};

}  // namespace warren::links
