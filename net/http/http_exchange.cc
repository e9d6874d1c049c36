#include "net/http/http_exchange.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "net/http/http_conversation.h"

namespace warren::net {
namespace {

// Calls a function of the connection on its loop, unless the connection is closed.
template <typename Call>
void PostToConversation(const std::shared_ptr<HttpExchange>& exchange, Call call) {
  exchange->tasks->Post([exchange, call = std::move(call)]() mutable {
    if (exchange->conversation != nullptr) call(exchange->conversation);
  });
}

class BodyStream final : public HttpBodyStream {
 public:
  explicit BodyStream(std::shared_ptr<HttpExchange> exchange) : exchange_(std::move(exchange)) {}
  ~BodyStream() override {
    PostToConversation(exchange_, [](HttpConversation* conversation) { conversation->EndReply(); });
  }

  bool Write(std::string part) override {
    if (exchange_->is_over || !exchange_->has_body) return false;
    if (part.empty()) return true;  // An empty chunk would end the body.
    if (exchange_->posted_bytes + exchange_->unsent_bytes > exchange_->unsent_bytes_max) {
      exchange_->is_over = true;
      PostToConversation(exchange_, [](HttpConversation* conversation) { conversation->Abort(); });
      return false;
    }
    if (exchange_->is_chunked) part = absl::StrCat(absl::Hex(part.size()), "\r\n", part, "\r\n");
    const size_t size = part.size();
    exchange_->posted_bytes += size;
    exchange_->tasks->Post([exchange = exchange_, part = std::move(part)]() mutable {
      const size_t posted = part.size();
      if (exchange->conversation != nullptr) exchange->conversation->AddPart(std::move(part));
      exchange->posted_bytes -= posted;
    });
    return true;
  }

 private:
  const std::shared_ptr<HttpExchange> exchange_;
};

class Replier final : public HttpReplier {
 public:
  explicit Replier(std::shared_ptr<HttpExchange> exchange) : exchange_(std::move(exchange)) {}
  ~Replier() override {
    if (!has_answered_) {
      Reply({.status = 500, .headers = {}, .body = "the server did not answer this request\n"});
    }
  }

  void Reply(HttpResponse response) override {
    WARREN_CHECK(!std::exchange(has_answered_, true));
    PostToConversation(exchange_,
                       [response = std::move(response)](HttpConversation* conversation) mutable {
                         conversation->Reply(std::move(response));
                       });
  }

  std::unique_ptr<HttpBodyStream> ReplyInParts(HttpResponse head) override {
    WARREN_CHECK(!std::exchange(has_answered_, true));
    std::string first = std::exchange(head.body, {});
    if (head.status == 204 || head.status == 304) exchange_->has_body = false;
    PostToConversation(exchange_, [head = std::move(head)](HttpConversation* conversation) {
      conversation->BeginReply(head);
    });
    auto stream = std::make_unique<BodyStream>(exchange_);
    stream->Write(std::move(first));
    return stream;
  }

  bool IsWanted() const override { return !exchange_->is_over; }
  void ChargeTo(const std::string& user) override {
    PostToConversation(exchange_,
                       [user](HttpConversation* conversation) { conversation->set_user(user); });
  }

 private:
  const std::shared_ptr<HttpExchange> exchange_;
  bool has_answered_ = false;
};

}  // namespace

std::unique_ptr<HttpReplier> MakeReplier(std::shared_ptr<HttpExchange> exchange) {
  return std::make_unique<Replier>(std::move(exchange));
}

}  // namespace warren::net
