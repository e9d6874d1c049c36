#include "server/admin/call_audit.h"

#include <google/protobuf/message.h>
#include <grpc/grpc_security_constants.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_replace.h"

#include "base/check.h"

namespace warren::server {
namespace {

// "/warren.admin.v1.UserAdmin/AddUser" becomes "UserAdmin/AddUser".
std::string_view ShortMethodOf(std::string_view method) {
  return method.substr(method.rfind('.') + 1);
}

// Calls that reveal definitions or messages are recorded like changes.
// Report may change something, but other nodes call it for a request that they have recorded.
bool IsUnrecorded(std::string_view method, bool is_from_cluster) {
  constexpr std::string_view kVerbs[] = {
      "List",  "Get",     "Ping",      "Find",         "Preview",   "Check",          "Hash",
      "Trace", "Explain", "AskToStop", "Authenticate", "SyncQueue", "CancelSyncQueue"};
  method.remove_prefix(method.rfind('/') + 1);
  if (method == "Report") return is_from_cluster;
  if (method == "FindMessage") return false;
  return std::ranges::any_of(kVerbs, [&](auto verb) { return method.starts_with(verb); });
}

broker::Actor ActorOfCall(const grpc::ServerContextBase& call, std::string_view method) {
  // RabbitMQ's events have this name for its command line tools.
  broker::Actor actor{.user = "rmq-cli",
                      .backend = "socket",
                      .interface = "warrenctl",
                      .request = std::string(method)};
  const std::string peer = call.peer();
  if (peer.starts_with("unix:")) return actor;
  if (!peer.starts_with("ipv")) return {.interface = "cluster", .request = actor.request};
  actor.backend = "certificate";
  actor.address =
      absl::StrReplaceAll(peer.substr(peer.find(':') + 1), {{"%5B", "["}, {"%5D", "]"}});
  for (const char* const property : {GRPC_X509_SAN_PROPERTY_NAME, GRPC_X509_CN_PROPERTY_NAME}) {
    const auto names = call.auth_context()->FindPropertyValues(property);
    if (!names.empty()) actor.user.assign(names.front().data(), names.front().size());
  }
  return actor;
}

broker::AuditEntry FirstEntryOf(std::string_view method) {
  if (method.ends_with("/ExportDefinitions")) return {.event = "definitions.exported"};
  if (method.ends_with("/PeekMessage") || method.ends_with("/FindMessage"))
    return {.event = "messages.viewed"};
  return {.event = "operator.request"};
}

// Copies the fields that name an object. Other fields may contain secrets.
void NameObjects(const google::protobuf::Message& request, broker::AuditEntry* entry) {
  const auto copy = [&request](const char* name, std::string* to) {
    const auto* const field = request.GetDescriptor()->FindFieldByName(name);
    if (field == nullptr || field->is_repeated() || !to->empty()) return;
    if (field->cpp_type() != google::protobuf::FieldDescriptor::CPPTYPE_STRING) return;
    *to = request.GetReflection()->GetString(request, field);
  };
  copy("user", &entry->user);
  copy("vhost", &entry->vhost);
  for (const char* const name : {"name", "queue", "stream", "member", "pid"})
    copy(name, &entry->name);
}

}  // namespace

class CallAudit::Interceptor final : public grpc::experimental::Interceptor {
 public:
  Interceptor(const CallAudit* audit, grpc::experimental::ServerRpcInfo* call, Requests requests)
      : audit_(*audit),
        call_(call->server_context()),
        method_(ShortMethodOf(call->method())),
        requests_(requests) {}
  // gRPC may destroy it after a later call has got the same address.
  ~Interceptor() override {
    const std::lock_guard lock(audit_.mutex_);
    const auto found = audit_.running_.find(call_);
    if (found != audit_.running_.end() && found->second == auditor_) audit_.running_.erase(found);
  }

  void Intercept(grpc::experimental::InterceptorBatchMethods* methods) override {
    using Point = grpc::experimental::InterceptionHookPoints;
    if (methods->QueryInterceptionHookPoint(Point::POST_RECV_INITIAL_METADATA)) {
      broker::Actor actor = ActorOfCall(*call_, method_);
      is_recorded_ = !IsUnrecorded(method_, actor.interface == "cluster");
      auditor_ = std::make_shared<broker::Auditor>(audit_.sink_, std::move(actor));
      const std::lock_guard lock(audit_.mutex_);
      audit_.running_[call_] = auditor_;
    }
    if (methods->QueryInterceptionHookPoint(Point::POST_RECV_MESSAGE) &&
        requests_ == Requests::kMessages && methods->GetRecvMessage() != nullptr) {
      NameObjects(*static_cast<const google::protobuf::Message*>(methods->GetRecvMessage()),
                  &entry_);
    }
    if (methods->QueryInterceptionHookPoint(Point::PRE_SEND_STATUS) && is_recorded_ &&
        !auditor_->is_handled()) {
      const auto code = static_cast<absl::StatusCode>(methods->GetSendStatus().error_code());
      auditor_->Record(entry_, broker::WithoutMessage({code, ""}));
    }
    methods->Proceed();
  }

 private:
  const CallAudit& audit_;
  const grpc::ServerContextBase* const call_;
  const std::string method_;
  const Requests requests_;
  std::shared_ptr<broker::Auditor> auditor_;
  bool is_recorded_ = false;
  broker::AuditEntry entry_ = FirstEntryOf(method_);
};

class CallAudit::Factory final : public grpc::experimental::ServerInterceptorFactoryInterface {
 public:
  Factory(const CallAudit* audit, Requests requests) : audit_(audit), requests_(requests) {}

  grpc::experimental::Interceptor* CreateServerInterceptor(
      grpc::experimental::ServerRpcInfo* call) override {
    return new Interceptor(audit_, call, requests_);
  }

 private:
  const CallAudit* const audit_;
  const Requests requests_;
};

std::unique_ptr<grpc::experimental::ServerInterceptorFactoryInterface> CallAudit::NewFactory(
    Requests requests) const {
  return std::make_unique<Factory>(this, requests);
}

std::shared_ptr<broker::Auditor> CallAudit::AuditorOf(const grpc::ServerContext& call) const {
  const std::lock_guard lock(mutex_);
  const auto found = running_.find(&call);
  WARREN_CHECK(found != running_.end());
  return found->second;
}

}  // namespace warren::server
