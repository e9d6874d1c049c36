// SimulatedRun: one attempt to run a link. Replaces links::ConnectedRun.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>

#include "base/rng.h"
#include "chaos/broker/world.h"
#include "chaos/links/link_connection.h"
#include "chaos/links/setup.h"
#include "links/link_logic.h"

namespace warren::link_sim {

// An end with the URI "amqp://" connects to the link's own process, and any other end to a random
// node that serves clients.
class SimulatedRun final : public links::LinkRun {
 public:
  struct Platform {  // The pointers must outlive the run.
    broker_sim::World* world = nullptr;
    Node* node = nullptr;
    base::Rng* rng = nullptr;
    bool hides_positions = false;  // The planted bug.
  };
  SimulatedRun(const Platform& platform, links::LinkSpec spec);
  ~SimulatedRun() override;

  bool is_running() const { return is_running_ && !is_over_; }
  void SetData(std::shared_ptr<const links::LinkData> data);
  void Stop(links::StopReason why);
  void Cut(links::End end);  // Breaks the connection to this end.

  // ---- LinkRun
  void OpenChannel(links::End end, amqp::client::Connection::OnChannel opened) override;
  const amqp::Table& ServerProperties(links::End end) const override;
  const std::string& User(links::End /*end*/) const override { return user_; }
  const std::string& Uri(links::End /*end*/) const override { return uri_; }
  base::MonotonicTime Now() const override { return platform_.node->clock().Now(); }
  absl::Time WallNow() const override { return platform_.node->clock().WallNow(); }
  void WakeAt(base::MonotonicTime time) override;
  void SetRunning() override { is_running_ = true; }
  void SetBacklog(uint64_t /*messages*/) override {}
  void Fail(const absl::Status& why) override;
  bool IsOver() const override { return is_over_; }
  bool IsBlocked() const override { return At(links::End::kDestination)->session().blocked(); }
  void Finish() override;
  void OnForwarded() override {}
  links::LinkCounters& counters() override { return counters_; }

 private:
  LinkConnection* At(links::End end) const { return ends_[static_cast<size_t>(end)].get(); }
  void Connect(links::End end, const links::Endpoint& endpoint);
  void OnOpened();
  void Close();

  const Platform platform_;
  links::LinkSpec spec_;
  const std::string user_ = "guest";
  const std::string uri_ = "amqp://any";
  const std::shared_ptr<bool> exists_ = std::make_shared<bool>(true);  // For timers.
  amqp::Table source_properties_;
  links::LinkCounters counters_;
  std::optional<base::MonotonicTime> wake_at_;
  size_t opened_ = 0;
  bool is_running_ = false;
  bool is_over_ = false;
  std::unique_ptr<links::LinkLogic> logic_;
  std::array<std::unique_ptr<LinkConnection>, 2> ends_;  // Null if no broker was ready.
};

}  // namespace warren::link_sim
