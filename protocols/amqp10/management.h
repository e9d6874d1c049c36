// RabbitMQ's management requests, on a pair of links with the address /management.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "protocols/amqp10/receiving_link.h"
#include "protocols/amqp10/sending_link.h"

namespace warren::broker::amqp10_protocol {

class ManagementAnswers final : public SendingLink {
 public:
  using SendingLink::SendingLink;

  void Send(std::string sections) {
    Add({.message = {.key = {}, .content = base::Bytes::Adopt(std::move(sections))}});
  }
  bool AnswersRequests() const override { return true; }
  bool HasRoom() const { return ready().empty(); }

 private:
  void Open(const Attach& attach) override;
  // The requests may get credit again.
  void OnSent(uint64_t /*delivery_id*/, uint64_t /*tag*/) override { session().FlushLater(); }
  std::optional<Encoded> Encode(const Ready& ready) const override {
    return Encoded{.rest = base::BytesChain(ready.message.content)};
  }
};

// Translates each request to a call of the Declarer, which checks the permissions. The answer goes
// to the ManagementAnswers of the same name. docs/amqp-1.0.md lists the requests.
class ManagementRequests final : public ReceivingLink {
 public:
  using ReceivingLink::ReceivingLink;

 private:
  struct Request {
    std::string_view method;
    std::string_view path;
    Value body;
  };

  void Open(const Attach& attach) override;
  void OnMessage(Delivery delivery) override;
  uint32_t WantedCredit() const override;
  bool PairWithAnswers();
  ManagementAnswers* FindAnswers() const;  // Those of the last request; null if there are none.

  // Each request ends with one call of Reply().
  void Execute(const Request& request);
  void OnQueue(const Request& request, const std::string& name);
  void OnExchange(const Request& request, const std::string& name);
  void Bind(const Value& body);
  void OnBinding(const Request& request, std::string_view selection);
  void ReplyWithQueue(int status, const QueueDeclared& declared);
  void ReplyWithCount(uint64_t messages);
  void Reply(int status, Connection::FieldsFn body);
  void Reply(int status, const std::string& error);
  void ReplyDone();
  // Returns a callback that passes a result to `fn`, or replies with an error. `if_invalid` is the
  // status for wrong arguments; `if_missing` is that for an object that does not exist.
  template <typename Result, typename Fn>
  ResultFn<Result> OrError(Fn fn, int if_invalid = 400, int if_missing = 404);

  std::optional<uint32_t> answers_;  // Their handle.
  std::string request_id_;           // Encoded.
};

}  // namespace warren::broker::amqp10_protocol
