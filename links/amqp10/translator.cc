#include "links/amqp10/translator.h"

#include <utility>

#include "base/check.h"
#include "broker/messages/sections.h"
#include "broker/ports/link_extensions.h"

namespace warren::links {
namespace {

constexpr uint32_t kTicksUntilBlocked = 4;

}  // namespace

Translator::Translator(Amqp10Client::Options options, Translation translation)
    : client_(std::move(options), this),
      context_{.client = &client_, .translation = std::move(translation)} {}

void Translator::FromClient(std::string_view frames) {
  if (frames.starts_with(amqp::kProtocolHeader)) frames.remove_prefix(amqp::kProtocolHeader.size());
  while (!frames.empty() && !ended_) {
    const amqp::FrameResult parsed = amqp::ParseFrame(frames, 0);
    WARREN_CHECK(parsed.status == amqp::FrameStatus::kFrame);
    frames.remove_prefix(parsed.size);
    const amqp::FrameView& frame = parsed.frame;
    if (frame.channel == 0) {
      if (frame.type == amqp::FrameType::kMethod)
        OnConnectionMethod(*amqp::DecodeMethod(frame.payload));
    } else if (frame.type == amqp::FrameType::kMethod &&
               amqp::PeekMethodId(frame.payload) == amqp::ChannelOpen::kId) {
      auto channel = std::make_unique<TranslatedChannel>(&context_, frame.channel);
      channels_[frame.channel] = channel.get();
      sessions_.emplace(channel->session(), std::move(channel));
    } else if (const auto found = channels_.find(frame.channel); found != channels_.end()) {
      found->second->OnFrame(frame);
    }
  }
  Flush();
}

size_t Translator::FromServer(std::string_view bytes) {
  const size_t used = client_.Receive(bytes);
  Flush();
  return used;
}

// Without the version, no link takes the server for one that needs special treatment in AMQP 0-9-1.
void Translator::OnOpen(const amqp::Table& properties, bool has_link_pairs) {
  const amqp::Value* const product = properties.Find("product");
  context_.has_management = has_link_pairs && properties.Find("cluster_name") != nullptr;
  amqp::Table capabilities{{std::string(broker::kSectionsCapability), true}};
  if (properties.Find(broker::kStreamPositionsCapability) != nullptr)
    capabilities.Set(broker::kStreamPositionsCapability, true);
  const std::string shown = amqp::EncodeTable(
      {{"product", product != nullptr && product->AsString() ? *product : amqp::Value("")},
       {"capabilities", capabilities}});
  Write(amqp::ConnectionStart{.version_minor = 9,
                              .server_properties = amqp::TableView(shown),
                              .mechanisms = "PLAIN AMQPLAIN EXTERNAL ANONYMOUS",
                              .locales = "en_US"});
}

void Translator::OnConnectionMethod(const amqp::Method& method) {
  if (std::holds_alternative<amqp::ConnectionStartOk>(method))
    Write(amqp::ConnectionTune{.frame_max = context_.frame_bytes_max});
  if (std::holds_alternative<amqp::ConnectionOpen>(method)) Write(amqp::ConnectionOpenOk{});
  if (!std::holds_alternative<amqp::ConnectionClose>(method)) return;
  is_closing_ = true;
  for (const auto& [id, channel] : sessions_) channel->ReleaseAll();
}

void Translator::Flush() {
  for (const auto& [id, channel] : sessions_) channel->Flush();
  if (stalled_ticks_ > 0 &&
      (client_.sent_frames() != sent_frames_ || client_.waiting_bytes() == 0) &&
      std::exchange(stalled_ticks_, 0) >= kTicksUntilBlocked)
    Write(amqp::ConnectionUnblocked{});
  if (is_closing_ && client_.waiting_bytes() == 0) client_.Close();
}

void Translator::Tick(base::MonotonicTime now, bool is_reading) {
  client_.Tick(now, is_reading);
  for (const auto& [id, channel] : sessions_) {
    if (is_reading) channel->Tick();
  }
  const bool is_stalled =
      std::exchange(sent_frames_, client_.sent_frames()) == client_.sent_frames() &&
      client_.waiting_bytes() > 0;
  if (is_stalled && ++stalled_ticks_ == kTicksUntilBlocked)
    Write(amqp::ConnectionBlocked{.reason = "it gives no credit"});
  Flush();
}

void Translator::OnEnded(Amqp10Client::SessionId session, const Fault& fault) {
  const std::unique_ptr<TranslatedChannel> channel = std::move(sessions_.extract(session).mapped());
  std::erase_if(channels_, [&channel](const auto& each) { return each.second == channel.get(); });
  channel->OnEnded(fault);
}

void Translator::OnClosed(const absl::Status& why) {
  Flush();  // The outcomes before the close count.
  if (why.ok()) Write(amqp::ConnectionCloseOk{});
  ended_ = why.ok() ? absl::CancelledError("closed by the client") : why;
}

}  // namespace warren::links
