// StreamBroker: a broker in memory with simple streams, for tests of connections.
#pragma once

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/testing/fake_stream.h"
#include "broker/testing/in_memory_broker.h"

namespace warren::broker::stream_protocol {

using testing::FakeStream;

class StreamBroker final : public testing::InMemoryBroker, private QueueHandles {
 public:
  StreamBroker() {
    UseHandles(this);
    directory.Listen([this](const std::vector<cluster::Change>& /*changes*/) {
      for (const auto& [id, client] : replies.connections) client->OnStreamsDeleted();
    });
  }

  // Requires: the stream exists in the vhost "/".
  FakeStream& At(std::string_view name) {
    return static_cast<FakeStream&>(*Open(directory.Find("/", name)));
  }
  const std::map<cluster::GroupId, std::shared_ptr<FakeStream>>& streams() const {
    return streams_;
  }
  void AnswerPermissions() {
    while (!backend.late_answers.empty()) {
      for (base::Callback<void()>& answer : std::exchange(backend.late_answers, {})) answer();
      Run();
    }
  }

 private:
  std::shared_ptr<QueueHandle> Open(const QueuePointer& queue) override {
    std::shared_ptr<FakeStream>& stream = streams_[queue->group];
    if (stream == nullptr) stream = std::make_shared<FakeStream>(this, queue);
    return stream;
  }
  void CatchUp(cluster::GroupId, CaughtUpFn then) override { then(CaughtUp::kExecuted); }

  std::map<cluster::GroupId, std::shared_ptr<FakeStream>> streams_;
};

}  // namespace warren::broker::stream_protocol
