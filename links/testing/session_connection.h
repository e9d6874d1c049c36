// SessionConnection: a client connection without a socket, for tests and simulations.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "amqp/client/connection.h"
#include "amqp/client/session.h"

namespace warren::links::testing {

// A subclass moves the bytes of session(), except while is_paused(), and then calls Report(). It
// does so soon after OnOutput().
class SessionConnection : public amqp::client::Connection, public amqp::client::SessionHost {
 public:
  using Channel = amqp::client::Channel;
  using ClientSession = amqp::client::ClientSession;

  explicit SessionConnection(const amqp::client::ConnectionOptions& options)
      : session_(options, this) {}

  ClientSession& session() { return session_; }
  bool is_reported_closed() const { return is_reported_closed_; }
  // `connection` keeps `opened` until the end of the handshake.
  static void AwaitOpen(const std::shared_ptr<SessionConnection>& connection, OnOpened opened) {
    connection->opened_ = [weak = std::weak_ptr(connection),
                           opened = std::move(opened)](const absl::Status& status) mutable {
      if (!status.ok()) return opened(status);
      opened(std::shared_ptr<Connection>(weak.lock()));
    };
  }

  void OpenChannel(OnChannel opened) override {
    const auto held = std::make_shared<std::shared_ptr<Channel>>();
    const auto done = std::make_shared<OnChannel>(std::move(opened));
    auto channel = session_.OpenChannel([held, done](const auto& reply) {
      std::shared_ptr<Channel> open = std::exchange(*held, nullptr);
      reply.ok() ? (*done)(std::move(open)) : (*done)(reply.status());
    });
    if (!channel.ok()) return (*done)(channel.status());
    *held = *std::move(channel);
  }
  void Close(base::Callback<void()> closed) override {
    if (why_closed_) return closed();
    close_callbacks_.push_back(std::move(closed));
    is_paused_ = false;
    session_.Close();
    OnOutput();
  }
  bool is_open() const override { return session_.state() == ClientSession::State::kOpen; }
  size_t unwritten_bytes() const override { return session_.output().size(); }
  bool WouldBlock() const override { return false; }
  void OnWritable(absl::AnyInvocable<void()> /*callback*/) override {}
  void PauseReading() override { is_paused_ = true; }
  void ResumeReading() override {
    is_paused_ = false;
    OnOutput();
  }
  bool blocked() const override { return session_.blocked(); }
  void OnBlocked(absl::AnyInvocable<void(bool, std::string_view)> /*callback*/) override {}
  void OnClosed(absl::AnyInvocable<void(const absl::Status&)> callback) override {
    on_closed_ = std::move(callback);
  }
  const amqp::Table& server_properties() const override { return session_.server_properties(); }
  uint32_t frame_max() const override { return session_.frame_max(); }
  uint64_t reads() const override { return session_.receives(); }
  boost::asio::io_context* context() const override { return nullptr; }

 protected:
  bool is_paused() const { return is_paused_; }
  // Calls the callbacks for the start and the end of the connection.
  void Report() {
    if (is_open()) return std::exchange(opened_, nullptr)(absl::OkStatus());
    if (!why_closed_) return;
    is_reported_closed_ = true;
    std::exchange(opened_, nullptr)(*why_closed_);
    std::exchange(on_closed_, nullptr)(*why_closed_);
    for (auto& closed : std::exchange(close_callbacks_, {})) closed();
  }

 private:
  void OnOpen() override {}
  void OnClosed(const absl::Status& why) override { why_closed_ = why; }
  void OnBlocked(std::string_view /*reason*/) override {}
  void OnUnblocked() override {}

  ClientSession session_;
  bool is_paused_ = false;
  bool is_reported_closed_ = false;
  std::optional<absl::Status> why_closed_;
  base::Callback<void(const absl::Status&)> opened_;
  base::Callback<void(const absl::Status&)> on_closed_;
  std::vector<base::Callback<void()>> close_callbacks_;
};

}  // namespace warren::links::testing
