// Auditor: reports changes and refused logins to the audit log; see docs/audit.md.
#pragma once

#include <atomic>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"

#include "base/logging/log_field.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/records/outcome.h"

namespace warren::broker {

// The user who has sent a request, and the client's interface and address.
struct Actor {
  std::string user = {};           // Empty: the node itself.
  std::string backend = {};        // See Principal::backend().
  std::string interface = "node";  // "AMQP", "HTTP", "warrenctl", ...
  std::string address = {};
  std::string request = {};  // The HTTP route, or the method of the admin API.
};

// An action and its object. Must contain no secrets.
struct AuditEntry {
  base::LogName event;
  std::string user{};  // The user who was changed.
  std::string vhost{};
  std::string name{};
  std::vector<std::pair<std::string_view, std::string>> details{};  // The keys are literals.
};

class AuditSink {
 public:
  virtual ~AuditSink() = default;
  // Called on any thread; must not block. With UNAVAILABLE or DEADLINE_EXCEEDED as the result, the
  // change may have been made.
  virtual void Write(const Actor& actor, const AuditEntry& entry, const absl::Status& result) = 0;
};

// Belongs to one connection, HTTP request or admin call. The code that makes a change records it.
// The HTTP API and the admin API record a request themselves if nothing has handled it, so that no
// route or call can be forgotten.
//
// Thread safety: any thread.
class Auditor {
 public:
  // `sink` must outlive it; null: there is no audit log.
  Auditor(AuditSink* sink, Actor actor) : sink_(sink), actor_(std::move(actor)) {}

  const std::string& user() const { return actor_.user; }

  void Record(const AuditEntry& entry, const absl::Status& result);
  // Records each step of the command that concerns operators. `before` is the topology before it.
  void Record(const cluster::Command& command, const Topology& before,
              const cluster::Outcome& outcome);
  void RecordNothing() { is_handled_ = true; }  // The request has changed nothing.
  bool is_handled() const { return is_handled_; }

 private:
  AuditSink* const sink_;
  const Actor actor_;
  std::atomic<bool> is_handled_ = false;
};

// `actor.user` is the name that the client has sent. `sink` may be null.
void AuditRefusedLogin(AuditSink* sink, Actor actor, std::string_view why,
                       const std::string& vhost = "");

// Replaces the message by the name of the code. For errors that may quote a request's secrets.
absl::Status WithoutMessage(const absl::Status& status);

AuditEntry AuditEntryOf(const cluster::DeclareQueue& command);
// Requires: the command declares, deletes, binds or unbinds.
AuditEntry AuditEntryOf(const cluster::Command& command, const Topology& before);

}  // namespace warren::broker
