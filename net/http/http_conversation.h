// HttpConversation: one HTTP connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes_chain.h"
#include "base/clock.h"
#include "base/monotonic_time.h"
#include "net/conversation.h"
#include "net/http/http_exchange.h"
#include "net/http/http_handler.h"
#include "net/http/http_limits.h"
#include "net/http/http_parser.h"
#include "net/loop_thread.h"
#include "net/peer.h"

namespace warren::net {

class HttpConversation;

// State that all connections of a server share. Must outlive them.
//
// Thread safety: the loop's thread only.
struct HttpShared {
  HttpLimits limits;
  const base::Clock* clock = nullptr;
  HttpHandler* handler = nullptr;
  std::shared_ptr<LoopTasks> tasks;
  HttpRefusal refuse = RefuseWithText;
  HttpScreen screen{};

  size_t body_bytes = 0;  // The received bodies of all unanswered requests.
  std::map<std::string, size_t> body_bytes_of_users{};  // See HttpAdmission::user.
  // The connections, each list sorted by their last activity.
  std::list<HttpConversation*> idle{};     // Waiting for a request, or receiving one.
  std::list<HttpConversation*> busy{};     // With a request in progress.
  std::list<HttpConversation*> closing{};  // About to be destroyed.
};

// Handles the requests of a connection one after the other. It reads the next request only when the
// client has received the last response, so clients cannot queue work on the server.
//
// Thread safety: the loop's thread only.
class HttpConversation final : public Conversation {
 public:
  HttpConversation(HttpShared* shared, const Peer& peer, ConversationPort* port);
  ~HttpConversation() override;

  // Closes the connection immediately, even during a response.
  void Abort();

  // Send the response to the last request, as a whole or in parts. Called by HttpExchange.
  void Reply(HttpResponse response);
  void BeginReply(const HttpResponse& head);
  void AddPart(std::string part);
  void EndReply();
  const std::string& user() const { return user_; }
  void set_user(const std::string& user) { user_ = user; }

  Taken OnBytes(const base::Bytes& bytes) override;
  void TakeOutput(base::BytesChain* out, size_t bytes_max) override;
  bool WantsToRead() const override {
    return stage_ == Stage::kIdle || stage_ == Stage::kReceiving;
  }
  // A client that closes its side may still wait for a response, but not for a stream.
  bool IsBlocked() const override { return stage_ == Stage::kStreaming; }
  bool IsOver() const override { return stage_ == Stage::kOver; }
  bool IsAborted() const override { return stage_ == Stage::kAborted; }
  bool IsOpen() const override { return true; }  // It has its own deadlines.
  std::optional<base::MonotonicTime> NextDeadline() const override;
  void OnDeadline(base::MonotonicTime now) override;
  void OnWritten(size_t bytes, size_t left) override;
  void OnClosed(const std::string&) override { EndExchange(); }

 private:
  enum class Stage : uint8_t {
    kIdle,       // Waits for a request.
    kReceiving,  // Has received a part of a request.
    kDelayed,    // See HttpScreen::delay.
    kAnswering,  // The handler processes the request.
    kStreaming,  // Sends a response that is not complete yet.
    kSending,    // The response is complete, but the client has not received all of it.
    kOver,
    kAborted,
  };

  std::list<HttpConversation*>& ListOf(Stage stage);
  // Moves the connection to the end of the stage's list. `timeout`: the maximum
  // duration of the stage.
  void MoveTo(Stage stage, absl::Duration timeout);
  // Sets the size of the body in `shared_.body_bytes`.
  void CountBody(size_t bytes);
  // Acts on the parser's state.
  void Advance();
  // Returns whether the request must wait now.
  bool Delay();
  // Counts the body, and sets the refusal of the admission if it exceeds a limit.
  void CheckBody();
  void HandleRequest();
  void Refuse(HttpResponse response);  // Closes the connection afterwards.
  // Returns whether `bytes` may be added to the responses that wait for their clients.
  bool MakeRoomFor(size_t bytes);
  void SendHead(const HttpResponse& head, HttpFraming::Kind kind);
  void Send(std::string text);
  void FinishReply();  // The client has received the response.
  void EndExchange();

  HttpShared& shared_;
  const std::string peer_address_;
  const bool is_tls_;
  ConversationPort* const port_;
  const std::list<HttpConversation*>::iterator place_;  // In a list of `shared_`.

  Stage stage_ = Stage::kIdle;
  base::MonotonicTime deadline_;
  std::unique_ptr<HttpRequestParser> parser_;  // Null between requests.
  struct Screening {                           // Of the current request.
    bool was_delayed = false;
    std::optional<HttpAdmission> admission;
  };
  Screening screening_;
  size_t body_bytes_ = 0;                   // This connection's part of `shared_.body_bytes`.
  std::shared_ptr<HttpExchange> exchange_;  // Null unless the handler has a request.
  bool keeps_open_ = true;

  base::BytesChain output_;
  // Bytes of `output_`, and those taken from it that the kernel has not accepted yet.
  size_t unsent_bytes_ = 0;
  // The output since nothing was unsent for the last time. Its memory is freed in large pieces.
  size_t held_bytes_ = 0;
  base::MonotonicTime held_since_;
  std::string user_;              // Of the latest request. Empty: unknown.
  bool may_be_repeated_ = false;  // The request is a GET.
};

}  // namespace warren::net
