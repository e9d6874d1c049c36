// Connection: the host of a Sender, and the link from it to a Receiver.
#pragma once

#include <map>
#include <vector>

#include "chaos/cuts/active_site.h"
#include "chaos/cuts/standby_site.h"

namespace warren::cut_sim {

// Delivers items in order until it is closed. Must outlive the run.
class Connection {
 public:
  Connection(Run* run, ActiveSite* source, StandbySite* standby, StandbySite::Host* host);

  void Close() { is_open_ = false; }
  bool is_open() const { return is_open_; }

 private:
  void Poll();
  void AskNodes();
  void Pump();
  void Send(standby::Item item);
  void WhileOpen(Duration delay, Run::Action action);

  Run& run_;
  ActiveSite& source_;
  StandbySite& standby_;
  StandbySite::Host* const host_;
  standby::Sender sender_;
  bool is_open_ = true;
  std::map<NodeId, ActiveSite::Cursor> cursors_;
  std::vector<standby::NodeReport> reports_;  // Of the current poll.
  size_t reads_ = 0;
  size_t unstored_bytes_ = 0;
  seed_runs::Time busy_until_;  // Of the link.
};

}  // namespace warren::cut_sim
