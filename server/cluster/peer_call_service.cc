#include "server/cluster/peer_call_service.h"

#include <string>
#include <utility>

#include "replication/transport/grpc/grpc_status.h"
#include "replication/transport/grpc/proven_call.h"
#include "server/cluster/join_client.h"

namespace warren::server {

using replication::ToGrpcStatus;

grpc::Status PeerCallService::Call(grpc::ServerContext* context, Stream* stream) {
  auto seal = replication::AdmitCall(*context, kMethod, &authenticator_);
  if (!seal.ok()) return ToGrpcStatus(seal.status());
  peer::v1::Sealed sealed;
  if (!stream->Read(&sealed)) return {grpc::StatusCode::INVALID_ARGUMENT, "the request is missing"};
  const auto opened = seal->Open(sealed.content());
  if (!opened.ok()) return ToGrpcStatus(opened.status());

  const auto send = [&](const peer::v1::Reply& reply) {
    sealed.set_content(seal->Seal(reply.SerializeAsString()));
    return stream->Write(sealed);
  };
  peer::v1::Request request;
  grpc::Status status(grpc::StatusCode::INVALID_ARGUMENT, "the request is invalid");
  if (request.ParseFromString(*opened)) {
    status = Answer(*context, request, [&send](std::string message) {
      peer::v1::Reply reply;
      reply.set_message(std::move(message));
      return send(reply);
    });
  }
  peer::v1::Reply last;
  last.mutable_status()->set_code(status.error_code());
  last.mutable_status()->set_text(status.error_message());
  send(last);
  return grpc::Status::OK;
}

grpc::Status PeerCallService::Answer(const grpc::ServerContext& context,
                                     const peer::v1::Request& request, SendMessage send) {
  switch (request.call_case()) {
    case peer::v1::Request::kJoin: {
      join::v1::JoinReply reply;
      const absl::Status joined = joining_.Join(
          request.join(),
          {.address = context.peer(), .has_gone = [&context] { return context.IsCancelled(); }},
          &reply);
      if (joined.ok()) send(reply.SerializeAsString());
      return ToGrpcStatus(joined);
    }
    case peer::v1::Request::kReport: {
      std::optional<cluster::NodeReport> from;
      if (request.report().has_from()) from = FromMessage(request.report().from());
      send(ToMessage(report_(from)).SerializeAsString());
      return grpc::Status::OK;
    }
    case peer::v1::Request::kRelayed:
      return relay_.Call(request.relayed(), context.deadline(), send);
    case peer::v1::Request::CALL_NOT_SET:
      break;
  }
  return {grpc::StatusCode::UNIMPLEMENTED, "this version of Warren does not support the request"};
}

}  // namespace warren::server
