// Options of the transport over gRPC. Does not need gRPC's headers.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "replication/transport/config.h"
#include "replication/transport/hello.h"
#include "replication/transport/tls_mode.h"

namespace grpc {
class Service;
}

namespace warren::replication {

class NameResolver;
class PeerAuthenticator;

// PEM files. They are reloaded when they change. To replace certificate and key, replace both at
// once, for example with a symbolic link to their directory. Open streams are not affected.
struct TlsFiles {
  // The certificate of this node, with its name among the subject alternative names, followed by
  // intermediate certificates.
  std::string certificate;
  std::string private_key;
  // Certificates of the authorities that may sign the certificates of other nodes.
  std::string authorities;
  // How often the files are checked for changes: whole seconds, at least one.
  absl::Duration reload_interval = absl::Seconds(10);
  TlsMode mode = TlsMode::kRequire;
};

inline bool ConnectsWithTls(const std::optional<TlsFiles>& tls) {
  return tls.has_value() && tls->mode != TlsMode::kAccept;
}

struct GrpcTransportOptions {
  NodeIdentity self;
  // host:port; port 0 selects a free port. Other nodes may use another name for this host.
  std::string listen_address;
  TransportConfig config;
  std::optional<TlsFiles> tls;  // nullopt: plaintext.
  // Contains the secret that all nodes of the cluster share (peer_authenticator.h). Null: there is
  // no secret, and without TLS every client that reaches the port can act as a member.
  std::shared_ptr<PeerAuthenticator> authenticator;
  // Additional services on the same port. Each service must call AdmitCall() (proven_call.h) before
  // it reads a message. Borrowed until the transport has stopped.
  std::vector<grpc::Service*> services;
  std::shared_ptr<NameResolver> resolver;  // Null: NameResolver::OfProcess().
  base::Logger log;
  const base::Clock* clock = nullptr;
};

}  // namespace warren::replication
