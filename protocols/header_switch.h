// HeaderSwitch: lets two protocols share a port.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"

#include "protocols/socket_client.h"

namespace warren::broker {

// Passes everything to the first connection, unless the client begins with one of `headers`. Then
// it ends that connection, which has seen no byte, and begins the second one.
//
// Thread safety: its shard only.
class HeaderSwitch final : public net::Conversation {
 public:
  // Returns null if the node takes no further client.
  using BeginFn = absl::AnyInvocable<std::unique_ptr<SocketClient>(const Peer&)>;

  // `first` must not be null. `headers` must outlive the switch.
  HeaderSwitch(std::unique_ptr<SocketClient> first, std::span<const std::string_view> headers,
               BeginFn begin_second)
      : current_(std::move(first)), headers_(headers), begin_second_(std::move(begin_second)) {}

  Taken OnBytes(const base::Bytes& bytes) override {
    for (const std::string_view header : headers_) {
      if (!header.starts_with(bytes.view().substr(0, header.size())) || current_->IsOver())
        continue;
      if (bytes.size() < header.size()) return {.consumed = 0, .wanted = 1};
      current_->OnClosed("");
      std::unique_ptr<SocketClient> second = begin_second_(current_->peer());
      is_refused_ = second == nullptr;
      if (is_refused_) return {.consumed = bytes.size()};
      current_ = std::move(second);
      break;
    }
    headers_ = {};
    return current_->OnBytes(bytes);
  }
  void OnClosed(const std::string& reason) override {
    if (!is_refused_) current_->OnClosed(reason);
  }
  bool IsAborted() const override { return is_refused_ || current_->IsAborted(); }

  void Flush() override { current_->Flush(); }
  void TakeOutput(base::BytesChain* out, size_t bytes_max) override {
    current_->TakeOutput(out, bytes_max);
  }
  bool WantsToRead() const override { return current_->WantsToRead(); }
  bool IsBlocked() const override { return current_->IsBlocked(); }
  bool IsOver() const override { return current_->IsOver(); }
  bool IsOpen() const override { return current_->IsOpen(); }
  std::optional<base::MonotonicTime> NextDeadline() const override {
    return current_->NextDeadline();
  }
  void OnDeadline(base::MonotonicTime now) override { current_->OnDeadline(now); }
  void OnWritten(size_t bytes, size_t left) override { current_->OnWritten(bytes, left); }

 private:
  std::unique_ptr<SocketClient> current_;
  std::span<const std::string_view> headers_;  // Empty after the choice.
  BeginFn begin_second_;
  bool is_refused_ = false;  // current_ has been closed.
};

}  // namespace warren::broker
