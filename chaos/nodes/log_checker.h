// LogChecker: checks a node's log for errors.
#pragma once

#include <functional>

#include "base/logging/logger.h"
#include "chaos/nodes/setup.h"
#include "chaos/nodes/timeline.h"

namespace warren::node_sim {

// An event with level ERROR is a violation, unless an injected fault explains it.
class LogChecker final : public base::LogSink {
 public:
  using ExplainsFn = std::function<bool(std::string_view event)>;
  LogChecker(NodeId node, Timeline* timeline, ExplainsFn explains)
      : node_(node), timeline_(timeline), explains_(std::move(explains)) {}

  void Write(const base::LogRecord& record) override;

 private:
  const NodeId node_;
  Timeline* const timeline_;
  const ExplainsFn explains_;
};

}  // namespace warren::node_sim
