// SeedWatch: exchanges the reports of a member with its seeds and with other members.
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
#include "cluster/formation/recovery_watch.h"
#include "cluster/formation/split_detector.h"
#include "server/cluster/background_calls.h"
#include "server/cluster/formation.h"

namespace warren::server {

// Makes the calls of a cluster::SplitDetector and a cluster::RecoveryWatch, which have the rules,
// on its own thread.
//
// Thread safety: the owner calls Start(), SetBroker(), AwaitFirstResults(), Serve() and Stop(), in
// this order. The other functions may be called on any thread.
class SeedWatch {
 public:
  // Borrows `config`. `stored`: the result of LoadRecoveryFiles().
  SeedWatch(const Config* config, FormationPlatform platform, const Formation& formed,
            cluster::RecoveryWatch::Stored stored);
  ~SeedWatch() { Stop(); }

  void Start();
  void SetBroker(broker::Broker* broker);  // When it has started. Borrowed until Stop().
  // Waits briefly for the members' answers, and for the seeds' if there may be several clusters.
  void AwaitFirstResults();
  // Calls `split` with the reason to refuse clients, and again whenever it changes. Empty: none.
  void Serve(std::function<void(const std::string& why)> split);
  void Stop();

  // See NodeReport::has_noted_start. It also becomes true when a member reports it.
  bool HasNotedStart() const;
  void OnStartNoted();

  void SetMembers(const std::vector<replication::PeerAddress>& members);
  // Returns this node's report. `from` is the report of the asking node, if it has sent one.
  cluster::NodeReport Answer(const std::optional<cluster::NodeReport>& from);
  std::string WhyNotStarted() const;  // See SplitDetector.
  bool IsSuperseded() const { return is_superseded_; }
  cluster::SecondCluster DescribeSecondCluster() const;

 private:
  void Run();
  void Step();
  void LogFindings();
  void ReportSplit();
  bool IsPassingOn();
  void SaveRecovery();
  void LogSecondCluster();
  // These require mutex_.
  cluster::NodeReport Report() const;
  void LookUp();
  void Ask(const cluster::SplitDetector::Question& question);
  void AskAboutRecovery(const cluster::SeedCall& call);
  void Hear(const cluster::NodeReport& report);

  const Config& config_;
  const FormationPlatform platform_;
  const base::MonotonicTime began_;
  BackgroundCalls calls_;
  std::atomic<bool> stops_ = false;
  std::atomic<bool> is_superseded_;  // A copy from recovery_.

  mutable std::mutex mutex_;  // Guards the following members.
  cluster::SplitDetector detector_;
  cluster::NodeReport own_;
  cluster::RecoveryWatch recovery_;
  broker::Broker* broker_ = nullptr;
  std::condition_variable stepped_;

  std::mutex split_mutex_;  // Guards the next two members. Locked before mutex_.
  std::function<void(const std::string& why)> split_;
  std::string told_split_;

  // Used by the thread only.
  std::optional<base::MonotonicTime> looks_up_at_;  // nullopt during a lookup.
  std::string logged_foreign_;
  bool has_logged_removal_ = false;
  cluster::RecoveryWatch::Stored saved_;
  std::optional<base::MonotonicTime> passes_on_until_;
  bool has_logged_failed_save_ = false;
  cluster::SecondCluster logged_second_;
  std::thread thread_;
};

}  // namespace warren::server
