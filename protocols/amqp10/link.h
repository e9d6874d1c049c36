// Link: what all links of a session have in common.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "broker/ports/lifetime.h"
#include "protocols/amqp10/address.h"
#include "protocols/amqp10/session.h"

namespace warren::broker::amqp10_protocol {

// Answers the attach and the detach. The subclass opens what the link needs, and moves the
// messages.
//
//   Begin -> Open -> Accept -> ... -> Close -> Stop -> the detach is sent
//
// Begin() and Close() are requests of the session. Stop() may come at any time, without Close().
//
// Thread safety: its shard only.
class Link {
 public:
  Link(Session* session, const Attach& attach);
  virtual ~Link() = default;
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  void Begin(const base::Bytes& frame, const Attach& attach);  // `attach` must refer to `frame`.
  void OnDetach(bool is_closed);
  void Flush();
  void Stop();
  // Detaches the link, at the end of the turn. Before Accept(), it refuses the attach.
  void Fail(Error error);

  const std::string& name() const { return name_; }
  uint32_t handle() const { return handle_; }
  bool sends() const { return sends_; }  // The client receives.
  bool is_attached() const { return state_ == State::kAttached; }
  bool has_received_detach() const { return has_received_detach_; }
  bool IsOver() const { return state_ == State::kDetached && has_received_detach_; }

  virtual void OnFlow(const Flow& flow) = 0;
  virtual void OnTransfer(const Transfer& transfer, const base::Bytes& payload) = 0;
  // Returns how many of the deliveries are unsettled ones of this link.
  virtual uint64_t OnDisposition(DeliveryRange /*range*/, const Disposition& /*disposition*/) {
    return 0;
  }
  virtual bool Publishes() const { return false; }
  virtual bool EndsTransactions() const { return false; }
  virtual void OnReply(const ReplyAddress& /*address*/, const base::Bytes& /*content*/) {}
  virtual bool AnswersRequests() const { return false; }  // It is a ManagementAnswers.
  virtual void CheckPermissions() {}
  virtual void SendOutcomes() {}
  // Returns whether all messages of the client were passed on. If not, the session will be flushed.
  virtual bool PrepareEnd() { return true; }
  virtual uint64_t held_bytes() const = 0;
  // Returns the link as the HTTP API shows it, and adds its counts to `session`.
  virtual amqp::Table Describe(ChannelRow* session) const = 0;

 protected:
  // Must lead to Accept() or Fail(). `attach` is valid until then.
  virtual void Open(const Attach& attach) = 0;
  virtual void Work() = 0;  // At the end of a turn, while the link is attached.
  virtual void Close(base::Callback<void()> done) { done(); }
  virtual void OnStopped() {}

  struct Answer {
    SettleMode settle_mode = SettleMode::kMixed;
    bool receiver_settles_second = false;
    uint64_t message_bytes_max = 0;
    bool offers_filters = false;
  };
  // `terminus` writes the source or the target at the broker's end.
  void Accept(const Answer& answer, Connection::FieldsFn terminus);
  // Writes the first fields of a terminus with the address of the link.
  void WriteAddress(Writer& writer, const Terminus& requested) const;

  // Passes the address to `then`, after it has declared the queue that a dynamic terminus or an
  // address v1 asks for.
  void Resolve(const Terminus& terminus, base::Callback<void(Address)> then);
  // Declares a queue with a generated name. It ends with the link, unless it is durable and
  // the link is accepted.
  void DeclareOwn(QueueDeclaration declaration, base::Callback<void(const std::string& name)> then);

  template <typename Fn>
  auto Guard(Fn fn) {
    return lifetime_.Guard(std::move(fn));
  }
  // Returns a callback that passes a result to `fn`, or fails the link.
  template <typename Result, typename Fn>
  ResultFn<Result> Then(Fn fn) {
    return Guard([this, fn = std::move(fn)](DirectoryResult<Result> result) mutable {
      const auto* const refusal = std::get_if<amqp::ReplyError>(&result);
      refusal != nullptr ? Fail(Error::Of(*refusal)) : fn(std::get<Result>(result));
    });
  }

  Session& session() const { return session_; }
  const Attach& request() const { return request_->attach; }  // Valid until Accept() or Fail().
  const std::optional<std::string>& address() const { return address_; }
  void set_address(std::string address) { address_ = std::move(address); }

 private:
  enum class State : uint8_t {
    kAttaching,
    kAttached,  // Also after the client's detach, until PrepareEnd().
    kEnding,    // Waits until the session is not busy.
    kClosing,
    kDetached,
  };
  struct Request {
    base::Bytes frame;
    Attach attach;
  };

  void SendAttach(const Answer& answer, Connection::FieldsFn terminus);
  void DeclareIfMissing(const QueueDeclaration& declaration, base::Callback<void()> then);
  void ContinueEnding();
  void DeleteOwnQueue(base::Callback<void()> done);

  Session& session_;
  std::string name_;
  const uint32_t handle_;
  const bool sends_;
  State state_ = State::kAttaching;
  bool has_received_detach_ = false;
  bool is_closed_ = true;  // The field of the detach.
  std::unique_ptr<Request> request_;
  std::optional<std::string> address_;
  QueuePointer own_queue_;
  std::optional<Error> error_;
  QuotaCharge memory_;
  Lifetime lifetime_;
};

}  // namespace warren::broker::amqp10_protocol
