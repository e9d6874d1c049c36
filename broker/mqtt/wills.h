// Wills: publishes the wills of a vhost that are due.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/mqtt/retained.h"
#include "broker/mqtt/vhost_context.h"

namespace warren::broker::mqtt {

// The change that ends a will's connection or delay moves the will to a row of its own. The node of
// that change publishes the will, and then erases the row. If it fails, another node does so.
// Queues recognise the repetition by the row's version. If some of them are unavailable, the row is
// replaced by one that names these, and the node that tries again.
//
// Thread safety: its shard only.
class Wills {
 public:
  Wills(const VhostContext* context, const Retained* retained);
  ~Wills();

  // `version` is that of the session's row.
  void MakeDue(std::string_view client_id, uint64_t version, Will will,
               Table::Change* change) const;
  // Publishes the due wills of the client, unless an alarm or a quota makes them wait.
  void Publish(std::string_view client_id);
  // For a client that has returned: its wills are refused instead of waiting. Calls `done` when
  // they are stored, or when a slow queue has delayed them for a second; possibly during this call.
  void PublishBeforeClient(std::string_view client_id, base::Callback<void()> done);
  std::vector<std::string> TopicsOf(std::string_view client_id) const;  // Of its due wills.
  // Calls `done` when the queues have answered the wills that are on their way; possibly during
  // this call.
  void AwaitOutcomes(std::string_view client_id, base::Callback<void()> done);
  void Tick();

 private:
  class Sending;
  Sending& Start(const Table::Row& row);
  void ResumeWaiting();
  std::vector<Sending*> StartAll(std::string_view client_id);

  const VhostContext& context_;
  const Retained& retained_;
  std::map<std::string, std::unique_ptr<Sending>, std::less<>> sending_;  // By the key of the row.
  uint64_t ticks_ = 0;
  uint64_t overdue_version_ = 0;  // The node of a will up to this version has had enough time.
  Lifetime lifetime_;
};

}  // namespace warren::broker::mqtt
