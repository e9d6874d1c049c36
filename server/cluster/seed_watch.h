// SeedWatch: exchanges the reports of a member with its seeds.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "broker/broker.h"
#include "cluster/formation/split_detector.h"
#include "server/cluster/background_calls.h"
#include "server/cluster/formation.h"

namespace warren::server {

// Makes the calls of a cluster::SplitDetector, which has the rules, on its own thread.
//
// Thread safety: the owner calls Start(), SetBroker(), AwaitFirstResults(), Serve() and Stop(), in
// this order. The other functions may be called on any thread.
class SeedWatch {
 public:
  // Borrows `config`.
  SeedWatch(const Config* config, FormationPlatform platform, const Formation& formed);
  ~SeedWatch() { Stop(); }

  void Start();
  void SetBroker(broker::Broker* broker);  // When it has started. Borrowed until Stop().
  // If the node's cluster may be one of several, waits briefly for the seeds' answers.
  void AwaitFirstResults();
  // Calls `split` with the result of SplitDetector::FindSplit(), and again whenever it changes.
  void Serve(std::function<void(const std::string& why)> split);
  void Stop();

  void SetMembers(const std::vector<replication::PeerAddress>& members);
  // Returns this node's report. `from` is the report of the asking node, if it has sent one.
  cluster::NodeReport Answer(const std::optional<cluster::NodeReport>& from);
  std::string WhyNotStarted() const;  // See SplitDetector.

 private:
  void Run();
  void Step();
  void LogFindings();
  void ReportSplit();
  // These require mutex_.
  cluster::NodeReport Report() const;
  void LookUp();
  void Ask(const cluster::SplitDetector::Question& question);

  const Config& config_;
  const FormationPlatform platform_;
  const base::MonotonicTime began_;
  BackgroundCalls calls_;
  std::atomic<bool> stops_ = false;

  mutable std::mutex mutex_;  // Guards the following members.
  cluster::SplitDetector detector_;
  cluster::NodeReport own_;
  broker::Broker* broker_ = nullptr;
  std::condition_variable stepped_;

  std::mutex split_mutex_;  // Guards the next two members. Locked before mutex_.
  std::function<void(const std::string& why)> split_;
  std::string told_split_;

  // Used by the thread only.
  std::optional<base::MonotonicTime> looks_up_at_;  // nullopt during a lookup.
  std::string logged_foreign_;
  bool has_logged_removal_ = false;
  std::thread thread_;
};

}  // namespace warren::server
