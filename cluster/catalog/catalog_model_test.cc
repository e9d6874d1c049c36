// Executes random commands and checks the invariants after each one.
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "gtest/gtest.h"

#include "base/rng.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "cluster/catalog/testing/random_command.h"

namespace warren::cluster::testing {
namespace {

// A view built only from the changes. Objects are stored as texts, so that two views can be
// compared.
class Mirror {
 public:
  void Apply(const std::vector<Change>& changes) {
    for (const Change& change : changes) std::visit([this](const auto& each) { On(each); }, change);
  }
  friend bool operator==(const Mirror&, const Mirror&) = default;

 private:
  using Key = std::vector<std::string>;

  void Put(Key key, std::string what) { things_[std::move(key)] = std::move(what); }
  void Erase(const Key& key) { EXPECT_EQ(things_.erase(key), 1u) << key[0]; }
  bool Has(const Key& key) const { return things_.contains(key); }

  static Key KeyOf(const Binding& binding) {
    return {"b",
            binding.vhost,
            binding.source,
            std::to_string(static_cast<int>(binding.kind)),
            binding.destination,
            binding.key,
            std::string(binding.arguments.bytes())};
  }

  void On(const QueuePut& change) {
    const Queue& queue = *change.queue;
    EXPECT_TRUE(Has({"v", queue.vhost}));
    Put({"q", queue.vhost, queue.name}, std::to_string(queue.group.value()) + queue.policy + "/" +
                                            queue.operator_policy +
                                            queue.arguments.Unpack().ToText() +
                                            std::to_string(queue.config.max_length.value_or(0)));
  }
  void On(const MemberPut& change) {
    Put({"m", std::to_string(change.member->node.value())}, change.member->address);
  }
  void On(const MemberGone& change) { Erase({"m", std::to_string(change.member->node.value())}); }
  void On(const QueueGone& change) { Erase({"q", change.queue->vhost, change.queue->name}); }
  void On(const ExchangePut& change) {
    const Exchange& exchange = *change.exchange;
    EXPECT_TRUE(Has({"v", exchange.vhost}));
    Put({"x", exchange.vhost, exchange.name},
        exchange.type + exchange.policy + exchange.alternate.value_or("-"));
  }
  void On(const ExchangeGone& change) {
    Erase({"x", change.exchange->vhost, change.exchange->name});
  }
  void On(const BindingAdded& change) {
    const Binding& binding = *change.binding;
    EXPECT_TRUE(Has({"x", binding.vhost, binding.source}));
    EXPECT_TRUE(Has(
        {binding.kind == DestinationKind::kQueue ? "q" : "x", binding.vhost, binding.destination}));
    EXPECT_FALSE(Has(KeyOf(binding)));
    Put(KeyOf(binding), "");
  }
  void On(const BindingRemoved& change) {
    const Binding& binding = *change.binding;
    EXPECT_TRUE(Has({"x", binding.vhost, binding.source}));
    Erase(KeyOf(binding));
  }
  void On(const VhostPut& change) {
    Put({"v", change.vhost->name}, change.vhost->description + change.vhost->default_queue_type);
  }
  void On(const VhostGone& change) {
    Erase({"v", change.vhost->name});
    for (const auto& [key, what] : things_) {
      EXPECT_TRUE(key.size() < 3 || key[1] != change.vhost->name) << key[0];
    }
  }
  void On(const UserPut& change) {
    Put({"u", change.user->name}, std::to_string(change.user->tags.size()));
  }
  void On(const UserGone& change) { Erase({"u", change.user->name}); }
  void On(const PermissionsChanged& change) {
    std::string what;
    if (change.permission != nullptr) what = "may:" + change.permission->configure;
    for (const auto& topic : change.topics) what += "," + topic->exchange + topic->write;
    if (what.empty()) {
      things_.erase({"p", change.vhost, change.user});
    } else {
      Put({"p", change.vhost, change.user}, what);
    }
  }
  static const char* Name(PolicyKind kind) { return kind == PolicyKind::kUser ? "user" : "op"; }
  void On(const PolicyPut& change) {
    Put({"l", change.policy->vhost, Name(change.kind), change.policy->name},
        change.policy->pattern + change.policy->definition.ToText());
  }
  void On(const PolicyGone& change) {
    Erase({"l", change.policy->vhost, Name(change.kind), change.policy->name});
  }
  void On(const ParameterPut& change) {
    const Parameter& parameter = *change.parameter;
    Put({"r", parameter.vhost, parameter.component, parameter.name}, parameter.value_json);
  }
  void On(const ParameterGone& change) {
    const Parameter& parameter = *change.parameter;
    Erase({"r", parameter.vhost, parameter.component, parameter.name});
  }
  void On(const GlobalParameterPut& change) {
    Put({"g", change.parameter->name}, change.parameter->value_json);
  }
  void On(const GlobalParameterGone& change) { Erase({"g", change.parameter->name}); }
  void On(const SettingsPut& change) {
    Put({"s"}, std::to_string(change.settings.consumer_timeout.value_or(0)));
  }
  void On(const SitePut& /*change*/) {}
  void On(const GroupToDelete& /*change*/) {}
  void On(const ActingUser& /*change*/) {}

  std::map<Key, std::string> things_;
};

Mirror MirrorOf(const Catalog& catalog) {
  std::vector<Change> changes;
  catalog.Describe(&changes);
  Mirror mirror;
  mirror.Apply(changes);
  return mirror;
}

class CatalogModelTest : public ::testing::TestWithParam<uint64_t> {};

TEST_P(CatalogModelTest, InvariantsHoldForRandomCommands) {
  base::Rng rng(GetParam());
  Catalog catalog;
  // Gets the same commands in encoded form, and is sometimes restored from a snapshot.
  Catalog twin;
  Mirror mirror = MirrorOf(catalog);
  GroupId last_group;
  for (int i = 0; i < 3000; ++i) {
    const Command command = AnyCommand(rng);
    const std::string before = EncodeSnapshot(catalog.state());
    std::vector<Change> changes;
    const Outcome outcome = catalog.Apply(command, &changes);
    catalog.state().CheckInvariants();
    mirror.Apply(changes);
    ASSERT_EQ(mirror, MirrorOf(catalog)) << "command " << i;
    const std::string after = EncodeSnapshot(catalog.state());
    if (!outcome.ok()) {
      ASSERT_TRUE(changes.empty());
      ASSERT_EQ(before, after);
    }
    if (outcome.made && outcome.queue != nullptr) {
      ASSERT_GT(outcome.queue->group, last_group);
      last_group = outcome.queue->group;
      ASSERT_TRUE(outcome.queue->config.Validate().ok());
    }
    std::vector<Change> ignored;
    twin.Apply(*DecodeCommand(EncodeCommand(command)), &ignored);
    if (rng.Below(64) == 0) twin = Catalog(*DecodeSnapshot(EncodeSnapshot(twin.state())));
    ASSERT_EQ(EncodeSnapshot(twin.state()), after);
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, CatalogModelTest, ::testing::Range<uint64_t>(1, 9));

}  // namespace
}  // namespace warren::cluster::testing
