// MqttBroker: a broker in memory with the state of MQTT.
#pragma once

#include <memory>
#include <utility>

#include "broker/mqtt/relay.h"
#include "broker/mqtt/store.h"
#include "broker/testing/fake_stream.h"
#include "broker/testing/in_memory_broker.h"

namespace warren::broker::testing {

// Only one stream may be used.
class MqttBroker final : public InMemoryBroker, private QueueHandles {
 public:
  MqttBroker() {
    UseHandles(this);
    UseMqtt(&store, &relays_);
    relays_.Begin(&platform(), [this] { return NewConnectionId(); });
    store.Begin(&platform(), {});
  }

  void PassSecond() {
    Pass(absl::Seconds(1));
    store.Tick({.is_in_charge = true});
    Run();
  }

  std::shared_ptr<FakeStream> stream;
  mqtt::Store store;

 private:
  std::shared_ptr<QueueHandle> Open(const QueuePointer& queue) override {
    if (!queue->config.stream) return handles.Open(queue);
    if (stream == nullptr) stream = std::make_shared<FakeStream>(this, queue);
    return stream;
  }
  void CatchUp(cluster::GroupId group, CaughtUpFn then) override {
    handles.CatchUp(group, std::move(then));
  }

  mqtt::Relays relays_;
};

}  // namespace warren::broker::testing
