// StandbySite: the durable state of a standby, and the hosts of its Receivers.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "chaos/cuts/active_site.h"
#include "standby/copy.h"
#include "standby/receiver.h"

namespace warren::cut_sim {

// Each copy stands for a Raft group: it executes its commands in order, after any delay. A new
// Receiver may start while the previous one is still running.
class StandbySite {
 public:
  struct QueueCopy {
    standby::Copy copy;
    std::unique_ptr<standby::CopiedQueue> machine = std::make_unique<standby::CopiedQueue>();
    std::map<Index, raft::Entry> entries{};  // Only those that Copy asks for.
  };
  struct Host {
    standby::Generation generation;
    standby::Receiver receiver;
    standby::Round recorded{};
    bool is_alive = true;
  };

  StandbySite(Run* run, const ActiveSite* source, Run::Action on_recorded)
      : run_(*run), source_(*source), on_recorded_(std::move(on_recorded)) {}

  // Opens all copies, and then calls `started`, unless a later generation has begun meanwhile.
  void StartHost(absl::AnyInvocable<void(Host*)> started);
  // Calls `done` when the item is durable.
  void OnItem(Host* host, standby::Item item, Run::Action done);
  void StallACopy();

  bool IsCurrent(const Host& host) const { return host.generation == generation_; }
  const std::map<GroupId, QueueCopy>& copies() const { return copies_; }
  const std::optional<standby::Cut>& recorded() const { return recorded_; }

 private:
  void OnCopy(GroupId id, Run::Action command);
  bool Store(standby::Round round, const standby::Piece& piece);
  void Record(Host* host);
  void Release(GroupId id, standby::Round round);
  void FreeEntries(QueueCopy& copy);

  Run& run_;
  const ActiveSite& source_;  // Only to compare digests.
  Run::Action on_recorded_;
  std::map<GroupId, QueueCopy> copies_;
  std::map<GroupId, seed_runs::Time> busy_until_;
  std::deque<Host> hosts_;
  // In the catalog.
  standby::Generation generation_;
  std::optional<standby::Cut> recorded_;
};

}  // namespace warren::cut_sim
