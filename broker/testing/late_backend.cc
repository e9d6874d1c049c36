#include "broker/testing/late_backend.h"

#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/threads/repeating_thread.h"
#include "broker/access/catalog_backend.h"

namespace warren::broker {
namespace {

class LateUser final : public Principal {
 public:
  LateUser(std::string name, PrincipalPointer model, TopologyFn topology, LaterFn later)
      : name_(std::move(name)),
        model_(std::move(model)),
        topology_(std::move(topology)),
        later_(std::move(later)) {}

  const std::string& name() const override { return name_; }
  std::vector<std::string> Tags(const Topology& topology) const override {
    return model_->Tags(topology);
  }
  bool IsDeleted(const Topology& topology) const override { return model_->IsDeleted(topology); }
  uint64_t version() const override { return topology_()->version(); }
  Decision Decide(const AccessRequest&, const Topology&, cluster::AccessRules*) const override {
    return Decision::kPending;
  }
  void Ask(const AccessRequest& request, AnswerFn done) const override {
    if (request.kind != AccessRequest::Kind::kVhost && name_.ends_with("@no-rights")) return;
    cluster::AccessRules rules;
    const bool is_allowed = model_->Decide(request, *topology_(), &rules) == Decision::kAllowed;
    later_([done = std::move(done), is_allowed]() mutable { done({.is_allowed = is_allowed}); });
  }

 private:
  const std::string name_;
  const PrincipalPointer model_;
  const TopologyFn topology_;
  const LaterFn later_;
};

class LateBackend final : public AuthBackend {
 public:
  LateBackend(TopologyFn topology, LaterFn later, std::function<void()> stop)
      : topology_(std::move(topology)), later_(std::move(later)), stop_(std::move(stop)) {}

  void LogIn(const Credentials& credentials, const Peer& peer, LoginFn done) override {
    const std::string& name = credentials.user;
    if (name.ends_with("@no-login")) return;
    if (!name.ends_with("@late") && !name.ends_with("@no-rights")) {
      return done({.why_not = "the user does not exist"});
    }
    Credentials model = credentials;
    model.user.resize(name.rfind('@'));
    MakeCatalogBackend(topology_)->LogIn(model, peer, [&](Login login) {
      if (login.principal != nullptr) {
        login.principal = std::make_shared<LateUser>(name, login.principal, topology_, later_);
      }
      later_([done = std::move(done), login]() mutable { done(login); });
    });
  }
  void Stop() override { stop_(); }

 private:
  const TopologyFn topology_;
  const LaterFn later_;
  const std::function<void()> stop_;
};

}  // namespace

std::shared_ptr<AuthBackend> MakeLateBackend(TopologyFn topology, LaterFn later,
                                             std::function<void()> stop) {
  return std::make_shared<LateBackend>(std::move(topology), std::move(later), std::move(stop));
}

std::shared_ptr<AuthBackend> StartLateBackend(TopologyFn topology) {
  struct Answers {
    std::mutex mutex;
    std::vector<absl::AnyInvocable<void()>> tasks;
    std::optional<base::RepeatingThread> thread;
  };
  static constexpr absl::Duration kDelay = absl::Milliseconds(2);
  const auto answers = std::make_shared<Answers>();
  answers->thread.emplace("late backend", kDelay, [&shared = *answers] {
    std::unique_lock lock(shared.mutex);
    auto tasks = std::exchange(shared.tasks, {});
    lock.unlock();
    for (auto& task : tasks) task();
    return kDelay;
  });
  const auto later = [answers](absl::AnyInvocable<void()> task) {
    const std::lock_guard lock(answers->mutex);
    answers->tasks.push_back(std::move(task));
  };
  return MakeLateBackend(std::move(topology), later, [answers] { answers->thread.reset(); });
}

}  // namespace warren::broker
