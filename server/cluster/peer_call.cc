#include "server/cluster/peer_call.h"

#include <grpcpp/create_channel.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "proto/peer_call.grpc.pb.h"
#include "replication/transport/grpc/channel_arguments.h"
#include "replication/transport/grpc/grpc_status.h"
#include "replication/transport/grpc/proven_call.h"
#include "replication/transport/grpc/sockets/dialed_socket.h"
#include "replication/transport/grpc/sockets/name_resolver.h"
#include "replication/transport/grpc/tls.h"
#include "server/cluster/formation.h"
#include "server/cluster/peer_call_service.h"

namespace warren::server {
namespace {

using replication::DialedSocket;
using replication::IpAddresses;
using replication::NameResolver;
using replication::PeerAddress;

constexpr absl::Duration kCallPingInterval = absl::Seconds(1);
constexpr absl::Duration kCallQuietMin = absl::Seconds(2);
constexpr absl::Duration kCallWatchInterval = absl::Milliseconds(250);
// Of one message. A reply can have any number of messages.
constexpr int kReplyBytesMax = 4 * 1024 * 1024;

// Returns how long the other host's kernel may be silent. It answers after one round trip, and a
// call needs up to eight.
absl::Duration HostSilenceLimit(absl::Duration timeout) {
  return std::max(kCallQuietMin, timeout / 8);
}

absl::StatusOr<IpAddresses> AddressesOfNode(NameResolver* resolver, const PeerAddress& to) {
  if (to.node != replication::NodeId()) {
    if (auto known = resolver->Known(to.address); known.has_value() && known->ok()) return *known;
  }
  return resolver->Resolve(to.address);
}

absl::StatusOr<std::shared_ptr<grpc::Channel>> OpenChannel(
    const ClusterSettings& settings, const IpAddresses& addresses,
    const grpc::ChannelArguments& arguments) {
  replication::PeerCredentials credentials = replication::PlaintextCredentials();
  if (const auto tls = PeerTls(settings); replication::ConnectsWithTls(tls)) {
    WARREN_ASSIGN_OR_RETURN(credentials, replication::TlsCredentials(*tls));
  }
  return grpc::CreateCustomChannel(replication::GrpcTarget(addresses), credentials.client,
                                   arguments);
}

// Closes the socket of a call if the node is both quiet and suspected. Borrows its arguments.
class QuietNodeWatch {
 public:
  QuietNodeWatch(DialedSocket* socket, const std::function<bool()>& is_suspected) {
    if (is_suspected)
      thread_ = std::thread([this, socket, &is_suspected] { Run(socket, is_suspected); });
  }
  ~QuietNodeWatch() { Stop(); }

  // Returns whether the socket was closed.
  bool Stop() {
    {
      const std::lock_guard lock(mutex_);
      is_stopped_ = true;
    }
    stopped_.notify_all();
    if (thread_.joinable()) thread_.join();
    return has_closed_;
  }

 private:
  void Run(DialedSocket* socket, const std::function<bool()>& is_suspected) {
    while (!AwaitStop()) {
      if (socket->QuietFor() < kCallQuietMin || !is_suspected()) continue;
      has_closed_ = true;
      socket->Close();
      return;
    }
  }
  bool AwaitStop() {
    std::unique_lock lock(mutex_);
    return stopped_.wait_for(lock, absl::ToChronoMilliseconds(kCallWatchInterval),
                             [this] { return is_stopped_; });
  }

  std::mutex mutex_;
  std::condition_variable stopped_;
  bool is_stopped_ = false;  // Guarded by mutex_.
  bool has_closed_ = false;
  std::thread thread_;
};

using SealedStream = grpc::ClientReaderWriter<peer::v1::Sealed, peer::v1::Sealed>;

// Reads messages up to the status, which it returns. Returns UNAVAILABLE if the call ends before,
// and UNAUTHENTICATED if a message does not come from a node that knows the secret.
absl::StatusOr<grpc::Status> ReadReply(SealedStream* stream, replication::CallCipher* seal,
                                       std::vector<std::string>* messages) {
  peer::v1::Sealed sealed;
  while (stream->Read(&sealed)) {
    WARREN_ASSIGN_OR_RETURN(const std::string opened, seal->Open(sealed.content()));
    peer::v1::Reply reply;
    if (!reply.ParseFromString(opened))
      return absl::DataLossError("the other node sent an invalid reply");
    if (reply.has_status()) {
      return grpc::Status(static_cast<grpc::StatusCode>(reply.status().code()),
                          reply.status().text());
    }
    messages->push_back(std::move(*reply.mutable_message()));
  }
  return absl::UnavailableError("the other node's reply is incomplete");
}

absl::StatusOr<grpc::Status> Call(const std::shared_ptr<grpc::Channel>& channel,
                                  const base::Secret& secret, absl::Duration timeout,
                                  const peer::v1::Request& request,
                                  std::vector<std::string>* messages) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + absl::ToChronoMilliseconds(timeout));
  WARREN_ASSIGN_OR_RETURN(
      replication::CallCipher seal,
      replication::AskAndProve(channel, secret, PeerCallService::kMethod, &context));
  const auto stream = peer::v1::PeerCalls::NewStub(channel)->Call(&context);
  peer::v1::Sealed sealed;
  sealed.set_content(seal.Seal(request.SerializeAsString()));
  stream->Write(sealed);
  stream->WritesDone();
  auto status = ReadReply(stream.get(), &seal, messages);
  const bool has_ended = absl::IsUnavailable(status.status());
  if (!status.ok() && !has_ended) context.TryCancel();
  const grpc::Status end = stream->Finish();
  if (has_ended && !end.ok()) return replication::FromGrpcStatus(end);
  return status;
}

struct PeerQuestion {
  const peer::v1::Request& request;
  absl::Duration timeout;
  const std::function<bool()>& is_suspected;
};

absl::StatusOr<grpc::Status> ConnectAndCall(const ClusterSettings& settings, const PeerAddress& to,
                                            const PeerQuestion& question,
                                            std::vector<std::string>* messages) {
  const std::shared_ptr<NameResolver> resolver = NameResolver::OfProcess();
  WARREN_ASSIGN_OR_RETURN(const IpAddresses addresses, AddressesOfNode(resolver.get(), to));
  const absl::Duration timeout = question.timeout;
  grpc::ChannelArguments arguments =
      replication::ClientArguments({.handshake = timeout,
                                    .ping_interval = kCallPingInterval,
                                    .ping_timeout = 2 * timeout,
                                    .reply_bytes_max = kReplyBytesMax},
                                   to.name);
  DialedSocket socket;
  socket.Attach(HostSilenceLimit(timeout), &arguments);
  const auto channel = OpenChannel(settings, addresses, arguments);
  if (!channel.ok()) return absl::UnavailableError(channel.status().message());

  QuietNodeWatch watch(&socket, question.is_suspected);
  auto status = Call(*channel, SecretsOf(settings)->own(), timeout, question.request, messages);
  const bool was_given_up = watch.Stop();
  // FAILED_PRECONDITION: another node may have the address now.
  if (!status.ok() || status->error_code() == grpc::StatusCode::FAILED_PRECONDITION) {
    resolver->Refresh(to.address);
  }
  if (status.ok()) return status;
  if (was_given_up) {
    return absl::UnavailableError(absl::StrCat(to.address, ": the node does not respond"));
  }
  if (socket.UnansweredFor() >= HostSilenceLimit(timeout)) {
    return absl::DeadlineExceededError(absl::StrCat(
        to.address, ": no answer within ", absl::FormatDuration(HostSilenceLimit(timeout))));
  }
  return status;
}

}  // namespace

PeerReply CallPeer(const ClusterSettings& settings, const PeerAddress& to, absl::Duration timeout,
                   const peer::v1::Request& request, const std::function<bool()>& is_suspected) {
  PeerReply reply;
  const auto status = ConnectAndCall(
      settings, to, {.request = request, .timeout = timeout, .is_suspected = is_suspected},
      &reply.messages);
  if (status.ok()) {
    reply.status = *status;
  } else if (absl::IsUnauthenticated(status.status())) {
    reply.status = {
        grpc::StatusCode::PERMISSION_DENIED,
        absl::StrCat("the node at ", to.address, " uses a different warren.cluster.secret")};
  } else {
    reply.status = replication::ToGrpcStatus(status.status());
  }
  return reply;
}

}  // namespace warren::server
