// StreamPosition: where a link continues in a stream whose broker has no position for it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/time/time.h"

#include "amqp/table.h"

namespace warren::links {

// Thread safety: a plain value.
class StreamPosition {
 public:
  // Call for each attempt, with the x-stream-offset of the link's definition, if it has one. With
  // another stream or offset, the link begins anew.
  void Begin(const std::string& stream, const amqp::Value* offset);
  // Returns the x-stream-offset for a consumer that starts now; nullopt for that of the definition.
  std::optional<amqp::Value> OnConsume(absl::Time now);
  // Requires: tags increase within an attempt, and `offset` is less than INT64_MAX.
  void OnDelivered(uint64_t tag, int64_t offset);
  void OnSettled(uint64_t tag) { unsettled_.erase(tag); }
  // The stream may have been deleted, and the offsets of its successor begin again. If it was not,
  // messages are repeated.
  void ForgetOffsets();

  // The link has another user or other URIs. At another server, its offsets may mean nothing.
  void OnOtherLogin(bool has_same_server);

  // Warren stores positions for each user, so it may lack one after OnOtherLogin(). Returns where
  // the link should then begin; nullopt after the next delivery.
  const std::optional<amqp::Value>& handed_over() const { return handed_over_; }
  bool empty() const { return !next_ && !since_ && !may_be_new_ && !handed_over_; }

 private:
  bool DependsOnTime() const;  // `start_` does.
  std::optional<amqp::Value> FindResumption() const;

  std::string stream_;
  amqp::Value start_;
  std::optional<absl::Time> since_;  // Where the first consumer began, if `start_` depends on time.
  bool may_be_new_ = false;          // The stream, after ForgetOffsets().
  std::optional<amqp::Value> handed_over_;
  std::optional<int64_t> next_;
  std::map<uint64_t, int64_t> unsettled_;  // Offsets by delivery tag.
};

}  // namespace warren::links
