// Translator: acts as a server of AMQP 0-9-1, by means of a server of AMQP 1.0.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "links/amqp10/client.h"
#include "links/amqp10/translated_channel.h"

namespace warren::links {

// Its client must be that of amqp/client/, whose frames it trusts. It logs in with its own options,
// and only then sends connection.start. It reports a server that gives no credit for two seconds
// with connection.blocked.
//
// Thread safety: one thread.
class Translator final : private Amqp10Client::Listener {
 public:
  Translator(Amqp10Client::Options options, Translation translation);

  void FromClient(std::string_view frames);  // Requires: whole frames.
  // Returns how many bytes it has used. Pass the rest again, with more.
  size_t FromServer(std::string_view bytes);
  void Tick(base::MonotonicTime now, bool is_reading);  // See Amqp10Client::Tick().
  std::string& to_client() { return context_.output; }
  std::string& to_server() { return client_.output(); }
  size_t waiting_bytes() const { return client_.waiting_bytes(); }     // For credit.
  const std::optional<absl::Status>& ended() const { return ended_; }  // Not OK.

 private:
  using LinkId = Amqp10Client::LinkId;
  using Fault = Amqp10Client::Fault;

  void OnConnectionMethod(const amqp::Method& method);
  void Flush();
  template <typename Method>
  void Write(const Method& method) {
    amqp::AppendMethodFrame(&context_.output, 0, method);
  }

  void OnOpen(const amqp::Table& properties, bool has_link_pairs) override;
  void OnBegun(Amqp10Client::SessionId session) override { sessions_.at(session)->OnBegun(); }
  void OnAttached(LinkId link) override { sessions_.at(link.session)->OnAttached(link); }
  void OnFlow(LinkId link) override { sessions_.at(link.session)->OnFlow(link); }
  void OnMessage(LinkId link, const Amqp10Client::Delivery& delivery) override {
    sessions_.at(link.session)->OnMessage(link, delivery);
  }
  void OnOutcome(LinkId link, uint64_t number, const amqp10::Value& outcome) override {
    sessions_.at(link.session)->OnOutcome(number, outcome);
  }
  void OnDetached(LinkId link, const Fault& fault) override {
    sessions_.at(link.session)->Fail(fault);
  }
  void OnEnded(Amqp10Client::SessionId session, const Fault& fault) override;
  void OnClosed(const absl::Status& why) override;

  Amqp10Client client_;
  TranslatedChannel::Context context_;
  // The client may use a number again before the server has ended its session.
  std::map<Amqp10Client::SessionId, std::unique_ptr<TranslatedChannel>> sessions_;
  std::map<uint16_t, TranslatedChannel*> channels_;
  bool is_closing_ = false;
  uint64_t sent_frames_ = 0;  // At the last Tick().
  uint32_t stalled_ticks_ = 0;
  std::optional<absl::Status> ended_;
};

}  // namespace warren::links
