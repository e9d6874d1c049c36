#include "base/plugins.h"

#include <filesystem>
#include <fstream>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::base {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

PluginState After(PluginSwitch to, const std::string& name) {
  return StateOf(name, *Switch({}, {name}, to));
}

TEST(PluginsTest, OnlyPluginsThatExistAreEnabled) {
  // Plugins that RabbitMQ enables together with others can also be named.
  EXPECT_EQ(After(PluginSwitch::kEnable, "rabbitmq_management_agent"), PluginState::kEnabled);
  const auto unknown = Switch({}, {"rabbitmq_coffee"}, PluginSwitch::kEnable);
  EXPECT_TRUE(absl::IsNotFound(unknown.status()));
  EXPECT_THAT(std::string(unknown.status().message()), HasSubstr("rabbitmq_prometheus"));
}

TEST(PluginsTest, BuiltInPluginsOnlyBecomeImplicit) {
  EXPECT_EQ(After(PluginSwitch::kDisable, "rabbitmq_event_exchange"), PluginState::kDisabled);
  EXPECT_EQ(After(PluginSwitch::kDisable, "rabbitmq_web_dispatch"), PluginState::kImplicit);
}

TEST(PluginsTest, APluginImpliesThoseThatItNeeds) {
  EXPECT_EQ(StateOf("rabbitmq_stomp", {}), PluginState::kDisabled);
  PluginChoices choices = *Switch({}, {"rabbitmq_web_stomp"}, PluginSwitch::kEnable);
  EXPECT_EQ(StateOf("rabbitmq_stomp", choices), PluginState::kImplicit);
  choices = *Switch(choices, {"rabbitmq_web_stomp"}, PluginSwitch::kDisable);
  EXPECT_EQ(StateOf("rabbitmq_stomp", choices), PluginState::kDisabled);
}

TEST(PluginsTest, APortDoesNotReturnWithThePluginThatItNeeds) {
  PluginChoices choices = *Switch({}, {"rabbitmq_web_stomp"}, PluginSwitch::kEnable);
  choices = *Switch(choices, {"rabbitmq_stomp"}, PluginSwitch::kDisable);
  choices = *Switch(choices, {"rabbitmq_stomp"}, PluginSwitch::kEnable);
  EXPECT_EQ(StateOf("rabbitmq_web_stomp", choices), PluginState::kDisabled);
}

TEST(PluginsTest, DisablingAPluginDisablesThoseThatNeedIt) {
  PluginChoices choices = *Switch({}, {"rabbitmq_shovel"}, PluginSwitch::kDisable);
  EXPECT_EQ(StateOf("rabbitmq_shovel", choices), PluginState::kDisabled);
  EXPECT_EQ(StateOf("rabbitmq_shovel_management", choices), PluginState::kDisabled);
  choices = *Switch(choices, {"rabbitmq_shovel_management"}, PluginSwitch::kEnable);
  EXPECT_EQ(StateOf("rabbitmq_shovel", choices), PluginState::kImplicit);
  EXPECT_EQ(StateOf("rabbitmq_shovel_management", choices), PluginState::kEnabled);
}

TEST(PluginsTest, ChoicesAreStoredInTheDataDirectory) {
  const std::filesystem::path folder = std::filesystem::path(::testing::TempDir()) / "plugins";
  std::filesystem::create_directories(folder);
  EXPECT_THAT(ReadPluginChoices(folder), IsEmpty());
  const PluginChoices choices = {{"rabbitmq_prometheus", PluginSwitch::kDisable},
                                 {"rabbitmq_statsd", PluginSwitch::kEnable}};
  std::ofstream(folder / kPluginChoicesFile) << TextOf(choices) << "+rabbitmq_coffee\nx\n\n";
  EXPECT_EQ(ReadPluginChoices(folder), choices);
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace warren::base
