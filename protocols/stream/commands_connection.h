// The commands that open, keep and close a connection, in the order of the handshake.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "protocols/stream/types.h"

namespace warren::broker::stream_protocol {

struct PeerProperties {
  static constexpr CommandId kId = RequestId(Key::kPeerProperties);
  CorrelationId correlation_id = {};
  StringMap properties = {};
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.properties); }
};
struct PeerPropertiesResponse {
  static constexpr CommandId kId = ResponseId(Key::kPeerProperties);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  StringMap properties = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.properties);
  }
};

struct SaslHandshake {
  static constexpr CommandId kId = RequestId(Key::kSaslHandshake);
  CorrelationId correlation_id = {};
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id); }
};
struct SaslHandshakeResponse {
  static constexpr CommandId kId = ResponseId(Key::kSaslHandshake);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  Strings mechanisms = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.mechanisms);
  }
};

struct SaslAuthenticate {
  static constexpr CommandId kId = RequestId(Key::kSaslAuthenticate);
  CorrelationId correlation_id = {};
  std::string_view mechanism = {};
  Blob data = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.mechanism, self.data);
  }
};
struct SaslAuthenticateResponse {
  static constexpr CommandId kId = ResponseId(Key::kSaslAuthenticate);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  Challenge challenge = {};  // Only with Code::kSaslChallenge.
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.challenge);
  }
};

// The server sends Tune. Some clients answer with Tune, and others with TuneResponse.
struct Tune {
  static constexpr CommandId kId = RequestId(Key::kTune);
  uint32_t frame_bytes_max = 0;    // 0: no limit.
  uint32_t heartbeat_seconds = 0;  // 0: no heartbeats.
  static void Fields(auto& self, auto& visit) {
    visit(self.frame_bytes_max, self.heartbeat_seconds);
  }
};
struct TuneResponse {
  static constexpr CommandId kId = ResponseId(Key::kTune);
  uint32_t frame_bytes_max = 0;
  uint32_t heartbeat_seconds = 0;
  static void Fields(auto& self, auto& visit) {
    visit(self.frame_bytes_max, self.heartbeat_seconds);
  }
};

struct Open {
  static constexpr CommandId kId = RequestId(Key::kOpen);
  CorrelationId correlation_id = {};
  std::string_view vhost = {};
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.vhost); }
};
struct OpenResponse {
  static constexpr CommandId kId = ResponseId(Key::kOpen);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  TrailingMap properties = {};  // Only with Code::kOk.
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.properties);
  }
};

struct VersionRange {
  Key key = {};
  uint16_t version_min = 1;
  uint16_t version_max = 1;
  static void Fields(auto& self, auto& visit) {
    visit(self.key, self.version_min, self.version_max);
  }
};
struct ExchangeCommandVersions {
  static constexpr CommandId kId = RequestId(Key::kExchangeCommandVersions);
  CorrelationId correlation_id = {};
  std::vector<VersionRange> commands = {};
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.commands); }
};
struct ExchangeCommandVersionsResponse {
  static constexpr CommandId kId = ResponseId(Key::kExchangeCommandVersions);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  std::vector<VersionRange> commands = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.commands);
  }
};

// Both sides send Heartbeat and Close.
struct Heartbeat {
  static constexpr CommandId kId = RequestId(Key::kHeartbeat);
  static void Fields(auto& /*self*/, auto& /*visit*/) {}
};

struct Close {
  static constexpr CommandId kId = RequestId(Key::kClose);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  std::string_view reason = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.reason);
  }
};
using CloseResponse = PlainResponse<Key::kClose>;

}  // namespace warren::broker::stream_protocol
