// JoinService: admits nodes to the cluster.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"

#include "base/logging/logger.h"
#include "broker/broker.h"
#include "proto/join.pb.h"

namespace warren::server {

// Thread safety: any thread.
class JoinService {
 public:
  explicit JoinService(base::Logger log) : log_(std::move(log)) {}

  // Starts admitting nodes. With null, stops admitting them, and returns when no request is being
  // processed.
  void SetBroker(broker::Broker* broker);

  struct Caller {
    std::string address;  // For the log.
    std::function<bool()> has_gone;
  };
  // Adds the node to the cluster, or only checks whether that is possible. proto/join.proto lists
  // the errors. Requires: the caller has proven that it knows the cluster's secret.
  absl::Status Join(const join::v1::JoinRequest& request, const Caller& from,
                    join::v1::JoinReply* reply);

 private:
  absl::Status Admit(const join::v1::JoinRequest& request, join::v1::JoinReply* reply)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  base::Logger log_;
  absl::Mutex mutex_;
  broker::Broker* broker_ ABSL_GUARDED_BY(mutex_) = nullptr;
};

}  // namespace warren::server
