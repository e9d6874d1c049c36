// The handshake at the start of a stream: identities, and acceptance or refusal. Format:
// docs/formats/peer_frames.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "replication/protocol/versions.h"
#include "replication/transport/transport.h"

namespace warren::replication {

// Maximum length of the names of nodes and clusters.
inline constexpr size_t kNodeNameBytesMax = 255;

// The identity of a node for its peers.
struct NodeIdentity {
  std::string cluster;  // Generated when the cluster is created; equal on all its nodes.
  NodeId node;
  std::string name;
  Incarnation incarnation;
  uint32_t protocol_min = kProtocolMin;
  uint32_t protocol_max = kProtocolMax;
  friend bool operator==(const NodeIdentity&, const NodeIdentity&) = default;
};

// The first message of the node that opens a stream.
struct Hello {
  NodeIdentity from;
  NodeId to;  // The node that the sender expects.
  StreamClass stream = StreamClass::kControl;
  friend bool operator==(const Hello&, const Hello&) = default;
};

// The values are part of the format. Unknown values are treated like kOther.
enum class RefusalReason : uint8_t {
  kOther = 1,
  kMalformed = 2,     // The hello could not be decoded.
  kOtherCluster = 3,  // The nodes belong to different clusters.
  kNotAMember = 4,    // The sender is not one of the receiver's peers.
  kOtherName = 5,     // The receiver knows the sender by another name.
  kOtherNode = 6,     // The receiver is not the node that the sender expects.
  kVersion = 7,       // The nodes have no common protocol version.
  kCertificate = 8,   // The sender's certificate is not valid for its name.
  kStale = 9,         // A later incarnation of the sender has already connected.
};
std::string_view Name(RefusalReason reason);

struct Refusal {
  RefusalReason reason = RefusalReason::kOther;
  std::string text;  // For display: the observed and the expected value.
  friend bool operator==(const Refusal&, const Refusal&) = default;
};
// Returns PERMISSION_DENIED, UNAUTHENTICATED (for certificates) or FAILED_PRECONDITION (for
// versions).
absl::Status ToStatus(const Refusal& refusal);

// The answer: the identity of the receiver, and the refusal, if any.
struct HelloReply {
  NodeIdentity from;
  std::optional<Refusal> refusal;
  friend bool operator==(const HelloReply&, const HelloReply&) = default;
};

std::string EncodeHello(const Hello& hello);
std::string EncodeHelloReply(const HelloReply& reply);
// Sent by the node that opened the stream, if it refuses the receiver's identity.
std::string EncodeRefusal(const Refusal& refusal);
// Return INVALID_ARGUMENT for invalid bytes. Fields of later versions are ignored.
absl::StatusOr<Hello> DecodeHello(std::string_view bytes);
absl::StatusOr<HelloReply> DecodeHelloReply(std::string_view bytes);
absl::StatusOr<Refusal> DecodeRefusal(std::string_view bytes);
// Distinguishes refusals from frames.
bool LooksLikeRefusal(std::string_view bytes);

// The names in the peer's certificate; nullopt without TLS.
using CertificateNames = std::optional<std::vector<std::string>>;

// Checks the hello of a node that wants to open a stream to `self`. `peers` are the peers of
// `self`. Returns nullopt if the hello is accepted.
std::optional<Refusal> JudgeHello(const NodeIdentity& self, std::span<const PeerAddress> peers,
                                  const Hello& hello, const CertificateNames& certificate);

// Checks whether the node that answered is the expected peer. Does not check whether it has
// accepted this node.
std::optional<Refusal> JudgeReply(const NodeIdentity& self, const PeerAddress& peer,
                                  const HelloReply& reply, const CertificateNames& certificate);

}  // namespace warren::replication
