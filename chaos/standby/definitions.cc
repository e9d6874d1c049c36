#include "chaos/standby/definitions.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "amqp/table.h"
#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

cluster::PutPolicy PolicyFor(const std::string& queue, amqp::Table definition) {
  return {.policy = {.vhost = "/",
                     .name = queue,
                     .pattern = "^" + queue,
                     .apply_to = cluster::ApplyTo::kQueues,
                     .definition = std::move(definition)}};
}

cluster::DeclareExchange ExchangeOf(std::string vhost, std::string name, std::string type) {
  cluster::DeclareExchange declare;
  declare.vhost = std::move(vhost);
  declare.name = std::move(name);
  declare.type = std::move(type);
  return declare;
}

cluster::AddBinding BindingOf(std::string exchange, const std::string& queue) {
  cluster::AddBinding add;
  add.binding.vhost = "/";
  add.binding.source = std::move(exchange);
  add.binding.key = add.binding.destination = queue;
  return add;
}

// Does not use cluster/catalog/standby/copied_definitions.h, which it checks.
std::set<std::string> List(const cluster::State& state) {
  std::set<std::string> lines;
  for (const auto& [name, user] : state.users()) {
    lines.insert(fmt::format("user {} with {} tags", name, user->tags.size()));
  }
  for (const auto& [vhost, content] : state.vhosts()) {
    if (vhost == cluster::kSetAsideVhost) continue;
    const auto add = [&lines, prefix = vhost](const std::string& line) {
      lines.insert(fmt::format("vhost {}: {}", prefix, line));
    };
    add(content.vhost->description);
    for (const auto& [name, queue] : content.queues) {
      add(fmt::format("queue {} with the policy '{}' and {}", name, queue->policy,
                      amqp::EncodeTable(queue->arguments.Unpack())));
    }
    for (const auto& [name, exchange] : content.exchanges) {
      add(fmt::format("{} exchange {}", exchange->type, name));
    }
    content.bindings.ForEach([&add](const auto& each) {
      add(fmt::format("binding of {} to {} by {}", each->destination, each->source, each->key));
    });
    for (const auto& [user, permission] : content.permissions) {
      add(fmt::format("permission of {} to read {}", user, permission->read));
    }
    for (const auto& [name, compiled] : content.Policies(cluster::PolicyKind::kUser)) {
      add(fmt::format("policy {} with {}", name, amqp::EncodeTable(compiled.policy->definition)));
    }
  }
  return lines;
}

}  // namespace

cluster::Batch MissingDefinitions(const StandbySetup& setup, const broker_sim::World& world,
                                  const Node& node) {
  const cluster::VhostContent& vhost = *world.CatalogOf(node).FindVhost("/");
  const auto& nodes = world.nodes();
  cluster::Batch batch;
  const auto declare = [&](const std::string& name, const std::string& type) {
    if (vhost.queues.contains(name)) return;
    cluster::DeclareQueue queue;
    queue.vhost = "/";
    queue.name = name;
    queue.arguments = {{"x-queue-type", type}};
    if (type == "stream") queue.arguments.Set("x-stream-max-segment-size-bytes", 10'000);
    for (size_t i = 0; i < std::min<size_t>(nodes.size(), 3); ++i) {
      queue.members.push_back(nodes[(batch.steps.size() + i) % nodes.size()]->id());
    }
    queue.home_incarnation = replication::Incarnation(1);
    batch.steps.emplace_back(std::move(queue));
  };
  for (const std::string& name : setup.chain) {
    declare(name, name == setup.chain.back() ? "stream" : name.substr(0, name.find('-')));
  }
  for (const Depot& depot : setup.depots) declare(depot.name(), depot.type);
  const cluster::AddBinding delaying = BindingOf(kDelayingExchange, setup.chain[1]);
  if (vhost.bindings.Find(delaying.binding) == nullptr) batch.steps.emplace_back(delaying);
  return batch;
}

cluster::Batch FirstDefinitions(const StandbySetup& setup, const broker_sim::World& world) {
  cluster::Batch batch;
  for (const char* const name : {"classic-0", "classic-1"}) {
    if (name != setup.chain[1]) batch.steps.emplace_back(cluster::DeleteQueue{"/", name, {}});
  }
  cluster::DeclareExchange delaying = ExchangeOf("/", kDelayingExchange, "x-delayed-message");
  delaying.arguments = {{"x-delayed-type", "direct"}};
  batch.steps.emplace_back(std::move(delaying));
  std::ranges::move(MissingDefinitions(setup, world, *world.nodes().front()).steps,
                    std::back_inserter(batch.steps));

  for (size_t stage = 0; stage < kStages; ++stage) {
    amqp::Table definition = {{"standby-confirm", setup.confirms_in_both ? "both" : "local"}};
    if (setup.chain[stage].starts_with("quorum")) definition.Set("delivery-limit", -1);
    if (stage % 2 == 0 && setup.max_length) {
      definition.Set("max-length", *setup.max_length);
      definition.Set("overflow", "reject-publish");
    }
    batch.steps.emplace_back(PolicyFor(setup.chain[stage], std::move(definition)));
  }
  for (const Depot& depot : setup.depots) {
    amqp::Table definition = {{"standby-confirm", depot.confirms_in_both ? "both" : "local"}};
    if (depot.type == "quorum") definition.Set("delivery-limit", -1);
    batch.steps.emplace_back(PolicyFor(depot.name(), std::move(definition)));
  }
  return batch;
}

cluster::Command DrawChange(base::Rng& rng) {
  const std::string vhost = rng.OneIn(2) ? "/" : "other";
  const std::string text = std::to_string(rng.Below(3));
  switch (rng.Below(12)) {
    case 0:
      return cluster::PutVhost{"other", text, {}, {}, {}, {}};
    case 1:
      return cluster::DeleteVhost{"other"};
    case 2:
      return cluster::PutUser{"visitor", {}, std::vector<std::string>(rng.Below(2), "tag"), {}};
    case 3:
      return cluster::DeleteUser{"visitor"};
    case 4:
      return cluster::PutPermission{{"visitor", vhost, "", "", text}};
    case 5:
      return cluster::ClearPermission{"visitor", vhost};
    case 6: {
      cluster::DeclareExchange declare = ExchangeOf(vhost, "x", rng.OneIn(2) ? "topic" : "direct");
      declare.auto_delete = rng.OneIn(2);
      return declare;
    }
    case 7:
      return cluster::DeleteExchange{vhost, "x"};
    case 8:
      return BindingOf("x", "extra-" + text);
    case 9:
      return PolicyFor("extra", {{"max-length-bytes", static_cast<int64_t>(rng.Between(1, 3000))}});
    case 10:
      return PolicyFor("extra", {{"standby", false}});
    default:
      return cluster::DeletePolicy{cluster::PolicyKind::kUser, "/", "extra"};
  }
}

std::string FindDifference(const cluster::State& active, const cluster::State& standby) {
  const std::set<std::string> wanted = List(active);
  std::vector<std::string> different;
  std::ranges::set_symmetric_difference(wanted, List(standby), std::back_inserter(different));
  if (different.empty()) return "";
  return fmt::format("only the {} has this in {}",
                     wanted.contains(different[0]) ? "active site" : "standby", different[0]);
}

}  // namespace warren::standby_sim
