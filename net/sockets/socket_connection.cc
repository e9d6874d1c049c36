#include "net/sockets/socket_connection.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "net/sockets/listen.h"
#include "net/sockets/proxy_header.h"
#include "net/sockets/tls_stream.h"

namespace warren::net {
namespace {

constexpr absl::Duration kListPollInterval = absl::Milliseconds(25);
constexpr size_t kBlockBytes = 256 * 1024;
// Larger reads keep the shared block. Smaller reads are copied, so that a few bytes do not keep a
// whole block in memory.
constexpr size_t kKeepBlockBytes = kBlockBytes / 4;
// A smaller tail is copied in front of the next read; a larger one is extended in place.
constexpr size_t kFrontBytesMax = 16 * 1024;
constexpr size_t kTailGrowthBytes = 64 * 1024;
// A conversation that wants fewer bytes may not know where its frame ends.
constexpr size_t kKnownRestBytesMin = 1024;

// The size of output taken from a conversation at once, and the maximum written per turn.
constexpr size_t kOutputBytes = 256 * 1024;
constexpr size_t kWriteBytesMax = 1024 * 1024;

// The time for the peer to close its side after the connection's end.
constexpr absl::Duration kEndTimeout = absl::Seconds(3);
// For each step of the work on the last input of a peer that has gone.
constexpr absl::Duration kFinishTimeout = absl::Seconds(10);

// Returns the capacity for a tail of this size. It ends with the frame if possible, because the
// beginning of the next frame would have to be copied. A client that only announces a large frame
// gets at most four times the memory that it has filled.
size_t TailCapacity(size_t size, size_t wanted) {
  if (size <= kFrontBytesMax) return size;
  if (wanted - size < kKnownRestBytesMin) return size + std::min(size, kTailGrowthBytes);
  return std::min(wanted, 4 * size);
}

}  // namespace

SocketConnection::SocketConnection(SocketShard* shard, Service service, AcceptedSocket accepted,
                                   HalfOpenLimiter::Ticket ticket)
    : shard_(shard),
      service_(service),
      socket_(std::move(accepted.socket)),
      peer_(std::make_unique<Peer>()),
      ticket_(std::move(ticket)),
      tls_(accepted.tls),
      deadline_(shard->loop_->Now() + service_.plan->settings.handshake_timeout),
      tls_deadline_(deadline_),
      timer_(shard->loop_, [this] { OnTimer(); }) {
  const SocketAddress local = LocalAddressOf(socket_.number());
  peer_->address = accepted.peer.AddressText();
  peer_->port = accepted.peer.port();
  peer_->is_loopback = accepted.peer.IsLoopback();
  peer_->local_address = local.AddressText();
  peer_->local_port = local.port();
}

SocketConnection::~SocketConnection() {
  if (slot_ != kNoSlot) shard_->loop_->Remove(slot_);
}

bool SocketConnection::Start() {
  SetSocketOptions(socket_.number(), service_.plan->settings);
  slot_ = shard_->loop_->Add(socket_.number(), EPOLLIN, this);
  if (slot_ == kNoSlot) return false;
  const bool has_proxy = service_.plan->settings.proxy_protocol;
  stage_ = has_proxy ? Stage::kProxyHeader : Stage::kTls;
  if (!has_proxy) Advance();
  SetTimer();
  return true;
}

// ---- The handshake

void SocketConnection::Advance() {
  if (stage_ == Stage::kProxyHeader && !ReadProxyHeader()) return;
  if (stage_ == Stage::kTls && !RunHandshake()) return;
  if (stage_ == Stage::kConversation && conversation_ == nullptr) BeginConversation();
}

bool SocketConnection::ReadProxyHeader() {
  std::array<char, kProxyHeaderBytesMax> bytes = {};
  while (true) {
    // Peeks first, because the bytes after the header belong to TLS.
    const size_t known = tail_.size();
    std::copy_n(tail_.data(), known, bytes.data());
    const ssize_t seen =
        recv(socket_.number(), bytes.data() + known, bytes.size() - known, MSG_PEEK | MSG_DONTWAIT);
    if (seen < 0 && (errno == EAGAIN || errno == EINTR)) return false;
    if (seen <= 0) {
      Fail("the peer closed the connection during the PROXY header");
      return false;
    }
    const ProxyHeader header = ParseProxyHeader({bytes.data(), known + static_cast<size_t>(seen)});
    const bool is_whole =
        header.kind == ProxyHeader::Kind::kProxied || header.kind == ProxyHeader::Kind::kLocal;
    const size_t of_header = is_whole ? header.bytes - known : static_cast<size_t>(seen);
    const bool too_long = !is_whole && known + of_header >= bytes.size();
    if (header.kind == ProxyHeader::Kind::kMalformed || too_long) {
      Fail("invalid PROXY header");
      return false;
    }
    recv(socket_.number(), tail_.Extend(of_header), of_header, MSG_DONTWAIT);
    if (!is_whole) continue;
    tail_ = base::BytesBuilder();
    if (header.kind == ProxyHeader::Kind::kProxied) {
      peer_->address = header.source_address;
      peer_->port = header.source_port;
      // The header could come from a remote client, or from a proxy on another machine.
      peer_->is_loopback = peer_->is_loopback && IsLoopbackText(header.source_address);
    }
    ticket_.Return();  // Until now, only the proxy's address was known.
    ticket_ = shard_->Enter(peer_->address, socket_.number());
    if (!ticket_.is_held()) {
      Break("");
      return false;
    }
    stage_ = Stage::kTls;
    return true;
  }
}

bool SocketConnection::RunHandshake() {
  if (stream_ == nullptr && !tls_) {
    stream_ = std::make_unique<PlainStream>(socket_.number());
  } else if (stream_ == nullptr) {
    stream_ = TlsStream::Accept(service_.plan->tls->Current(), socket_.number());
    if (stream_ == nullptr) {
      Fail("not enough memory for TLS");
      return false;
    }
    tls_deadline_ = shard_->loop_->Now() + service_.plan->settings.tls_handshake_timeout;
  }
  const IoResult result = stream_->Handshake();
  waits_for_writing_ = result.waits_for_writing;
  const bool has_waited = std::exchange(waits_for_list_, result.waits_for_list);
  if (waits_for_list_) tls_deadline_ = shard_->loop_->Now() + kListPollInterval;
  if (result.status == IoStatus::kWouldBlock) {
    WatchSocket();
    return false;
  }
  if (result.status != IoStatus::kDone) {
    Fail(stream_->Fault());
    return false;
  }
  if (has_waited) WatchSocket();
  if (tls_) {
    const auto& tls = static_cast<const TlsStream&>(*stream_);
    tls.Describe(peer_.get());
    if (!tls.unchecked_reason().empty()) {
      service_.plan->log.Warning("connection.revocation_unknown",
                                 {{"peer", peer_->address}, {"reason", tls.unchecked_reason()}});
    }
  }
  stage_ = Stage::kConversation;
  return true;
}

bool SocketConnection::BeginConversation() {
  conversation_ = service_.factory->Begin(*peer_, this);
  if (conversation_ == nullptr) {
    shard_->counters_.refused.fetch_add(1, std::memory_order_relaxed);
    Break("");
    return false;
  }
  peer_.reset();
  read_more_ = stream_->HasMore();
  WantsAttention();
  return true;
}

void SocketConnection::Fail(const std::string& reason) {
  shard_->counters_.handshakes_failed.fetch_add(1, std::memory_order_relaxed);
  service_.plan->log.Info("connection.handshake_failed",
                          {{"peer", peer_->address}, {"reason", reason}});
  Break(reason);
}

// ---- Events of the socket

void SocketConnection::OnReady(uint32_t events) {
  if (stage_ == Stage::kGone || stage_ == Stage::kFinishing) return;
  ticket_.EndSilence();
  if (waits_for_list_ && (events & (EPOLLERR | EPOLLHUP)) != 0)
    return Fail("the peer has closed the connection");
  if (stage_ == Stage::kProxyHeader || stage_ == Stage::kTls) {
    Advance();
    return SetTimer();  // The next stage may have an earlier deadline.
  }
  if (stage_ == Stage::kEnding) return Drain();
  if ((events & EPOLLOUT) != 0) {
    waits_for_writing_ = false;
    WantsAttention();
  }
  const bool is_broken = (events & (EPOLLERR | EPOLLHUP | EPOLLRDHUP)) != 0;
  // epoll always reports errors, even if no events are requested. So a failed connection that does
  // not read must be closed, otherwise the loop would never sleep.
  if (is_broken && !conversation_->WantsToRead()) {
    if (!BeginFinishing()) Break("the peer has closed the connection");
    return;
  }
  const bool is_readable = is_broken || (events & EPOLLIN) != 0 || reads_by_writing_;
  if (is_readable && !ready_.empty()) return WantsAttention();
  if (is_readable && conversation_->WantsToRead()) Read();
}

void SocketConnection::Read() {
  read_more_ = false;
  const bool behind_tail = tail_.size() > kFrontBytesMax;
  base::BytesBuilder& into = behind_tail ? tail_ : shard_->block_;
  if (behind_tail) {
    if (tail_.size() == tail_.capacity()) tail_.Reserve(TailCapacity(tail_.size(), tail_wanted_));
  } else {
    into.Clear();
    into.Reserve(kBlockBytes);
    if (tail_.size() > 0) into.Append({tail_.data(), tail_.size()});
  }
  const size_t room = into.capacity() - into.size();
  const IoResult result = stream_->Read(into.data() + into.size(), room);
  if (result.status == IoStatus::kWouldBlock && stage_ != Stage::kFinishing) {
    if (result.waits_for_writing) waits_for_writing_ = reads_by_writing_ = true;
    return WantsAttention();
  }
  if (result.status != IoStatus::kDone) {
    if (BeginFinishing() && !conversation_->WantsToRead()) return;
    return Break(result.status == IoStatus::kBroken ? stream_->Fault()
                                                    : "the peer closed the connection");
  }
  reads_by_writing_ = false;
  into.Extend(result.bytes);
  shard_->counters_.received_bytes.fetch_add(result.bytes, std::memory_order_relaxed);
  WantsAttention();
  read_more_ = stream_->HasMore();
  if (tail_.size() > 0 && into.size() < tail_wanted_) {
    if (!behind_tail) tail_.Append({into.data() + tail_.size(), into.size() - tail_.size()});
    return;
  }
  const std::string_view read(into.data(), into.size());
  const bool keeps = behind_tail || into.size() >= kKeepBlockBytes;
  const base::Bytes bytes = keeps ? into.Freeze() : base::Bytes::Copy(read);
  tail_ = base::BytesBuilder();
  Feed(bytes);
}

void SocketConnection::Feed(const base::Bytes& bytes) {
  const Conversation::Taken taken = conversation_->OnBytes(bytes);
  const std::string_view rest = bytes.view().substr(taken.consumed);
  if (rest.empty()) return;
  if (taken.wanted == 0) {
    const bool keeps = rest.size() >= kKeepBlockBytes;
    ready_ = keeps ? bytes.Slice(taken.consumed) : base::Bytes::Copy(rest);
    return;
  }
  tail_wanted_ = rest.size() + taken.wanted;
  tail_.Reserve(TailCapacity(rest.size(), tail_wanted_));
  tail_.Append(rest);
}

bool SocketConnection::BeginFinishing() {
  if (stage_ != Stage::kConversation || is_over_ || conversation_->IsBlocked() ||
      !conversation_->OnPeerGone())
    return false;
  stage_ = Stage::kFinishing;
  shard_->loop_->Remove(std::exchange(slot_, kNoSlot));
  deadline_ = shard_->loop_->Now() + kFinishTimeout;
  timer_.Set(deadline_);
  WantsAttention();
  return true;
}

// The socket has no events now. Read() finds the end of the input.
void SocketConnection::Finish() {
  if (conversation_->WantsToRead()) {
    timer_.Set(deadline_ = shard_->loop_->Now() + kFinishTimeout);
    WantsAttention();
    ready_.empty() ? Read() : Feed(std::exchange(ready_, {}));
    if (stage_ != Stage::kFinishing) return;
  }
  conversation_->Flush();
  conversation_->TakeOutput(&out_, SIZE_MAX);
  if (!out_.empty()) {
    timer_.Set(deadline_ = shard_->loop_->Now() + kFinishTimeout);
    conversation_->OnWritten(std::exchange(out_, {}).size(), 0);
  }
  if (conversation_->IsOver() || conversation_->IsBlocked() || conversation_->IsAborted())
    Break("the peer has closed the connection");
}

void SocketConnection::Drain() {
  base::BytesBuilder& into = shard_->block_;
  into.Clear();
  into.Reserve(kBlockBytes);
  const ssize_t count = recv(socket_.number(), into.data(), into.capacity(), MSG_DONTWAIT);
  const bool goes_on = count > 0 || (count < 0 && (errno == EAGAIN || errno == EINTR));
  if (!goes_on) Break("");
}

// ---- Requests of the conversation

void SocketConnection::WantsAttention() {
  if (std::exchange(wants_attention_, true)) return;
  shard_->attention_.push_back(this);
}

bool SocketConnection::HasPeerClosed() const {
  pollfd socket = {.fd = socket_.number(), .events = POLLRDHUP, .revents = 0};
  return poll(&socket, 1, 0) > 0;
}

void SocketConnection::Attend() {
  if (stage_ == Stage::kFinishing) return Finish();
  if (stage_ != Stage::kConversation || conversation_ == nullptr) return;
  if (conversation_->IsAborted()) return Break("closed by the server");
  // There are no events for data that was already read or decrypted.
  if (!ready_.empty() && conversation_->WantsToRead()) {
    Feed(std::exchange(ready_, {}));
    WantsAttention();
  }
  if (read_more_ && ready_.empty() && conversation_->WantsToRead()) Read();
  if (stage_ != Stage::kConversation) return;
  conversation_->Flush();
  const bool may_have_more = !waits_for_writing_ && Write() >= kWriteBytesMax;
  if (stage_ != Stage::kConversation) return;
  // Its output must be free before the other connections of this turn get theirs.
  if (conversation_->IsAborted()) return Break("closed by the server");
  if (ticket_.is_held() && conversation_->IsOpen()) ticket_.Return();
  if (conversation_->IsOver() && !std::exchange(is_over_, true)) {
    deadline_ = shard_->loop_->Now() + kEndTimeout;
  }
  if (out_.empty() && is_over_ && !may_have_more) return End();
  WatchSocket();
  SetTimer();
}

size_t SocketConnection::Write() {
  size_t written = 0;
  while (written < kWriteBytesMax) {
    if (out_.size() < kOutputBytes / 4) conversation_->TakeOutput(&out_, kOutputBytes);
    if (out_.empty()) break;
    const IoResult result = stream_->Write(out_);
    if (result.status == IoStatus::kWouldBlock) {
      waits_for_writing_ = result.waits_for_writing;
      break;
    }
    if (result.status != IoStatus::kDone) {
      if (!BeginFinishing()) Break(stream_->Fault());
      return written;
    }
    written += result.bytes;
    if (result.bytes == out_.size()) {
      out_.Clear();
    } else {
      out_ = out_.Slice(result.bytes, out_.size() - result.bytes);
    }
  }
  // The conversation must learn of a full socket even if no byte was written.
  if (written == 0 && !waits_for_writing_) return 0;
  // The rest is written in a later turn, when the socket is writable. At the limit of a turn, the
  // conversation may have more although `out_` is empty; the next write then tells it of a full
  // socket.
  if (!out_.empty()) {
    waits_for_writing_ = true;
  } else if (written >= kWriteBytesMax) {
    WantsAttention();
  }
  shard_->counters_.sent_bytes.fetch_add(written, std::memory_order_relaxed);
  conversation_->OnWritten(written, out_.size());
  return written;
}

void SocketConnection::End() {
  stage_ = Stage::kEnding;
  conversation_->OnClosed("");
  conversation_.reset();
  stream_->EndWriting();
  tail_ = base::BytesBuilder();
  ready_ = {};
  deadline_ = shard_->loop_->Now() + kEndTimeout;
  shard_->loop_->Change(slot_, EPOLLIN);
  timer_.Set(deadline_);
  Drain();
}

void SocketConnection::Break(const std::string& reason) {
  if (stage_ == Stage::kGone) return;
  const bool in_order = stage_ == Stage::kEnding;
  stage_ = Stage::kGone;
  timer_.Cancel();
  if (conversation_ != nullptr) conversation_->OnClosed(reason);
  conversation_.reset();
  out_.Clear();
  ticket_.Return();
  if (slot_ != kNoSlot) shard_->loop_->Remove(std::exchange(slot_, kNoSlot));
  const SocketSettings& settings = service_.plan->settings;
  if (!in_order && settings.linger && settings.linger_timeout == absl::ZeroDuration()) {
    const linger at_once = {.l_onoff = 1, .l_linger = 0};
    setsockopt(socket_.number(), SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
  }
  stream_.reset();
  socket_.Close();
  shard_->Forget(this);
}

// ---- Events and timers

void SocketConnection::WatchSocket() {
  uint32_t events = 0;
  const bool reads = conversation_ == nullptr || conversation_->WantsToRead();
  if (reads && !waits_for_list_) events |= EPOLLIN;
  // Without EPOLLIN, only this event reports that the peer closed its side.
  if (!reads && conversation_->IsBlocked()) events |= EPOLLRDHUP;
  if (waits_for_writing_) events |= EPOLLOUT;
  shard_->loop_->Change(slot_, events);
}

std::optional<base::MonotonicTime> SocketConnection::NextDeadline() const {
  if (stage_ == Stage::kTls) return std::min(deadline_, tls_deadline_);
  if (conversation_ == nullptr || stage_ == Stage::kEnding || is_over_) return deadline_;
  std::optional<base::MonotonicTime> next = conversation_->NextDeadline();
  if (!conversation_->IsOpen() && (!next.has_value() || deadline_ < *next)) next = deadline_;
  return next;
}

void SocketConnection::SetTimer() {
  if (stage_ == Stage::kGone) return;
  const std::optional<base::MonotonicTime> next = NextDeadline();
  // Keeps an earlier timer, which checks the deadline again. Each frame moves the deadline, and
  // setting the timer each time would be expensive.
  if (next.has_value() && (!timer_.is_set() || *next < timer_.at())) timer_.Set(*next);
}

void SocketConnection::OnTimer() {
  if (stage_ == Stage::kFinishing) return Break("the peer has closed the connection");
  const base::MonotonicTime now = shard_->loop_->Now();
  const std::optional<base::MonotonicTime> next = NextDeadline();
  if (!next.has_value() || *next > now) return SetTimer();
  if (stage_ == Stage::kEnding) return Break("");
  if (waits_for_list_ && now < deadline_) {
    Advance();
    return SetTimer();
  }
  if (conversation_ == nullptr) return Fail("the handshake took too long");
  if (is_over_) return Break("the peer did not receive the last data in time");
  if (!conversation_->IsOpen() && deadline_ <= now) {
    shard_->counters_.handshakes_failed.fetch_add(1, std::memory_order_relaxed);
    return Break("the handshake took too long");
  }
  conversation_->OnDeadline(now);
  WantsAttention();  // Also sets the next timer.
}

}  // namespace warren::net
