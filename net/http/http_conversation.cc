#include "net/http/http_conversation.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace warren::net {

HttpConversation::HttpConversation(HttpShared* shared, const Peer& peer, ConversationPort* port)
    : shared_(*shared),
      peer_address_(peer.address),
      is_tls_(peer.tls),
      port_(port),
      place_(shared_.idle.insert(shared_.idle.end(), this)),
      deadline_(shared_.clock->Now() + shared_.limits.request_timeout) {}

HttpConversation::~HttpConversation() {
  EndExchange();
  ListOf(stage_).erase(place_);
}

std::list<HttpConversation*>& HttpConversation::ListOf(Stage stage) {
  switch (stage) {
    case Stage::kIdle:
    case Stage::kReceiving:
    case Stage::kDelayed:
      return shared_.idle;
    case Stage::kAnswering:
    case Stage::kStreaming:
    case Stage::kSending:
      return shared_.busy;
    case Stage::kOver:
    case Stage::kAborted:
      break;
  }
  return shared_.closing;
}

void HttpConversation::MoveTo(Stage stage, absl::Duration timeout) {
  std::list<HttpConversation*>& to = ListOf(stage);
  to.splice(to.end(), ListOf(stage_), place_);
  stage_ = stage;
  deadline_ = shared_.clock->Now() + timeout;
}

void HttpConversation::Abort() {
  EndExchange();
  MoveTo(Stage::kAborted, absl::ZeroDuration());
  port_->WantsAttention();
}

// ---- Requests

Conversation::Taken HttpConversation::OnBytes(const base::Bytes& bytes) {
  Taken taken;
  while (WantsToRead() && taken.consumed < bytes.size()) {
    if (stage_ == Stage::kIdle) {
      MoveTo(Stage::kReceiving, shared_.limits.request_timeout);
      parser_ = std::make_unique<HttpRequestParser>(shared_.limits);
      parser_->request().peer_address = peer_address_;
      parser_->request().is_tls = is_tls_;
      screening_ = {};
    }
    taken.consumed += parser_->Parse(bytes.view().substr(taken.consumed));
    Advance();
    if (stage_ == Stage::kReceiving) return taken;
  }
  if (!keeps_open_) taken.consumed = bytes.size();
  // The rest is the next request, which is read after this response.
  if (taken.consumed < bytes.size()) taken.wanted = 0;
  return taken;
}

void HttpConversation::Advance() {
  switch (parser_->state()) {
    case HttpRequestParser::State::kHead:
      return;
    case HttpRequestParser::State::kRefused:
      return Refuse(shared_.refuse(parser_->fault().status, parser_->fault().text));
    case HttpRequestParser::State::kBody:
    case HttpRequestParser::State::kWhole:
      break;
  }
  const bool is_whole = parser_->state() == HttpRequestParser::State::kWhole;
  const bool is_large = parser_->BodyBytes() > HttpScreen::kSmallBodyBytesMax;
  if ((is_whole || is_large) && Delay()) return;
  std::optional<HttpAdmission>& admission = screening_.admission;
  if (!admission && (is_large || shared_.screen.admit == nullptr)) {
    admission = shared_.screen.admit ? shared_.screen.admit(parser_->request()) : HttpAdmission();
  }
  if (admission && !admission->refusal) CheckBody();
  const bool expects_continue = parser_->TakeExpectation();
  if (admission && admission->refusal) {
    CountBody(0);
    parser_->DiscardBody();
    // Most clients read no response before they have sent their body.
    if (is_whole || expects_continue) Refuse(*admission->refusal);
  } else if (is_whole) {
    HandleRequest();
  } else if (expects_continue) {
    Send("HTTP/1.1 100 Continue\r\n\r\n");
  }
}

bool HttpConversation::Delay() {
  if (shared_.screen.delay == nullptr || std::exchange(screening_.was_delayed, true)) return false;
  const absl::Duration delay = shared_.screen.delay(parser_->request());
  if (delay <= absl::ZeroDuration()) return false;
  MoveTo(Stage::kDelayed, delay);
  return true;
}

void HttpConversation::CheckBody() {
  HttpAdmission& admission = *screening_.admission;
  if (parser_->BodyBytes() > admission.body_bytes_max) {
    admission.refusal = shared_.refuse(
        413, absl::StrCat("the body is longer than ", admission.body_bytes_max, " bytes"));
    return;
  }
  CountBody(parser_->request().body.size());
  if (body_bytes_ == 0) return;
  const HttpLimits& limits = shared_.limits;
  if (shared_.body_bytes > std::max(limits.all_bodies_bytes_max, limits.body_bytes_max) ||
      (!admission.user.empty() &&
       shared_.body_bytes_of_users[admission.user] > limits.body_bytes_max)) {
    admission.refusal = shared_.refuse(503, "the server is receiving too many large requests");
  }
}

void HttpConversation::CountBody(size_t bytes) {
  if (bytes == body_bytes_) return;
  const auto of_user = shared_.body_bytes_of_users.try_emplace(screening_.admission->user).first;
  of_user->second += bytes - body_bytes_;
  if (of_user->second == 0) shared_.body_bytes_of_users.erase(of_user);
  shared_.body_bytes += bytes - body_bytes_;
  body_bytes_ = bytes;
}

void HttpConversation::HandleRequest() {
  HttpRequest request = std::move(parser_->request());
  may_be_repeated_ = request.method == "GET";
  user_.clear();
  exchange_ = std::make_shared<HttpExchange>();
  exchange_->conversation = this;
  exchange_->tasks = shared_.tasks;
  exchange_->unsent_bytes_max = shared_.limits.unsent_bytes_max;
  exchange_->has_body = request.method != "HEAD";
  exchange_->is_chunked = parser_->is_version_1_1();
  keeps_open_ = parser_->keeps_open();
  parser_.reset();
  MoveTo(Stage::kAnswering, shared_.limits.reply_timeout);
  shared_.handler->Handle(std::move(request), MakeReplier(exchange_));
}

void HttpConversation::Refuse(HttpResponse response) {
  keeps_open_ = false;
  parser_.reset();
  EndExchange();
  SendHead(response, HttpFraming::Kind::kLength);
  Send(std::move(response.body));
  MoveTo(Stage::kSending, shared_.limits.idle_timeout);
}

// ---- Responses

void HttpConversation::SendHead(const HttpResponse& head, HttpFraming::Kind kind) {
  Send(HttpHead(head, {.kind = kind, .length = head.body.size(), .keeps_open = keeps_open_},
                shared_.clock->WallNow()));
}

bool HttpConversation::MakeRoomFor(size_t bytes) {
  if (bytes <= HttpScreen::kSmallBodyBytesMax) return true;
  constexpr size_t kQuicklySentBytes = size_t{1} << 20;
  size_t held = 0;
  std::vector<HttpConversation*> slow;
  for (HttpConversation* const each : shared_.busy) {
    if (each->held_bytes_ == 0 || each->user_ != user_) continue;
    held += each->held_bytes_;
    const bool is_old =
        shared_.clock->Now() - each->held_since_ >= shared_.limits.slow_response_after;
    if (each != this && (is_old || std::max(bytes, each->held_bytes_) <= kQuicklySentBytes)) {
      slow.push_back(each);
    }
  }
  for (HttpConversation* const each : slow) {  // Those that were idle for the longest time first.
    if (held <= shared_.limits.all_responses_bytes_max) break;
    held -= each->held_bytes_;
    each->Abort();
  }
  return held <= shared_.limits.all_responses_bytes_max;
}

void HttpConversation::Send(std::string text) {
  if (unsent_bytes_ == 0) held_since_ = shared_.clock->Now();
  held_bytes_ += text.size();
  unsent_bytes_ += text.size();
  output_.Append(base::Bytes::Adopt(std::move(text)));
  port_->WantsAttention();
}

void HttpConversation::Reply(HttpResponse response) {
  const bool never_has_body = response.status == 204 || response.status == 304;
  const bool has_body = exchange_->has_body && !never_has_body;
  // Refusals name no user, but their connections must not pass for new ones.
  if (!response.user.empty() || response.body.size() > HttpScreen::kSmallBodyBytesMax)
    user_ = response.user;
  if (has_body && !MakeRoomFor(response.body.size()) && may_be_repeated_) {
    return Refuse(shared_.refuse(503, "the server is sending too many large responses"));
  }
  EndExchange();
  SendHead(response, never_has_body ? HttpFraming::Kind::kNoBody : HttpFraming::Kind::kLength);
  if (has_body && !response.body.empty()) Send(std::move(response.body));
  MoveTo(Stage::kSending, shared_.limits.idle_timeout);
}

void HttpConversation::BeginReply(const HttpResponse& head) {
  HttpFraming::Kind kind = HttpFraming::Kind::kNoBody;
  if (exchange_->has_body) {
    kind = exchange_->is_chunked ? HttpFraming::Kind::kChunked : HttpFraming::Kind::kUntilClose;
    if (!exchange_->is_chunked) keeps_open_ = false;
  }
  CountBody(0);
  user_ = head.user;
  SendHead(head, kind);
  MoveTo(Stage::kStreaming, shared_.limits.idle_timeout);
}

void HttpConversation::AddPart(std::string part) {
  if (!MakeRoomFor(part.size())) return Abort();
  if (unsent_bytes_ == 0) MoveTo(Stage::kStreaming, shared_.limits.idle_timeout);
  Send(std::move(part));
  exchange_->unsent_bytes = unsent_bytes_;
}

void HttpConversation::EndReply() {
  if (exchange_->has_body && exchange_->is_chunked) Send("0\r\n\r\n");
  EndExchange();
  MoveTo(Stage::kSending, shared_.limits.idle_timeout);
  if (unsent_bytes_ == 0) FinishReply();
}

void HttpConversation::FinishReply() {
  MoveTo(keeps_open_ ? Stage::kIdle : Stage::kOver, shared_.limits.idle_timeout);
  port_->WantsAttention();  // The next request may already be in the buffer.
}

void HttpConversation::EndExchange() {
  CountBody(0);
  if (exchange_ == nullptr) return;
  exchange_->is_over = true;
  exchange_->conversation = nullptr;
  exchange_.reset();
}

void HttpConversation::TakeOutput(base::BytesChain* out, size_t /*bytes_max*/) {
  out->Append(std::exchange(output_, {}));
}

void HttpConversation::OnWritten(size_t bytes, size_t /*left*/) {
  unsent_bytes_ -= bytes;
  if (unsent_bytes_ == 0) held_bytes_ = 0;
  // Before that, only "100 Continue" is written, which does not extend the deadline.
  if (stage_ != Stage::kStreaming && stage_ != Stage::kSending) return;
  if (exchange_ != nullptr) exchange_->unsent_bytes = unsent_bytes_;
  MoveTo(stage_, shared_.limits.idle_timeout);
  if (stage_ == Stage::kSending && unsent_bytes_ == 0) FinishReply();
}

// ---- Deadlines

std::optional<base::MonotonicTime> HttpConversation::NextDeadline() const {
  const bool waits_for_handler = stage_ == Stage::kStreaming && unsent_bytes_ == 0;
  if (waits_for_handler || stage_ == Stage::kOver || stage_ == Stage::kAborted) return std::nullopt;
  return deadline_;
}

void HttpConversation::OnDeadline(base::MonotonicTime /*now*/) {
  switch (stage_) {
    case Stage::kIdle:
      return MoveTo(Stage::kOver, absl::ZeroDuration());
    case Stage::kReceiving:
      return Refuse(shared_.refuse(408, "the request did not arrive in time"));
    case Stage::kDelayed:
      MoveTo(Stage::kReceiving, shared_.limits.request_timeout);
      Advance();
      return port_->WantsAttention();  // The rest may already be in the buffer.
    case Stage::kAnswering:
      return Refuse(shared_.refuse(503, "the response was not ready in time"));
    case Stage::kStreaming:
    case Stage::kSending:
      return Abort();
    case Stage::kOver:
    case Stage::kAborted:
      break;
  }
}

}  // namespace warren::net
