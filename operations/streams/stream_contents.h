// Reads and writes the entries of a stream in their stored form, for a migration.
#pragma once

#include "absl/status/status.h"

#include "operations/context/context.h"
#include "proto/message_admin.pb.h"

namespace warren::operations {

absl::Status ReadStream(const Context& context, const admin::v1::ReadStreamRequest& request,
                        admin::v1::StreamChunks* reply);
// UNAVAILABLE: a first part of the entries may be stored; repeat the request.
absl::Status WriteStream(const Context& context, const admin::v1::WriteStreamRequest& request);

}  // namespace warren::operations
