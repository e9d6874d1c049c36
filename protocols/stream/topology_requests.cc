// The requests that create, delete and describe streams and super streams.
#include <algorithm>
#include <array>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "broker/publishing/message_router.h"
#include "protocols/stream/session.h"

namespace warren::broker::stream_protocol {
namespace {

constexpr size_t kMetadataStreamsMax = 10'000;                 // In one request.
constexpr absl::Duration kMetadataTimeout = absl::Seconds(4);  // For the leader of a stream.

constexpr std::array<std::string_view, 4> kNumberArguments = {
    "max-length-bytes", "stream-max-segment-size-bytes", "initial-cluster-size",
    "stream-filter-size-bytes"};

// Ignores unknown names. The catalog refuses a number that has remained a text.
amqp::Table QueueArgumentsOf(const StringMap& arguments) {
  amqp::Table table = {{"x-queue-type", "stream"}};
  for (const auto& [name, text] : arguments) {
    const bool is_number = std::ranges::count(kNumberArguments, name) > 0;
    if (!is_number && name != "max-age" && name != "queue-leader-locator") continue;
    const std::string key = absl::StrCat("x-", base::Text(name));
    if (int64_t number = 0; is_number && absl::SimpleAtoi(base::Text(text), &number)) {
      table.Set(key, number);
    } else {
      table.Set(key, std::string(text));
    }
  }
  return table;
}

// The Declarer would generate a name for an empty one, and refuse the access to a reserved one.
bool IsOwnName(std::string_view name) { return !name.empty() && !name.starts_with("amq."); }

// The protocol has no code for an unknown outcome. Only kInternalError does not claim to know it.
Code CodeOfResult(const amqp::ReplyError& error) {
  if (error.is_outcome_unknown) return Code::kInternalError;
  switch (error.code) {
    case amqp::ReplyCode::kAccessRefused:
      return Code::kAccessRefused;
    case amqp::ReplyCode::kNotFound:
      return Code::kStreamDoesNotExist;
    case amqp::ReplyCode::kInternalError:
    case amqp::ReplyCode::kResourceError:
      return Code::kInternalError;
    default:
      return Code::kPreconditionFailed;
  }
}
Code CodeOfResult(const QueueDeclared& result) {
  return result.is_new ? Code::kOk : Code::kStreamExists;
}
Code CodeOfResult(const Changed& result) {
  return result.is_redundant ? Code::kStreamExists : Code::kOk;
}
Code CodeOfResult(const MessagesGone& /*result*/) { return Code::kOk; }

// The nodes of one MetadataResponse.
class NodeList {
 public:
  explicit NodeList(const Connection* connection)
      : connection_(*connection),
        platform_(connection->platform()),
        topology_(platform_.topology()),
        own_(connection->OwnAddress()) {}

  // Returns kNone if a client like this one cannot connect to the node.
  NodeReference Add(cluster::NodeId node) {
    const auto [at, is_new] = references_.try_emplace(node, NodeReference::kNone);
    const cluster::StreamAddresses::Address* const address = is_new ? AddressOf(node) : nullptr;
    if (address == nullptr || address->port == 0) return at->second;
    at->second = static_cast<NodeReference>(nodes_.size());
    nodes_.push_back({.reference = at->second, .host = address->host, .port = address->port});
    return at->second;
  }
  const std::vector<NodeMetadata>& nodes() const { return nodes_; }

 private:
  const cluster::StreamAddresses::Address* AddressOf(cluster::NodeId node) const {
    if (node == platform_.node) return &own_;
    const cluster::MemberRecord* const member = topology_->FindMember(node);
    if (member == nullptr || member->drained) return nullptr;
    if (platform_.is_reachable != nullptr && !platform_.is_reachable(node)) return nullptr;
    return &connection_.AddressAmong(member->stream_addresses);
  }

  const Connection& connection_;
  const ClientPlatform& platform_;
  const std::shared_ptr<const Topology> topology_;
  const cluster::StreamAddresses::Address own_;
  std::map<cluster::NodeId, NodeReference> references_;
  std::vector<NodeMetadata> nodes_;
};

}  // namespace

// ---- Creating and deleting ----------------------------------------------------------------------

// The response has only a code, so the reason for a refusal is logged.
template <typename Response, typename Result>
ResultFn<Result> StreamSession::AnswerChange(CorrelationId id) {
  is_busy_ = true;
  return lifetime_.Guard([this, id](const DirectoryResult<Result>& result) {
    if (const Refusal refusal = RefusalOf(result)) {
      platform_.registry->OnChannelError(connection_, 0, *refusal);
    }
    const Code code = std::visit([](const auto& each) { return CodeOfResult(each); }, result);
    connection_.Send(Response{id, code});
    is_busy_ = false;
    CheckStreamsLater();
  });
}

bool StreamSession::On(const Create& request) {
  if (!IsOwnName(request.stream)) {
    connection_.Send(CreateResponse{request.correlation_id, Code::kPreconditionFailed});
    return true;
  }
  access_.declarer().DeclareQueue(
      {.name = std::string(request.stream),
       .durable = true,
       .arguments = QueueArgumentsOf(request.arguments)},
      AnswerChange<CreateResponse, QueueDeclared>(request.correlation_id));
  return true;
}

// The Declarer refuses a client without the permission, and audits that.
bool StreamSession::On(const Delete& request) {
  const std::shared_ptr<const Topology> topology = platform_.topology();
  const bool is_allowed = access_.MayDeleteQueue(*topology, request.stream);
  if (!IsDecided()) return false;
  if (access_.FindStream(*topology, request.stream) == nullptr) {
    connection_.Send(DeleteResponse{request.correlation_id,
                                    is_allowed ? Code::kStreamDoesNotExist : Code::kAccessRefused});
  } else {
    access_.declarer().DeleteQueue(
        std::string(request.stream), {},
        AnswerChange<DeleteResponse, MessagesGone>(request.correlation_id));
  }
  return true;
}

bool StreamSession::On(const CreateSuperStream& request) {
  access_.declarer().CreateSuperStream(
      {.name = std::string(request.super_stream),
       .partitions = {request.partitions.begin(), request.partitions.end()},
       .binding_keys = {request.binding_keys.begin(), request.binding_keys.end()},
       .arguments = QueueArgumentsOf(request.arguments)},
      AnswerChange<CreateSuperStreamResponse, Changed>(request.correlation_id));
  return true;
}

bool StreamSession::On(const DeleteSuperStream& request) {
  access_.declarer().DeleteSuperStream(
      std::string(request.super_stream),
      AnswerChange<DeleteSuperStreamResponse, Changed>(request.correlation_id));
  return true;
}

// ---- Metadata -----------------------------------------------------------------------------------

struct StreamSession::MetadataAnswers {
  struct Stream {
    Code code = Code::kOk;
    QueuePointer record = nullptr;
    cluster::NodeId leader = {};
  };
  CorrelationId id = {};
  std::map<std::string, Stream> streams = {};
  size_t missing = 0;
};

bool StreamSession::On(const Metadata& request) {
  if (request.streams.size() > kMetadataStreamsMax) {
    connection_.Fail(Code::kPreconditionFailed, absl::StrCat("Metadata may ask for at most ",
                                                             kMetadataStreamsMax, " streams"));
    return true;
  }
  const std::shared_ptr<const Topology> topology = platform_.topology();
  const auto answers = std::make_shared<MetadataAnswers>();
  answers->id = request.correlation_id;
  for (const std::string_view name : request.streams) {
    MetadataAnswers::Stream& stream = answers->streams[std::string(name)];
    const QueuePointer* const record = access_.FindStream(*topology, name);
    if (!access_.MayDescribeQueue(*topology, name)) {
      stream.code = Code::kAccessRefused;
    } else if (record == nullptr) {
      stream.code = Code::kStreamDoesNotExist;
    } else {
      stream.record = *record;
    }
  }
  if (!IsDecided()) return false;
  for (auto& each : answers->streams) {
    MetadataAnswers::Stream* const stream = &each.second;
    if (stream->code != Code::kOk) continue;
    ++answers->missing;
    const auto asked = asked_.insert(asked_.end(), platform_.handles->Open(stream->record));
    auto on_status = [this, answers, stream, asked](const absl::StatusOr<StreamStatus>& status) {
      stream->code = CodeOf(status.status());
      if (status.ok()) stream->leader = status->leader;
      if (--answers->missing == 0) AnswerMetadata(*answers);
      asked_.erase(asked);
    };
    (*asked)->AsStream()->GetStatus(kMetadataTimeout, lifetime_.Guard(std::move(on_status)));
  }
  is_busy_ = true;
  if (answers->missing == 0) AnswerMetadata(*answers);
  return true;
}

// Any node serves any stream, so this node stands in for a leader that has no listener.
void StreamSession::AnswerMetadata(const MetadataAnswers& answers) {
  NodeList nodes(&connection_);
  MetadataResponse response{.correlation_id = answers.id};
  for (const auto& [name, stream] : answers.streams) {
    StreamMetadata& metadata = response.streams.emplace_back();
    metadata = {.stream = name, .code = stream.code};
    if (stream.code != Code::kOk) continue;
    metadata.leader = nodes.Add(stream.leader);
    if (metadata.leader == NodeReference::kNone) metadata.leader = nodes.Add(platform_.node);
    for (const cluster::NodeId member : stream.record->members) {
      const NodeReference replica = nodes.Add(member);
      if (replica != NodeReference::kNone && replica != metadata.leader) {
        metadata.replicas.push_back(replica);
      }
    }
  }
  response.nodes = nodes.nodes();
  connection_.Send(response);
  is_busy_ = false;
}

// ---- The partitions of super streams ------------------------------------------------------------

bool StreamSession::HasTurnToRoute() {
  VhostTurns& turns = platform_.router->turns().routing;
  if (!turns.MustWait(connection_.vhost())) return true;
  turns.Wait(connection_.vhost(), lifetime_.Guard([this] { connection_.Retry(); }));
  return false;
}

void StreamSession::CountRouteSteps(uint64_t steps) {
  *connection_.route_steps() += steps;
  platform_.router->turns().routing.Count(connection_.vhost(), steps);
}

std::vector<const cluster::Binding*> StreamSession::FindPartitions(
    const ExchangeView& super_stream) {
  std::vector<const cluster::Binding*> partitions = PartitionsOf(super_stream);
  uint64_t steps = 0;  // A binding takes about a microsecond, and its arguments are searched.
  for (const cluster::Binding* const each : partitions)
    steps += 100 + each->arguments.bytes().size();
  CountRouteSteps(steps);
  return partitions;
}

bool StreamSession::On(const Route& request) {
  if (!HasTurnToRoute()) return false;
  const std::shared_ptr<const Topology> topology = platform_.topology();
  const VhostView* const vhost = topology->FindVhost(connection_.vhost());
  const ExchangeView* const exchange =
      vhost == nullptr ? nullptr : vhost->FindExchange(request.super_stream);
  RouteResponse response{.correlation_id = request.correlation_id};
  bool is_allowed = access_.MayWriteExchange(*topology, request.super_stream);
  RouteBuffer routed;
  if (exchange == nullptr) {
    response.code = Code::kStreamDoesNotExist;
  } else if (is_allowed) {
    topology->Route(*vhost, *exchange, {.keys = {&request.routing_key, 1}}, &routed);
    CountRouteSteps(routed.steps());
  }
  for (const QueuePointer* const queue : routed.queues()) {
    if (!(*queue)->traits().is_stream) continue;
    response.streams.emplace_back((*queue)->name);
    is_allowed = is_allowed && access_.MayWriteQueue(*topology, (*queue)->name);
  }
  if (!IsDecided()) return false;
  connection_.Send(is_allowed ? response
                              : RouteResponse{request.correlation_id, Code::kAccessRefused});
  return true;
}

bool StreamSession::On(const Partitions& request) {
  if (!HasTurnToRoute()) return false;
  const std::shared_ptr<const Topology> topology = platform_.topology();
  const VhostView* const vhost = topology->FindVhost(connection_.vhost());
  const ExchangeView* const exchange =
      vhost == nullptr ? nullptr : vhost->FindExchange(request.super_stream);
  PartitionsResponse response{.correlation_id = request.correlation_id};
  bool is_allowed = access_.MayDescribeExchange(*topology, request.super_stream);
  if (exchange == nullptr) {
    response.code = Code::kStreamDoesNotExist;
  } else if (is_allowed) {
    for (const cluster::Binding* const binding : FindPartitions(*exchange)) {
      response.streams.emplace_back(binding->destination);
      is_allowed = is_allowed && access_.MayDescribeQueue(*topology, binding->destination);
    }
  }
  if (!IsDecided()) return false;
  connection_.Send(is_allowed ? response
                              : PartitionsResponse{request.correlation_id, Code::kAccessRefused});
  return true;
}

}  // namespace warren::broker::stream_protocol
