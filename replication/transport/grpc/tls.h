// TLS credentials for connections between nodes.
#pragma once

#include <grpcpp/security/auth_context.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "replication/transport/grpc/options.h"
#include "replication/transport/hello.h"

namespace warren::replication {

// The credentials for opening and accepting streams.
struct PeerCredentials {
  std::shared_ptr<grpc::ChannelCredentials> client;
  std::shared_ptr<grpc::ServerCredentials> server;
};
PeerCredentials PlaintextCredentials();
// Mutual TLS: each side requests the certificate of the other one. The name in the certificate is
// checked after the TLS handshake (hello.h), so that both sides learn why it is refused. Returns
// NOT_FOUND or INVALID_ARGUMENT if a file cannot be read or is not a PEM file.
absl::StatusOr<PeerCredentials> TlsCredentials(const TlsFiles& files);

// Returns the subject alternative names of the peer's certificate, or its common name if there are
// none.
CertificateNames NamesInCertificate(const grpc::AuthContext& context);
// Returns whether the connection uses TLS. `context` may be null.
bool UsesTls(const grpc::AuthContext* context);

// Returns INVALID_ARGUMENT if other nodes would refuse the certificate in this file for a node of
// this name.
absl::Status CheckCertificateName(const std::string& path, const std::string& node_name);

}  // namespace warren::replication
