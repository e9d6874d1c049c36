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
  EXPECT_EQ(After(PluginSwitch::kDisable, "rabbitmq_random_exchange"), PluginState::kImplicit);
}

TEST(PluginsTest, OnlyStatsdIsDisabledByDefault) {
  for (const Plugin& plugin : AllPlugins()) {
    EXPECT_EQ(StateOf(plugin.name, {}) == PluginState::kDisabled, plugin.name == kStatsdPlugin);
  }
  EXPECT_EQ(After(PluginSwitch::kEnable, "rabbitmq_statsd"), PluginState::kEnabled);
}

TEST(PluginsTest, ChoicesAreStoredInTheDataDirectory) {
  const std::filesystem::path folder = std::filesystem::path(::testing::TempDir()) / "plugins";
  std::filesystem::create_directories(folder);
  EXPECT_THAT(ReadPluginChoices(folder), IsEmpty());
  const PluginChoices choices = {{"rabbitmq_prometheus", PluginSwitch::kDisable},
                                 {"rabbitmq_statsd", PluginSwitch::kEnable}};
  EXPECT_TRUE(WritePluginChoices(folder, choices).ok());
  std::ofstream(folder / "plugin_choices", std::ios::app) << "+rabbitmq_coffee\nx\n\n";
  EXPECT_EQ(ReadPluginChoices(folder), choices);
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace warren::base
