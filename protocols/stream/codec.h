// Encodes and decodes the commands of the stream protocol, for servers and for clients.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "amqp/wire.h"
#include "base/check.h"
#include "protocols/stream/commands_connection.h"
#include "protocols/stream/commands_consuming.h"
#include "protocols/stream/commands_publishing.h"
#include "protocols/stream/commands_topology.h"
#include "protocols/stream/field_reader.h"
#include "protocols/stream/field_writer.h"
#include "protocols/stream/frame.h"

namespace warren::broker::stream_protocol {

template <typename... Commands>
struct CommandList {};

using ClientCommands =
    CommandList<Publish, PublishV2, Credit, StoreOffset, Heartbeat, DeclarePublisher,
                DeletePublisher, QueryPublisherSequence, Subscribe, Unsubscribe, QueryOffset,
                ResolveOffsetSpec, ConsumerUpdateResponse, Create, Delete, StreamStats, Metadata,
                CreateSuperStream, DeleteSuperStream, Route, Partitions, PeerProperties,
                SaslHandshake, SaslAuthenticate, Tune, TuneResponse, Open, ExchangeCommandVersions,
                Close, CloseResponse>;

using ServerCommands =
    CommandList<Deliver, DeliverV2, PublishConfirm, PublishError, Heartbeat,
                DeclarePublisherResponse, DeletePublisherResponse, QueryPublisherSequenceResponse,
                SubscribeResponse, UnsubscribeResponse, CreditResponse, QueryOffsetResponse,
                ResolveOffsetSpecResponse, ConsumerUpdate, CreateResponse, DeleteResponse,
                StreamStatsResponse, MetadataResponse, MetadataUpdate, CreateSuperStreamResponse,
                DeleteSuperStreamResponse, RouteResponse, PartitionsResponse,
                PeerPropertiesResponse, SaslHandshakeResponse, SaslAuthenticateResponse, Tune,
                OpenResponse, ExchangeCommandVersionsResponse, Close, CloseResponse>;

// Appends the frame of a command to a std::string or a base::BytesBuilder. For Deliver, it leaves
// out the data of the chunk and ignores `chunk.data`. The caller must send the chunk's
// header.data_bytes bytes next, so it does not have to copy them.
template <typename Command, typename Out>
void AppendFrameHead(const Command& command, Out* out) {
  FieldWriter counter(nullptr);
  Command::Fields(command, counter);
  size_t fields_bytes = counter.size();
  if constexpr (Command::kId.key == Key::kDeliver) fields_bytes += command.chunk.header.data_bytes;
  char* const at = amqp::ExtendBy(out, kFrameHeaderBytes + counter.size());
  FieldWriter writer(PutFrameHeader(at, Command::kId, fields_bytes));
  Command::Fields(command, writer);
}

// Appends the whole frame of a command.
template <typename Command, typename Out>
void AppendFrame(const Command& command, Out* out) {
  AppendFrameHead(command, out);
  if constexpr (Command::kId.key == Key::kDeliver) {
    WARREN_CHECK(command.chunk.data.size() == command.chunk.header.data_bytes);
    amqp::PutBytes(amqp::ExtendBy(out, command.chunk.data.size()), command.chunk.data);
  }
}

// Returns false if the frame is another command, is malformed, or has bytes after its last field.
// The strings of `command` refer to the frame. Its arrays keep their memory, so decoding into the
// same object again allocates none.
template <typename Command>
bool Decode(const Frame& frame, Command* command) {
  if (frame.id != Command::kId) return false;
  if constexpr (Command::kId.is_response && requires { command->correlation_id, command->code; }) {
    // A response that reports an error may end after its code.
    FieldReader head(frame.fields);
    CorrelationId correlation_id = {};
    Code code = Code::kOk;
    head(correlation_id, code);
    if (head.AtEnd() && code != Code::kOk) {
      *command = {.correlation_id = correlation_id, .code = code};
      return true;
    }
  }
  FieldReader reader(frame.fields);
  Command::Fields(*command, reader);
  // A client may put a value behind an offset type that has none.
  return std::same_as<Command, ConsumerUpdateResponse> ? reader.ok() : reader.AtEnd();
}

enum class DispatchResult : uint8_t {
  kHandled,
  kUnknownCommand,  // The list has no command with this key, direction and version.
  kMalformed,
};

// Decodes the frame as one of the listed commands, and calls `handle` with the command. A server
// passes ClientCommands(), and a client passes ServerCommands().
template <typename... Commands, typename Handle>
DispatchResult Dispatch(CommandList<Commands...> /*list*/, const Frame& frame, Handle&& handle) {
  DispatchResult result = DispatchResult::kUnknownCommand;
  const auto attempt = [&](auto command) {
    result = Decode(frame, &command) ? DispatchResult::kHandled : DispatchResult::kMalformed;
    if (result == DispatchResult::kHandled) handle(std::move(command));
    return true;
  };
  static_cast<void>(((frame.id == Commands::kId && attempt(Commands())) || ...));
  return result;
}

}  // namespace warren::broker::stream_protocol
