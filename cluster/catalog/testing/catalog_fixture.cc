#include "cluster/catalog/testing/catalog_fixture.h"

#include <utility>

#include "base/check.h"
#include "cluster/catalog/codec/codec.h"

namespace warren::cluster::testing {

DeclareQueue QueueOf(std::string name, amqp::Table arguments) {
  DeclareQueue declare;
  declare.vhost = "/";
  declare.name = std::move(name);
  declare.arguments = std::move(arguments);
  declare.members = {kNode};
  declare.home_incarnation = Incarnation(1);
  return declare;
}

DeclareQueue QuorumQueueOf(std::string name, amqp::Table arguments) {
  arguments.Set("x-queue-type", "quorum");
  return QueueOf(std::move(name), std::move(arguments));
}

DeclareExchange ExchangeOf(std::string name, std::string type, amqp::Table arguments) {
  DeclareExchange declare;
  declare.vhost = "/";
  declare.name = std::move(name);
  declare.type = std::move(type);
  declare.arguments = std::move(arguments);
  return declare;
}

Binding BindingOf(std::string source, std::string destination, std::string key,
                  const amqp::Table& arguments) {
  Binding binding;
  binding.vhost = "/";
  binding.source = std::move(source);
  binding.destination = std::move(destination);
  binding.key = std::move(key);
  binding.arguments = arguments;
  return binding;
}

Binding ExchangeBindingOf(std::string source, std::string destination, std::string key) {
  Binding binding = BindingOf(std::move(source), std::move(destination), std::move(key));
  binding.kind = DestinationKind::kExchange;
  return binding;
}

PutPolicy PolicyOf(std::string name, std::string pattern, amqp::Table definition,
                   int32_t priority) {
  PutPolicy put;
  put.policy.vhost = "/";
  put.policy.name = std::move(name);
  put.policy.pattern = std::move(pattern);
  put.policy.definition = std::move(definition);
  put.policy.priority = priority;
  return put;
}

PutUser UserOf(std::string name) {
  PutUser put;
  put.name = std::move(name);
  return put;
}

PutVhost VhostOf(std::string name) {
  PutVhost put;
  put.name = std::move(name);
  return put;
}

ExclusiveOwner OwnerOf(uint64_t connection) {
  return {.node = kNode, .incarnation = Incarnation(1), .connection = connection};
}

Outcome CatalogFixture::Do(const Command& command) {
  changes_.clear();
  Outcome outcome = catalog_.Apply(command, &changes_);
  EXPECT_TRUE(outcome.ok()) << outcome.error->text;
  return outcome;
}

std::string CatalogFixture::Refused(const Command& command) {
  const std::string before = EncodeSnapshot(catalog_.state());
  changes_.clear();
  const Outcome outcome = catalog_.Apply(command, &changes_);
  EXPECT_FALSE(outcome.ok());
  EXPECT_TRUE(changes_.empty());
  EXPECT_EQ(EncodeSnapshot(catalog_.state()), before);
  return outcome.ok() ? "" : outcome.error->text;
}

const Queue& CatalogFixture::FindQueue(std::string_view name) const {
  const Shared<Queue>* found = catalog_.state().FindQueue("/", name);
  WARREN_CHECK(found != nullptr);
  return **found;
}

const Exchange& CatalogFixture::FindExchange(std::string_view name) const {
  const Shared<Exchange>* found = catalog_.state().FindExchange("/", name);
  WARREN_CHECK(found != nullptr);
  return **found;
}

bool CatalogFixture::HasQueue(std::string_view name) const {
  return catalog_.state().FindQueue("/", name) != nullptr;
}

bool CatalogFixture::HasExchange(std::string_view name) const {
  return catalog_.state().FindExchange("/", name) != nullptr;
}

size_t CatalogFixture::Bindings() const { return catalog_.state().FindVhost("/")->bindings.size(); }

}  // namespace warren::cluster::testing
