// Converts AMQP errors to absl::Status.
#pragma once

#include "absl/status/status.h"

#include "amqp/reply.h"

namespace warren::broker {

inline absl::Status ToStatus(const amqp::ReplyError& error) {
  if (error.is_outcome_unknown) return absl::UnavailableError(error.text);
  switch (error.code) {
    case amqp::ReplyCode::kNotFound:
      return absl::NotFoundError(error.text);
    case amqp::ReplyCode::kAccessRefused:
      return absl::PermissionDeniedError(error.text);
    case amqp::ReplyCode::kResourceLocked:
      return absl::AbortedError(error.text);
    case amqp::ReplyCode::kInternalError:
    case amqp::ReplyCode::kResourceError:
      return absl::UnavailableError(error.text);
    default:
      return absl::FailedPreconditionError(error.text);
  }
}

}  // namespace warren::broker
