#include "protocols/amqp10/frames.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "amqp/wire.h"
#include "formats/amqp10/conversion/table_writer.h"

namespace warren::broker::amqp10_protocol {
namespace {

constexpr auto kCodeNames = std::to_array<std::pair<Code, std::string_view>>(
    {{Code::kOpen, "open"},
     {Code::kBegin, "begin"},
     {Code::kAttach, "attach"},
     {Code::kFlow, "flow"},
     {Code::kTransfer, "transfer"},
     {Code::kDisposition, "disposition"},
     {Code::kDetach, "detach"},
     {Code::kEnd, "end"},
     {Code::kClose, "close"},
     {Code::kReceived, "received"},
     {Code::kAccepted, "accepted"},
     {Code::kRejected, "rejected"},
     {Code::kReleased, "released"},
     {Code::kModified, "modified"},
     {Code::kSource, "source"},
     {Code::kTarget, "target"},
     {Code::kCoordinator, "coordinator"},
     {Code::kDeclare, "declare"},
     {Code::kDischarge, "discharge"},
     {Code::kTransactionalState, "transactional-state"},
     {Code::kSaslMechanisms, "sasl-mechanisms"},
     {Code::kSaslOutcome, "sasl-outcome"},
     {Code::kSaslInit, "sasl-init"},
     {Code::kSaslResponse, "sasl-response"}});

}  // namespace

Code CodeOf(const Value& composite) {
  if (composite.type() != Type::kList) return Code::kUnknown;
  const Value descriptor = composite.Descriptor();
  if (const std::optional<uint64_t> number = descriptor.AsUnsigned())
    return *number <= UINT8_MAX ? static_cast<Code>(*number) : Code::kUnknown;
  constexpr std::string_view kPrefix = "amqp:";
  constexpr std::string_view kSuffix = ":list";
  std::string_view name = descriptor.AsText().value_or("");
  if (!name.starts_with(kPrefix) || !name.substr(kPrefix.size()).ends_with(kSuffix))
    return Code::kUnknown;
  name = name.substr(kPrefix.size(), name.size() - kPrefix.size() - kSuffix.size());
  for (const auto& [code, known] : kCodeNames) {
    if (known == name) return code;
  }
  return Code::kUnknown;
}

void WriteSymbols(Writer& writer, std::initializer_list<std::string_view> symbols) {
  const Writer::Open array = writer.BeginArray(Type::kSymbol);
  for (const std::string_view symbol : symbols) writer.Symbol(symbol);
  writer.End(array);
}

bool HasSymbol(const Value& multiple, std::string_view symbol) {
  for (Elements elements = multiple.elements(); !elements.AtEnd();) {
    if (elements.Next().AsText() == symbol) return true;
  }
  return multiple.AsText() == symbol;
}

amqp::Table TableOf(const Value& map) {
  if (map.type() != Type::kMap) return {};
  std::string fields;
  amqp10::TableWriter table(&fields, SIZE_MAX);
  Elements elements = map.elements();
  for (size_t count = 0; !elements.AtEnd() && count < amqp::kTableFieldsMax; ++count) {
    const std::optional<std::string_view> name = elements.Next().AsText();
    const Value value = elements.Next();
    if (name) table.Field(*name, value);
  }
  return amqp::TableView(fields).Decode().value_or(amqp::Table());
}

std::optional<uint32_t> Fields::Uint() {
  const std::optional<uint64_t> number = Typed(&Value::AsUnsigned);
  is_valid_ = is_valid_ && number.value_or(0) <= UINT32_MAX;
  return number ? std::optional(static_cast<uint32_t>(*number)) : std::nullopt;
}

Terminus Terminus::Of(const Value& value) {
  Terminus terminus;
  terminus.value = value;
  const Code code = CodeOf(value);
  if (code != Code::kSource && code != Code::kTarget) return terminus;
  Fields fields(value);
  terminus.address = fields.Bytes();
  terminus.is_durable = fields.Uint().value_or(0) > 0;
  fields.Any();  // expiry-policy
  fields.Any();  // timeout
  terminus.is_dynamic = fields.Flag();
  fields.Any();  // dynamic-node-properties
  if (code == Code::kSource) {
    terminus.is_browsing = fields.Bytes() == "copy";
    terminus.filters = fields.Any();
    fields.Any();  // default-outcome
    fields.Any();  // outcomes
  }
  terminus.capabilities = fields.Any();
  return terminus;
}

Attach Attach::Read(Fields& fields) {
  Attach attach;
  attach.name = fields.Required(fields.Bytes());
  attach.handle = fields.Required(fields.Uint());
  attach.is_from_receiver = fields.Flag();
  constexpr auto kMixed = static_cast<uint32_t>(SettleMode::kMixed);
  attach.settle_mode = static_cast<SettleMode>(std::min(fields.Uint().value_or(kMixed), kMixed));
  attach.receiver_settles_second = fields.Uint() == 1U;
  attach.source = Terminus::Of(fields.Any());
  attach.target = Terminus::Of(fields.Any());
  attach.resumes_deliveries = !fields.Any().elements().AtEnd();
  fields.Any();  // incomplete-unsettled
  attach.initial_delivery_count = fields.Uint().value_or(0);
  attach.message_bytes_max = fields.Any().AsUnsigned().value_or(0);
  attach.offers_filters = HasSymbol(fields.Any(), "AMQP_FILTEX_PROP_V1_0");
  fields.Any();  // desired-capabilities
  attach.properties = fields.Any();
  return attach;
}

Flow Flow::Read(Fields& fields) {
  Flow flow;
  flow.next_incoming_id = fields.Uint().value_or(0);
  flow.incoming_window = fields.Required(fields.Uint());
  fields.Uint();  // next-outgoing-id
  flow.outgoing_window = fields.Uint().value_or(0);
  flow.handle = fields.Uint();
  flow.delivery_count = fields.Uint().value_or(0);
  flow.link_credit = fields.Uint();
  fields.Uint();  // available
  flow.drains = fields.Flag();
  flow.wants_echo = fields.Flag();
  return flow;
}

Transfer Transfer::Read(Fields& fields) {
  Transfer transfer;
  transfer.handle = fields.Required(fields.Uint());
  transfer.delivery_id = fields.Uint();
  fields.Any();  // delivery-tag
  fields.Any();  // message-format
  transfer.is_settled = fields.Flag();
  transfer.has_more = fields.Flag();
  fields.Any();  // rcv-settle-mode
  transfer.state = fields.Any();
  fields.Any();  // resume
  transfer.is_aborted = fields.Flag();
  return transfer;
}

Disposition Disposition::Read(Fields& fields) {
  Disposition disposition;
  disposition.is_from_receiver = fields.Flag();
  disposition.first = fields.Required(fields.Uint());
  disposition.last = fields.Uint().value_or(disposition.first);
  disposition.is_settled = fields.Flag();
  disposition.state = fields.Any();
  return disposition;
}

size_t SizeOfSentFrame(std::string_view output) {
  if (output.size() <= kFrameHeaderBytes) return output.size();
  if (output.starts_with("AMQP")) return kFrameHeaderBytes;
  return std::clamp<size_t>(amqp::FromBigEndian<uint32_t>(output.data()), kFrameHeaderBytes,
                            output.size());
}

}  // namespace warren::broker::amqp10_protocol
